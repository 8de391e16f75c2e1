import { assert } from '../model/assert.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { asOffset, maxOffset, minOffset, type Offset } from '../model/ids.ts';
import { DiskError } from '../model/ports.ts';
import type { TaskSlots } from '../model/tasks/task_slots.ts';
import { DeletionExpiry } from './compaction/deletion_expiry.ts';
import { LogDamage } from './damage/log_damage.ts';
import { SyncedMark } from './damage/synced_mark.ts';
import { Durability } from './durability.ts';
import { FileState } from './files/file_names.ts';
import { DamagedIndex } from './indexes/damaged_index.ts';
import { LogListing } from './inventory/log_listing.ts';
import { JournalMember } from './journal/journal_member.ts';
import type { LeaderEpochs } from './leader_epochs.ts';
import type { LogConfig } from './log_config.ts';
import { LogPersistence } from './log_persistence.ts';
import type { LogServices, OpenLogOptions, StartReason } from './log_types.ts';
import { assertOffsetOrder } from './offset_order.ts';
import { lastForeignEpoch } from './producers/imported_producers.ts';
import { loadProducers } from './producers/producer_loader.ts';
import type { ProducerState } from './producers/producer_state.ts';
import { CachingMark } from './recovery/caching_mark.ts';
import { markFailedSync } from './recovery/failed_sync_mark.ts';
import type { LoadedLog } from './recovery/log_loader.ts';
import { Segment } from './segments/segment.ts';
import { SegmentDeletion } from './segments/segment_deletion.ts';
import type { SegmentEnvironment } from './segments/segment_environment.ts';
import { SegmentList } from './segments/segment_list.ts';
import { LogTail } from './segments/tail_cache.ts';
import type { RemotePart } from './tiering/remote_part.ts';
import { TieredMark } from './tiering/tiered_mark.ts';

/** See `inventory/file_watch.ts`. */
export interface WatchedFiles {
  ensureFolder(): boolean;
  review(): Promise<void>;
  recognize(segment: Segment): Promise<void>;
  recreate(baseOffset: Offset): boolean;
  rebuildIndexes(baseOffset: Offset, error: DamagedIndex): void;
}

interface LogParts {
  readonly services: LogServices;
  readonly options: OpenLogOptions;
  readonly environment: SegmentEnvironment;
  readonly watchFiles: (core: LogCore) => WatchedFiles;
}

export type LogOffsets = Pick<LogCore, 'logStartOffset' | 'highWatermark' | 'endOffset'>;

/**
 * The state of one log in one log directory. Only its methods change the offsets. Appends and truncations get the whole
 * object, and all other tasks a type that names their part of it. Other modules use {@link PartitionLog}.
 */
export class LogCore {
  readonly services: LogServices;
  /** `topic-partition` */
  readonly name: string;
  readonly options: OpenLogOptions;
  readonly environment: SegmentEnvironment;
  readonly syncSlots: TaskSlots;
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochs;
  /** Offsets of the producer snapshots on the disk, in rising order. */
  readonly snapshots: Offset[];
  readonly durability: Durability;
  readonly persistence: LogPersistence;
  readonly deletion: SegmentDeletion;
  readonly tail: LogTail;
  readonly expiry: DeletionExpiry = new DeletionExpiry(this);
  readonly syncedMark: SyncedMark = new SyncedMark(this);
  readonly listing: LogListing = new LogListing(this);
  readonly cachingMark: CachingMark;
  readonly journalMember: JournalMember = new JournalMember(this);
  readonly tieredMark: TieredMark;
  readonly fileWatch: WatchedFiles;
  readonly damage: LogDamage;
  #producers: ProducerState;
  #config: LogConfig;
  #logStartOffset: Offset;
  #startReason: StartReason | 'the stored log start' = 'the stored log start';
  #highWatermark: Offset;
  #endOffset: Offset;
  /** Odd exactly during a truncation. */
  #truncationCount = 0;
  #failure: Failure | undefined;
  #durableListener: ((offset: Offset) => void) | undefined;
  #startListener: (() => void) | undefined;
  #remote: RemotePart | undefined;
  #rollJitterMs = 0;

