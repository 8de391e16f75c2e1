import type { ListedLog } from '../messages/storage/inventory.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asOffset, type LeaderEpoch, type Offset, type PartitionIndex, type Uuid } from '../model/ids.ts';
import { DiskError } from '../model/ports.ts';
import { BATCH_OVERHEAD_BYTES } from '../records/record_batch.ts';
import { acceptFollowerBatches } from './append_checks.ts';
import type { DeletionExpiry, ExpiryMark } from './compaction/deletion_expiry.ts';
import type { LogDamage } from './damage/log_damage.ts';
import { LogRepair } from './damage/log_repair.ts';
import { awaitFileBudget } from './files/file_budget.ts';
import { FileState, PARTITION_METADATA_FILE } from './files/file_names.ts';
import { findTopicId, writePartitionMetadata } from './files/partition_metadata.ts';
import type { AbortedTransaction } from './indexes/transaction_index.ts';
import { FileWatch } from './inventory/file_watch.ts';
import { FolderDisk } from './inventory/folder_disk.ts';
import type { EpochEnd, EpochEntry } from './leader_epochs.ts';
import { LogAppender } from './log_appender.ts';
import type { LogConfig } from './log_config.ts';
import { LogCore } from './log_core.ts';
import { copyState } from './log_exchange.ts';
import { LogReads } from './log_reads.ts';
import type { BranchKeeper } from './log_truncation.ts';
import { LogTruncation } from './log_truncation.ts';
import type {
  Appended,
  FollowerAppendOptions,
  LeaderAppendOptions,
  LogRead,
  LogServices,
  OpenLogOptions,
  StartReason,
} from './log_types.ts';
import { PartitionLogger } from './partition_logger.ts';
import type { ProducerEntry } from './producers/producer_entry.ts';
import type { OpenTransaction, ProducerGate } from './producers/producer_state.ts';
import { clearFailedSync, markFailedSync, writeAgain } from './recovery/failed_sync_mark.ts';
import { type LoadedLog, loadLog } from './recovery/log_loader.ts';
import type { RecoveryReport } from './recovery/recovery.ts';
import type { TierView } from './retention/holds.ts';
import { LogRetention } from './retention/log_retention.ts';
import type { RetentionPlan } from './retention/retention_plan.ts';
import { baseOffsetAt, lastOffsetAt } from './segments/batch_headers.ts';
import { Segment } from './segments/segment.ts';
import type { SegmentEnvironment } from './segments/segment_environment.ts';
import { type ReplacementOptions, SegmentReplacement } from './segments/segment_replacement.ts';
import type { ReadBounds } from './segments/tail_cache.ts';
import { abortedTransactions, type Found, offsetForTimestamp } from './tiering/both_parts.ts';
import { LogTiering } from './tiering/log_tiering.ts';

/**
 * The log of one partition, in Kafka's files. Appends, and reads of recent records, are synchronous. Methods that wait
 * for the disk return promises. After a disk error the log fails for good, because the state of its files is unknown:
 * it answers KAFKA_STORAGE_ERROR.
 *
 *     open → closed    close(), discard()
 *     open → failed    the disk failed
 *
 * Nothing may be appended during a truncation. The leader or follower that truncates the log has to wait for its end.
 */
export class PartitionLog {
  /** Replaced when the log moves to another log directory. */
  #core: LogCore;
  #appender: LogAppender;
  #truncation: LogTruncation;
  readonly #reads = new LogReads(() => this.#core);
  /** The report of the recovery when the log was opened. */
  readonly recoveryReport: RecoveryReport;
  /** Whether the log had the mark of a log that may lack acknowledged records when it was opened. */
  readonly isMarkedIncomplete: boolean;
  /** Whether the last process acknowledged records before their fsync. */
  readonly wasCaching: boolean;
  #topicId: Uuid | undefined;
  /** Whether another replica decides where the log starts. Retention then deletes only what is below the start. */
  isFollower = false;

