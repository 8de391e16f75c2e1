import { skippedText } from '../../client/admin/mirrors.ts';
import type { MirrorRequest, TopicReport } from '../../messages/mirror/mirror_calls.ts';
import { isSwitched, type Mirror } from '../../metadata/image/mirror_image.ts';
import { assert } from '../../model/assert.ts';
import { listed } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { countedProducerId, epochBeyond, producerIdBeyond } from '../../model/margins.ts';
import { mapLimited } from '../../model/tasks/in_chunks.ts';
import { store } from '../definitions.ts';
import { basedOn, type MirrorParts } from '../mirror_parts.ts';
import { ALL_NAMES, checkPattern, matcherOf } from '../name_pattern.ts';
import { gatherTopics } from '../reports.ts';

/* The steps that a promotion and a failover share. */

export interface Selection {
  readonly topics: readonly TopicReport[];
  readonly matches: (topic: string) => boolean;
  /** Whether the mirror ends with this switch. */
  readonly isWhole: boolean;
  readonly warnings: readonly string[];
}

export async function selectTopics(
  parts: MirrorParts,
  mirror: Mirror,
  { topicPattern }: MirrorRequest,
): Promise<Selection | Failure> {
  const wrong = checkPattern(topicPattern ?? ALL_NAMES, 'topics');
  if (wrong !== undefined) return wrong;
  const matches = matcherOf(topicPattern ?? ALL_NAMES);
  const all = await gatherTopics(parts, mirror, { withProducers: true });
  const topics = all.filter(({ name }) => matches(name));
  const isRepeated = parts
    .image()
    .configs.mirrors.topicsOf(mirror.name)
    .some(entry => isSwitched(entry) && matches(entry.name));
  if (topicPattern !== null && topics.length === 0 && !isRepeated) {
    return new Failure(
      Errors.INVALID_REQUEST,
      `No topic of the mirror "${mirror.name}" matches "${topicPattern}" as a whole`,
    );
  }
  const others = all.filter(({ name }) => !matches(name)).map(({ name }) => name);
  const partial = `Still mirrored: ${listed(others, 5)}. A transaction cannot span two clusters, so switch all topics of a transactional application together, with those that it reads.`;
  return {
    topics,
    matches,
    isWhole: topicPattern === null,
    warnings: [
      ...(others.length > 0 && topics.length > 0 ? [partial] : []),
      ...topics
        .filter(({ skippedCount }) => skippedCount > 0n)
        .slice(0, 10)
        .map(each => skippedText({ ...each, skippedCount: Number(each.skippedCount) })),
    ],
  };
}

/** Ends the copy of topics. The brokers then finish the switch by themselves, and allow writes. */
export async function sealTopics(
  parts: MirrorParts,
  mirror: Mirror,
  { isPlanned, isWhole, matches, topics }: Selection & { readonly isPlanned: boolean },
): Promise<Failure | undefined> {
  assert(
    topics.every(({ name }) => matches(name)),
    'a switch would seal a topic that was not chosen',
  );
  const chance = parts.ports.random.fraction();
  const seal = ({ name, partitionCount, partitions, state, topicId }: TopicReport) => {
    const switchOffsets = Array.from({ length: partitionCount }, () => -1n);
    for (const { highWatermark, index, stopReason, transactionOffset } of partitions) {
      // The source may commit a transaction that a failover aborts.
      const isTorn = !isPlanned && transactionOffset >= 0n && transactionOffset < highWatermark;
      if (stopReason === '' && state === 'mirroring')
        switchOffsets[index] = isTorn ? transactionOffset : highWatermark;
    }
    return parts.askController({
      operation: 'seal',
      ...basedOn(mirror),
      topic: name,
      topicId,
      isPlanned,
      switchOffsets,
      sourceEpoch: epochBeyond(parts.image().configs.mirrors.topics.get(name)?.sourceEpoch ?? 0),
      sourceProducerId: producerIdBeyond(
        countedProducerId(
          partitions.reduce((most, { highestProducerId: id }) => (id > most ? id : most), -1n),
        ),
        chance,
      ),
    });
  };
  const failure = (await mapLimited(topics, seal)).find(failed);
  if (failure !== undefined || !isWhole || mirror.state === 'switched') return failure;
  const ended = await store(parts, { ...mirror, state: 'switched', security: [] });
  return failed(ended) ? ended : undefined;
}
