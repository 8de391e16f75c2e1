import type { PartitionLog } from '../../log/partition_log.ts';
import type { ChainCopy, ChainOrder } from '../../messages/backup/backup_calls.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { LeaderEpoch, Offset } from '../../model/ids.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import { wait } from '../../model/wait.ts';
import type { Partition } from '../../replica/partition.ts';
import type { CommitHold, RunningCommits } from '../../transaction/commit_hold.ts';
import { chainKey } from '../format/chain.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import { currentLayout, type Layout, type LedPartition } from './layout.ts';

const COMMIT_TIMEOUT_MS = 3_000;
const COMMIT_LOOK_MS = 2;
export const OTHER_LAYOUT =
  'its topics, leaders or backup.topics differ from those that the round began with';

export interface PartitionCut {
  readonly partition: Partition;
  readonly log: PartitionLog;
  readonly leaderEpoch: LeaderEpoch;
  readonly startOffset: Offset;
  endOffset: Offset;
}

/** One broker's part in the steps of a cut: see take_cut.ts. */
export class LocalCut {
  readonly roundId: string;
  /** The partitions that this broker leads, by {@link chainKey}. */
  readonly partitions = new Map<string, PartitionCut>();
  /** Until the logs are copied, compaction must not replace their records with ones that the cut lacks. */
  readonly compactionLimits = new Map<object, Offset>();
  readonly #parts: BackupParts;
  #coordinators: readonly LedPartition[] = [];
  #hold: CommitHold | undefined;
  isClosed = false;

  constructor(parts: BackupParts, roundId: string) {
    this.#parts = parts;
    this.roundId = roundId;
  }

  async prepare(layout: Layout): Promise<Failure | undefined> {
    const { node, replicas, transactions } = this.#parts;
    const isOwn = ({ leader }: LedPartition) => leader === node.current.nodeId;
    this.#coordinators = layout.coordinators.filter(isOwn);
    for (const { index, leaderEpoch, topic, topicId } of layout.partitions.filter(isOwn)) {
      const partition = replicas.partition(topic, index);
      if (failed(partition)) return partition;
      if (partition.topicId !== topicId) return obstacle(OTHER_LAYOUT);
      const log = partition.leaderLog(leaderEpoch);
      if (failed(log)) return log;
      const unknown = partition.offsetsUnavailable() ?? partition.isolationFailure();
      if (unknown !== undefined) return unknown;
      const startOffset = log.logStartOffset;
      this.partitions.set(chainKey(partition), {
        partition,
        log,
        leaderEpoch,
        startOffset,
        endOffset: startOffset,
      });
    }
    // A commit that is stuck would make the hold delay all others in vain.
    const running = transactions.runningCommits(this.#coordinators);
    return failed(running) ? running : await this.#completed(running);
  }

  async hold(): Promise<Failure | undefined> {
    const { transactions } = this.#parts;
    const running = transactions.runningCommits(this.#coordinators);
    if (failed(running)) return running;
    this.#hold = transactions.holdCommits(running);
    return await this.#completed(this.#hold.running);
  }

  async #completed(running: RunningCommits): Promise<Failure | undefined> {
    const { clock } = this.#parts;
    const startedMs = clock.monotonicMs();
    for (let id = running.unfinishedId; id !== undefined; id = running.unfinishedId) {
      const waitedMs = clock.monotonicMs() - startedMs;
      if (this.isClosed || waitedMs > COMMIT_TIMEOUT_MS)
        return obstacle(
          `the commit of transactional id "${id}" does not complete: one of its partitions is unavailable`,
        );
      await wait(clock, Math.max(COMMIT_LOOK_MS, Math.round(waitedMs / 8)));
    }
    return undefined;
  }

  readEnds(kind: 'offsets' | 'records'): Failure | undefined {
    for (const cut of this.partitions.values()) {
      if ((cut.partition.topic === GROUP_OFFSETS_TOPIC) !== (kind === 'offsets')) continue;
      const log = cut.partition.leaderLog(cut.leaderEpoch);
      if (failed(log)) return log;
      cut.endOffset = log.highWatermark;
      this.compactionLimits.set(log, log.lastStableOffset);
    }
    return undefined;
  }

  release(digest: number): Failure | undefined {
    const hold = this.#hold;
    if (hold?.release() !== true)
      return obstacle('the cut took longer than commits may wait: a broker or the network is slow');
    const { shards } = this.#parts.transactions;
    const isSame =
      hold.running.shards.every(shard => shards.includes(shard)) &&
      currentLayout(this.#parts).digest === digest;
    return isSame ? undefined : obstacle(OTHER_LAYOUT);
  }

  /** The changes that drop deleted records from chains. They need no uploads. */
  trim(orders: readonly ChainOrder[]): ChainCopy[] {
    return orders.flatMap(({ state }) => {
      const { endOffset, index, topicId } = state;
      const logStart = this.partitions.get(chainKey({ topicId, index }))?.startOffset ?? 0n;
      // The next copy records the gap after the chain's end.
      const startOffset = logStart < endOffset ? logStart : endOffset;
      if (startOffset <= state.startOffset) return [];
      const change = { keptEndOffset: endOffset, extents: [], ...state, startOffset };
      return { change, problem: 'it is not copied', isBloated: false };
    });
  }

  close(): void {
    this.isClosed = true;
    this.#hold?.release();
    this.compactionLimits.clear();
  }
}
