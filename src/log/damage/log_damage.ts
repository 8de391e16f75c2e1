import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset, maxOffset, minOffset, type Offset, offsetAfter } from '../../model/ids.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { FileSuffix } from '../files/file_names.ts';
import { fillerOf, type Hole, offsetsText } from '../files/holes.ts';
import { isMissingFile } from '../files/open_files.ts';
import type { LeaderEpochs } from '../leader_epochs.ts';
import { contradictsEpoch } from '../leader_epochs.ts';
import type { LogConfig } from '../log_config.ts';
import type { LogServices } from '../log_types.ts';
import type { ProducerState } from '../producers/producer_state.ts';
import type { LoadedLog } from '../recovery/log_loader.ts';
import type { Segment } from '../segments/segment.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import type { SegmentList } from '../segments/segment_list.ts';
import type { BatchChunks, ReadBounds } from '../segments/tail_cache.ts';
import type { Loss } from './damage_files.ts';
import type { CheckedBatch } from './find_holes.ts';
import { findHoles } from './find_holes.ts';
import { verifyRead } from './verify_read.ts';

/** The parts of a log that {@link LogDamage} needs. */
interface WatchedLog {
  readonly services: LogServices;
  readonly environment: SegmentEnvironment;
  readonly config: LogConfig;
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochs;
  readonly producers: ProducerState;
  readonly logStartOffset: Offset;
  readonly localLogStartOffset: Offset;
  readonly endOffset: Offset;
  readonly truncationCount: number;
  readonly isTruncating: boolean;
  readonly failure: Failure | undefined;
  readonly fileWatch: { recognize(segment: Segment): Promise<void> };
  readonly listing: { changed(): void };
  exclusively(task: () => Promise<void>): Promise<unknown>;
}

/** The batches that replace a lost hole. It is `undecidable` if it has fewer offsets than transactions to abort. */
export type Substitutes = readonly RecordBatch[] | 'no markers' | 'undecidable';

/**
 * A hole of an open log.
 *
 *     waiting → repairing → (gone)   another replica has the records
 *     waiting → skipped              none has them, or the wait is over; a repair may still follow
 */
export interface DamagedPlace {
  readonly segment: Segment;
  hole: Hole;
  /** Readers get past the place only if it is `skipped`. */
  state: 'waiting' | 'repairing' | 'skipped';
  /** Monotonic time. */
  readonly foundMs: number;
  /** Whether the producer state and the aborted transactions may have been rebuilt without these records. */
  wasSkippedByReplay: boolean;
  /** Cached, because finding them reads the segment. A repair outdates them. */
  substitutes?: Substitutes | undefined;
}

/**
 * The damage of an open log: finds it, and keeps it from readers. The start checks only the end of a log, so records
 * are checked when they are read.
 */
export class LogDamage {
  readonly #core: WatchedLog;
  #places: readonly DamagedPlace[] = [];
  /** The records below were written by an earlier process, and not checked at the start. */
  readonly #uncheckedEnd: Offset;
  #inspecting: Promise<unknown> | undefined;
  #losses: readonly Loss[];
  #forks: readonly Loss[];
  readonly #endLosses: Set<Loss>;
  #acceptedEnd: Loss | undefined;
  #tierEnd: 'wanted' | 'taken' | undefined;
  #isOlderCopy: boolean;
  #foundCount = 0;
  #listener: (() => void) | undefined;
  #markedSegments: readonly Offset[];
  #awaitsReplay: DamagedPlace | undefined;
  #isCompacting = false;
  #isAdopting = false;
  #adoptionBytes = 0;
  #firstRepair: { readonly tried: Promise<void>; readonly end: () => void } | undefined;

