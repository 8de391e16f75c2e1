import { ListedLog } from '../../messages/storage/inventory.ts';
import type { TrashManifest } from '../../messages/trash/trash_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import {
  asOffset,
  asPartitionIndex,
  type LeaderEpoch,
  type ProducerEpoch,
  type ProducerId,
} from '../../model/ids.ts';
import { decodeVersioned } from '../../protocol/stored.ts';
import { buildControlBatch } from '../../records/control_records.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import { topicSettings } from '../../settings/topic_settings.ts';
import type { LogServices } from '../log_types.ts';
import { PartitionLog } from '../partition_log.ts';
import { TailCache } from '../segments/tail_cache.ts';
import { NOT_LISTED } from './trash_folder.ts';

/** A log in the trash is never truncated, and its errors don't take the directory offline. */
const NO_OWNER = { diskFailed: () => {}, lowerRecoveryPoint: async () => {} };

export interface TrashServices extends LogServices {
  readonly settings: { readonly current: BrokerSettings };
}

/** Opens or creates a log that belongs to no replica, and checks it above its recovery point. */
export function openDetachedLog(
  services: TrashServices,
  directory: string,
  {
    index,
    listed = NOT_LISTED,
    recoveryPoint,
    startOffset,
  }: Pick<TrashManifest, 'index' | 'recoveryPoint' | 'startOffset'> & {
    readonly listed?: TrashManifest['listed'];
  },
): Promise<PartitionLog | Failure> {
  const { current } = services.settings;
  const decoded = listed.length === 0 ? undefined : decodeVersioned(ListedLog, Buffer.from(listed));
  const entry = failed(decoded) ? undefined : decoded?.value;
  return PartitionLog.open(
    { ...services, tailCache: new TailCache(0) },
    {
      directory,
      topic: '(trash)',
      partition: asPartitionIndex(index),
      config: topicSettings(current, new Map()),
      isClean: false,
      listed: entry?.recoveryPoint === recoveryPoint ? entry : undefined,
      recoveryPoint: asOffset(recoveryPoint),
      logStartOffset: asOffset(startOffset),
      highWatermark: asOffset(startOffset),
      producerIdExpirationMs: () => current.producerIdExpirationMs,
      owner: NO_OWNER,
    },
  );
}

/** The producers with an open transaction, in the same order at all replicas. */
export function openTransactionsOf(
  log: PartitionLog,
): { readonly producerId: ProducerId; readonly epoch: ProducerEpoch }[] {
  return [...log.producers]
    .filter(({ transactionFirstOffset }) => transactionFirstOffset !== undefined)
    .sort((one, other) => Number(one.producerId - other.producerId));
}

interface Markers {
  readonly leaderEpoch: LeaderEpoch;
  readonly timestamp: bigint;
  /** Undefined leaves the transaction open. */
  readonly outcomeOf: (producerId: ProducerId) => 'COMMIT' | 'ABORT' | undefined;
}

/** Ends open transactions, which no coordinator will do. Equal logs get equal bytes. */
export function endTransactions(
  log: PartitionLog,
  { leaderEpoch, timestamp, outcomeOf }: Markers,
): Failure | undefined {
  for (const { producerId, epoch: producerEpoch } of openTransactionsOf(log)) {
    const type = outcomeOf(producerId);
    if (type === undefined) continue;
    const marker = buildControlBatch([{ type, coordinatorEpoch: 0 }], {
      producerId,
      producerEpoch,
      isTransactional: true,
      leaderEpoch,
      timestamp,
    });
    marker.baseOffset = log.endOffset;
    const appended = log.appendAsFollower(marker.buffer, { leaderEpoch });
    if (failed(appended)) return appended;
  }
  return undefined;
}
