import type { Fetch, FetchRequest } from '../../messages/01_fetch.ts';
import type { FetchSnapshot, FetchSnapshotRequest } from '../../messages/59_fetch_snapshot.ts';
import { Errors } from '../../model/error_codes.ts';
import { NO_NODE } from '../../model/ids.ts';
import { MAX_QUORUM_FETCH_BYTES } from '../../model/limits.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { compareOffsetAndEpoch } from '../offset_and_epoch.ts';
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID } from '../quorum_settings.ts';
import { endOf, type MetadataCopy, REPAIR_REPLICA_ID } from './metadata_copy.ts';

/**
 * The metadata before the first damage, which a controller offers to other damaged nodes while it waits for its own
 * repair. Requests that are not part of a repair in this cluster get no response.
 */
export class OfferedCopy {
  #copy: MetadataCopy;
  readonly #clusterId: string | null;

  constructor(copy: MetadataCopy, clusterId: string | null) {
    this.#copy = copy;
    this.#clusterId = clusterId;
  }

  /** Offers a partly repaired copy if it reaches further. */
  extend(copy: MetadataCopy): void {
    if (compareOffsetAndEpoch(endOf(copy), endOf(this.#copy)) > 0) this.#copy = copy;
  }

  fetch({
    clusterId,
    replicaState,
    topics,
  }: FetchRequest): MessageInput<(typeof Fetch)['response']> | undefined {
    const wanted = topics[0]?.partitions[0];
    if (wanted === undefined || !this.#isRepair(clusterId, replicaState.replicaId)) return undefined;
    const { snapshot, batches } = this.#copy;
    const needed =
      snapshot !== undefined && wanted.fetchOffset < snapshot.id.offset ? snapshot.id : undefined;
    const before = batches.filter(({ baseOffset }) => baseOffset < wanted.fetchOffset);
    const { offset, epoch } = endOf({ snapshot, batches: before });
    const isShared = offset === wanted.fetchOffset && epoch === wanted.lastFetchedEpoch;
    const records: Buffer[] = [];
    let sizeBytes = 0;
    for (const { buffer } of isShared ? batches.slice(before.length) : []) {
      sizeBytes += buffer.length;
      if (sizeBytes > MAX_QUORUM_FETCH_BYTES && records.length > 0) break;
      records.push(buffer);
    }
    const partition = {
      partitionIndex: METADATA_PARTITION,
      errorCode: Errors.NONE,
      highWatermark: -1n,
      abortedTransactions: null,
      currentLeader: { leaderId: NO_NODE, leaderEpoch: endOf(this.#copy).epoch },
      snapshotId: { endOffset: needed?.offset ?? -1n, epoch: needed?.epoch ?? -1 },
      records,
    };
    return { errorCode: Errors.NONE, responses: [{ topicId: METADATA_TOPIC_ID, partitions: [partition] }] };
  }

  fetchSnapshot({
    clusterId,
    replicaId,
    topics,
  }: FetchSnapshotRequest): MessageInput<(typeof FetchSnapshot)['response']> | undefined {
    const wanted = topics[0]?.partitions[0];
    if (wanted === undefined || wanted.position < 0n || !this.#isRepair(clusterId, replicaId))
      return undefined;
    const { snapshot } = this.#copy;
    const { position, snapshotId } = wanted;
    if (snapshot?.id.offset !== snapshotId.endOffset)
      return { errorCode: Errors.SNAPSHOT_NOT_FOUND, topics: [] };
    const partition = {
      index: METADATA_PARTITION,
      errorCode: Errors.NONE,
      snapshotId,
      size: BigInt(snapshot.bytes.length),
      position,
      unalignedRecords: [
        snapshot.bytes.subarray(Number(position), Number(position) + MAX_QUORUM_FETCH_BYTES),
      ],
    };
    return { errorCode: Errors.NONE, topics: [{ name: METADATA_TOPIC, partitions: [partition] }] };
  }

  #isRepair(clusterId: string | null, replicaId: number): boolean {
    return clusterId === this.#clusterId && replicaId === REPAIR_REPLICA_ID;
  }
}
