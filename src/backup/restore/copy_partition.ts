import { callImports } from '../../client/admin/imports.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { Extent } from '../../messages/backup/backup_manifest.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import type { PeerClient } from '../../peers/peer_client.ts';
import type { BackupStore } from '../format/backup_store.ts';
import { findCompacted, readPartition } from '../read/read_partition.ts';
import type { PointPartition } from '../read/restore_point.ts';
import type { PlannedTopic } from './restore_request.ts';
import type { RestoreRoom } from './restore_room.ts';

/** Downloads are collected up to this size, since each request waits for an fsync on all replicas. */
const REQUEST_BYTES = 2 * 1024 ** 2;

interface CopyOptions {
  readonly client: ClusterClient;
  readonly lane: PeerClient;
  readonly store: BackupStore;
  /** Called with the size of batches that the cluster has committed. */
  readonly copied: (sizeBytes: number) => void;
  readonly room: RestoreRoom;
  /** Called for as long as the copy waits for room on a disk. */
  readonly paused: (disk: string) => void;
  readonly skipsDamaged: boolean;
  readonly warn: (text: string) => void;
  /** The reason to give up, if another partition has failed. */
  readonly obstacle: () => Failure | undefined;
}

/** Copies a partition from the backup to its leader, from the end of the leader's log on. */
export async function copyPartition(
  { name: topic, owner, state }: PlannedTopic,
  partition: PointPartition,
  { client, copied, lane, obstacle, paused, room, skipsDamaged, store, warn }: CopyOptions,
): Promise<Failure | undefined> {
  const { index, startOffset, endOffset, extents } = partition;
  const target = { leaderOf: { topic, partition: asPartitionIndex(index) } };
  const cannot = ({ code, message }: Failure) =>
    new Failure(code, `Cannot restore ${topic}-${index}: ${message}`);
  let fromOffset = 0n;
  let chunks: Buffer[] = [];
  let sizeBytes = 0;
  const send = async (upTo = 0n): Promise<Failure | undefined> => {
    const [records, sentBytes] = [chunks, sizeBytes];
    chunks = [];
    sizeBytes = 0;
    const call = {
      operation: 'append',
      owner,
      topic,
      index,
      records,
      fromOffset,
      endOffset: upTo,
      logStartOffset: startOffset,
    } as const;
    const answer = await room.use(target.leaderOf, sentBytes, {
      send: () => callImports(client, call, { target, lane }),
      waits: disk => {
        paused(disk);
        return obstacle();
      },
    });
    if (failed(answer)) return cannot(answer);
    fromOffset = answer.endOffset;
    copied(sentBytes);
    return obstacle();
  };
  const unknown = state === 'unfinished' ? await send() : undefined;
  if (unknown !== undefined) return unknown;
  copied(extents.reduce((sum, each) => sum + (each.endOffset <= fromOffset ? each.sizeBytes : 0), 0));
  const skipped = (lost: Extent, { message }: Failure) =>
    warn(
      `Offsets ${lost.startOffset} to ${lost.endOffset - 1n} of ${topic}-${index} are left out, which can tear transactions. ${message}.`,
    );
  const compacted =
    fromOffset < partition.cleanedOffset
      ? await findCompacted(store, partition, client.ports.random.bytes(16))
      : undefined;
  if (failed(compacted)) return cannot(compacted);
  if (compacted?.isFull === true)
    warn(
      `${topic}-${index} has too many keys to compact it now. Values that were replaced or deleted can be read until the cluster compacts it.`,
    );
  for await (const records of readPartition(store, partition, {
    fromOffset,
    compacted,
    skipped: skipsDamaged ? skipped : undefined,
  })) {
    if (failed(records)) return cannot(records);
    chunks.push(records);
    sizeBytes += records.length;
    const failure = sizeBytes >= REQUEST_BYTES ? await send() : undefined;
    if (failure !== undefined) return failure;
  }
  const failure = await send(endOffset);
  if (failure !== undefined || fromOffset === endOffset) return failure;
  return cannot(
    new Failure(
      Errors.OFFSET_OUT_OF_RANGE,
      `it ends at ${fromOffset} instead of ${endOffset}. Delete the topic first.`,
    ),
  );
}