  constructor({ services, options, environment, watchFiles }: LogParts, loaded: LoadedLog) {
    this.services = services;
    this.options = options;
    this.name = `${options.topic}-${options.partition}`;
    this.environment = environment;
    this.syncSlots = services.files.syncSlotsOf(environment.directory);
    this.#config = options.config;
    this.segments = new SegmentList(loaded.segments);
    this.epochs = loaded.epochs;
    this.#producers = loaded.producers;
    this.snapshots = loaded.snapshots;
    this.tail = new LogTail(services.tailCache);
    this.#endOffset = this.segments.active.endOffset;
    this.#logStartOffset = loaded.logStartOffset;
    this.#highWatermark = this.localLogStartOffset;
    this.tieredMark = new TieredMark(this, loaded);
    this.durability = new Durability(this, services.clock, loaded.recoveryPoint);
    this.persistence = new LogPersistence(this, loaded);
    this.deletion = new SegmentDeletion(services.clock, error => this.fail(error));
    this.cachingMark = new CachingMark(this, { exists: loaded.wasCaching });
    this.damage = new LogDamage(this, loaded);
    this.listing.raiseDisplacingEnd(asOffset(options.listed?.displacingEnd ?? 0n));
    this.#drawJitter();
    this.setHighWatermark(options.highWatermark);
    this.#joinProducerBudget();
    this.fileWatch = watchFiles(this);
  }

  /** Replaced when the log moves to another log directory. */
  get producers(): ProducerState {
    return this.#producers;
  }

  get config(): LogConfig {
    return this.#config;
  }

  /** Records below are deleted. Never above the high watermark. */
  get logStartOffset(): Offset {
    return this.#logStartOffset;
  }

  /** The reason for which the log start last rose in this process. */
  get startReason(): string {
    return this.#startReason;
  }

  /** Records below are on all in-sync replicas. Falls only if the log is truncated below it. */
  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  /** The offset of the next record. */
  get endOffset(): Offset {
    return this.#endOffset;
  }

  /**
   * Rises at the start and at the end of each truncation. If it has risen since records were read, they may no longer
   * be in the log.
   */
  get truncationCount(): number {
    return this.#truncationCount;
  }

  /** While true, the segments and offsets may contradict each other. */
  get isTruncating(): boolean {
    return this.#truncationCount % 2 === 1;
  }

  /** Set once, when the log is closed or has failed. From then on the log does nothing. */
  get failure(): Failure | undefined {
    return this.#failure;
  }

  /** The records in tiered storage; undefined while that is off for this log. */
  get remote(): RemotePart | undefined {
    return this.#remote;
  }

  /** The active segment is closed this much earlier than `segment.ms` says. */
  get rollJitterMs(): number {
    return this.#rollJitterMs;
  }

