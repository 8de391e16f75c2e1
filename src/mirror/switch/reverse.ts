import { callMirrors } from '../../client/admin/mirrors.ts';
import type { MirrorAnswer, MirrorRequest, TopicReport } from '../../messages/mirror/mirror_calls.ts';
import { importOwner, isSwitched, type Mirror } from '../../metadata/image/mirror_image.ts';
import { mirroredTopics } from '../../metadata/mirror_rules.ts';
import { importOf, lastImportOf } from '../../metadata/topic_import.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { checkPatterns, store, withNewMirror } from '../definitions.ts';
import { basedOn, type MirrorParts, mapLimited } from '../mirror_parts.ts';
import { gatherTopics, reportOf } from '../reports.ts';
import type { SyncRound } from '../sync/sync_topics.ts';

/*
 * Makes the old source the standby. The other cluster's mirror tells where each partition was switched. The topics here
 * refuse writes first, and are compared then: one that ends at the switch goes on in place. One that has later records
 * goes to the trash as a whole, and is copied again. Cutting only its tail would not do, since compaction may have
 * removed earlier records in favour of those in the tail.
 */

const refuse = (why: string) => new Failure(Errors.POLICY_VIOLATION, `Cannot reverse the mirror: ${why}`);

export function reverse(parts: MirrorParts, call: MirrorRequest): Promise<MirrorAnswer | Failure> {
  return withNewMirror(parts, call, async round => {
    const { mirror: draft, source } = round;
    const status = await callMirrors(source, { operation: 'status', mirror: call.mirror });
    const usage = '-B names the old source, and --from the cluster that was switched to';
    if (failed(status)) return refuse(`${usage}. ${draft.servers} answers: ${status.message}`);
    const [theirs] = status.mirrors;
    if (theirs?.sourceClusterId !== parts.clusterId())
      return refuse(`its source was not this cluster. ${usage}`);
    if (theirs.state !== 'switched' || !theirs.topics.every(isSwitched)) {
      return refuse(
        `it has not ended at ${draft.servers}. Promote it or fail over there first, without --topics`,
      );
    }
    const known = parts.image().configs.mirrors.definitions.get(call.mirror);
    if (known !== undefined && known.sourceClusterId !== draft.sourceClusterId)
      return refuse('this cluster has a mirror with the same name and another source');
    // After a way there and back both clusters have an ended mirror. The higher revision is the later one.
    if (
      (known?.state === 'switched' && known.revision > theirs.revision) ||
      theirs.topics.some(topic => wasSwitchedBack(round, topic))
    )
      return refuse(`this cluster was switched to last. ${usage}`);
    const { copiesAcls, groupPattern, topicPattern } = theirs;
    const reversed: Mirror = {
      ...draft,
      copiesAcls,
      groupPattern,
      topicPattern,
      id: known?.id ?? draft.id,
      revision: known?.revision ?? 0,
    };
    const mirror =
      checkPatterns(reversed) ??
      (await store(parts, reversed, { isDryRun: call.isDryRun, above: theirs.revision }));
    return failed(mirror)
      ? mirror
      : await adoptTopics({ ...round, mirror }, { topics: theirs.topics, isDryRun: call.isDryRun });
  });
}

/** Each switch raises a topic's leader epochs above the other cluster's. Unlike revisions, they outlive the mirror. */
function wasSwitchedBack({ mirror, parts, sourceTopics }: SyncRound, { name }: TopicReport): boolean {
  const mark = lastImportOf(parts.image().configs, name);
  return (
    mark?.owner === importOwner(mirror.name) &&
    mark.state !== 'importing' &&
    mark.epoch > (sourceTopics.get(name)?.highestEpoch ?? Infinity)
  );
}

async function adoptTopics(
  { mirror, parts, sourceTopics }: SyncRound,
  { isDryRun, topics }: { readonly topics: readonly TopicReport[]; readonly isDryRun: boolean },
): Promise<MirrorAnswer | Failure> {
  const { configs, topics: local } = parts.image();
  // A repeated reversal leaves the topics alone that it has adopted already.
  const isAdopted = (name: string) => importOf(configs, name)?.state === 'importing';
  const own = topics.filter(
    ({ name, sourceTopicId }) => local.byName(name)?.id === sourceTopicId && !isAdopted(name),
  );
  const adopted = await mapLimited(
    isDryRun ? [] : own,
    ({ name, sinceMs, sourceTopicId, switchOffsets, topicId }) =>
      parts.askController({
        operation: 'adopt',
        ...basedOn(mirror),
        topic: name,
        topicId: sourceTopicId,
        sourceTopicId: topicId,
        sourceEpoch: sourceTopics.get(name)?.highestEpoch ?? 0,
        switchedMs: sinceMs,
        switchOffsets,
      }),
  );
  // The command compares these with the topics here, and tells which ones go to the trash.
  return (
    adopted.find(failed) ?? {
      topics: own.map(({ name }) => name),
      mirrors: [{ ...reportOf(parts.image(), mirror, NO_PROGRESS), topics: own }],
    }
  );
}

const NO_PROGRESS = { offsetsAgeMs: -1n, problems: [], partitionsOf: () => [] };

/** Decides about the topics that a reversal has made read-only. @returns the problems */
export async function settleReversal({ mirror, parts }: SyncRound): Promise<string[]> {
  if (!mirroredTopics(parts.image(), mirror.name).some(({ state }) => state === 'reversing')) return [];
  const ready = (await gatherTopics(parts, mirror)).filter(
    ({ partitionCount, partitions, state }) =>
      state === 'reversing' &&
      partitions.length === partitionCount &&
      partitions.every(each => each.highWatermark === each.endOffset),
  );
  const answers = await mapLimited(ready, ({ name, partitions, switchOffsets, topicId }) => {
    const hasLaterRecords = partitions.some(
      ({ endOffset, index }) => endOffset > (switchOffsets[index] ?? -1n),
    );
    return parts.askController({
      operation: hasLaterRecords ? 'discard' : 'keep',
      ...basedOn(mirror),
      topic: name,
      topicId,
    });
  });
  await parts.caughtUp();
  return answers.filter(failed).map(({ message }) => message);
}
