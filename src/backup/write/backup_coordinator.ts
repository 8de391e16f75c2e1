import type { BackupStatus } from '../../messages/backup/backup_calls.ts';
import { findIncapableNode } from '../../metadata/capabilities.ts';
import { assert } from '../../model/assert.ts';
import { counted, grouped } from '../../model/counted.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import { RepeatedTask } from '../../model/tasks/repeated_task.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import { randomUuid, ZERO_UUID } from '../../model/uuid.ts';
import { chainKey } from '../format/chain.ts';
import { statusInHeader } from '../read/status_problems.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import type { FinalLogs } from './final_logs.ts';
import { coordinatorIn, currentLayout, findTopicsProblem, hasRepairs } from './layout.ts';
import { ManifestWriter } from './manifest_writer.ts';
import { metadataFrame } from './metadata_frame.ts';
import { checkTakeover, findUnknownTopics } from './ownership.ts';
import { advanceChains, countExtents, ordersFor } from './plan_chains.ts';
import type { Findings } from './rehearsal.ts';
import type { StatusKeeper } from './status_keeper.ts';
import { ask, prepareCut, type Round, takeCut, takePartialCut } from './take_cut.ts';

/** The pause after a round that failed before it cost anything. */
const RETRY_MS = 1_000;
/** The longest time until any other failed round is repeated, and between two reports. */
const REPEAT_MS = 10_000;
/**
 * Retention waits for a backup that keeps up, so the records that such a backup skips were deleted by clients. They
 * count as a gap once the backup is this much late.
 */
const GAP_AFTER_MS = 60_000;
/** Rounds become partial when the next restore point is this much late. Most changes of leaders end sooner. */
const PARTIAL_AFTER_MS = 2_000;

/** Runs the rounds while this broker is the coordinator: a cut, the copies of all brokers, a manifest, a report. */
export class BackupCoordinator {
  readonly #parts: BackupParts;
  readonly #status: StatusKeeper;
  readonly #finalLogs: FinalLogs;
  #writer: ManifestWriter | undefined;
  /** Whether the store has worked since the writer was opened. */
  #isOpen = false;
  /** Shortens the interval after a failed round. */
  #maxPauseMs = Infinity;
  #reportedMs = -Infinity;
  #lastRoundMs = -Infinity;
  #lastCopyMs = -Infinity;
  /** The findings of the rehearsal that no manifest has yet. */
  #findings: Findings | undefined;
  readonly #ticks: RepeatedTask;
  #isStopped = false;

