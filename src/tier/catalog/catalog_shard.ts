import { Produce } from '../../messages/00_produce.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../messages/02_list_offsets.ts';
import { assert } from '../../model/assert.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, type Uuid } from '../../model/ids.ts';
import { REMOTE_METADATA_TOPIC } from '../../model/topic_name.ts';
import { askOffsets, fetchOnce, type Peer, unlessRefused } from '../../peers/partition_reads.ts';
import { buildBatch } from '../../records/build_batch.ts';
import { type TierParts, unavailable } from '../tier_parts.ts';
import { type RemoteSegment, RemoteSegments, SegmentState, stateRecord } from './remote_segments.ts';
import { REPLAY_BYTES, Replay } from './replay.ts';

const TIMEOUT_MS = 10_000;
/** One refresh looks for the log start at most so often. */
const MAX_LOADS = 4;

/** One partition of `__remote_log_metadata`. The broker is a client of its leader, and reads only when it is asked to. */
export class CatalogShard {
  readonly #parts: TierParts;
  readonly #topicId: Uuid;
  readonly #index: number;
  /** The last replay that has reached the end of the log. Before that, a replay may lack a part of a snapshot. */
  #loaded: Replay | undefined;
  /** The replay from the log start that will take the place of {@link #loaded}. */
  #loading: Replay | undefined;
  #last: Promise<unknown> = Promise.resolve();
  /** The refresh that has not begun yet. */
  #next: Promise<Failure | undefined> | undefined;

  constructor(parts: TierParts, topicId: Uuid, index: number) {
    this.#parts = parts;
    this.#topicId = topicId;
    this.#index = index;
  }

  /** Whether the partition was once read to its end. */
  get isLoaded(): boolean {
    return this.#loaded !== undefined;
  }

  /** The state; empty until it is loaded. A refresh may replace it, with all of its objects. */
  get segments(): RemoteSegments {
    return this.#loaded?.segments ?? new RemoteSegments();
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
    for (let loads = 0; loads < MAX_LOADS; loads++) {
      const replay = this.#loading ?? this.#loaded;
      const failure = replay && (await this.#catchUp(replay));
      if (replay !== undefined && failure?.code !== Errors.OFFSET_OUT_OF_RANGE) return failure;
      // The start comes before the end: only an end that is found later lies behind the snapshot at that start.
      const start = await this.#offsetAt(EARLIEST_TIMESTAMP);
      if (failed(start)) return start;
      // The missed records may have deleted segments, so the state is built again.
      if (replay === undefined || start > replay.position) this.#loading = new Replay(asOffset(start));
    }
    return this.#problem('it is trimmed faster than this broker reads it');
  }

  /** @returns OFFSET_OUT_OF_RANGE if the log no longer has the replay's position */
  async #catchUp(replay: Replay): Promise<Failure | undefined> {
    // Unlike a fetch, this is refused while a new leader's high watermark is behind.
    const end = await this.#offsetAt(LATEST_TIMESTAMP);
    if (failed(end)) return end;
    if (replay.position > end)
      return this.#problem(`it ends at ${end}, but had ${replay.position} records before`);
    while (replay.position < end) {
      const failure = await this.#read(replay);
      if (failure !== undefined) return failure;
    }
    if (replay === this.#loading) replay.segments.succeed(this.segments);
    this.#loaded = replay;
    this.#loading = undefined;
    return undefined;
  }

  async #offsetAt(timestamp: bigint): Promise<bigint | Failure> {
    const peer = this.#leader();
    if (failed(peer)) return peer;
    const [offset] = await askOffsets(peer, [{ topic: REMOTE_METADATA_TOPIC, partition: this.#index }], {
      timestamp,
    });
    return failed(offset) ? this.#problem(offset.message) : offset!;
  }

  async #read(replay: Replay): Promise<Failure | undefined> {
    const peer = this.#leader();
    if (failed(peer)) return peer;
    const offset = replay.position;
    const read = {
      topic: REMOTE_METADATA_TOPIC,
      topicId: this.#topicId,
      partition: this.#index,
      offset,
      maxBytes: REPLAY_BYTES,
    };
    const answer = unlessRefused((await fetchOnce(peer, [read], { maxBytes: REPLAY_BYTES }))[0]!);
    if (failed(answer))
      return answer.code === Errors.OFFSET_OUT_OF_RANGE ? answer : this.#problem(answer.message);
    const invalid = replay.apply(answer.records ?? []);
    if (failed(invalid)) return this.#problem(invalid.message);
    if (invalid > 0) {
      const fields = { partition: this.#index, fromOffset: offset, records: invalid };
      this.#parts.logger.warn(`Skipped records of ${REMOTE_METADATA_TOPIC} that describe no segment`, fields);
    }
    return undefined;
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
