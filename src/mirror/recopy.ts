import type {
  MirrorAnswer,
  MirrorRequest,
  PartitionReport,
  TopicReport,
} from '../messages/mirror/mirror_calls.ts';
import { EffectiveSettings } from '../metadata/effective_settings.ts';
import type { Mirror } from '../metadata/image/mirror_image.ts';
import { whyNoRecopy } from '../metadata/mirror_rules.ts';
import { counted } from '../model/counted.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { mapLimited } from '../model/tasks/in_chunks.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import { basedOn, type MirrorParts } from './mirror_parts.ts';
import { ALL_NAMES, checkPattern, matcherOf, topicMatcherOf } from './name_pattern.ts';
import { gatherTopics } from './reports.ts';
import { isOtherTopic, readSourceTopics, withSource } from './source/source_client.ts';
import { commitOffsets, localGroups, readSourceGroups } from './sync/sync_offsets.ts';
import type { SyncRound } from './sync/sync_topics.ts';

/*
 * Copies stopped partitions again. Each is emptied in place, and its earlier copy goes to the trash as a branch. The other
 * partitions of its topic go on. A topic that the source has created again goes to the trash as a whole.
 */

/** The reasons after which an offset names another record than before. */
const OTHER_HISTORY = ['diverged', 'truncated'];
const MAX_WARNINGS = 20;

interface Recopy {
  readonly topic: TopicReport;
  readonly partitions: readonly PartitionReport[];
  readonly isWhole: boolean;
}

const refuse = (why: string) => new Failure(Errors.POLICY_VIOLATION, `Cannot copy again: ${why}`);

export async function recopy(
  parts: MirrorParts,
  mirror: Mirror,
  call: MirrorRequest,
): Promise<MirrorAnswer | Failure> {
  if (mirror.state !== 'running')
    return refuse(
      `the mirror "${mirror.name}" ${mirror.state === 'paused' ? 'is paused. Resume it first' : 'has ended'}`,
    );
  return (
    checkPattern(call.topicPattern ?? ALL_NAMES, 'topics') ??
    whyNoRecopy(parts.image(), parts.node.current) ??
    (await withSource(parts, mirror, async source => {
      const sourceTopics = await readSourceTopics(source, mirror);
      return failed(sourceTopics)
        ? sourceTopics
        : await recopyIn({ parts, mirror, source, sourceTopics }, call);
    }))
  );
}

async function recopyIn(round: SyncRound, call: MirrorRequest): Promise<MirrorAnswer | Failure> {
  const matches = matcherOf(call.topicPattern ?? ALL_NAMES);
  const topics = (await gatherTopics(round.parts, round.mirror)).filter(({ name }) => matches(name));
  if (topics.length === 0 && call.topicPattern !== null)
    return refuse(`no topic of the mirror "${round.mirror.name}" matches "${call.topicPattern}" as a whole`);
  const absent = call.indexes.filter(index => topics.every(({ partitionCount }) => index >= partitionCount));
  if (absent.length > 0) return refuse(`none of these topics has a partition ${absent[0]}`);
  const plans = topics.map(topic => planOf(round, topic, call.indexes));
  const recopies = plans.flatMap(plan => plan.recopy ?? []);
  const left = plans.flatMap(plan => plan.left).slice(0, MAX_WARNINGS);
  if (recopies.length === 0 && left.length > 0) return refuse(left.join(' '));
  const kept =
    (await begin(round, recopies, { isDryRun: true })) ?? (await rewindGroups(round, recopies, call));
  if (failed(kept)) return kept;
  const failure = call.isDryRun ? undefined : await begin(round, recopies, { isDryRun: false });
  if (failure !== undefined) return afterRewind(failure);
  await round.parts.caughtUp();
  return {
    topics: recopies.filter(({ isWhole }) => isWhole).map(({ topic }) => topic.name),
    partitions: namesOf(recopies),
    groups: kept,
    warnings: left,
  };
}

const namesOf = (recopies: readonly Recopy[]): string[] =>
  recopies.flatMap(({ partitions, topic }) => partitions.map(({ index }) => `${topic.name}-${index}`));

const afterRewind = ({ code, message }: Failure) =>
  new Failure(
    code,
    `${message}. Groups may be at offset 0 in the stopped partitions until this command has succeeded.`,
  );

