import { Produce } from '../../messages/00_produce.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../messages/02_list_offsets.ts';
import { assert } from '../../model/assert.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Uuid } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { REMOTE_METADATA_TOPIC } from '../../model/topic_name.ts';
import { askOffsets, fetchOnce, type Peer, unlessRefused } from '../../peers/partition_reads.ts';
import { buildBatch } from '../../records/build_batch.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import { readRecords } from '../../records/read_records.ts';
import { type TierParts, unavailable } from '../tier_parts.ts';
import { type RemoteSegment, RemoteSegments, SegmentState, stateRecord } from './remote_segments.ts';

const TIMEOUT_MS = 10_000;
/** About 2,000 records, which are applied in one turn of the event loop. */
const FETCH_BYTES = 256 * 1024;

/** One partition of `__remote_log_metadata`. The broker is a client of its leader, and reads only when it is asked to. */
export class CatalogShard {
  readonly segments = new RemoteSegments();
  readonly #parts: TierParts;
  readonly #topicId: Uuid;
  readonly #index: number;
  /** The records below are applied; undefined before the first read. */
  #position: bigint | undefined;
  #last: Promise<unknown> = Promise.resolve();
  /** The refresh that has not begun yet. */
  #next: Promise<Failure | undefined> | undefined;
  /** Whether the partition was once read to its end. */
  isLoaded = false;

  constructor(parts: TierParts, topicId: Uuid, index: number) {
    this.#parts = parts;
    this.#topicId = topicId;
    this.#index = index;
  }

  /** Applies all records that were committed before the call. */
  refresh(): Promise<Failure | undefined> {
    this.#next ??= this.#last.then(() => {
      this.#next = undefined;
      return this.#readToEnd();
    });
    this.#last = this.#next;
    return this.#next;
  }

  /** Stores a new state of segments, and applies it. After a failure it may be stored or not. */
  async change(segments: readonly RemoteSegment[], state: number): Promise<Failure | undefined> {
    if (segments.length === 0) return undefined;
    const hasManifests = segments.every(({ manifestCrc }) => manifestCrc >= 0);
    assert(
      state !== SegmentState.copied || hasManifests,
      'a segment would count as copied without its manifest',
    );
    const { clock, nodeId } = this.#parts;
    const timestamp = BigInt(clock.nowMs());
    const author = { brokerId: nodeId, eventTimestampMs: timestamp };
    const { buffer } = buildBatch(
      segments.map(segment => ({ key: null, value: stateRecord(segment, state, author), timestamp })),
    );
    const partitionData = [{ index: this.#index, records: [buffer] }];
    const topicData = [{ name: REMOTE_METADATA_TOPIC, topicId: this.#topicId, partitionData }];
    const peer = this.#leader();
    if (failed(peer)) return peer;
    const request = { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const response = await peer.peers.send(peer.endpoint, Produce, request, { timeoutMs: TIMEOUT_MS });
    if (failed(response)) return this.#problem(response.message);
    const code = response.responses[0]?.partitionResponses[0]?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR;
    return code === Errors.NONE ? this.refresh() : this.#problem(errorText(code as ErrorCode));
  }

  async #readToEnd(): Promise<Failure | undefined> {
    // Unlike a fetch, this is refused while a new leader's high watermark is behind.
    const end = await this.#offsetAt(LATEST_TIMESTAMP);
    if (failed(end)) return end;
    let position = this.#position ?? (await this.#offsetAt(EARLIEST_TIMESTAMP));
    if (!failed(position) && position > end)
      return this.#problem(`it ends at ${end}, but had ${position} records before`);
    while (!failed(position)) {
      this.#position = position;
      if (position >= end) {
        this.isLoaded = true;
        return undefined;
      }
      position = await this.#readFrom(position);
    }
    return position;
  }

  async #offsetAt(timestamp: bigint): Promise<bigint | Failure> {
    const peer = this.#leader();
    if (failed(peer)) return peer;
    const [offset] = await askOffsets(peer, [{ topic: REMOTE_METADATA_TOPIC, partition: this.#index }], {
      timestamp,
    });
    return failed(offset) ? this.#problem(offset.message) : offset!;
  }

  /** @returns the next offset */
  async #readFrom(offset: bigint): Promise<bigint | Failure> {
    const peer = this.#leader();
    if (failed(peer)) return peer;
    const read = {
      topic: REMOTE_METADATA_TOPIC,
      topicId: this.#topicId,
      partition: this.#index,
      offset,
      maxBytes: FETCH_BYTES,
    };
    const answer = unlessRefused((await fetchOnce(peer, [read], { maxBytes: FETCH_BYTES }))[0]!);
    if (failed(answer)) return this.#problem(answer.message);
    const batches = intactBatches(answer.records ?? []);
    if (failed(batches)) return this.#problem(batches.message);
    let invalid = 0;
    for (const batch of batches) {
      const records = batch.isControl ? [] : readRecords(batch, MAX_RECORD_BYTES);
      if (failed(records)) return this.#problem(records.message);
      for (const { value } of records) if (value !== null && !this.segments.apply(value)) invalid++;
    }
    if (invalid > 0) {
      const fields = { partition: this.#index, fromOffset: offset, records: invalid };
      this.#parts.logger.warn(`Skipped records of ${REMOTE_METADATA_TOPIC} that describe no segment`, fields);
    }
    return batches.at(-1)?.nextOffset ?? this.#problem('its leader has changed');
  }

  #leader(): Peer | Failure {
    const { endpoint, image, isStopped, peers } = this.#parts;
    const leader = image().topics.byId(this.#topicId)?.partitions[this.#index]?.leader;
    const place = leader === undefined || isStopped() ? undefined : endpoint(leader);
    return place === undefined
      ? this.#problem('it has no leader')
      : { peers, endpoint: place, timeoutMs: TIMEOUT_MS };
  }

  #problem(why: string): Failure {
    return unavailable(`Cannot use ${REMOTE_METADATA_TOPIC}-${this.#index}: ${why}`);
  }
}
