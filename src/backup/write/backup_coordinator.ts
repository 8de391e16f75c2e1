import type { BackupStatus } from '../../messages/backup/backup_calls.ts';
import { findIncapableNode } from '../../metadata/capabilities.ts';
import { assert } from '../../model/assert.ts';
import { counted, grouped } from '../../model/counted.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { Pacer } from '../../model/pacer.ts';
import { RepeatedTask } from '../../model/tasks/repeated_task.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import { randomUuid, ZERO_UUID } from '../../model/uuid.ts';
import { chainKey } from '../format/chain.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import { coordinatorIn, currentLayout } from './layout.ts';
import { ManifestWriter } from './manifest_writer.ts';
import { metadataFrame } from './metadata_frame.ts';
import { advanceChains, ordersFor } from './plan_chains.ts';
import type { StatusKeeper } from './status_keeper.ts';
import { ask, prepareCut, type Round, takeCut } from './take_cut.ts';

/** The pause after a round that failed before it cost anything. */
const RETRY_MS = 1_000;
/** The longest time until any other failed round is repeated, and between two reports. */
const REPEAT_MS = 10_000;
/**
 * Retention waits for a backup that keeps up, so the records that such a backup skips were deleted by clients. They
 * count as a gap once the backup is this much late.
 */
const GAP_AFTER_MS = 60_000;

/** Runs the rounds while this broker is the coordinator: a cut, the copies of all brokers, a manifest, a report. */
export class BackupCoordinator {
  readonly #parts: BackupParts;
  readonly #status: StatusKeeper;
  #writer: ManifestWriter | undefined;
  /** Whether the store has worked since the writer was opened. */
  #isOpen = false;
  /** Shortens the interval after a failed round. */
  #maxPauseMs = Infinity;
  #reportedMs = -Infinity;
  #lastRoundMs = -Infinity;
  readonly #ticks: RepeatedTask;
  #isStopped = false;

  constructor(parts: BackupParts, status: StatusKeeper) {
    this.#parts = parts;
    this.#status = status;
    this.#ticks = new RepeatedTask({
      clock: parts.clock,
      delayMs: 0,
      // Short steps, because the interval can be lowered at any time.
      intervalMs: () => Math.min(RETRY_MS, Math.ceil(this.#untilDueMs)),
      task: () => this.#tick(),
    });
  }

  stop(): void {
    this.#isStopped = true;
    void this.#ticks.stop();
  }