/** @returns also the reasons why stopped partitions are left as they are */
function planOf(
  round: SyncRound,
  topic: TopicReport,
  indexes: readonly number[],
): { readonly recopy?: Recopy | undefined; readonly left: string[] } {
  const { mirror, parts, sourceTopics } = round;
  const { name, partitionCount } = topic;
  const atSource = sourceTopics.get(name);
  const keep = `"odradek mirror failover ${mirror.name} --topics ${name}" keeps it as an ordinary topic.`;
  if (atSource === undefined) return { left: [`The source no longer has ${name}: ${keep}`] };
  if (isOtherTopic(topic.sourceTopicId, atSource.topicId)) {
    if (!topicMatcherOf(mirror)(name))
      return { left: [`The mirror's patterns leave out the source's new ${name}: ${keep}`] };
    return indexes.length > 0
      ? {
          left: [`The source has created ${name} again, so it is copied as a whole: leave out --partition.`],
        }
      : { recopy: { topic, partitions: [], isWhole: true }, left: [] };
  }
  const isChosen = (index: number) => indexes.length === 0 || indexes.includes(index);
  const chosen = topic.partitions.filter(({ index }) => isChosen(index));
  const stopped = chosen.filter(({ stopReason }) => stopReason !== '');
  const own = parts.image().configs.of({ type: ConfigResourceType.TOPIC, name });
  const here = EffectiveSettings.in({ image: parts.image(), node: parts.node });
  if (stopped.length > 0 && here.atAnyBroker(own, each => each.remoteStorageEnable))
    return {
      left: [
        `The trash keeps tiered records only with their whole topic: delete ${name} in this cluster, and the mirror copies it again.`,
      ],
    };
  const obstacles = stopped.map(each => obstacleOf(`${name}-${each.index}`, each, atSource.partitionCount));
  const partitions = stopped.filter((_, at) => obstacles[at] === undefined);
  const chosenCount = Array.from({ length: partitionCount }, (_, index) => index).filter(isChosen).length;
  const silent = `${counted(chosenCount - chosen.length, 'partition')} of ${name} had no leader that answered: try again later.`;
  return {
    recopy: partitions.length === 0 ? undefined : { topic, partitions, isWhole: false },
    left: [...obstacles.flatMap(each => each ?? []), ...(chosen.length < chosenCount ? [silent] : [])],
  };
}

function obstacleOf(
  name: string,
  { index, stopReason }: PartitionReport,
  countAtSource: number,
): string | undefined {
  if (index >= countAtSource)
    return `The source no longer has ${name}: delete the topic in this cluster, and the mirror copies it again.`;
  if (stopReason === 'unreadable')
    return `A new copy of ${name} would stop at the same damaged batch: repair the source, or delete its records up to there.`;
  return ['deleted', 'recreated'].includes(stopReason)
    ? `The source has ${name} again, and it goes on soon.`
    : undefined;
}

/**
 * Lowers the copied offsets before the logs are emptied. They then rise with the new copies, and a failover in between finds
 * none beyond the end of its log. A stopped partition gets no other offsets meanwhile.
 * @returns the groups that keep their offsets, because they are used in this cluster, or the source has none for them
 */
async function rewindGroups(
  round: SyncRound,
  recopies: readonly Recopy[],
  { isDryRun }: MirrorRequest,
): Promise<string[] | Failure> {
  const rewound = recopies.flatMap(({ partitions, topic }) =>
    partitions.map(({ index, stopReason }) => ({
      topic: topic.name,
      partition: index,
      offset: 0n,
      metadata: '',
      isRewound: OTHER_HISTORY.includes(stopReason),
    })),
  );
  if (rewound.length === 0) return [];
  const readers = () =>
    localGroups(round.parts, { operation: 'readers', mirror: '', partitions: namesOf(recopies) });
  const before = await readers();
  if (failed(before)) return before;
  const { failure, groups } = await readSourceGroups(round);
  if (failure !== undefined) return failure;
  const commits = groups.flatMap(({ groupId, isShare, offsets: atSource }) => {
    const offsets = rewound.flatMap(each => {
      const sourceOffset = atSource.get(`${each.topic}-${each.partition}`)?.offset;
      return sourceOffset === undefined ? [] : { ...each, sourceOffset };
    });
    return offsets.length === 0 ? [] : { groupId, isShare, offsets };
  });
  const copied = new Set(commits.map(({ groupId }) => groupId));
  if (isDryRun) return before.filter(groupId => !copied.has(groupId));
  const inUse = await commitOffsets(round, commits);
  if (failed(inUse)) return afterRewind(inUse);
  const after = await readers();
  return failed(after) ? afterRewind(after) : [...new Set([...inUse, ...after])];
}

async function begin(
  { mirror, parts }: SyncRound,
  recopies: readonly Recopy[],
  { isDryRun }: { readonly isDryRun: boolean },
): Promise<Failure | undefined> {
  const answers = await mapLimited(recopies, ({ isWhole, partitions, topic: { name, topicId } }) => {
    const about = { ...basedOn(mirror), topic: name, topicId, isDryRun };
    const stops = partitions.map(({ index, leaderEpoch, stopReason }) => ({
      index,
      leaderEpoch,
      reason: stopReason,
    }));
    return parts.askController(
      isWhole
        ? { operation: 'discard', ...about, deletesTopics: true }
        : { operation: 'empty', ...about, stops },
    );
  });
  return answers.find(failed);
}
