import type { DiskThrottle } from '../log/directories/disk_throttle.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import type { TierView } from '../log/retention/holds.ts';
import { isExpired } from '../log/retention/retention_plan.ts';
import type { LocalSegment } from '../log/tiering/log_tiering.ts';
import { canUndelete } from '../metadata/image/trash_image.ts';
import { assert } from '../model/assert.ts';
import { type Failure, failed } from '../model/failure.ts';
import { asLeaderEpoch, asOffset, maxOffset, minOffset, type Offset } from '../model/ids.ts';
import type { Pacer } from '../model/pacer.ts';
import type { TaskSlots } from '../model/tasks/task_slots.ts';
import { randomUuid } from '../model/uuid.ts';
import type { Partition } from '../replica/partition.ts';
import { type RemoteSegment, SegmentState } from './catalog/remote_segments.ts';
import { SegmentReader } from './objects/segment_reader.ts';
import { SegmentUpload, type UploadPlan } from './objects/segment_upload.ts';
import { type ReadParts, RemoteLog } from './remote_log.ts';
import { deleteObjects, deleteSegments } from './segment_deletion.ts';
import { unavailable } from './tier_parts.ts';
import { dueEnd, localLimits, remoteSegments } from './tier_retention.ts';

/** Uploads that have not caught up for this long are a problem, even if none fails. */
const MAX_BEHIND_MS = 30 * 60_000;

export interface ReplicaParts extends ReadParts {
  readonly reviewSlots: TaskSlots;
  readonly confirmSlots: TaskSlots;
  readonly copySlots: TaskSlots;
  readonly deleteSlots: TaskSlots;
  readonly throttle: DiskThrottle;
  readonly pacer: Pacer;
  readonly mayExpire: () => boolean;
  readonly checkStore: () => Promise<Failure | undefined>;
}

type Task = 'review' | 'release' | 'copy' | 'delete';
type Result = Promise<Failure | undefined>;

/**
 * The periodic work on one replica. Every decision follows a read of the catalog, so nothing is deleted while that is
 * unavailable. Four tasks run independently, so that a slow store does not stop retention:
 *
 * - `review`: the leader raises the log start.
 * - `release`: every replica deletes the local copies that it finds in the store. It loads lost producer state first.
 * - `copy`: the leader uploads closed segments below the last stable offset, in order.
 * - `delete`: the leader deletes remote segments that no replica needs.
 */
export class TieredReplica {
  readonly #shared: ReplicaParts;
  readonly #partition: Partition;
  readonly #log: PartitionLog;
  readonly #remote: RemoteLog;
  readonly #running = new Set<Task>();
  readonly #problems = new Map<Task, string>();
  /** The upload that is under way, or is tried again. Its id stays, so that an outage does not fill the catalog. */
  #plan: UploadPlan | undefined;
  #behindSinceMs: number | undefined;
  #storedStart = asOffset(0n);
  /** Whether the next review deletes all local copies, because the disk is almost full. */
  needsRoom = false;

  constructor(shared: ReplicaParts, partition: Partition, log: PartitionLog) {
    this.#shared = shared;
    this.#partition = partition;
    this.#log = log;
    this.#remote = new RemoteLog(shared, log);
    log.tiering.useRemote(this.#remote);
  }

  review(): void {
    void this.#run('review', async () => {
      const failure =
        (await this.#remote.refresh()) ?? (await this.#shared.reviewSlots.run(() => this.#applyRetention()));
      if (failure !== undefined) return failure;
      void this.#run('copy', () => this.#copyAll());
      void this.#run('delete', () => this.#shared.deleteSlots.run(() => this.#deleteUnneeded()));
      return undefined;
    });
  }

  async #run(task: Task, work: () => Result): Promise<void> {
    if (this.#running.has(task)) return;
    this.#running.add(task);
    const failure = await work();
    this.#running.delete(task);
    if (failure === undefined || !this.#isOpen) this.#problems.delete(task);
    else {
      const fields = { partition: this.#partition.name, task, error: failure.message };
      if (!this.#problems.has(task))
        this.#shared.parts.logger.warn('A task of tiered storage failed, and will be tried again', fields);
      this.#problems.set(task, failure.message);
    }
    this.#report();
  }

  #report(): void {
    const nowMs = this.#shared.parts.clock.monotonicMs();
    const end = this.#tieredEnd;
    const pending = this.#copies
      ? this.#log.segments.slice(0, -1).filter(({ endOffset }) => endOffset > end)
      : [];
    const isSlow = nowMs - (this.#behindSinceMs ?? nowMs) > MAX_BEHIND_MS;
    const [
      problem = isSlow ? `Uploads have not caught up for ${MAX_BEHIND_MS / 60_000} minutes` : undefined,
    ] = this.#problems.values();
    this.#remote.work = {
      pendingBytes: pending.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      pendingSegments: pending.length,
      problem,
    };
  }

  get #isOpen(): boolean {
    return (
      !this.#shared.parts.isStopped() &&
      !this.#partition.isOffline &&
      this.#log.failure === undefined &&
      !this.#log.isTruncating
    );
  }

  get #leads(): boolean {
    return this.#isOpen && this.#partition.isLeader && this.#partition.isolationFailure() === undefined;
  }

