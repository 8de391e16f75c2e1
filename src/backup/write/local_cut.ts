import type { PartitionLog } from '../../log/partition_log.ts';
import type { BackupRequest, ChainCopy, ChainOrder } from '../../messages/backup/backup_calls.ts';
import type { ChainState } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { LeaderEpoch, Offset } from '../../model/ids.ts';
import { asOffset, minOffset } from '../../model/ids.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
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
  /** The offset up to which the log was compacted at the cut. */
  cleanedOffset: Offset;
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
  /** Whether the cut leaves out what is unavailable, and holds no commits. */
  readonly #isPartial: boolean;

  constructor(parts: BackupParts, { isPartial, roundId }: Pick<BackupRequest, 'isPartial' | 'roundId'>) {
    this.#isPartial = isPartial;
    this.#parts = parts;
    this.roundId = roundId;
  }

  async prepare(layout: Layout): Promise<Failure | undefined> {
    const { node, transactions } = this.#parts;
    const isOwn = ({ leader }: LedPartition) => leader === node.current.nodeId;
    this.#coordinators = layout.coordinators.filter(isOwn);
    for (const led of layout.partitions.filter(isOwn)) {
      const cut = this.#begin(led);
      if (!failed(cut)) this.partitions.set(chainKey(led), cut);
      else if (!this.#isPartial) return cut;
    }
    if (this.#isPartial) return undefined;
    // A commit that is stuck would make the hold delay all others in vain.
    const running = transactions.runningCommits(this.#coordinators);
    return failed(running) ? running : await this.#completed(running);
  }

  #begin({ index, leaderEpoch, topic, topicId }: LedPartition): PartitionCut | Failure {
    const partition = this.#parts.replicas.partition(topic, index);
    if (failed(partition)) return partition;
    if (partition.topicId !== topicId) return obstacle(OTHER_LAYOUT);
    const log = partition.leaderLog(leaderEpoch);
    if (failed(log)) return log;
    const startOffset = log.logStartOffset;
    return (
      partition.offsetsUnavailable() ??
      partition.isolationFailure() ?? {
        partition,
        log,
        leaderEpoch,
        startOffset,
        endOffset: startOffset,
        cleanedOffset: asOffset(0n),
      }
    );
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
    for (const [key, cut] of this.partitions) {
      if (isInternalTopic(cut.partition.topic) !== (kind === 'offsets')) continue;
      const log = cut.partition.leaderLog(cut.leaderEpoch);
      if (failed(log) && !this.#isPartial) return log;
      if (failed(log)) {
        this.partitions.delete(key);
        continue;
      }
      cut.endOffset = log.highWatermark;
      if (log.config.cleanupPolicy.compact)
        cut.cleanedOffset = minOffset(this.#parts.cleanedOffsetOf(log), log.lastStableOffset);
      this.compactionLimits.set(log, log.lastStableOffset);
    }
    return undefined;
  }

  release(digest: number): Failure | undefined {
    const hold = this.#hold;
    if (hold?.release() !== true)
      return obstacle('the restore point took longer than commits may wait: a broker or the network is slow');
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
      return unchangedCopy({ ...state, startOffset }, 'it is not copied');
    });
  }

  close(): void {
    this.isClosed = true;
    this.#hold?.release();
    this.compactionLimits.clear();
  }
}

/** The result for a chain that gets no new extents. */
export function unchangedCopy(state: ChainState, problem: string): ChainCopy {
  const change = { keptEndOffset: state.endOffset, extents: [], ...state };
  return { change, problem, isBloated: false, isContinued: true, hasDiverged: false, patches: [] };
}
