import type { TrashAnswer, TrashRequest } from '../../messages/trash/trash_calls.ts';
import { canUndelete, type TrashEntry } from '../../metadata/image/trash_image.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { allowsSupplements } from '../../metadata/trash_rules.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { asNodeId, asUuid } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import type { ReceivedTrashCall } from '../../peers/calls/trash_calls.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision } from '../decision.ts';
import { beginUndelete, cancelUndelete, commitUndelete } from './topic_undelete.ts';
import { TrashChanges } from './trash_changes.ts';

/** The limits of the catalog. Above them the oldest entries go. */
const MAX_TRASH_ENTRIES = 10_000;
const MAX_CATALOG_BYTES = 16 * 1024 ** 2;
/** The number of records after which a sweep leaves the rest to the next one. */
const MAX_SWEPT_RECORDS = 1_000;
/** The same for the size of the entries that it writes whole, since a sweep is one batch. */
const MAX_FOLDED_BYTES = 512 * 1024;
/** An undelete is abandoned when its client has not asked about it for this time. */
const ABANDONED_MS = 60_000;
/** An entry is written whole when it has not grown for this time, so that a rollback seldom finds a supplement. */
const SUPPLEMENT_IDLE_MS = 60_000;
/** The time in which running brokers and coordinators follow an undelete. */
const FOLLOWING_MS = 600_000;
/** The time for which brokers that return learn of a purge or an undelete. */
const NOTICE_MS = 86_400_000;

export const notInTrash = (): Failure =>
  new Failure(Errors.RESOURCE_NOT_FOUND, 'It is not in the trash: it has expired, or was purged or restored');

/** Decides the brokers' calls about the trash and expires its entries, during one leadership. */
export class TrashControl {
  readonly #clock: Clock;
  /** The monotonic time since which this controller has seen an entry wait: for its client, a change or its removal. */
  readonly #sinceMs = new WeakMap<TrashEntry, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Every call may be repeated. */
  decide(
    context: ControllerContext,
    request: ReceivedTrashCall<'toController'>,
  ): Decision<TrashAnswer> | Failure {
    const { operation, entryId, target, targetId } = request;
    if (operation === 'cut') return atomically({}, listRanges(context, request));
    if (operation === 'branch') return atomically({}, listBranch(context, request));
    const entry = context.image.configs.trash.byId(entryId);
    if (operation === 'remove' && entry === undefined) return atomically({});
    if (entry?.state === 'restored' && entry.target === target) {
      return atomically({ undeleted: [{ partitions: entry.partitions }] });
    }
    if (entry === undefined || !canUndelete(entry)) return notInTrash();
    if (entry.target === target) this.#sinceMs.delete(entry);
    const isThisAttempt = entry.state === 'restoring' && entry.targetId === targetId;
    switch (operation) {
      case 'begin':
        return beginUndelete(context, entry, target);
      case 'commit':
        return isThisAttempt ? commitUndelete(context, entry, request) : atomically({ isPending: true });
      case 'cancel':
        return atomically({}, isThisAttempt ? cancelUndelete(context, entry) : []);
      case 'remove':
        return atomically({}, new TrashChanges(context).purgeEntry(entry));
    }
  }

  /**
   * Removes entries that have expired or exceed the limits, and ends abandoned undeletes. Folds supplements
   * into entries that have stopped growing, and into all for an older node.
   */
  sweep(context: ControllerContext): MetadataRecord[] {
    const { trash } = context.image.configs;
    const records: MetadataRecord[] = [];
    const nowMs = this.#clock.trustedNowMs();
    // Notices of purges have limits of their own, so that they never displace what can be undeleted.
    const totals = { purged: { count: 0, sizeBytes: 0 }, others: { count: 0, sizeBytes: 0 } };
    let foldedBytes = 0;
    for (const entry of trash.entries.toReversed()) {
      if (records.length >= MAX_SWEPT_RECORDS) break;
      const total = totals[entry.kind === 'purged' ? 'purged' : 'others'];
      total.sizeBytes += trash.sizeBytesOf(entry);
      const isExcess = ++total.count > MAX_TRASH_ENTRIES || total.sizeBytes > MAX_CATALOG_BYTES;
      const ageMs = nowMs === undefined ? 0 : Math.max(0, nowMs - Number(entry.changedMs));
      if (entry.state === 'restoring') {
        if (this.#watchedMs(entry) >= ABANDONED_MS) records.push(...cancelUndelete(context, entry));
      } else if (
        (isExcess || ageMs >= lifetimeMs(context, entry)) &&
        !isBeingFollowed(context, entry, this.#watchedMs(entry))
      ) {
        records.push(...trash.recordsToRemove(entry));
      } else if (
        trash.supplementIdOf(entry) !== undefined &&
        (this.#watchedMs(entry) >= SUPPLEMENT_IDLE_MS || !allowsSupplements(context.image)) &&
        foldedBytes < MAX_FOLDED_BYTES
      ) {
        foldedBytes += trash.sizeBytesOf(entry);
        records.push(...(trash.recordsToStore(entry) ?? []));
      }
    }
    return records;
  }

  #watchedMs(entry: TrashEntry): number {
    const nowMs = this.#clock.monotonicMs();
    if (!this.#sinceMs.has(entry)) this.#sinceMs.set(entry, nowMs);
    return nowMs - this.#sinceMs.get(entry)!;
  }
}

function listRanges(context: ControllerContext, { ranges }: TrashRequest): MetadataRecord[] {
  const changes = new TrashChanges(context);
  return [...groupBy(ranges, range => range.topicId)].flatMap(([topicId, ofTopic]) => {
    const topic = context.image.topics.byId(asUuid(topicId));
    return topic === undefined ? [] : changes.keepRanges(topic, ofTopic);
  });
}

function listBranch(
  context: ControllerContext,
  { brokerId, ranges: [range], entryId }: TrashRequest,
): MetadataRecord[] {
  const topic = range && context.image.topics.byId(asUuid(range.topicId));
  return topic === undefined
    ? []
    : new TrashChanges(context).keepBranch(topic, { index: range!.index, id: entryId, brokerId });
}

function lifetimeMs({ settings }: ControllerContext, { kind, state }: TrashEntry): number {
  return Math.max(settings.trashRetentionMs, kind === 'purged' || state === 'restored' ? NOTICE_MS : 0);
}

/** Whether a replica that counts as complete may not have taken its copy out of the trash yet. It needs the entry. */
function isBeingFollowed({ image }: ControllerContext, entry: TrashEntry, watchedMs: number): boolean {
  const topic = entry.state === 'restored' ? image.topics.byId(asUuid(entry.targetId)) : undefined;
  if (topic === undefined) return false;
  if (watchedMs < FOLLOWING_MS) return true;
  return entry.partitions.some(({ index, inSync }) => {
    const { isr, replicas, hasLeader } = topic.partitions[index]!;
    return !hasLeader || inSync.map(asNodeId).some(id => replicas.includes(id) && !isr.includes(id));
  });
}
