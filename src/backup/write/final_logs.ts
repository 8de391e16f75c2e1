import type { FinalLog } from '../../messages/backup/backup_calls.ts';
import { asLeaderEpoch, asUuid, NO_NODE } from '../../model/ids.ts';
import { type Chains, chainKey } from '../format/chain.ts';
import type { BackupParts } from './backup_parts.ts';
import { identityOf } from './continuity.ts';
import { isBackedUp, type Layout, type LedPartition } from './layout.ts';

/*
 * A broker that shuts down tells the others how the logs end that it leaves without a leader. Such a partition can't change
 * within its leader epoch, so it needs no cut while its chain has that log whole. Nobody knows the end of a log after a crash.
 */

/** The logs of this broker whose partitions have no leader. */
export function findFinalLogs({ incarnationId, node, replicas }: BackupParts): FinalLog[] {
  const found: FinalLog[] = [];
  for (const { index, isOffline, leader, leaderEpoch, log, topic, topicId } of replicas.partitions()) {
    if (leader !== NO_NODE || isOffline || log === undefined) continue;
    if (!isBackedUp(topic, node.current.backupTopics)) continue;
    // A chain has this source only if this process was the last leader.
    const { source } = identityOf(incarnationId, { leaderEpoch: asLeaderEpoch(leaderEpoch - 1), log });
    const { endOffset, logStartOffset: startOffset } = log;
    found.push({ topicId, index, leaderEpoch, source, startOffset, endOffset });
  }
  return found;
}

/** The final logs of which stopping brokers have told this process. */
export class FinalLogs {
  readonly #parts: BackupParts;
  readonly #logs = new Map<string, FinalLog>();

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  note(logs: readonly FinalLog[]): void {
    const { topics } = this.#parts.image();
    for (const [key, { index, leaderEpoch, topicId }] of this.#logs) {
      const current = topics.byId(asUuid(topicId))?.partitions[index]?.leaderEpoch ?? Infinity;
      if (current > leaderEpoch) this.#logs.delete(key);
    }
    for (const log of logs) this.#logs.set(keyOf(log), log);
  }

  /** The partitions that have no leader, and whose chains are known to match them. */
  unchangedIn({ partitions }: Layout, chains: Chains): ReadonlySet<LedPartition> {
    const isUnchanged = (partition: LedPartition) => {
      const state = partition.leader === NO_NODE ? chains.get(chainKey(partition))?.state : undefined;
      const log = state && this.#logs.get(keyOf(state));
      return (
        log?.leaderEpoch === partition.leaderEpoch &&
        log.endOffset === state?.endOffset &&
        log.startOffset <= state.startOffset
      );
    };
    return new Set(partitions.filter(isUnchanged));
  }
}

const keyOf = ({ index, source, topicId }: Pick<FinalLog, 'index' | 'source' | 'topicId'>) =>
  `${chainKey({ topicId, index })}:${source}`;