  private constructor(
    core: LogCore,
    topicId: Uuid | undefined,
    { report, isMarkedIncomplete, wasCaching }: LoadedLog,
  ) {
    this.#core = core;
    this.#appender = new LogAppender(core);
    this.#truncation = new LogTruncation(core);
    this.#topicId = topicId;
    this.recoveryReport = report;
    this.isMarkedIncomplete = isMarkedIncomplete;
    this.wasCaching = wasCaching;
  }

  /**
   * Opens the log of a directory, or creates it. After an unclean shutdown, everything above the recovery point is
   * checked first.
   * @returns KAFKA_STORAGE_ERROR if the disk fails; INCONSISTENT_TOPIC_ID
   */
  static async open(services: LogServices, options: OpenLogOptions): Promise<PartitionLog | Failure> {
    const { clock, files, indexCache } = services;
    const disk = new FolderDisk(services.disk);
    const { directory } = options;
    let core: LogCore | undefined;
    let fileWatch: FileWatch | undefined;
    const environment: SegmentEnvironment = {
      disk,
      files,
      indexCache,
      logger: new PartitionLogger(services.logger, `${options.topic}-${options.partition}`),
      directory,
      indexIntervalBytes: () => (core?.config ?? options.config).indexIntervalBytes,
      askForSync: () => core?.durability.request(),
      diskFailed: error => core?.fail(error),
      fileDamaged: (path, problem) => options.owner.fileDamaged?.(path, problem),
      indexDamaged: (baseOffset, error) => fileWatch?.rebuildIndexes(baseOffset, error),
      segmentMissing: baseOffset => fileWatch?.recreate(baseOffset) === true,
    };
    try {
      const isNew = !disk.exists(directory);
      if (isNew) disk.makeDirectory(directory);
      const topicId = findTopicId(disk, directory, options.topicId);
      if (failed(topicId)) return topicId;
      const loaded = await loadLog(environment, {
        clock,
        isNew: isNew && options.listed === undefined,
        isClean: options.isClean && !isNew,
        listed: options.listed,
        syncedEnd: options.syncedEnd ?? asOffset(0n),
        config: options.config,
        highWatermark: options.highWatermark,
        recoveryPoint: options.recoveryPoint,
        logStartOffset: options.logStartOffset,
        producerIdExpirationMs: options.producerIdExpirationMs(),
      });
      core = new LogCore(services, options, environment, loaded);
      fileWatch = new FileWatch(core);
      core.fileWatch = fileWatch;
      disk.watch = fileWatch;
      if (!isNew) core.expiry.load();
      if (core.hasRemoteRecords) await core.markTiered(true);
      if (topicId.isToBeWritten)
        core.persistence.writtenAt(writePartitionMetadata(disk, directory, topicId.id));
      else if (topicId.id !== undefined && (!loaded.isStored || core.endOffset === 0n)) {
        // The last process may not have synced the file. Without it, a later topic of this name would adopt the log.
        const path = `${directory}/${PARTITION_METADATA_FILE}`;
        if (loaded.hadFailedSync || loaded.lacksFirstSync) writeAgain(disk, path);
        core.persistence.writtenAt(path);
      }
      if (!loaded.isStored || topicId.isToBeWritten) makeDurable(core);
      if (loaded.hadFailedSync) void trustOnceSynced(core);
      return new PartitionLog(core, topicId.id, loaded);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      options.owner.diskFailed(error);
      return new Failure(
        Errors.KAFKA_STORAGE_ERROR,
        `Cannot open the log in ${directory}: ${error.message}. Check the disk and start the broker again.`,
      );
    }
  }

  get topic(): string {
    return this.#core.options.topic;
  }

  get partition(): PartitionIndex {
    return this.#core.options.partition;
  }

  get directory(): string {
    return this.#core.directory;
  }

  /** The topic id; undefined in a log that was written before topics had ids. */
  get topicId(): Uuid | undefined {
    return this.#topicId;
  }

  get config(): LogConfig {
    return this.#core.config;
  }

  updateConfig(config: LogConfig): void {
    this.#core.config = config;
  }

  /** Set when the log has failed or was closed. Nothing works any more then. */
  get failure(): Failure | undefined {
    return this.#core.failure;
  }

