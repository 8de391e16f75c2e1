import { Fetch } from '../../messages/01_fetch.ts';
import { FetchSnapshot } from '../../messages/59_fetch_snapshot.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asLeaderEpoch, asOffset } from '../../model/ids.ts';
import { MAX_QUORUM_FETCH_BYTES } from '../../model/limits.ts';
import type { Endpoint, PeerSender } from '../../peers/peer_sender.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { OffsetAndEpoch } from '../offset_and_epoch.ts';
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID } from '../quorum_settings.ts';
import { readSnapshot } from '../snapshots/snapshot_format.ts';
import { endOf, fileOf, type MetadataCopy, REPAIR_REPLICA_ID, type SnapshotBytes } from './metadata_copy.ts';

const SEND_OPTIONS = { timeoutMs: 5_000, connectTimeoutMs: 2_000 };
/** The most that is fetched from one peer. A snapshot of a million partitions has a fifth of it. */
const MAX_COPY_BYTES = 1024 * 1024 * 1024;

interface Peer {
  readonly peers: PeerSender;
  readonly endpoint: Endpoint;
  readonly clusterId: string | null;
}

/**
 * Fetches the latest snapshot of another controller, and its log from there on. Kafka and earlier releases answer only
 * while they lead.
 */
export class PeerCopy {
  readonly #peer: Peer;
  /** The peer's epoch, which a leader wants to see in requests. */
  #epoch = 0;
  #sizeBytes = 0;

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  /** @param isEnough whether the copy need not go on after this position */
  async fetch(isEnough: (end: OffsetAndEpoch) => boolean): Promise<MetadataCopy | Failure> {
    let copy: MetadataCopy & { batches: RecordBatch[] } = { snapshot: undefined, batches: [] };
    while (this.#sizeBytes < MAX_COPY_BYTES) {
      const answer = await this.#fetchAfter(endOf(copy));
      if (failed(answer)) return answer;
      const { errorCode, currentLeader, snapshotId, records } = answer;
      const isNewEpoch = currentLeader.leaderEpoch > this.#epoch;
      if (isNewEpoch) this.#epoch = currentLeader.leaderEpoch;
      if (errorCode === Errors.FENCED_LEADER_EPOCH && isNewEpoch) continue;
      if (errorCode !== Errors.NONE) return refusal(errorCode);
      if (snapshotId.endOffset > endOf(copy).offset) {
        const snapshot = await this.#snapshot({
          offset: asOffset(snapshotId.endOffset),
          epoch: asLeaderEpoch(snapshotId.epoch),
        });
        if (failed(snapshot)) return snapshot;
        copy = { snapshot, batches: [] };
        continue;
      }
      const batches = intactBatches([Buffer.concat(records ?? [])]);
      if (failed(batches)) return batches;
      for (const batch of batches) {
        const { offset, epoch } = endOf(copy);
        const isInOrder = batch.partitionLeaderEpoch >= epoch && batch.partitionLeaderEpoch <= this.#epoch;
        if (batch.baseOffset !== offset || !isInOrder) return refusal(Errors.CORRUPT_MESSAGE);
        copy.batches.push(batch);
        this.#sizeBytes += batch.sizeBytes;
      }
      if (batches.length === 0 || isEnough(endOf(copy))) return copy;
    }
    return refusal(Errors.MESSAGE_TOO_LARGE);
  }

  async #fetchAfter({ offset, epoch }: OffsetAndEpoch) {
    const { peers, endpoint, clusterId } = this.#peer;
    const partition = {
      partition: METADATA_PARTITION,
      currentLeaderEpoch: this.#epoch,
      fetchOffset: offset,
      lastFetchedEpoch: epoch,
      partitionMaxBytes: MAX_QUORUM_FETCH_BYTES,
    };
    const request = {
      clusterId,
      replicaState: { replicaId: REPAIR_REPLICA_ID, replicaEpoch: -1n },
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: MAX_QUORUM_FETCH_BYTES,
      topics: [{ topicId: METADATA_TOPIC_ID, partitions: [partition] }],
      forgottenTopicsData: [],
    };
    const response = await peers.send(endpoint, Fetch, request, SEND_OPTIONS);
    return failed(response)
      ? response
      : (response.responses[0]?.partitions[0] ?? refusal(response.errorCode));
  }

  async #snapshot(id: OffsetAndEpoch): Promise<SnapshotBytes | Failure> {
    const { peers, endpoint, clusterId } = this.#peer;
    const pieces: Buffer[] = [];
    for (let position = 0n; this.#sizeBytes < MAX_COPY_BYTES; ) {
      const snapshotId = { endOffset: id.offset, epoch: id.epoch };
      const partition = {
        partition: METADATA_PARTITION,
        currentLeaderEpoch: this.#epoch,
        snapshotId,
        position,
      };
      const topics = [{ name: METADATA_TOPIC, partitions: [partition] }];
      const request = { clusterId, replicaId: REPAIR_REPLICA_ID, maxBytes: MAX_QUORUM_FETCH_BYTES, topics };
      const response = await peers.send(endpoint, FetchSnapshot, request, SEND_OPTIONS);
      if (failed(response)) return response;
      const answer = response.topics[0]?.partitions[0];
      if (answer?.errorCode !== Errors.NONE) return refusal(answer?.errorCode ?? response.errorCode);
      const piece = Buffer.concat(answer.unalignedRecords);
      pieces.push(piece);
      position += BigInt(piece.length);
      this.#sizeBytes += piece.length;
      if (position < answer.size && piece.length > 0) continue;
      const snapshot = { id, bytes: Buffer.concat(pieces) };
      return (await readSnapshot(fileOf(snapshot), () => undefined)) ?? snapshot;
    }
    return refusal(Errors.MESSAGE_TOO_LARGE);
  }
}

function refusal(errorCode: number): Failure {
  const code = errorCode === Errors.NONE ? Errors.UNKNOWN_SERVER_ERROR : (errorCode as ErrorCode);
  return new Failure(code, 'its metadata cannot be copied');
}
