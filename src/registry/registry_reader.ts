import { hasCapability } from '../metadata/capabilities.ts';
import type { TopicImage } from '../metadata/image/topics_image.ts';
import { importOf } from '../metadata/topic_import.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { MAX_RECORD_BYTES } from '../model/limits.ts';
import { Pacer } from '../model/pacer.ts';
import { SharedTask } from '../model/tasks/shared_task.ts';
import { SCHEMAS_TOPIC } from '../model/topic_name.ts';
import { intactBatches } from '../records/intact_batches.ts';
import { eachRecord } from '../records/read_records.ts';
import { mirrorOf } from '../settings/import_status.ts';
import type { RegistryParts } from './registry_parts.ts';
import { RegistryState } from './registry_state.ts';
import { type Page, type Position, readAsLeader, readCommitted } from './schemas_partition.ts';

/** After this time without a read, compaction may have removed tombstones that the node has not seen. */
const MAX_PAUSE_MS = 3_600_000;

/** The state after the records of one topic up to a position. */
export class Replay {
  readonly state = new RegistryState();
  /** Undefined while there is no topic. */
  readonly topicId: string | undefined;
  /** Another object after each change of the state. */
  position: Position = { offset: 0n, leaderEpoch: -1, lastEpoch: -1 };
  /** The monotonic time at which it last reached the end. */
  currentMs: number;

  constructor(topicId: string | undefined, nowMs: number) {
    this.topicId = topicId;
    this.currentMs = nowMs;
  }
}

const behind = (why: string) => new Failure(Errors.LEADER_NOT_AVAILABLE, why);

/** Keeps a node's copy of `_schemas`. It has only committed records, and is built again if the log has lost some of them. */
export class RegistryReader {
  readonly #parts: RegistryParts;
  readonly #reading = new SharedTask(() => this.#read());
  /** The last replay that has reached the end of the log. */
  #loaded: Replay | undefined;
  /** The one that will take its place. */
  #loading: Replay | undefined;
  #failure: Failure | undefined;
  #failingSinceMs = Infinity;

  constructor(parts: RegistryParts) {
    this.#parts = parts;
  }

  get loaded(): Replay | undefined {
    return this.#loaded;
  }

  /** Why the last read has failed, and since when all have. */
  get outage(): { readonly failure: Failure; readonly sinceMs: number } | undefined {
    return this.#failure && { failure: this.#failure, sinceMs: this.#failingSinceMs };
  }

  get topic(): TopicImage | undefined {
    return this.#parts.image().topics.byName(SCHEMAS_TOPIC);
  }

  /** Applies all records that were committed before the call. */
  async catchUp(): Promise<Replay | Failure> {
    await this.#reading.run();
    return this.#failure ?? this.#loaded!;
  }