  constructor(core: WatchedLog, { segments, recoveryPoint, losses, markedSegments, report }: LoadedLog) {
    this.#core = core;
    this.#uncheckedEnd = recoveryPoint;
    const { loss } = report;
    this.#isOlderCopy = loss?.cause === 'copy';
    this.#forks = losses.filter(({ isFork }) => isFork);
    const isEarlier = (each: Loss) =>
      !each.isFork && (each.offset !== loss?.offset || each.endOffset !== loss.endOffset);
    const earlier = losses.filter(isEarlier);
    this.#losses = loss === undefined ? earlier : [...earlier, loss];
    this.#endLosses = new Set(this.#losses.filter(({ endOffset }) => endOffset > segments.at(-1)!.endOffset));
    this.#markedSegments = markedSegments;
    for (const segment of segments) this.#add(segment, segment.file.holes, true);
    if (this.places.length === 0) return;
    // An earlier process may have ended between the repair of a part and its replay. It gave up no place before the replay.
    this.#awaitsReplay = this.places.find(
      ({ hole, segment }) =>
        markedSegments.includes(segment.baseOffset) && losses.every(({ offset }) => offset !== hole.offset),
    );
    let end = () => {};
    const tried = new Promise<void>(resolve => {
      end = resolve;
    });
    this.#firstRepair = { tried, end };
  }

  /** The losses that have a file. */
  get losses(): readonly Loss[] {
    return this.#losses;
  }

  /** The branches that were given up, and have a file. */
  get forks(): readonly Loss[] {
    return this.#forks;
  }

  /** The losses that reached past the end of the log when it was opened. A follower gets these records again by replication. */
  get endLosses(): ReadonlySet<Loss> {
    return this.#endLosses;
  }

  /** The offsets to skip if the log is elected as it is, after its loss was accepted. */
  get acceptedEnd(): Loss | undefined {
    return this.#acceptedEnd;
  }

  /** Whether a lost log is about to lead and needs the end of its remote segments, or has got it. */
  get tierEnd(): 'wanted' | 'taken' | undefined {
    return this.#tierEnd;
  }

  /** The number of places that were found since the log was opened. */
  get foundCount(): number {
    return this.#foundCount;
  }

  /** The segments that the file `.damaged` names. */
  get markedSegments(): readonly Offset[] {
    return this.#markedSegments;
  }

  /** The first repaired place whose records the producer state still lacks. One replay serves many repairs. */
  get awaitsReplay(): DamagedPlace | undefined {
    return this.#awaitsReplay;
  }

  /** Set while the cleaner works on the log. A repair must not write segments of the same names then. */
  get isCompacting(): boolean {
    return this.#isCompacting;
  }

  /** Set while a repair writes the start of the log again, which keeps the cleaner away for the same reason. */
  get isAdopting(): boolean {
    return this.#isAdopting;
  }

  /** Resolves after the first repair. While set, the replica does not follow its leader, and so stays out of sync. */
  get firstRepair(): Promise<void> | undefined {
    return this.#firstRepair?.tried;
  }

  /** The damaged places, in the order of their offsets. Those whose records were deleted or truncated are gone. */
  get places(): readonly DamagedPlace[] {
    if (this.#places.length === 0) return this.#places;
    const { logStartOffset, segments } = this.#core;
    this.#places = this.#places.filter(
      ({ segment, hole, state }) =>
        state === 'repairing' ||
        (hole.endOffset > logStartOffset &&
          segments.floor(hole.offset) === segment &&
          segment.file.holes.includes(hole)),
    );
    return this.#places;
  }

  /** Whether readers have to wait somewhere. */
  get isWaiting(): boolean {
    return this.places.some(({ state }) => state !== 'skipped');
  }

  /** The end of the records that were on the disk after the log's present end; 0 if there are none, or that was accepted. */
  get lostEnd(): Offset {
    const ends = this.#losses.filter(loss => this.#endLosses.has(loss)).map(({ endOffset }) => endOffset);
    return ends.filter(end => end > this.#core.endOffset).reduce(maxOffset, asOffset(0n));
  }

  /** Whether the log has lost all its local records, and somebody may put them back. As a leader it would give out their offsets again. */
  get isLost(): boolean {
    if (this.#losses.length === 0) return false;
    const { endOffset, localLogStartOffset } = this.#core;
    return (
      [...this.#endLosses].some(({ cause }) => cause !== 'cache') &&
      this.lostEnd > 0n &&
      endOffset === localLogStartOffset
    );
  }

  /** Whether the log is an older copy, whose segments no inventory confirms. */
  get isOlderCopy(): boolean {
    return this.#isOlderCopy;
  }

  /** To be called when the records of an older copy have left the log. */
  copyReplaced(): void {
    this.#isOlderCopy = false;
  }

  /** Sets the function that is called when damage is found, and calls it if the log needs care already. */
  onDamage(listener: () => void): void {
    this.#listener = listener;
    if (this.needsCare) listener();
  }

  /** Calls the function of {@link onDamage}. */
  announce(): void {
    this.#listener?.();
  }

  /** To be called when a loss or a fork has got its file. It replaces one of the same kind and offsets. */
  addLoss(loss: Loss): void {
    const isOther = ({ offset, endOffset }: Loss) => offset !== loss.offset || endOffset !== loss.endOffset;
    if (loss.isFork === true) this.#forks = [...this.#forks.filter(isOther), loss];
    else this.#losses = [...this.#losses.filter(isOther), loss];
  }

  /** Forgets the losses and forks whose files are gone. */
  forgetLosses(isGone: (loss: Loss) => boolean): void {
    const kept = this.#losses.filter(loss => !isGone(loss));
    if (kept.length < this.#losses.length) this.#core.listing.changed();
    this.#losses = kept;
    this.#forks = this.#forks.filter(fork => !isGone(fork));
  }

  /** Takes a loss out of {@link endLosses}: its records are back, or replication will not bring them. */
  stopExpecting(loss: Loss): void {
    this.#endLosses.delete(loss);
  }

  acceptEnd(loss: Loss): void {
    this.#acceptedEnd = loss;
  }

  wantTierEnd(): void {
    this.#tierEnd ??= 'wanted';
  }

  tookTierEnd(): void {
    this.#tierEnd = 'taken';
  }

  /** To be called when `.damaged` was written. */
  segmentsMarked(baseOffsets: readonly Offset[]): void {
    this.#markedSegments = baseOffsets;
  }

  /** To be called when a place has its records again, or some of them. */
  repaired(place: DamagedPlace): void {
    const { hole, wasSkippedByReplay } = place;
    // The records may open a transaction whose marker was in a later place, so that place has to be judged again.
    for (const later of wasSkippedByReplay ? this.#places : [])
      if (later.state === 'skipped' && later.hole.offset > hole.offset) later.state = 'waiting';
    if (wasSkippedByReplay && (this.#awaitsReplay?.hole.offset ?? hole.offset) >= hole.offset)
      this.#awaitsReplay = place;
  }

  /** To be called when the producer state has the records of all repairs so far. */
  replayed(): void {
    this.#awaitsReplay = undefined;
  }

  setCompacting(isCompacting: boolean): void {
    this.#isCompacting = isCompacting;
  }

  setAdopting(isAdopting: boolean): void {
    this.#isAdopting = isAdopting;
  }

  /** The room that the next adoption is expected to need. */
  get adoptionBytes(): number {
    return this.#adoptionBytes;
  }

  setAdoptionBytes(sizeBytes: number): void {
    this.#adoptionBytes = sizeBytes;
  }

  endFirstRepair(): void {
    this.#firstRepair?.end();
    this.#firstRepair = undefined;
  }

  /** To be called when this log takes the place of another. */
  takeOver(other: LogDamage): void {
    this.#listener = other.#listener;
    other.endFirstRepair();
  }

  /** Whether the repair has something to do or to watch. */
  get needsCare(): boolean {
    const count =
      this.#places.length + this.#losses.length + this.#forks.length + this.#markedSegments.length;
    return count > 0 || this.#firstRepair !== undefined;
  }

  #add(segment: Segment, holes: readonly Hole[], wasSkippedByReplay: boolean): void {
    if (holes.length === 0) return;
    const { environment, services } = this.#core;
    const foundMs = services.clock.monotonicMs();
    const added = holes.map(
      (hole): DamagedPlace => ({ segment, hole, state: 'waiting', foundMs, wasSkippedByReplay }),
    );
    this.#places = [...this.#places, ...added].sort((left, right) =>
      Number(left.hole.offset - right.hole.offset),
    );
    for (const { position, offset, endOffset, problem } of holes) {
      const { path } = segment.file;
      environment.logger.error('Found damaged records on the disk', {
        path,
        position,
        offset,
        endOffset,
        problem,
      });
    }
    this.#foundCount += holes.length;
    this.#listener?.();
  }

  /** The first damaged place that a reader from `offset` on would meet. */
  placeFrom(offset: Offset): DamagedPlace | undefined {
    return this.#places.length === 0 ? undefined : this.places.find(({ hole }) => hole.endOffset > offset);
  }

  /** The answer to a read inside a damaged place: a retriable error, or a batch that takes the reader past it. */
  readAt(place: DamagedPlace, startOffset: Offset, { upTo }: ReadBounds): BatchChunks | Failure {
    const { hole, state } = place;
    if (state !== 'skipped') return this.#waiting(place);
    const offset = maxOffset(hole.offset, startOffset);
    const { epochs } = this.#core;
    // A follower that copies the filler must get the same leader epochs.
    const epochEnd = epochs.entries.find(entry => entry.startOffset > offset)?.startOffset ?? upTo;
    const endOffset = minOffset(minOffset(hole.endOffset, upTo), epochEnd);
    const { buffer } = fillerOf(
      {
        ...hole,
        offset,
        endOffset,
        leaderEpoch: epochs.epochAt(offset) ?? hole.leaderEpoch,
      },
      { isOpen: true },
    );
    return { chunks: [buffer], sizeBytes: buffer.length, nextOffset: endOffset, isReusable: false };
  }

  /** Refuses an answer that damaged records below `offset` might change. */
  refusalBelow(offset: Offset): Failure | undefined {
    const place = this.places.find(({ state }) => state !== 'skipped');
    return place !== undefined && place.hole.offset < offset ? this.#waiting(place) : undefined;
  }

  /** Refuses to vouch for the records from an offset on. A loss may look like any gap in a compacted log. */
  lossRefusal(offset: Offset): Failure | undefined {
    const loss = this.#losses.find(({ endOffset }) => endOffset > offset);
    const { directory } = this.#core.environment;
    return (
      loss &&
      new Failure(Errors.CORRUPT_MESSAGE, `${directory} has lost ${offsetsText(loss)}: ask another replica`)
    );
  }

  /** Refuses to list aborted transactions while a damaged batch may be the start or the end of one. */
  get transactionsRefusal(): Failure | undefined {
    const place = this.#unreplayed;
    if (place === undefined) return undefined;
    const { producers, oldestTransaction } = this.#core.producers;
    const hasTransactions =
      oldestTransaction !== undefined || [...producers].some(({ coordinatorEpoch }) => coordinatorEpoch >= 0);
    // Repaired records may have the only transactions.
    return hasTransactions || this.#awaitsReplay !== undefined ? this.#waiting(place) : undefined;
  }

  /** Says that a producer's last batch may be a damaged one, so that its next one seems to leave a gap. */
  get producersRefusal(): Failure | undefined {
    const place = this.#unreplayed;
    return place && this.#waiting(place);
  }

  /** A place whose records are missing from the producer state, and may still be repaired. */
  get #unreplayed(): DamagedPlace | undefined {
    return (
      this.#awaitsReplay ??
      this.places.find(({ state, wasSkippedByReplay }) => wasSkippedByReplay && state !== 'skipped')
    );
  }

  #waiting({ segment, hole }: DamagedPlace): Failure {
    return new Failure(
      Errors.REPLICA_NOT_AVAILABLE,
      `${segment.file.path} is damaged at ${offsetsText(hole)}, and waits for the records of another replica: try again`,
    );
  }

  /** Whether this process has neither written nor verified the records from this offset on. */
  isUnchecked(offset: Offset): boolean {
    const segment = offset < this.#uncheckedEnd ? this.#core.segments.floor(offset) : undefined;
    if (segment === undefined || segment.isInspected) return false;
    return segment.checkedOffset < minOffset(segment.endOffset, this.#uncheckedEnd);
  }

  /**
   * Verifies the result of a read, and inspects its segment if it looks damaged.
   * @returns the result, unless its batches must not be used
   * @throws {DiskError}
   */
  async check(
    startOffset: Offset,
    read: BatchChunks | Failure,
    bounds: ReadBounds,
  ): Promise<BatchChunks | Failure> {
    const { config, epochs, segments } = this.#core;
    const first = segments.floor(startOffset) ?? segments.first;
    const { minOneBatch } = bounds;
    const isCompacted = config.cleanupPolicy.compact;
    const last = failed(read) ? first : (segments.floor(offsetAfter(read.nextOffset, -1)) ?? first);
    // Another log's file has valid batches. So has a copy from before a compaction, with keys that are deleted by now.
    for (const segment of new Set([first, last])) await this.#core.fileWatch.recognize(segment);
    const verdict = failed(read)
      ? 'corrupt'
      : await verifyRead(read, { startOffset, minOneBatch, isCompacted, epochs, segments });
    if (verdict === 'intact' && !failed(read)) {
      if (startOffset <= first.checkedOffset)
        first.checkedOffset = maxOffset(first.checkedOffset, read.nextOffset);
      return read;
    }
    const { foundCount } = this;
    // Readers of the same damage share one inspection.
    while (this.#inspecting !== undefined) await this.#inspecting;
    const inspecting = (async () => {
      // A read that starts in a gap may have come from the next segment.
      const next = !failed(read) && read.nextOffset <= first.endOffset ? undefined : segments.after(first);
      for (const segment of [first, next]) {
        if (segment === undefined || this.#foundCount !== foundCount) return;
        await this.inspect(segment);
      }
    })().finally(() => {
      this.#inspecting = undefined;
    });
    this.#inspecting = inspecting.catch(() => {});
    await inspecting;
    if (failed(read) || verdict === 'unusual') return read;
    return new Failure(
      Errors.REPLICA_NOT_AVAILABLE,
      `${first.file.path} returned damaged bytes at offset ${startOffset}: try again`,
    );
  }

  /**
   * Reads a segment from the disk and notes its holes.
   * @param pace called with the size of each read; resolves when the bytes may be used
   * @throws {DiskError}
   */
  async inspect(segment: Segment, pace?: (bytes: number) => Promise<void>): Promise<void> {
    const core = this.#core;
    if (core.isTruncating || !(await this.findHolesOf(segment, pace))) return;
    // Indexes that were rebuilt before the holes were known end at the first one.
    await core.exclusively(async () => {
      if (segment.isDeleted) return;
      if (!segment.isGrowing && segment !== core.segments.active) await segment.rebuildIndexes();
      else if (segment.hasPartialIndexes)
        segment.stored.damaged(FileSuffix.timeIndex, 'it was rebuilt from damaged batches');
    });
  }

  /** Like {@link inspect}, but leaves the indexes alone. @returns whether there are new holes */
  async findHolesOf(segment: Segment, pace?: (bytes: number) => Promise<void>): Promise<boolean> {
    const core = this.#core;
    const { truncationCount } = core;
    const { file, sizeBytes, baseOffset, endOffset } = segment;
    const before = file.holes;
    const isStale = () =>
      core.failure !== undefined || core.truncationCount !== truncationCount || segment.isDeleted;
    let expected = baseOffset;
    let gapCount = 0;
    let hasUnknownEpochs = false;
    const visit = ({ offset, endOffset, leaderEpoch }: CheckedBatch) => {
      if (offset !== expected) gapCount++;
      hasUnknownEpochs ||= contradictsEpoch(core.epochs, leaderEpoch, offset, endOffset);
      expected = endOffset;
    };
    const found = await findHoles(
      {
        read: async (position, length) => {
          if (isStale()) return Buffer.alloc(0);
          const bytes = await file.readStored(position, length);
          await pace?.(length);
          return bytes;
        },
        sizeBytes,
        baseOffset,
        writtenOffset: endOffset,
        limitOffset: endOffset,
        gaps: core.config.cleanupPolicy.compact ? 'usual' : 'unusual',
        epochAt: offset => core.epochs.epochAt(offset),
      },
      visit,
    ).catch(error => {
      if (isMissingFile(error) && isStale()) return [];
      throw error;
    });
    // If the holes have changed, a repair or another inspection was faster.
    if (isStale() || file.holes !== before) return false;
    segment.isInspected = true;
    segment.hasGaps = gapCount + Number(expected !== endOffset) > found.length;
    segment.hasUnknownEpochs = hasUnknownEpochs;
    const contains = (outer: Hole, inner: Hole) =>
      outer.position <= inner.position && inner.endPosition <= outer.endPosition;
    const added = found.filter(hole => !before.some(known => contains(known, hole)));
    if (added.length === 0) return false;
    const kept = before.filter(known =>
      added.every(hole => hole.endPosition <= known.position || hole.position >= known.endPosition),
    );
    file.holes = [...kept, ...added].sort((left, right) => left.position - right.position);
    // A hole that has grown may have been there at the start.
    this.#add(segment, added, kept.length < before.length);
    return true;
  }
}