  /** See {@link PartitionLog.localLogStartOffset}. */
  get localLogStartOffset(): Offset {
    return maxOffset(this.#logStartOffset, this.segments.first.baseOffset);
  }

  get hasRemoteRecords(): boolean {
    return this.#logStartOffset < this.segments.first.baseOffset;
  }

  /** See {@link PartitionLog.lastStableOffset}. */
  get lastStableOffset(): Offset {
    const unstable = this.#producers.firstUnstableOffset;
    return unstable === undefined
      ? this.#highWatermark
      : minOffset(this.#highWatermark, maxOffset(unstable, this.#logStartOffset));
  }

  get directory(): string {
    return this.options.directory;
  }

  updateConfig(config: LogConfig): void {
    if (lastForeignEpoch(config) > lastForeignEpoch(this.#config)) this.#producers.forgetIdle();
    this.#config = config;
  }

  useRemote(remote: RemotePart): void {
    this.#remote = remote;
  }

  onDurable(listener: ((offset: Offset) => void) | undefined): void {
    this.#durableListener = listener;
  }

  onNewStart(listener: (() => void) | undefined): void {
    this.#startListener = listener;
  }

  /** Tells the listener of {@link onDurable} how far the log is durable now. */
  announceDurable(): void {
    this.#durableListener?.(this.durability.durableOffset);
  }

  /**
   * Fails the log for good after a disk error. A damaged index only fails the call, since it is being rebuilt. Other errors
   * are bugs and are rethrown.
   * @returns the failure to answer
   */
  fail(error: unknown): Failure {
    if (!(error instanceof DiskError)) throw error;
    if (error instanceof DamagedIndex)
      return (
        this.#failure ??
        new Failure(Errors.KAFKA_STORAGE_ERROR, `${error.message}. It is being rebuilt: try again.`)
      );
    markFailedSync(this.environment.disk, this.directory);
    if (this.#failure !== undefined) return this.#failure;
    const failure = new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `The log ${this.name} failed: ${error.message}. Check the disk and restart the broker to use the log again.`,
    );
    this.environment.logger.error('the log failed', {
      code: error.code,
      path: error.path,
      error: error.message,
    });
    this.#end(failure);
    this.options.owner.diskFailed(error);
    return failure;
  }

  /** To be called when more records may be acknowledged than before. */
  changed(): void {
    this.options.owner.changed?.();
  }

  /** Ends the log and closes its files. A log that has failed keeps its failure. */
  close(reason: Failure): void {
    this.#end(this.#failure ?? reason);
    this.deletion.finish();
    for (const segment of this.segments.all) segment.close();
  }

  /** All waiting callers get the failure. */
  #end(failure: Failure): void {
    this.#failure = failure;
    this.durability.fail(failure);
    this.journalMember.ended();
    this.syncedMark.stop();
    this.tail.clear();
    this.#producers.leave();
  }

  /** Runs a task on the log's files, after the tasks before it, unless the log has ended by then. */
  async exclusively<T>(task: () => Promise<T>): Promise<T | Failure> {
    try {
      return await this.persistence.exclusively(async () => {
        if (this.#failure !== undefined) return this.#failure;
        this.fileWatch.ensureFolder();
        return await task();
      });
    } catch (error) {
      return this.fail(error);
    }
  }

  /** To be called when batches were written to the active segment. */
  appendedUpTo(endOffset: Offset): void {
    this.#endOffset = endOffset;
  }

  /** @returns whether it rose */
  setHighWatermark(offset: Offset): boolean {
    const bounded = minOffset(maxOffset(offset, this.#logStartOffset), this.#endOffset);
    if (bounded <= this.#highWatermark) return false;
    this.#highWatermark = bounded;
    this.#producers.replicated(bounded);
    assertOffsetOrder(this);
    return true;
  }

  /** Raises the log start offset. Only a truncation changes it in another way. */
  startAt(offset: Offset, reason: StartReason): void {
    const isOwn = reason === 'DeleteRecords' || reason.startsWith('retention.');
    this.environment.logger[isOwn ? 'info' : 'debug']('raised the log start', {
      from: this.#logStartOffset,
      to: offset,
      reason,
    });
    this.#startReason = reason;
    this.#logStartOffset = offset;
    assertOffsetOrder(this);
    this.epochs.truncateFromStart(offset);
    this.tail.dropBefore(offset);
    this.persistence.startedAt(offset);
    this.listing.changed();
    this.#startListener?.();
  }

  beginTruncation(): void {
    assert(!this.isTruncating, `${this.directory} is truncated twice at the same time`);
    this.#truncationCount++;
  }

  /** Sets the offsets that a truncation has left. Nothing else lowers them. */
  truncatedTo({ logStartOffset, highWatermark, endOffset }: LogOffsets): void {
    assert(this.isTruncating, `the offsets of ${this.name} are set outside of a truncation`);
    this.#logStartOffset = logStartOffset;
    this.#highWatermark = highWatermark;
    this.#endOffset = endOffset;
  }

  endTruncation(): void {
    this.#truncationCount++;
  }

  /**
   * Takes everything but the records from the log that this one is a copy of, to take its place.
   * @returns false if they have different records, or if one of them has failed or is being truncated. Nothing has
   *   changed then.
   */
  takeOver(log: LogCore): boolean {
    const isReady = [log, this].every(each => each.failure === undefined && !each.isTruncating);
    const isSame = log.endOffset === this.#endOffset && log.logStartOffset === this.#logStartOffset;
    if (!isReady || !isSame) return false;
    this.#config = log.config;
    this.#remote = log.remote;
    // The copy does not know the newest epoch if that has no records.
    this.epochs.clear();
    for (const { leaderEpoch, startOffset } of log.epochs.entries)
      this.epochs.assign(leaderEpoch, startOffset);
    this.setHighWatermark(log.highWatermark);
    // The log remembers producers for longer than their records, and has guards for transactions that are about to start.
    [log.#producers, this.#producers] = [this.#producers, log.#producers];
    // Readers have to notice that the files are different ones.
    this.#truncationCount = Math.max(log.truncationCount, this.#truncationCount) + 2;
    this.expiry.takeOver(log.expiry);
    [this.#durableListener, this.#startListener] = [log.#durableListener, log.#startListener];
    [log.#durableListener, log.#startListener] = [undefined, undefined];
    this.damage.takeOver(log.damage);
    return true;
  }

  /**
   * Reads the producer state at an offset from the log's files. The log's own state stays as it is.
   * @param segments the segments up to the one that contains the offset or ends there
   * @param end the offset, and its position in the last of them if that is known
   * @throws {DiskError}
   */
  loadProducers(
    segments: readonly Segment[],
    end: { readonly endOffset: Offset; readonly endPosition?: number },
  ): Promise<ProducerState> {
    return loadProducers(this.environment, {
      clock: this.services.clock,
      config: this.#config,
      epochs: this.epochs,
      segments,
      snapshots: this.snapshots,
      producerIdExpirationMs: this.options.producerIdExpirationMs(),
      ...end,
    });
  }

  /** Closes the active segment, and starts a new one at `baseOffset`. @throws {DiskError} */
  roll(baseOffset: Offset): Segment {
    const { active } = this.segments;
    active.complete();
    active.endOffset = baseOffset;
    const segment = Segment.create(this.environment, baseOffset, { createdMs: this.services.clock.nowMs() });
    this.segments.push(segment);
    this.#producers.endOffset = baseOffset;
    this.persistence.rolled(active, baseOffset);
    this.#drawJitter();
    void this.exclusively(() => this.persistence.storeClosed());
    return segment;
  }

  /** @throws {DiskError} */
  #joinProducerBudget(): void {
    const { disk, producerBudget: budget } = this.services;
    if (budget === undefined) return;
    const modifiedMs =
      this.#producers.count > 0 ? disk.modifiedMs(this.segments.active.file.path) : undefined;
    this.#producers.join({ budget, modifiedMs, name: this.name });
    budget.shedOverflow();
  }

  #drawJitter(): void {
    const { segmentJitterMs, segmentMs } = this.#config;
    this.#rollJitterMs = Math.floor(this.services.random.fraction() * Math.min(segmentJitterMs, segmentMs));
  }

  /** Removes segments from the log. Their files are deleted later. @throws {DiskError} */
  removeSegments(segments: readonly Segment[], reason: string): void {
    this.segments.remove(new Set(segments));
    for (const segment of segments) this.deleteFiles(segment, { reason });
    this.persistence.forgetSnapshots(new Set(segments.map(segment => segment.baseOffset)));
  }

  /** Has the files of a segment deleted later. The caller removes the segment from the log. @throws {DiskError} */
  deleteFiles(segment: Segment, options: { readonly reason: string; readonly keepSnapshot?: boolean }): void {
    segment.rename(FileState.deleted, options);
    this.deletion.schedule(segment, this.#config.fileDeleteDelayMs);
    this.persistence.renamed();
    const { baseOffset, endOffset, sizeBytes } = segment;
    this.environment.logger.info('deleted a segment', {
      baseOffset,
      endOffset,
      bytes: sizeBytes,
      reason: options.reason,
    });
  }
}