  get #untilDueMs(): number {
    const { clock, node } = this.#parts;
    return (
      this.#lastRoundMs + Math.min(node.current.backupIntervalMs, this.#maxPauseMs) - clock.monotonicMs()
    );
  }

  async #tick(): Promise<void> {
    const { clock, image, incarnationId } = this.#parts;
    if (coordinatorIn(image())?.incarnationId !== incarnationId) {
      [this.#writer, this.#maxPauseMs, this.#lastRoundMs] = [undefined, RETRY_MS, clock.monotonicMs()];
    } else if (this.#untilDueMs <= 0) {
      [this.#maxPauseMs, this.#lastRoundMs] = [REPEAT_MS, clock.monotonicMs()];
      const outcome = await this.#round();
      if (this.#isStopped) return;
      if (!failed(outcome)) this.#maxPauseMs = Infinity;
      this.#report(outcome);
    } else if (this.#writer !== undefined && clock.monotonicMs() >= this.#reportedMs + REPEAT_MS) {
      // A broker that has restarted knows nothing of the backup.
      this.#tellBrokers(ZERO_UUID);
    }
  }

  /** @returns the round, if the newest restore point matches its cut */
  async #round(): Promise<Round | Failure> {
    const parts = this.#parts;
    const incapable = findIncapableNode(parts.image().cluster, 'backup', 'unfenced brokers');
    if (incapable !== undefined) return obstacle(incapable);
    // The catalog is read before the cut, so none of its batches was compacted with records above the cut.
    const writer = await this.#open();
    if (failed(writer)) return writer;
    if (writer.expiry.lostKeys.size > 0) return await this.#repair(writer);
    const round = { roundId: randomUuid(parts.random), layout: currentLayout(parts) };
    const unprepared = await prepareCut(parts, round);
    if (unprepared !== undefined) this.#maxPauseMs = RETRY_MS;
    const failure = unprepared ?? (await this.#cutAndCopy(writer, round));
    if (this.#isOpen) void writer.expiry.review(writer.catalog);
    return failure ?? round;
  }

  async #repair(writer: ManifestWriter): Promise<Failure> {
    const { logger, store } = this.#parts;
    const { lostKeys } = writer.expiry;
    const [first] = lostKeys;
    const text = `${store.url} has lost ${counted(lostKeys.size, 'object')}, such as ${first}. Earlier restore points are damaged, and the records are copied again. Check the store's lifecycle rules`;
    logger.error('Objects of the backup are missing', { reason: text });
    this.#status.forgetPoints();
    this.#isOpen = (await writer.dropLostObjects()) === undefined;
    return obstacle(text);
  }

  async #open(): Promise<ManifestWriter | Failure> {
    if (this.#isOpen && this.#writer !== undefined) return this.#writer;
    const { clock, store } = this.#parts;
    // During a change of backup.url, the previous coordinator reported on another backup.
    if (this.#status.current.url !== store.url) this.#status.forgetPoints();
    const writer = await ManifestWriter.open(this.#parts, {
      earlier: this.#writer,
      hadPoints: this.#status.hadPoints,
    });
    if (failed(writer)) return writer;
    const { pointSequence } = writer.catalog.header;
    const point = pointSequence === 0 ? undefined : await store.header(pointSequence);
    if (failed(point)) return point;
    if (point === undefined) this.#status.forgetPoints();
    else if (writer !== this.#writer && point.sequence !== this.#status.current.points[0]?.sequence) {
      // The wall clock may be wrong, so it only gives the age of a restore point that this broker has not heard of.
      const ageMs = clock.nowMs() - point.timeMs;
      if (ageMs >= 0) this.#status.notePoint(point, ageMs);
    }
    [this.#writer, this.#isOpen] = [writer, true];
    return writer;
  }

  async #cutAndCopy(writer: ManifestWriter, round: Round): Promise<Failure | undefined> {
    const parts = this.#parts;
    const { layout } = round;
    const { backupHoldMaxMs, backupIntervalMs } = parts.node.current;
    const cutMs = parts.clock.monotonicMs();
    const uncut = await takeCut(parts, round);
    if (uncut !== undefined) return uncut;
    // The end of the cut: a restore to a time never has what was written after it.
    const timeMs = parts.clock.trustedNowMs();
    if (currentLayout(parts).digest !== layout.digest)
      return obstacle('Topics or leaders changed during the cut');
    const frame = metadataFrame(parts, layout.topics);
    const isLate = this.#status.current.ageMs > backupIntervalMs + Math.min(GAP_AFTER_MS, backupHoldMaxMs);
    const full = this.#checkExtents(writer);
    const answers = await this.#sendOrders(writer, round, full === undefined ? 'copy' : 'trim');
    const copies = answers.flatMap(answer => (failed(answer) ? [] : answer.copies));
    const { chains, problem, skipped } = await advanceChains(
      writer.catalog.chains,
      layout.partitions,
      copies,
      new Pacer(parts.clock, { restMs: 0 }),
    );
    const unfinished =
      full ?? answers.find(failed) ?? (problem === undefined ? undefined : obstacle(problem));
    assert(
      layout.partitions.every(each => chains.has(chainKey(each))),
      'a manifest would lack a partition',
    );
    const unwritten = await writer.commit({
      chains,
      metadataFrame: frame,
      topicCount: layout.topics.filter(({ name }) => !isInternalTopic(name)).length,
      isPoint: unfinished === undefined,
      timeMs,
      gaps: isLate ? skipped : [],
    });
    this.#isOpen = unwritten === undefined;
    const failure = unwritten ?? unfinished;
    if (failure === undefined)
      this.#status.notePoint(writer.catalog.header, parts.clock.monotonicMs() - cutMs);
    return failure;
  }

  /** Decides before the uploads, so that every pack gets into a manifest. One round may therefore pass the limit. */
  #checkExtents({ catalog }: ManifestWriter): Failure | undefined {
    const limit = this.#parts.node.current.internalBackupMaxExtents;
    let count = 0;
    for (const { extents } of catalog.chains.values()) count += extents.length;
    if (count < limit) return undefined;
    return obstacle(
      `The backup has reached its limit of ${grouped(limit)} extents: exclude large topics with backup.topics, or lower their retention`,
    );
  }

  #sendOrders(
    { catalog: { chains, header } }: ManifestWriter,
    { layout, roundId }: Round,
    operation: 'copy' | 'trim',
  ) {
    const parts = this.#parts;
    return Promise.all(
      layout.brokerIds.map(id => {
        const orders = ordersFor(id, layout.partitions, { chains, turn: parts.random.fraction() });
        const call = {
          operation,
          roundId,
          headSequence: header.sequence,
          headId: header.id,
          chains: orders,
        } as const;
        return ask(parts, id, call, parts.node.current.backupIntervalMs);
      }),
    );
  }

  #report(outcome: Round | Failure): void {
    const parts = this.#parts;
    const known = this.#status.current;
    const writer = this.#writer;
    const problem = failed(outcome) ? outcome.message : '';
    if (problem !== '' && known.problem === '')
      parts.logger.warn('The backup could not make a restore point, and tries again', { reason: problem });
    if (problem === '' && known.problem !== '')
      parts.logger.info('The backup is current', { url: parts.store.url });
    const status: BackupStatus = {
      ...known,
      url: parts.store.url,
      coordinatorId: parts.node.current.nodeId,
      problem,
      cleanupProblem: writer?.expiry.failure?.message ?? '',
      oldestPointMs: writer?.expiry.oldestPointMs ?? known.oldestPointMs,
      gaps: writer?.catalog.header.gaps ?? known.gaps,
      lostMs: writer?.catalog.header.lostMs ?? known.lostMs,
    };
    this.#status.adopt(status);
    this.#tellBrokers(failed(outcome) ? ZERO_UUID : outcome.roundId);
  }

  #tellBrokers(roundId: string): void {
    const parts = this.#parts;
    const status = { ...this.#status.current, coordinatorId: parts.node.current.nodeId };
    this.#reportedMs = parts.clock.monotonicMs();
    for (const { fenced, id } of parts.image().cluster.brokers.values()) {
      if (!fenced) void ask(parts, id, { operation: 'report', roundId, status: [status] });
    }
  }
}
