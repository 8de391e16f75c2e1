import type { PartitionLog } from '../../log/partition_log.ts';
import { findIncapableNode } from '../../metadata/capabilities.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import type { Pacer } from '../../model/pacer.ts';
import { withTimeout } from '../../model/tasks/deadline.ts';
import { buildBatch } from '../../records/build_batch.ts';
import { RecordBatch } from '../../records/record_batch.ts';
import type { Partition } from '../../replica/partition.ts';
import { type TierParts, unavailable } from '../tier_parts.ts';
import type { RemoteSegments } from './remote_segments.ts';
import { REPLAY_BYTES, Replay } from './replay.ts';
import { compare, isSnapshotDue, snapshotOf } from './snapshot.ts';

const COMMIT_TIMEOUT_MS = 10_000;
/** A batch of a snapshot ends once its records have this size, or half of what the topic allows. */
const BATCH_BYTES = 64 * 1024;
/** The pause after a failure, in task intervals. Each attempt may leave a snapshot in the log. */
const RETRY_INTERVALS = 10;

type Result = Promise<Failure | undefined>;

/**
 * Keeps one replica of the catalog short. Its leader
 *
 * 1. replays its own log to the very end, and appends a snapshot. No record comes between a batch and the state in it;
 * 2. reads from the snapshot on as a new broker would, and compares the two states;
 * 3. raises the log start to the snapshot. Until then, a crash or a new leader leaves only records without effect.
 */
export class CatalogTrim {
  readonly #parts: TierParts;
  readonly #pacer: Pacer;
  readonly #partition: Partition;
  readonly #log: PartitionLog;
  /** The role in which the present attempt began. A leader's log is never truncated. */
  #role: Partition['role'] | undefined;
  /** The monotonic time before which no attempt begins. */
  #retryAtMs = -Infinity;

  constructor(parts: TierParts, pacer: Pacer, partition: Partition) {
    this.#parts = parts;
    this.#pacer = pacer;
    this.#partition = partition;
    this.#log = partition.log!;
  }

  /** Closes a file that has trimmed records, so that it can go after the next trim. Followers do this too. */
  closeTrimmedFile(): void {
    const log = this.#log;
    if (!log.isTruncating && log.segments.at(-1)!.baseOffset < log.logStartOffset) log.roll();
  }

