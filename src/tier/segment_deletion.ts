import { DISASTER_RECOVERY_STATE } from '../metadata/disaster_recovery_state.ts';
import { canUndelete } from '../metadata/image/trash_image.ts';
import { topicIdsInUse } from '../metadata/tiered_topics.ts';
import { assert } from '../model/assert.ts';
import { type Failure, failed } from '../model/failure.ts';
import { groupBy } from '../model/group_by.ts';
import { STORE_TIMEOUT_MS } from '../model/object_store.ts';
import { isUuid } from '../model/uuid.ts';
import { type PartitionSegments, type RemoteSegment, SegmentState } from './catalog/remote_segments.ts';
import { objectKey, SUFFIXES } from './objects/manifest.ts';
import type { ReadParts } from './remote_log.ts';

/** The segments of one step, whose objects fit into one request. */
const SEGMENTS_PER_STEP = 300;
/** An unfinished upload is left alone for so many task intervals, because objects that arrive after its deletion would stay. */
const GRACE_INTERVALS = 20;
/** However short the interval is, the wait outlasts the timeout of a request that was on its way. */
const MIN_GRACE_MS = STORE_TIMEOUT_MS + 10_000;

/** Deletes segments. The catalog says so before and after, so that any broker can finish an interrupted deletion. */
export async function deleteSegments(
  shared: ReadParts,
  segments: readonly RemoteSegment[],
  isWanted: () => boolean,
): Promise<Failure | undefined> {
  const { catalog, parts } = shared;
  const nowMs = parts.clock.monotonicMs();
  const graceMs = Math.max(MIN_GRACE_MS, GRACE_INTERVALS * parts.settings().remoteLogManagerTaskIntervalMs);
  const due = segments.filter(segment => {
    if (segment.state !== SegmentState.copying) return true;
    segment.abandonedMs ??= nowMs;
    return nowMs - segment.abandonedMs >= graceMs;
  });
  for (const [owner, owned] of groupBy(due, segment => segment.owner)) {
    const shard = catalog.shardOf(owner);
    if (failed(shard)) return shard;
    for (let at = 0; at < owned.length && isWanted(); at += SEGMENTS_PER_STEP) {
      const step = owned.slice(at, at + SEGMENTS_PER_STEP);
      const notYetDeleting = step.filter(({ state }) => state < SegmentState.deleting);
      parts.counts.deleteRequests += step.length;
      const failure =
        (await shard.change(notYetDeleting, SegmentState.deleting)) ??
        (await deleteObjects(shared, step)) ??
        (await shard.change(step, SegmentState.deleted));
      if (failure === undefined) continue;
      parts.counts.deleteErrors++;
      return failure;
    }
  }
  return undefined;
}

export function deleteObjects(
  { parts }: ReadParts,
  segments: readonly RemoteSegment[],
): Promise<Failure | undefined> {
  const prefix = parts.settings().rsmConfigKeyPrefix;
  return parts.store.delete(
    segments.flatMap(segment => SUFFIXES.map(suffix => objectKey(prefix, segment, suffix))),
  );
}

/** Deletes the segments of topics that are gone, also from the trash. The leaders of the catalog do this. */
export async function sweepDeletedTopics(shared: ReadParts): Promise<Failure | undefined> {
  const { catalog, parts } = shared;
  const shards = catalog.ledShards();
  await Promise.all(shards.map(shard => shard.refresh()));
  const inUse = topicIdsInUse(parts.image());
  const { configs } = parts.image();
  const listed = shards.flatMap(({ isLoaded, segments }) => (isLoaded ? [...segments.partitions] : []));
  for (const each of listed)
    each.wasKnown ||= inUse.has(each.owner.id) || configs.trash.hasDeletionOf(each.owner.id);
  // After a disaster recovery, the metadata may lack topics that nobody has deleted.
  const isComplete = DISASTER_RECOVERY_STATE.read(configs).formerIds.length === 0;
  const unused = listed.filter(({ owner, wasKnown }) => !inUse.has(owner.id) && (isComplete || wasKnown));
  const unknown = unused.flatMap(({ byId }) => [...byId.values()]);
  const isSettled = unknown.length === 0 && unused.every(({ isGone }) => isGone === true);
  // A topic is also unknown if it is newer than this broker's metadata.
  if (isSettled || !(await parts.caughtUp())) return undefined;
  const image = parts.image();
  const stillInUse = topicIdsInUse(image);
  const isGone = ({ metadataOffset, owner }: PartitionSegments | RemoteSegment) =>
    metadataOffset <= image.lastOffset && !stillInUse.has(owner.id);
  for (const each of unused) each.isGone = isGone(each);
  const gone = unknown.filter(isGone);
  const isWanted = ({ owner: { id } }: RemoteSegment) =>
    (isUuid(id) && image.topics.byId(id) !== undefined) || image.configs.trash.ofTopic(id).some(canUndelete);
  assert(
    !gone.some(isWanted),
    'the remote segments of a topic that exists or can be restored would be deleted',
  );
  return await deleteSegments(shared, gone, () => !parts.isStopped());
}
