import type { LogDirectory } from '../log/directories/log_directory.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import type { TrashFolder } from '../log/trash/trash_folder.ts';
import type { Adoption, DiskStanding, TrashPolicy } from '../log/trash/trash_policy.ts';
import type { DeletedRange } from '../messages/trash/trash_calls.ts';
import {
  canUndelete,
  configsOf,
  partitionOf,
  type TrashEntry,
  type TrashImage,
} from '../metadata/image/trash_image.ts';
import { assert } from '../model/assert.ts';
import { Errors } from '../model/error_codes.ts';
import { failed } from '../model/failure.ts';
import type { LeaderEpoch } from '../model/ids.ts';
import {
  asLeaderEpoch,
  asPartitionIndex,
  asUuid,
  type Offset,
  type PartitionIndex,
  type Uuid,
} from '../model/ids.ts';
import { Pacer } from '../model/pacer.ts';
import type { Timer } from '../model/ports.ts';
import { ZERO_UUID } from '../model/uuid.ts';
import { isRetentionLowered } from '../settings/retention_limits.ts';
import { topicSettings } from '../settings/topic_settings.ts';
import type { RangeReports } from './range_reports.ts';
import type { TrashParts } from './trash_parts.ts';

/** The changes within this time share a review. */
const REVIEW_DELAY_MS = 100;

/** The answers of an older controller to a call that it does not know. */
const UNKNOWN_CALL: ReadonlySet<number> = new Set([
  Errors.UNSUPPORTED_VERSION,
  Errors.RESOURCE_NOT_FOUND,
  Errors.INVALID_REQUEST,
]);

/** Makes the trash on this broker's disks follow the catalog in the metadata. */
export class TrashKeeper implements TrashPolicy {
  readonly #parts: TrashParts;
  readonly #ranges: RangeReports;
  /** Set from when a review is due until it ends. */
  #timer: Timer | undefined;
  #hasNews = false;

  constructor(parts: TrashParts, ranges: RangeReports) {
    this.#parts = parts;
    this.#ranges = ranges;
  }

