import { describeTopics } from '../../client/admin/configs.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { findLogBounds, type LogBounds } from '../../client/log_bounds.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { Errors, isRetriable } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { Deadline } from '../../model/tasks/deadline.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import { wait } from '../../model/wait.ts';
import { fetchOnce, unlessRefused } from '../../peers/partition_reads.ts';
import type { PeerClient } from '../../peers/peer_client.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { compareWithLog, type Mismatch } from './compare_log.ts';
import type { PointExtent } from './verify_point.ts';

const FETCH_BYTES = 1024 ** 2;
/** A fetch of records that only the tier has returns nothing while they are downloaded. */
const EMPTY_FETCH_PAUSE_MS = 100;

/** Compares the extents of a restore point with the topics of the same names in a cluster, as a consumer. */
export class ClusterComparison {
  /** The size of the extents that were compared, in whole or in part. */
  comparedBytes = 0;
  /** The topics that the cluster does not have. */
  readonly missingTopics = new Set<string>();
  readonly #client: ClusterClient;
  readonly #lane: PeerClient;
  #last: { readonly topic: string; readonly isCompacted: boolean } | undefined;

  /** @param client has the metadata of all topics */
  constructor(client: ClusterClient) {
    this.#client = client;
    this.#lane = client.openLane();
  }

  async compare(
    { extent, partition, topic }: PointExtent,
    copy: readonly RecordBatch[],
  ): Promise<Mismatch | undefined | Failure> {
    // Their records differ in a restored cluster, and clients may not read them.
    if (isInternalTopic(topic)) return undefined;
    const target = { topic, partition: asPartitionIndex(partition.index) };
    if (this.#client.metadata.partition(target) === undefined) return void this.missingTopics.add(topic);
    const bounds = await this.#boundsOf(target);
    if (failed(bounds)) return bounds;
    const startOffset = [bounds.earliest, partition.startOffset].reduce<bigint>(
      (most, each) => (each > most ? each : most),
      extent.startOffset,
    );
    if (startOffset >= extent.endOffset) return undefined;
    this.comparedBytes += extent.sizeBytes;
    const endOffset = bounds.latest < extent.endOffset ? bounds.latest : extent.endOffset;
    const isCompacted = extent.startOffset < partition.cleanedOffset || (await this.#isCompacted(topic));
    if (failed(isCompacted)) return isCompacted;
    const found = await compareWithLog(
      copy,
      { startOffset, endOffset },
      { isCompacted, read: offset => this.#read(target, offset) },
    );
    if (found !== undefined || endOffset === extent.endOffset) return found;
    return {
      kind: 'lost',
      startOffset: endOffset > startOffset ? endOffset : startOffset,
      endOffset: extent.endOffset,
    };
  }

  async #boundsOf(target: TopicPartition): Promise<LogBounds | Failure> {
    const all = await findLogBounds(this.#client, [target], { isolationLevel: 'read_uncommitted' });
    return (
      all.get(partitionKey(target)) ??
      new Failure(Errors.UNKNOWN_SERVER_ERROR, `Cannot find the offsets of ${partitionKey(target)}`)
    );
  }

  async #isCompacted(topic: string): Promise<boolean | Failure> {
    if (this.#last?.topic !== topic) {
      const { failure, topics } = await describeTopics(this.#client, [topic], ['cleanup.policy']);
      if (failure !== undefined) return failure;
      // Without the right to read its settings, a topic may be compacted.
      this.#last = { topic, isCompacted: topics.get(topic)?.[0]?.value?.includes('compact') ?? true };
    }
    return this.#last.isCompacted;
  }

  /** @param offset below the end of the log */
  async #read(target: TopicPartition, offset: bigint): Promise<readonly RecordBatch[] | Failure> {
    const { ports, timeouts } = this.#client;
    const cannot = ({ code, message }: Failure) =>
      new Failure(code, `Cannot read ${partitionKey(target)} at offset ${offset}: ${message}`);
    for (const deadline = new Deadline(ports.clock, timeouts.apiTimeoutMs); !deadline.isOver; ) {
      const endpoint = await this.#client.locate({ leaderOf: target }, deadline);
      if (failed(endpoint)) return cannot(endpoint);
      const peer = { peers: this.#lane, endpoint, timeoutMs: timeouts.requestTimeoutMs };
      const reads = [{ ...target, offset, maxBytes: FETCH_BYTES }];
      const answer = unlessRefused((await fetchOnce(peer, reads, { maxBytes: FETCH_BYTES }))[0]!);
      if (failed(answer) && !isRetriable(answer.code)) return cannot(answer);
      const batches = failed(answer) ? [] : intactBatches(answer.records ?? []);
      if (failed(batches)) return cannot(batches);
      if (batches.length > 0) return batches;
      await wait(ports.clock, EMPTY_FETCH_PAUSE_MS);
      if (failed(answer)) await this.#client.refreshMetadata(deadline.leftMs);
    }
    return cannot(new Failure(Errors.REQUEST_TIMED_OUT, 'its leader returns no records'));
  }
}