  async #read(): Promise<void> {
    const startedMs = this.#parts.clock.monotonicMs();
    const failure = await this.#readFromLeader();
    if (failure !== undefined) await this.#readOwnReplica();
    this.#failingSinceMs = failure === undefined ? Infinity : Math.min(this.#failingSinceMs, startedMs);
    this.#failure = failure;
  }

  async #readFromLeader(): Promise<Failure | undefined> {
    const { askBroker, caughtUp, clock, image, nodeId, replica } = this.#parts;
    // Only the controller can tell whether the topic exists and who leads it. A leader may be replaced before it feels isolated.
    if (!(await caughtUp())) return behind('it does not reach the active controller');
    const { topic } = this;
    if (topic === undefined) {
      if (this.#loaded?.topicId !== undefined || this.#loaded === undefined)
        this.#loaded = new Replay(undefined, clock.monotonicMs());
      return undefined;
    }
    const failure = await this.#follow(topic.id, async position => {
      const leader = this.topic?.partitions[0]?.leader;
      if (leader === undefined || leader < 0) return behind(`${SCHEMAS_TOPIC} has no leader`);
      const broker = image().cluster.brokers.get(leader);
      if (broker?.release !== undefined && !hasCapability(broker, 'schema.registry'))
        return behind(
          `broker ${leader} leads ${SCHEMAS_TOPIC}, and runs a release without a schema registry: upgrade it`,
        );
      if (leader !== nodeId)
        return await askBroker(leader, { operation: 'read', topicId: topic.id, ...position });
      const own = replica(topic.id);
      return failed(own) ? own : await readAsLeader(own, position);
    });
    const status = importOf(image().configs, SCHEMAS_TOPIC);
    const isRestoring = status !== undefined && mirrorOf(status) === undefined;
    return failure ?? (isRestoring ? behind(`${SCHEMAS_TOPIC} is being restored`) : undefined);
  }

  /** The own replica may know of commits that came after the last read. One that is behind changes nothing. */
  async #readOwnReplica(): Promise<void> {
    const { topic } = this;
    const own = topic && this.#parts.replica(topic.id);
    if (own === undefined || failed(own)) return;
    await this.#follow(topic!.id, async position => {
      const page = await readCommitted(own, position);
      return failed(page) || !page.differs ? page : behind('its replica is behind');
    });
  }

  async #follow(
    topicId: string,
    read: (position: Position) => Promise<Page | Failure>,
  ): Promise<Failure | undefined> {
    const { clock } = this.#parts;
    const pacer = new Pacer(clock, { workMs: 20, restMs: 0 });
    const usable = (replay: Replay | undefined) =>
      replay?.topicId === topicId && clock.monotonicMs() - replay.currentMs < MAX_PAUSE_MS
        ? replay
        : undefined;
    let replay = usable(this.#loading) ?? usable(this.#loaded);
    let endOffset: bigint | undefined;
    for (;;) {
      if (replay === undefined) this.#loading = replay = new Replay(topicId, clock.monotonicMs());
      const page = await read(replay.position);
      if (failed(page)) return page;
      if (page.differs) {
        this.#parts.logger.warn(
          `${SCHEMAS_TOPIC} may lack records that this node has read, so it is read again`,
        );
        [replay, endOffset] = [undefined, undefined];
        continue;
      }
      endOffset ??= page.highWatermark;
      const failure = this.#apply(replay, page);
      if (failure !== undefined) return failure;
      if (replay.position.offset >= endOffset || replay.position.offset >= page.highWatermark) break;
      await pacer.turn();
    }
    replay.currentMs = clock.monotonicMs();
    [this.#loaded, this.#loading] = [replay, undefined];
    return undefined;
  }

  #apply(replay: Replay, { batches: bytes, highWatermark, leaderEpoch }: Page): Failure | undefined {
    const batches = bytes === null ? [] : intactBatches([bytes]);
    if (failed(batches)) return batches;
    const { lastEpoch, offset } = replay.position;
    if (batches.length === 0 && (offset !== highWatermark || leaderEpoch !== replay.position.leaderEpoch))
      replay.position = { offset: highWatermark, leaderEpoch, lastEpoch };
    const skipped: { readonly offset: bigint; readonly reason: string }[] = [];
    for (const batch of batches) {
      const failure = eachRecord(batch, MAX_RECORD_BYTES, record => {
        if (batch.isControl || record.offset < offset) return;
        const reason = replay.state.apply({
          key: record.key?.toString() ?? '',
          value: record.value?.toString() ?? null,
        });
        if (reason !== undefined) skipped.push({ offset: record.offset, reason });
      });
      if (failure !== undefined) return failure;
      replay.position = { offset: batch.lastOffset + 1n, leaderEpoch, lastEpoch: batch.partitionLeaderEpoch };
    }
    if (skipped.length > 0)
      this.#parts.logger.warn(`Skipped records of ${SCHEMAS_TOPIC}`, {
        count: skipped.length,
        ...skipped[0],
      });
    return undefined;
  }
}