  get #catalog(): TrashImage {
    return this.#parts.image().configs.trash;
  }

  fateOf(topicId: Uuid, directory: LogDirectory): ReturnType<TrashPolicy['fateOf']> {
    const entry = this.#catalog.find('topic', topicId);
    if (entry === undefined) return this.#catalog.find('purged', topicId) && 'purged';
    return { entryId: entry.id, standing: this.#standingOf(entry, directory) };
  }

  #standingOf(entry: TrashEntry, directory: LogDirectory): DiskStanding {
    const { incarnationId, nodeId, settings } = this.#parts;
    const broker = entry.brokers.find(({ id }) => id === nodeId);
    if (broker?.incarnationId === incarnationId) return 'registered';
    const known = broker?.directories.find(({ id }) => id === directory.id);
    if (known === undefined || directory.lastChange < known.lastChange) return 'unknown';
    return directory.wasCleanShutdown || !topicSettings(settings(), configsOf(entry)).writeCaching
      ? 'unchanged'
      : 'unknown';
  }

  adoptionOf(topicId: Uuid, index: PartitionIndex): Adoption | undefined {
    const entry = this.#catalog.originOf(topicId);
    const partition = entry && partitionOf(entry, index);
    if (entry === undefined || partition === undefined) return undefined;
    const isInSync = partition.inSync.includes(this.#parts.nodeId);
    // Leader epochs tell where two logs of a partition diverge, but not what an assembled or incomplete log lacks.
    if (!isInSync && (entry.kind !== 'topic' || partition.problem !== '')) return undefined;
    return {
      entryId: entry.id,
      formerTopic: entry.topic,
      formerTopicId: entry.topicId,
      isInSync,
      markerEpoch: asLeaderEpoch(entry.leaderEpoch - 1),
      markerMs: entry.changedMs,
    };
  }

  rangeOf(log: PartitionLog, endOffset: Offset): ReturnType<TrashPolicy['rangeOf']> {
    const { image, nodeId, settings } = this.#parts;
    const { partition: index, topicId } = log;
    if (topicId === undefined) return undefined;
    const notice = this.#catalog.find('lowered', topicId);
    if (
      notice !== undefined &&
      isRetentionLowered(topicSettings(settings(), configsOf(notice)), log.config)
    ) {
      // A replica that was away may still have records that ordinary retention has deleted at the others.
      const partition = image().topics.byId(topicId)?.partitions[index];
      const isCurrent = partition !== undefined && [...partition.isr, ...partition.elr].includes(nodeId);
      const isNewRange = isCurrent && endOffset > log.logStartOffset;
      // Listed even if the segments give way at once, so that an undelete knows what it lacks.
      if (isNewRange)
        void this.#ranges.report({ topicId, index, rangeStart: log.logStartOffset, rangeEnd: endOffset });
      return { entryId: notice.id, isNewRange };
    }
    const range = { topicId, index, rangeStart: log.segments[0]!.baseOffset, rangeEnd: endOffset };
    const entryId = this.#catalog.overlapping(range).findLast(canUndelete)?.id;
    if (entryId === undefined && !this.#ranges.isPending(range)) return undefined;
    return { entryId: entryId ?? ZERO_UUID, isNewRange: false };
  }

  async listBranch(log: PartitionLog): ReturnType<TrashPolicy['listBranch']> {
    const { partition: index, topicId } = log;
    const { askController, caughtUp, image, nodeId: brokerId } = this.#parts;
    const partition = topicId && image().topics.byId(topicId)?.partitions[index];
    if (topicId === undefined || partition === undefined) return undefined;
    // Replicas share an entry until it is undeleted. One that returns later may have a longer branch.
    const entryId = partition.replicas
      .map((_, turn) => branchId(topicId, { index, epoch: partition.cleanSinceEpoch, turn }))
      .find(id => (this.#catalog.byId(id)?.state ?? 'kept') === 'kept');
    if (entryId === undefined) return undefined;
    const ranges = [{ topicId, index, rangeStart: 0n, rangeEnd: 0n }];
    const answer = await askController({ operation: 'branch', entryId, brokerId, ranges });
    if (failed(answer)) return UNKNOWN_CALL.has(answer.code) ? undefined : answer;
    await caughtUp();
    const entry = this.#catalog.byId(entryId);
    if (entry !== undefined && entry.state !== 'kept') return await this.listBranch(log);
    return entry && { entryId, name: entry.topic };
  }

  filled(): void {
    this.reviewSoon();
  }

  reviewSoon(): void {
    const { clock, isStopped, logs } = this.#parts;
    this.#hasNews = true;
    if (!logs.isEmpty && !isStopped())
      this.#timer ??= clock.startTimer(REVIEW_DELAY_MS, () => void this.#reviewNews());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async #reviewNews(): Promise<void> {
    this.#hasNews = false;
    await this.#review();
    this.#timer = undefined;
    if (this.#hasNews) this.reviewSoon();
  }

  async #review(): Promise<void> {
    const { clock, image, incarnationId, isStopped, logs, nodeId, replicas, undelete } = this.#parts;
    // Metadata from before this registration may be older than what an earlier process has acted on.
    if (image().cluster.brokers.get(nodeId)?.incarnationId !== incarnationId) return;
    await replicas.settled();
    const pacer = new Pacer(clock);
    for (const folder of logs.folders) {
      await pacer.turn();
      if (isStopped()) return;
      const unlisted = this.#unlistedRangeIn(folder);
      if (unlisted !== undefined) void this.#ranges.report(unlisted);
      if (this.#actionFor(folder) === undefined) continue;
      await logs.use(folder, () => {
        const action = this.#actionFor(folder);
        if (action === 'erase') this.#erase(folder);
        if (action === 'release') undelete.release(folder);
      });
    }
    for (const _ of logs.shrink()) {
      await pacer.turn();
      if (isStopped()) return;
    }
  }

  #erase(folder: TrashFolder): void {
    const { entryId, isLog } = folder.manifest;
    const entry = this.#catalog.byId(entryId);
    // A log of records is only a copy that an undelete has assembled.
    const isCopy = isLog && entry?.kind === 'records' && entry.state === 'kept';
    assert(
      entry === undefined || !canUndelete(entry) || isCopy,
      'files that can be restored would be erased',
    );
    this.#parts.logs.erase(folder);
  }

  /** Offsets that a lowered retention has deleted, and that the catalog lacks. */
  #unlistedRangeIn({ manifest }: TrashFolder): DeletedRange | undefined {
    const { entryId, topicId, index, startOffset, endOffset } = manifest;
    if (this.#catalog.byId(entryId)?.kind !== 'lowered') return undefined;
    return this.#catalog.unlisted({ topicId, index, rangeStart: startOffset, rangeEnd: endOffset });
  }

  #actionFor(folder: TrashFolder): 'erase' | 'release' | undefined {
    const { entryId, index, isLog } = folder.manifest;
    if (!isLog) return this.#areSegmentsNeeded(folder) ? undefined : 'erase';
    const entry = this.#catalog.byId(entryId);
    if (entry === undefined) return 'erase';
    if (entry.state === 'restoring') return undefined;
    if (entry.state === 'restored')
      return this.#awaitsAdoption(entry, asPartitionIndex(index)) ? undefined : 'erase';
    // The next attempt assembles deleted ranges again.
    if (entry.kind === 'records') return 'erase';
    return folder.isHeld ? 'release' : undefined;
  }

  #awaitsAdoption({ target, targetId }: TrashEntry, index: PartitionIndex): boolean {
    const { image, nodeId, replicas } = this.#parts;
    if (image().topics.byId(asUuid(targetId))?.partitions[index]?.replicas.includes(nodeId) !== true)
      return false;
    const partition = replicas.partition(target, index);
    return failed(partition) || partition.log?.topicId !== targetId;
  }

  #areSegmentsNeeded(folder: TrashFolder): boolean {
    const { entryId, topicId, index } = folder.manifest;
    if (this.#ranges.isPending(folder.manifest) || this.#unlistedRangeIn(folder) !== undefined) return true;
    const owner = this.#catalog.byId(entryId);
    if (owner !== undefined && (canUndelete(owner) || folder.rangeFiles.length === 0)) return true;
    return folder.rangeFiles.some(({ baseOffset, endOffset }) => {
      const entries = this.#catalog.overlapping({
        topicId,
        index,
        rangeStart: baseOffset,
        rangeEnd: endOffset,
      });
      // The report of another replica may be on its way.
      return entries.some(canUndelete) || (entries.length === 0 && owner?.kind === 'lowered');
    });
  }
}

/** The id of the branch that a partition gave up in a leader epoch. It is the same at all replicas. */
function branchId(
  topicId: Uuid,
  { index, epoch, turn }: { index: PartitionIndex; epoch: LeaderEpoch; turn: number },
): Uuid {
  const bytes = Buffer.from(topicId, 'base64url');
  bytes.writeInt32BE(bytes.readInt32BE(4) ^ turn, 4);
  bytes.writeInt32BE(bytes.readInt32BE(8) ^ (index + 1), 8);
  bytes.writeInt32BE(bytes.readInt32BE(12) ^ epoch, 12);
  return asUuid(bytes.toString('base64url'));
}