  get #copies(): boolean {
    const { remoteLogCopyDisable, remoteStorageEnable } = this.#partition.config;
    return this.#leads && remoteStorageEnable && !remoteLogCopyDisable;
  }

  get #isSwitchedOff(): boolean {
    const { remoteLogDeleteOnDisable, remoteStorageEnable } = this.#partition.config;
    return !remoteStorageEnable && remoteLogDeleteOnDisable;
  }

  get #tieredEnd(): Offset {
    return this.#remote.extents.endFrom(this.#log.localLogStartOffset);
  }

  async #applyRetention(): Result {
    const { pacer, parts } = this.#shared;
    const log = this.#log;
    await pacer.turn();
    await this.#forgetDeletedTier();
    if (!this.#isOpen) return undefined;
    if (this.#leads) log.incrementLogStartOffset(this.#firstAvailable(), 'deleted remote segments');
    if (this.#shared.mayExpire()) await log.deleteOldSegments(this.#view({ mayExpire: true }));
    void this.#run('release', () => this.#release());
    // The start of a tiered log does not follow from its files.
    const start = log.logStartOffset;
    if (start === this.#storedStart || !this.#isOpen) return undefined;
    if (((await log.awaitDurable(log.endOffset)) ?? (await parts.storeLogStart(log))) === undefined)
      this.#storedStart = start;
    return undefined;
  }

  /** Followers do this too, since they may have fewer local records than their leader. */
  async #forgetDeletedTier(): Promise<void> {
    const log = this.#log;
    const isDue = () => this.#isOpen && this.#isSwitchedOff && log.logStartOffset < log.localLogStartOffset;
    if (isDue() && (await this.#shared.parts.caughtUp()) && isDue())
      log.incrementLogStartOffset(log.localLogStartOffset, 'tiered storage is switched off');
  }

  /** The facts for the log's retention. They hold until the log is truncated. */
  #view({ mayExpire = false, needsRoom = false, storedEnd = asOffset(0n) }): TierView {
    const log = this.#log;
    const { truncationCount } = log;
    const isCurrent = () => this.#isOpen && log.truncationCount === truncationCount;
    const mayRelease = () =>
      isCurrent() && this.#partition.config.remoteStorageEnable && !log.tiering.lacksProducers;
    return {
      remote: () =>
        remoteSegments(this.#remote.extents.from(log.logStartOffset), log.segments[0]!.baseOffset),
      localLimits: needsRoom ? { retentionMs: -1, retentionBytes: 0 } : localLimits(this.#partition.config),
      mayExpire: () => mayExpire && isCurrent() && this.#leads,
      storedEnd: () => (mayRelease() ? storedEnd : asOffset(0n)),
      needsRoom,
    };
  }

  /** An earlier leader may have raised the start while this replica was down. Missing entries alone don't prove that. */
  #firstAvailable(): Offset {
    const { localLogStartOffset, logStartOffset } = this.#log;
    const { copied, listed } = this.#remote;
    const proven = [
      ...listed.map(each => each.deletedEnd),
      ...copied.map(each => each.logStartOffset),
    ].reduce(maxOffset, logStartOffset);
    return copied
      .filter(({ endOffset }) => endOffset > logStartOffset)
      .map(({ startOffset }) => startOffset)
      .reduce(minOffset, minOffset(localLogStartOffset, proven));
  }

  /** The catalog is not enough: this broker may have another store than the leader, or the store may have lost objects. */
  async #release(): Result {
    const { reviewSlots } = this.#shared;
    const log = this.#log;
    const { localLogStartOffset, truncationCount } = log;
    const isCurrent = () =>
      this.#isOpen && this.#partition.config.remoteStorageEnable && log.truncationCount === truncationCount;
    if (!isCurrent()) return undefined;
    if (log.tiering.lacksProducers) {
      const state = await this.#remote.producersAt(localLogStartOffset);
      return failed(state) ? state : log.tiering.loadProducers(state, truncationCount);
    }
    const { needsRoom } = this;
    this.needsRoom = false;
    const plan = await log.planRetention(this.#view({ needsRoom, storedEnd: this.#tieredEnd }));
    if (failed(plan) || !isCurrent()) return undefined;
    // Only a closed segment can be copied and deleted.
    if (plan.unwantedEnd === log.endOffset && !needsRoom && !this.#partition.config.remoteLogCopyDisable)
      log.roll();
    let end = plan.releasedEnd;
    let failure: Failure | undefined;
    for (const { segment, startOffset } of this.#remote.extents.from(localLogStartOffset)) {
      if (maxOffset(startOffset, localLogStartOffset) >= end || !isCurrent()) break;
      failure = await this.#confirm(segment);
      if (failure !== undefined) end = startOffset;
    }
    await reviewSlots.run(async () => {
      if (!isCurrent()) return;
      if (end > localLogStartOffset) await log.deleteOldSegments(this.#view({ needsRoom, storedEnd: end }));
      if (needsRoom && this.#isOpen) log.removeDeletedFiles();
    });
    return (
      failure &&
      unavailable(`A local copy stays, because its remote segment is not confirmed. ${failure.message}`)
    );
  }

  async #copyAll(): Result {
    const { checkStore, copySlots, parts } = this.#shared;
    const unfit = this.#copies ? await checkStore() : undefined;
    if (unfit !== undefined) return unfit;
    for (;;) {
      const plan = await this.#nextPlan();
      if (failed(plan)) return this.#copies ? plan : undefined;
      this.#plan = plan;
      if (plan === undefined) {
        this.#behindSinceMs = undefined;
        return undefined;
      }
      this.#behindSinceMs ??= parts.clock.monotonicMs();
      const failure = await copySlots.run(() => this.#copy(plan));
      if (failure !== undefined) {
        parts.counts.copyErrors++;
        return this.#copies ? failure : undefined;
      }
      this.#plan = undefined;
      this.#problems.delete('copy');
    }
  }

  async #nextPlan(): Promise<UploadPlan | Failure | undefined> {
    const log = this.#log;
    const partition = this.#partition;
    if (!this.#copies) return undefined;
    if (this.#plan?.isCurrent() === true && this.#plan.segment.startOffset === this.#tieredEnd)
      return this.#plan;
    const local = await log.tiering.localSegments();
    if (failed(local) || !this.#copies) return undefined;
    const startOffset = this.#tieredEnd;
    const next = local.find(({ endOffset }) => endOffset > startOffset);
    const closedEnd = minOffset(log.segments.at(-1)!.baseOffset, log.lastStableOffset);
    const due = dueEnd(local, partition.config, this.#shared.parts.clock.nowMs());
    if (next === undefined || next.endOffset > minOffset(closedEnd, due)) return undefined;
    // Lost records are left out only when no replica that may have them is away.
    const hasHole = (log.damage.placeFrom(startOffset)?.hole.offset ?? next.endOffset) < next.endOffset;
    if (log.damage.isWaiting || (hasHole && partition.isr.length < partition.replicas.length))
      return unavailable('The log has damaged records, and waits for another replica to repair them');
    // The remote segment expires by this time.
    const latestMs = await log.tiering.confirmedLatestMs(startOffset);
    if (latestMs === undefined || failed(latestMs)) return latestMs;
    return await this.#makePlan(startOffset, { ...next, latestMs });
  }

  async #makePlan(
    startOffset: Offset,
    { endOffset, latestMs }: LocalSegment,
  ): Promise<UploadPlan | Failure | undefined> {
    const { parts, throttle } = this.#shared;
    const log = this.#log;
    const { index, role, topic, topicId } = this.#partition;
    const stamp = () => `${log.truncationCount}:${log.damage.foundCount}:${log.damage.places.length}`;
    const before = stamp();
    const isCurrent = () =>
      this.#copies &&
      !log.tiering.lacksProducers &&
      this.#partition.role === role &&
      stamp() === before &&
      log.localLogStartOffset <= startOffset;
    if (!isCurrent()) return undefined;
    const stateAtEnd = await log.tiering.stateAt(endOffset);
    if (stateAtEnd === undefined || failed(stateAtEnd)) return stateAtEnd;
    const sizeBytes = await log.tiering.restOfSegment(startOffset);
    const found = await log.reads.localAborts(startOffset, endOffset);
    if (failed(found)) return found;
    if (failed(sizeBytes) || !isCurrent()) return undefined;
    const aborts = found.filter(({ lastOffset }) => lastOffset < endOffset);
    const segment: RemoteSegment = {
      id: randomUuid(parts.random),
      owner: { name: topic, id: topicId, partition: index },
      startOffset,
      endOffset,
      latestMs,
      epochs: [
        { leaderEpoch: log.leaderEpochAt(startOffset) ?? asLeaderEpoch(0), startOffset },
        ...stateAtEnd.epochs.filter(each => each.startOffset > startOffset),
      ],
      sizeBytes,
      hasAborts: aborts.length > 0,
      metadataOffset: parts.image().lastOffset,
      logStartOffset: log.logStartOffset,
      state: SegmentState.copying,
      manifestCrc: -1,
    };
    return {
      log,
      segment,
      stateAtEnd,
      aborts,
      isCurrent,
      turn: bytes => throttle.turn(bytes, parts.isStopped),
    };
  }

  async #copy(plan: UploadPlan): Result {
    const { catalog, parts } = this.#shared;
    const { segment } = plan;
    const shard = catalog.shardOf(segment.owner);
    if (failed(shard)) return shard;
    if (!plan.isCurrent()) return undefined;
    const state = () => shard.segments.of(segment.owner)?.byId.get(segment.id)?.state;
    parts.counts.copyRequests++;
    const unknownStore = await this.#recognizeStore();
    if (unknownStore !== undefined) return unknownStore;
    const unlisted = state() === undefined ? await shard.change([segment], SegmentState.copying) : undefined;
    const manifestCrc = unlisted ?? (await new SegmentUpload(parts, plan).run());
    if (failed(manifestCrc)) return manifestCrc;
    const failure = await shard.change([{ ...segment, manifestCrc }], SegmentState.copied);
    if (failure !== undefined) return failure;
    parts.counts.copyBytes += segment.sizeBytes;
    if (this.#tieredEnd >= segment.endOffset && state() === SegmentState.copied) return undefined;
    this.#plan = undefined;
    // Another leader has given the upload up, perhaps before its objects arrived.
    if ((state() ?? SegmentState.deleted) > SegmentState.copied) await deleteObjects(this.#shared, [segment]);
    return unavailable('The catalog does not list the segment that was copied');
  }

  /** A lost mount or a changed URL would spread the log over two stores. One lost object does not stop uploads. */
  async #recognizeStore(): Result {
    const earlier = this.#remote.extents.from(this.#log.logStartOffset);
    if (earlier.length === 0) return undefined;
    const failure =
      (await this.#confirm(earlier.at(-1)!.segment)) && (await this.#confirm(earlier[0]!.segment));
    return (
      failure &&
      unavailable(`Uploads wait until the store shows the log's earlier segments. ${failure.message}`)
    );
  }

  #confirm(segment: RemoteSegment): Result {
    const { confirmSlots, downloads, parts } = this.#shared;
    return confirmSlots.run(() => new SegmentReader(parts, downloads, segment).confirm());
  }

  async #deleteUnneeded(): Result {
    const { parts } = this.#shared;
    const partition = this.#partition;
    const { segments } = this.#remote;
    const { config, role } = partition;
    const isCurrent = () => this.#leads && partition.role === role && partition.config === config;
    if (segments.length === 0 || !isCurrent() || parts.isRangePending(this.#log)) return undefined;
    if (this.#isSwitchedOff)
      return (await parts.caughtUp()) ? deleteSegments(this.#shared, segments, isCurrent) : undefined;
    const { extents } = this.#remote;
    const used = new Set(extents.all.map(({ segment }) => segment));
    const start = minOffset(this.#storedStart, partition.lowWatermark ?? asOffset(0n));
    const nowMs =
      config.cleanupPolicy.delete && this.#shared.mayExpire() ? parts.clock.trustedNowMs() : undefined;
    const isUnneeded = (segment: RemoteSegment): boolean => {
      const { endOffset, epochs, id, startOffset, state } = segment;
      if (state >= SegmentState.deleting) return true;
      if (id === this.#plan?.segment.id || epochs.at(-1)!.leaderEpoch > partition.leaderEpoch) return false;
      // Its writer may still finish, and delete its local copy. So other segments must have the records first.
      if (state === SegmentState.copying) return extents.endFrom(maxOffset(startOffset, start)) >= endOffset;
      // Another unclean election may bring back the records that this log lacks, so they stay until they expire.
      return (
        (endOffset <= start || (!used.has(segment) && isExpired(segment, config, nowMs))) &&
        !this.#isInTrash(segment)
      );
    };
    const unneeded = segments.filter(isUnneeded);
    const isRead = (segment: RemoteSegment) =>
      used.has(segment) && segment.endOffset > this.#log.logStartOffset;
    assert(!unneeded.some(isRead), 'a remote segment above the log start would be deleted');
    return await deleteSegments(this.#shared, unneeded, isCurrent);
  }

  #isInTrash({ endOffset: rangeEnd, startOffset: rangeStart }: RemoteSegment): boolean {
    const { index, topicId } = this.#partition;
    return this.#shared.parts
      .image()
      .configs.trash.overlapping({ topicId, index, rangeStart, rangeEnd })
      .some(canUndelete);
  }
}