  /** Records below are deleted. Never above the high watermark. */
  get logStartOffset(): Offset {
    return this.#core.logStartOffset;
  }

  /** Records from the log start offset up to here are only in tiered storage. Reads of them may take seconds. */
  get localLogStartOffset(): Offset {
    return this.#core.localLogStartOffset;
  }

  get tiering(): LogTiering {
    return new LogTiering(this.#core);
  }

  /** Records below are on all in-sync replicas, as far as this broker knows. */
  get highWatermark(): Offset {
    return this.#core.highWatermark;
  }

  /** The offset of the next record. */
  get endOffset(): Offset {
    return this.#core.endOffset;
  }

  /**
   * Everything below this offset may be acknowledged: it is on the disk or, with `write.caching`, in the page cache.
   */
  get durableOffset(): Offset {
    return this.#core.durability.durableOffset;
  }

  /** To be stored as the log's recovery point: records below it need no check after a crash. */
  get recoveryPoint(): Offset {
    return this.#core.persistence.recoveryPoint;
  }

  /**
   * Consumers with `read_committed` may read up to here: below it there is no open transaction, nor one whose marker
   * may still be lost.
   */
  get lastStableOffset(): Offset {
    return this.#core.lastStableOffset;
  }

  /**
   * Whether the last stable offset may be past a transaction whose marker can still be lost, as after a start. Its
   * outcome is final all the same, so readers may have it.
   */
  get mayLoseStableMarkers(): boolean {
    return this.highWatermark < this.#core.producers.snapshotOffset;
  }

  /** The open transaction that started first. Consumers with `read_committed` wait for its end. */
  get oldestTransaction(): OpenTransaction | undefined {
    return this.#core.producers.oldestTransaction;
  }

  /** Bytes of the records in all segments. */
  get sizeBytes(): number {
    return this.#core.segments.sizeBytes;
  }

  get isDiskFull(): boolean {
    return this.#core.options.owner.room?.isFull === true;
  }

  /** Removes the files of deleted segments now, instead of after `file.delete.delay.ms`. */
  removeDeletedFiles(): void {
    this.#core.deletion.finish();
  }

  get segmentCount(): number {
    return this.#core.segments.count;
  }

  /** Sets the function that is called when {@link durableOffset} has risen after a sync. There is one at a time. */
  onDurable(listener: ((offset: Offset) => void) | undefined): void {
    this.#core.durableListener = listener;
  }

  /** Sets the function that is called when {@link logStartOffset} has risen. There is one at a time. */
  onNewStart(listener: (() => void) | undefined): void {
    this.#core.startListener = listener;
  }

  /** Resolves when everything below `offset` may be acknowledged, or with a failure if that will never happen. */
  awaitDurable(offset: Offset): Promise<Failure | undefined> {
    return this.#core.durability.awaitDurable(offset);
  }

  /** Resolves when everything appended so far is on the disk, or with a failure if that will never happen. */
  awaitSynced(): Promise<Failure | undefined> {
    return this.#core.durability.awaitSynced();
  }

  /** Starts a sync of everything appended so far, without waiting for it. */
  flush(): void {
    this.#core.durability.request();
  }

  /** The producer state, for the questions of a leader before it appends. */
  get producerGate(): ProducerGate {
    return this.#core.producers;
  }

  /** @returns a promise if the next append should wait, because too many files are open until their fsync */
  awaitFileBudget(): Promise<void> | undefined {
    return awaitFileBudget(this.#core);
  }

  /**
   * Appends batches as the partition's leader. Sets their offsets, their leader epoch and, with LogAppendTime, their
   * timestamp in place. The caller must not change `records` afterwards. A client's `records` must be one batch that
   * has passed `checkProducedRecords`. Its size, checksum, header, timestamps and sequence number are checked here.
   * @returns MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, CORRUPT_MESSAGE, INVALID_RECORD, INVALID_TIMESTAMP,
   *   OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, TRANSACTION_COORDINATOR_FENCED or
   *   KAFKA_STORAGE_ERROR; nothing was appended then
   */
  appendAsLeader(records: Buffer, options: LeaderAppendOptions): Appended | Failure {
    return this.#appender.appendAsLeader(records, options);
  }

  /** See {@link LogAppender.skipLostOffsets}. */
  skipLostOffsets(lostEnd: Offset, leaderEpoch: LeaderEpoch): Failure | undefined {
    return this.#appender.skipLostOffsets(lostEnd, leaderEpoch);
  }

  /**
   * Appends batches that were fetched from the leader, unchanged. An incomplete batch at the end is left out. So is
   * everything from the first batch on whose epoch is newer than `leaderEpoch`, the epoch of the leader that sent the
   * batches.
   * @returns undefined if nothing is left to append; CORRUPT_MESSAGE; OFFSET_OUT_OF_RANGE if the batches do not
   *   continue the log (see {@link beginsInside}); KAFKA_STORAGE_ERROR
   */
  appendAsFollower(records: Buffer, options: FollowerAppendOptions): Appended | Failure | undefined {
    return this.#appender.appendAsFollower(records, options);
  }

  /**
   * Lets the system drop the active segment from its cache, except for at least `keptBytes` at its end. Does nothing while
   * records are not synced.
   */
  uncache(keptBytes: number): void {
    const { durability, endOffset, segments } = this.#core;
    if (durability.syncedOffset === endOffset) segments.active.uncache(keptBytes);
  }

  /**
   * Whether the log is empty and starts in the middle of the first of these batches, because the leader has deleted the
   * records before.
   */
  beginsInside(records: Buffer): boolean {
    const { logStartOffset, endOffset } = this.#core;
    if (logStartOffset !== endOffset || records.length < BATCH_OVERHEAD_BYTES) return false;
    return baseOffsetAt(records, 0) < endOffset && lastOffsetAt(records, 0) >= endOffset;
  }

  /**
   * Appends batches of the leader to a log that {@link beginsInside} the first one. The files then start with the whole
   * batch, but the log start offset stays the same. The batches are not durable yet when the promise resolves.
   * @returns CORRUPT_MESSAGE, OFFSET_OUT_OF_RANGE, KAFKA_STORAGE_ERROR
   */
  async beginWith(
    records: Buffer,
    { leaderEpoch }: { readonly leaderEpoch: LeaderEpoch },
  ): Promise<Failure | undefined> {
    const { logStartOffset } = this.#core;
    const baseOffset = asOffset(baseOffsetAt(records, 0));
    const accepted = acceptFollowerBatches(records, baseOffset, leaderEpoch);
    if (failed(accepted)) return accepted;
    if (accepted.batches.length === 0) return undefined;
    return this.#truncation.truncateFullyAndStartAt(baseOffset, () => {
      const appended = this.#appender.appendAccepted(accepted);
      if (failed(appended)) return appended;
      this.#core.setHighWatermark(logStartOffset);
      return this.incrementLogStartOffset(logStartOffset, 'the start of the copied log');
    });
  }