  /** @param known the state that this broker has read, with the findings of its sweep */
  async trimIfDue(known: RemoteSegments): Promise<void> {
    const { clock, isStopped, logger, settings } = this.#parts;
    const { name: partition, role } = this.#partition;
    this.#role = role;
    if (clock.monotonicMs() < this.#retryAtMs || this.#obstacle() !== undefined) return;
    const { endOffset, logStartOffset, segments } = this.#log;
    const fileOffset = segments.findLast(each => each.baseOffset <= logStartOffset)?.baseOffset;
    const offsets = { fileOffset: fileOffset ?? logStartOffset, logStartOffset, endOffset };
    if (!isSnapshotDue(known, offsets, settings().internalRemoteLogMetadataSpareRecords)) return;
    const failure = (await this.#currentObstacle()) ?? (await this.#trim(known));
    if (failure === undefined) {
      const fields = { partition, from: logStartOffset, to: this.#log.logStartOffset };
      logger.info('Trimmed the catalog of tiered storage', fields);
      return;
    }
    this.#retryAtMs = clock.monotonicMs() + RETRY_INTERVALS * settings().remoteLogManagerTaskIntervalMs;
    if (!isStopped())
      logger.warn('Cannot trim the catalog of tiered storage yet', { partition, error: failure.message });
  }

  #obstacle(): Failure | undefined {
    const { image, isStopped } = this.#parts;
    const { isLeader, isOffline, isr, replicas, role } = this.#partition;
    if (isStopped() || isOffline || !isLeader || role !== this.#role)
      return unavailable('This broker no longer leads the partition');
    // A replica that ends below the log start drops its records before it has the snapshot.
    if (isr.length < replicas.length) return unavailable('A replica is out of sync');
    if (this.#log.damage.isWaiting) return unavailable('Damaged records wait for their repair');
    // A reader of an older release stays behind for good once its position is trimmed away.
    const older = findIncapableNode(image().cluster, 'tier.snapshots', { voterIds: [] });
    return older === undefined ? undefined : unavailable(older);
  }

  async #currentObstacle(): Result {
    const isCurrent = await this.#parts.caughtUp();
    return isCurrent ? this.#obstacle() : unavailable('The metadata of this broker may be behind');
  }

  async #trim(known: RemoteSegments): Result {
    const log = this.#log;
    const whole = new Replay(log.logStartOffset);
    const unread = await this.#readUpTo(whole, () => log.endOffset);
    if (unread !== undefined) return unread;
    const gone = [...known.partitions].filter(({ isGone }) => isGone === true);
    for (const { owner } of gone) whole.segments.forgetIfEmpty(owner);
    const startOffset = whole.position;
    const failure =
      (await this.#appendSnapshot(whole)) ??
      (await this.#prove(new Replay(startOffset), whole)) ??
      (await this.#committed(whole.position)) ??
      // A broker that registers after this check finds the end of the log behind the snapshot.
      (await this.#currentObstacle()) ??
      this.#obstacle() ??
      log.incrementLogStartOffset(startOffset, 'a snapshot');
    if (failure !== undefined) return failure;
    for (const { owner } of gone) known.forgetIfEmpty(owner);
    return await this.#partition.storeLogStart(log);
  }

  async #appendSnapshot(whole: Replay): Result {
    const { clock, nodeId } = this.#parts;
    const log = this.#log;
    const timestamp = BigInt(clock.nowMs());
    const groups = snapshotOf(whole.segments, { brokerId: nodeId, eventTimestampMs: timestamp });
    for (;;) {
      const behind = (await this.#readUpTo(whole, () => log.endOffset)) ?? this.#obstacle();
      if (behind !== undefined) return behind;
      // Nothing may wait between this comparison and the append.
      if (whole.position < log.endOffset) continue;
      const values = take(groups, Math.min(BATCH_BYTES, this.#partition.config.maxMessageBytes / 2));
      if (values.length === 0) return undefined;
      const { buffer } = buildBatch(values.map(value => ({ key: null, value, timestamp })));
      const appended = this.#partition.append(new RecordBatch(buffer), {
        requiredAcks: -1,
        origin: 'coordinator',
      });
      if (failed(appended)) return appended;
      // The state skips its own snapshot, so the proof compares with what the other records say.
      whole.position = log.endOffset;
      const uncommitted = await this.#committed(whole.position);
      if (uncommitted !== undefined) return uncommitted;
    }
  }

  /** Equal states at one offset stay equal, whatever records follow. */
  async #prove(short: Replay, whole: Replay): Result {
    const unread = await this.#readUpTo(short, () => whole.position);
    if (unread !== undefined) return unread;
    for (const isEqual of compare(whole.segments, short.segments)) {
      if (!isEqual) return unavailable('The snapshot and the records beside it give another state');
      if (this.#pacer.step()) await this.#pacer.rest();
    }
    return undefined;
  }

  /** Reads the local log, also above the high watermark. */
  async #readUpTo(replay: Replay, end: () => Offset): Result {
    while (replay.position < end()) {
      await this.#pacer.turn();
      const bounds = { maxBytes: REPLAY_BYTES, upTo: end(), minOneBatch: true };
      const read = this.#obstacle() ?? (await this.#log.read(replay.position, bounds));
      const applied = failed(read) ? read : replay.apply(read.chunks);
      if (failed(applied)) return applied;
    }
    return undefined;
  }

  async #committed(offset: Offset): Result {
    const commit = new Promise<{ readonly failure: Failure | undefined }>(resolve =>
      this.#partition.whenCommitted(offset, failure => resolve({ failure })),
    );
    const answer = await withTimeout(this.#parts.clock, COMMIT_TIMEOUT_MS, commit);
    return answer === undefined
      ? unavailable(`The snapshot was not committed within ${COMMIT_TIMEOUT_MS} ms`)
      : answer.failure;
  }
}

/** Takes whole groups until they have `bytes`. */
function take(groups: Iterator<Buffer[], void>, bytes: number): Buffer[] {
  const values: Buffer[] = [];
  for (let sizeBytes = 0; sizeBytes <= bytes; ) {
    const { done, value: group } = groups.next();
    if (done === true) break;
    values.push(...group);
    for (const { length } of group) sizeBytes += length;
  }
  return values;
}