  constructor(parts: BackupParts, status: StatusKeeper, finalLogs: FinalLogs) {
    this.#finalLogs = finalLogs;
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
    this.#writer?.rehearsal.stop();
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
      this.#use(undefined);
      [this.#maxPauseMs, this.#lastRoundMs] = [RETRY_MS, clock.monotonicMs()];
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
    const unrepaired = writer.refusal ?? (await this.#repair(writer));
    if (unrepaired !== undefined) return unrepaired;
    const round = this.#newRound(writer);
    const unprepared = await prepareCut(parts, round);
    if (unprepared !== undefined) this.#maxPauseMs = RETRY_MS;
    const cutMs = parts.clock.monotonicMs();
    const uncut = unprepared ?? (await takeCut(parts, round));
    const failure = uncut ?? (await this.#copyCut(writer, round, cutMs));
    if (uncut !== undefined && this.#isPartialDue) await this.#copyPartial(writer);
    if (this.#isOpen && writer.catalog.header.clusterId === parts.clusterId())
      void Promise.all([writer.expiry.review(writer.catalog), writer.rehearsal.review()]);
    return failure ?? round;
  }

  #newRound({ catalog }: ManifestWriter): Round {
    const layout = currentLayout(this.#parts);
    const unchanged = this.#finalLogs.unchangedIn(layout, catalog.chains);
    return { roundId: randomUuid(this.#parts.random), layout, unchanged };
  }

  /** Stores what the reviews and the rehearsal have found. @returns a failure if that ends the round */
  async #repair(writer: ManifestWriter): Promise<Failure | undefined> {
    const { logger, store } = this.#parts;
    const { lostKeys } = writer.expiry;
    const findings = this.#findings ?? writer.rehearsal.takeFindings();
    const [first] = lostKeys;
    const loss =
      first === undefined
        ? findings.damage?.message
        : `${store.url} has lost ${counted(lostKeys.size, 'object')}, such as ${first}`;
    if (loss === undefined && findings.extents.size + findings.differences.length === 0) return undefined;
    const text = `${loss}. Earlier restore points are damaged, and the records are copied again. Check the store's lifecycle rules`;
    if (loss !== undefined) {
      logger.error('Objects of the backup are missing', { reason: text });
      this.#status.forgetPoints();
    }
    const failure = await writer.repair(findings, { isLoss: loss !== undefined });
    [this.#isOpen, this.#findings] = [failure === undefined, failure && findings];
    return loss === undefined ? failure : obstacle(text);
  }

  #use(writer: ManifestWriter | undefined): void {
    if (writer === this.#writer) return;
    this.#writer?.rehearsal.stop();
    [this.#writer, this.#findings] = [writer, undefined];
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
    this.#use(writer);
    this.#isOpen = true;
    return writer;
  }

  async #copyCut(writer: ManifestWriter, round: Round, cutMs: number): Promise<Failure | undefined> {
    const parts = this.#parts;
    if (currentLayout(parts).digest !== round.layout.digest)
      return obstacle('Topics or leaders changed while a restore point was being made');
    const failure = await this.#copy(writer, round, {
      brokerIds: round.layout.brokerIds,
      isConsistent: true,
    });
    if (failure === undefined)
      this.#status.notePoint(writer.catalog.header, parts.clock.monotonicMs() - cutMs);
    return failure;
  }

  get #isPartialDue(): boolean {
    const { clock, image, node } = this.#parts;
    return (
      this.#status.overdueMs > PARTIAL_AFTER_MS &&
      clock.monotonicMs() - this.#lastCopyMs >= node.current.backupIntervalMs &&
      hasRepairs(image())
    );
  }

  /** Copies the records of the partitions that are available. Its own failure adds nothing to that of the round. */
  async #copyPartial(writer: ManifestWriter): Promise<void> {
    const parts = this.#parts;
    const round = this.#newRound(writer);
    const brokerIds = await takePartialCut(parts, round);
    // A topic may have been deleted meanwhile, and its settings with it.
    if (brokerIds.length > 0 && currentLayout(parts).digest === round.layout.digest)
      await this.#copy(writer, round, { brokerIds, isConsistent: false });
  }

  /** Has the brokers copy their parts of a cut, and writes the manifest. @returns why that is no complete restore point */
  async #copy(
    writer: ManifestWriter,
    round: Round,
    { brokerIds, isConsistent }: { readonly brokerIds: readonly NodeId[]; readonly isConsistent: boolean },
  ): Promise<Failure | undefined> {
    const parts = this.#parts;
    const { layout } = round;
    const { backupHoldMaxMs, backupIntervalMs } = parts.node.current;
    const { pointSequence, sequence } = writer.catalog.header;
    // The end of the cut: a restore to a time never has what was written after it.
    const timeMs = parts.clock.trustedNowMs();
    this.#lastCopyMs = parts.clock.monotonicMs();
    const frame = metadataFrame(parts, layout.topics);
    const isLate = this.#status.current.ageMs > backupIntervalMs + Math.min(GAP_AFTER_MS, backupHoldMaxMs);
    const full = this.#checkExtents(writer);
    const answers = await Promise.all(
      brokerIds.map(id =>
        this.#sendOrders(id, writer, { round, operation: full === undefined ? 'copy' : 'trim' }),
      ),
    );
    const copies = answers.flatMap(answer => (failed(answer) ? [] : answer.copies));
    for (const { change } of copies) {
      const key = chainKey(change);
      if (change.packFloor > (writer.catalog.chains.get(key)?.state.packFloor ?? 0n))
        void writer.rehearsal.recheck(key, change.packFloor);
    }
    const { behind, chains, diverged, problem, skipped } = await advanceChains(
      writer.catalog.chains,
      layout.partitions,
      copies,
      { pacer: new Pacer(parts.clock, { restMs: 0 }), sequence: sequence + 1 },
    );
    const unfinished =
      full ?? answers.find(failed) ?? (problem === undefined ? undefined : obstacle(problem));
    assert(
      layout.partitions.every(each => chains.has(chainKey(each))),
      'a manifest would lack a partition',
    );
    writer.refusal = checkTakeover(parts, writer.catalog.header, () => [
      ...diverged.map(({ partition, topic }) => `${topic}-${partition}`),
      ...findUnknownTopics(parts, writer.catalog),
    ]);
    if (writer.refusal !== undefined) return writer.refusal;
    const isPoint = isConsistent && unfinished === undefined;
    const copiers = new Set(brokerIds.filter((_, at) => full === undefined && !failed(answers[at])));
    const uncopied = layout.partitions.filter(
      each => !copiers.has(each.leader) && !round.unchanged.has(each),
    );
    const lacking = new Set([...uncopied, ...behind]);
    const unwritten = await writer.commit({
      chains,
      metadataFrame: frame,
      topicCount: layout.topics.filter(({ name }) => !isInternalTopic(name)).length,
      isPoint,
      partial: isPoint
        ? undefined
        : {
            behindCount: lacking.size,
            behind: Array.from(lacking, ({ index, topic }) => `${topic}-${index}`),
          },
      timeMs,
      gaps: isLate ? skipped : [],
      differences: diverged.map(place => ({ isRewritten: true, pointSequence, ...place })),
    });
    this.#isOpen = unwritten === undefined;
    return unwritten ?? unfinished;
  }

  #usedShare({ catalog }: ManifestWriter): number {
    const limit = this.#parts.node.current.internalBackupMaxExtents;
    return countExtents(catalog.chains, { limit }) / limit;
  }

  /** Decides before the uploads, so that every pack gets into a manifest. One round may therefore pass the limit. */
  #checkExtents(writer: ManifestWriter): Failure | undefined {
    if (this.#usedShare(writer) < 1) return undefined;
    return obstacle(
      `The backup has reached its limit of ${grouped(this.#parts.node.current.internalBackupMaxExtents)} extents: exclude large topics with backup.topics, or lower their retention`,
    );
  }

  #sendOrders(
    id: NodeId,
    { catalog: { chains, header } }: ManifestWriter,
    { operation, round }: { readonly operation: 'copy' | 'trim'; readonly round: Round },
  ) {
    const parts = this.#parts;
    const { backupIntervalMs, internalBackupMaxExtents: limit } = parts.node.current;
    const orders = ordersFor(id, round.layout.partitions, {
      chains,
      limit,
      turn: parts.random.fraction(),
      packMergeMs: hasRepairs(parts.image()) ? backupIntervalMs : 0,
    });
    const call = {
      operation,
      roundId: round.roundId,
      headSequence: header.sequence,
      headId: header.id,
      chains: orders,
    };
    return ask(parts, id, call, backupIntervalMs);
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
    const topics = Array.from(parts.image().topics.all(), ({ name }) => name);
    const status: BackupStatus = {
      ...known,
      url: parts.store.url,
      coordinatorId: parts.node.current.nodeId,
      problem,
      cleanupProblem: writer?.expiry.failure?.message ?? '',
      oldestPointMs: writer?.expiry.oldestPointMs ?? known.oldestPointMs,
      topicsProblem: findTopicsProblem(topics, parts.node.current.backupTopics),
      ...(writer && this.#statusOf(writer)),
    };
    this.#status.adopt(status);
    this.#tellBrokers(failed(outcome) ? ZERO_UUID : outcome.roundId);
  }

  #statusOf(writer: ManifestWriter): Partial<BackupStatus> {
    const { catalog, rehearsal } = writer;
    const stored = statusInHeader({ ...catalog.header, rehearsal: [rehearsal.state] });
    const isRehearsed = this.#parts.node.current.backupRehearsalBytesPerSecond > 0;
    return {
      ...stored,
      unprovenMs: isRehearsed ? stored.unprovenMs : 0,
      rehearsalProblem: (isRehearsed && rehearsal.failure?.message) || '',
      usedShare: this.#usedShare(writer),
    };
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