  /** Starts a new segment, unless the active one is empty or has only just been started. */
  roll(): Failure | undefined {
    const { failure, segments, endOffset, persistence } = this.#core;
    if (failure !== undefined) return failure;
    try {
      if (segments.active.sizeBytes > 0 && !persistence.isNewestUnnamed) this.#core.roll(endOffset);
      return undefined;
    } catch (error) {
      return this.#core.fail(error);
    }
  }

  /**
   * Reads batches, from the one that contains `startOffset` on, or from the next one. Recent batches and most ranges
   * are returned at once, others with a promise. Those from the disk are verified. The caller must not change their memory.
   * @returns OFFSET_OUT_OF_RANGE if the offset is neither in the log nor its end; REPLICA_NOT_AVAILABLE while the log
   *   is being truncated, and at damaged records; CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR
   */
  read(startOffset: Offset, bounds: ReadBounds): LogRead | Failure | Promise<LogRead | Failure> {
    return this.#reads.read(startOffset, bounds);
  }

  /** Like {@link read}, but also below the log start offset, as long as the segments exist. */
  readDeleted(startOffset: Offset, bounds: ReadBounds): Promise<LogRead | Failure> {
    return this.#reads.readDeleted(startOffset, bounds);
  }

  /**
   * Finds the first record whose timestamp is `timestamp` or later; undefined if there is none.
   * @returns INVALID_RECORD, CORRUPT_MESSAGE or MESSAGE_TOO_LARGE if a batch can't be read; KAFKA_STORAGE_ERROR
   */
  async offsetForTimestamp(timestamp: bigint, tierTimeoutMs?: number): Promise<Found> {
    const findLocal = () => this.#reads.findTimestamp(timestamp);
    return offsetForTimestamp(this.#core, timestamp, findLocal, tierTimeoutMs);
  }

  /**
   * Finds the first record with the largest timestamp (KIP-734); undefined if no record has one. Fails as
   * {@link offsetForTimestamp} does.
   */
  async maxTimestamp(): Promise<Found> {
    return this.#reads.findMaxTimestamp();
  }

  /**
   * The aborted transactions with records from `startOffset` to below `endOffset`, in the order of their markers.
   * Consumers with `read_committed` skip their records.
   */
  async abortedTransactions(
    startOffset: Offset,
    endOffset: Offset,
  ): Promise<readonly AbortedTransaction[] | Failure> {
    return abortedTransactions(this.#core, startOffset, endOffset, () =>
      this.localAborts(startOffset, endOffset),
    );
  }

  /** The {@link abortedTransactions} whose markers are in local segments. */
  localAborts(startOffset: Offset, endOffset: Offset): Promise<readonly AbortedTransaction[] | Failure> {
    return this.#reads.abortedTransactions(startOffset, endOffset);
  }

  /** The leader epochs of the log, in rising order. The last one may have no records yet. */
  get leaderEpochs(): readonly EpochEntry[] {
    return this.#core.epochs.entries;
  }

  get latestLeaderEpoch(): LeaderEpoch | undefined {
    return this.#core.epochs.latest?.leaderEpoch;
  }

  /** The leader epoch of the last record, as far as it is known; undefined if the log never had a record. */
  get lastRecordEpoch(): LeaderEpoch | undefined {
    const { endOffset } = this;
    if (endOffset === 0n) return undefined;
    return this.leaderEpochAt(asOffset(endOffset - 1n)) ?? this.latestLeaderEpoch;
  }

  /** To be called when this broker becomes the leader: records appended from now on belong to this epoch. */
  beginLeaderEpoch(leaderEpoch: LeaderEpoch): void {
    this.#core.epochs.assign(leaderEpoch, this.#core.endOffset);
  }

  /** Where an epoch ends, for followers and consumers whose log may have diverged (KIP-101, KIP-279, KIP-320). */
  endOffsetForEpoch(leaderEpoch: LeaderEpoch): EpochEnd {
    return this.#core.epochs.endOffsetFor(leaderEpoch, this.#core.endOffset);
  }

  /** The leader epoch that wrote an offset; undefined if it is unknown. */
  leaderEpochAt(offset: Offset): LeaderEpoch | undefined {
    return this.#core.epochs.epochAt(offset);
  }

  /** The producers that the log remembers. The entries change with the log. */
  get producers(): Iterable<Readonly<ProducerEntry>> {
    return this.#core.producers.producers;
  }

  get producerCount(): number {
    return this.#core.producers.count;
  }

  /** Forgets producers that were idle for too long. @returns how many */
  expireProducers(): number {
    const { services, options, producers } = this.#core;
    const nowMs = services.clock.trustedNowMs();
    return nowMs === undefined ? 0 : producers.expire(nowMs, options.producerIdExpirationMs());
  }

  /**
   * Raises the high watermark, within the bounds of the log. A lower offset is ignored.
   * @returns whether it rose
   */
  setHighWatermark(offset: Offset): boolean {
    return this.#core.setHighWatermark(offset);
  }

  /**
   * Deletes the records below `offset`. Consumers no longer see them, and the next {@link deleteOldSegments} deletes
   * their segments. An offset below the log start offset is ignored.
   * @returns OFFSET_OUT_OF_RANGE above the high watermark
   */
  incrementLogStartOffset(offset: Offset, reason: StartReason): Failure | undefined {
    const { failure, highWatermark, logStartOffset, name } = this.#core;
    if (failure !== undefined) return failure;
    if (offset > highWatermark) {
      return new Failure(
        Errors.OFFSET_OUT_OF_RANGE,
        `Records of ${name} can't be deleted up to offset ${offset}: the high watermark is ${highWatermark}`,
      );
    }
    if (offset > logStartOffset) this.#core.startAt(offset, reason);
    return undefined;
  }

  /**
   * Deletes the oldest segments as `retention.ms` and `retention.bytes` demand, and those below the log start offset.
   * Nothing is deleted that a hold keeps (`retention/holds.ts`). The files are removed after `file.delete.delay.ms`.
   * @returns how many segments were deleted
   */
  deleteOldSegments(tier?: TierView): Promise<number | Failure> {
    return new LogRetention(this, this.#core, tier).apply();
  }

  /** The plan that {@link deleteOldSegments} would carry out now. */
  planRetention(tier: TierView): Promise<RetentionPlan | Failure> {
    return new LogRetention(this, this.#core, tier).plan();
  }

  /**
   * Truncates the log so that it ends at `offset`, or before the batch that contains `offset`. Durable when the promise
   * resolves. If `offset` is past the end of the log, only leader epochs without records are removed.
   */
  truncateTo(offset: Offset, keeper?: BranchKeeper): Promise<Failure | undefined> {
    return this.#truncation.truncateTo(offset, keeper);
  }

  /** Deletes all records, so that the log starts and ends at `offset`. Durable when the promise resolves. */
  truncateFullyAndStartAt(offset: Offset): Promise<Failure | undefined> {
    return this.#truncation.truncateFullyAndStartAt(offset);
  }

  /** The segments that no longer grow and are on the disk with their indexes, up to the first damaged one: they can be compacted. */
  get closedSegments(): readonly Segment[] {
    const { damage, segments, persistence } = this.#core;
    if (damage.isAdopting) return [];
    const damaged = segments.all.findIndex(({ file }) => file.holes.length > 0);
    return segments.all
      .slice(0, damaged < 0 ? -1 : damaged)
      .filter(segment => segment.endOffset <= persistence.recoveryPoint);
  }

  get expiry(): DeletionExpiry {
    return this.#core.expiry;
  }

  /** To be called before records are copied from a log in which tombstones or markers have expired. */
  inheritExpiry(mark: ExpiryMark): Promise<Failure | undefined> {
    const core = this.#core;
    return core.exclusively(() => core.expiry.raise(mark));
  }

  /** All segments. The last one is active. */
  get segments(): readonly Segment[] {
    return this.#core.segments.all;
  }

  /** While true, the segments and offsets may contradict each other. */
  get isTruncating(): boolean {
    return this.#core.isTruncating;
  }

  /** Rises with each truncation. If it has risen since files were read, the records may no longer be in the log. */
  get truncationCount(): number {
    return this.#core.truncationCount;
  }

  get damage(): LogDamage {
    return this.#core.damage;
  }

  /** The records below are on the disk, also with `write.caching`. */
  get syncedOffset(): Offset {
    return this.#core.durability.syncedOffset;
  }

  /** The log's entry for the inventory. */
  listed(): ListedLog | undefined {
    return this.#core.listing.entry();
  }

  /** Makes files again that were removed or cut under the log. */
  reviewFiles(): Promise<void> {
    return this.#core.fileWatch.review();
  }

  get repair(): LogRepair {
    return new LogRepair(this.#core);
  }

  /**
   * Creates a segment for a compaction. It is not part of the log, and is removed when the log is next loaded. Batches
   * are added with {@link Segment.append}, aborted transactions to the indexes in {@link Segment.growing}.
   * @throws {DiskError}
   */
  createCleanedSegment(baseOffset: Offset): Segment {
    const { environment, services } = this.#core;
    return Segment.create(environment, baseOffset, {
      createdMs: services.clock.nowMs(),
      state: FileState.cleaned,
    });
  }

  /**
   * Replaces closed segments with the cleaned ones that were made from them. Both start at the same offset. Readers see
   * either the old segments or the new ones, and so does the next process after a crash.
   * @returns OPERATION_NOT_ATTEMPTED if an old segment was deleted or truncated meanwhile. The cleaned segments are
   *   removed then.
   */
  replaceSegments(
    old: readonly Segment[],
    cleaned: readonly Segment[],
    options: ReplacementOptions,
  ): Promise<Failure | undefined> {
    return new SegmentReplacement(this.#core).replace(old, cleaned, options);
  }

  /**
   * Switches the log to the files of a copy in another log directory. The copy gets the files of this log. This happens
   * only if both have the same records, and neither is being truncated.
   * @returns whether it happened
   */
  exchangeFiles(copy: PartitionLog): boolean {
    const old = this.#core;
    const next = copy.#core;
    if (!copyState(old, next)) return false;
    next.damage.listener = old.damage.listener;
    old.damage.endFirstRepair();
    this.#use(next);
    copy.#use(old);
    next.durableListener?.(next.durability.durableOffset);
    return true;
  }

  #use(core: LogCore): void {
    this.#core = core;
    this.#appender = new LogAppender(core);
    this.#truncation = new LogTruncation(core);
  }

  /** The size of the records that a {@link checkpoint} now would save from being checked after a crash. */
  get bytesToCheckpoint(): number {
    return this.#core.persistence.bytesToCheckpoint;
  }

  /**
   * Stores what would have to be rebuilt from the records after a crash, if there is enough of it, and advances the
   * recovery point.
   * @returns the recovery point, to be stored
   */
  async checkpoint(): Promise<Offset | Failure> {
    const { persistence } = this.#core;
    const failure = await this.#core.exclusively(() => persistence.checkpoint({ isFinal: false }));
    return failure ?? persistence.recoveryPoint;
  }

  /**
   * Makes everything durable and closes the log. @returns the recovery point, which is the end of the log, to be stored
   */
  async close(): Promise<Offset | Failure> {
    const { persistence } = this.#core;
    const failure = await this.#core.exclusively(() => persistence.checkpoint({ isFinal: true }));
    this.#end(this.#gone('closed'));
    return failure ?? persistence.recoveryPoint;
  }

  /** Closes the log without making anything durable, because its directory is about to be deleted. */
  async discard(): Promise<void> {
    this.#end(this.#gone('deleted'));
    await this.#core.exclusively(async () => {});
  }

  /**
   * To be called when the disk fails while the log's files are read. The log fails, too, unless it has moved to another
   * directory.
   */
  diskFailed(error: DiskError): void {
    if (error.path.startsWith(`${this.directory}/`)) this.#core.fail(error);
  }

  /**
   * To be called when the disk fails under other files of the log directory. The log fails, too, and closes its files.
   */
  directoryFailed(failure: Failure): void {
    const { deletion, directory, durability, environment } = this.#core;
    deletion.cancel();
    // The sync that is running may fail after the process has ended, when nobody can leave the mark any more.
    if (durability.isSyncing) markFailedSync(environment.disk, directory);
    this.#end(failure);
  }

  #gone(state: 'closed' | 'deleted'): Failure {
    return new Failure(
      Errors.NOT_LEADER_OR_FOLLOWER,
      `The log of ${this.#core.name} is ${state} at this broker`,
    );
  }

  #end(failure: Failure): void {
    const { deletion, segments } = this.#core;
    this.#core.failure ??= failure;
    this.#core.end(this.#core.failure);
    deletion.finish();
    for (const segment of segments.all) segment.close();
  }
}

/** Syncs the files as they were found, because the process that wrote them may not have done so. */
function makeDurable({ persistence, segments, durability }: LogCore): void {
  persistence.renamed();
  for (const { file } of segments.all) if (file.isUnsynced) persistence.written(file);
  durability.request();
}

/** Removes the mark of a failed sync once the log, which was written again, is on the disk. */
async function trustOnceSynced({ environment, directory, durability }: LogCore): Promise<void> {
  if ((await durability.awaitSynced()) === undefined) clearFailedSync(environment.disk, directory);
}
