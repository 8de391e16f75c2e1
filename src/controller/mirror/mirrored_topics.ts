import type { MirrorRequest } from '../../messages/mirror/mirror_calls.ts';
import { importOwner, isSwitched, type MirroredTopic } from '../../metadata/image/mirror_image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { FIRST_COPY, joinedSkips, MAX_UNREAD_GROUPS, whyNoProgress } from '../../metadata/mirror_progress.ts';
import { isMirrored } from '../../metadata/mirror_rules.ts';
import { assert } from '../../model/assert.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { incrementalAlterConfigs } from '../configs/config_alterations.ts';
import type { ControllerContext } from '../controller_context.ts';
import { adoptTopic, beginSeal, createImported, skipProducerIds } from '../imports/import_changes.ts';
import { FREE_OF_CHARGE } from '../topics/mutation_charge.ts';
import { addPartitions } from '../topics/partition_creation.ts';
import { TrashChanges } from '../trash/trash_changes.ts';
import { emptyPartitions, withStops } from './stopped_partitions.ts';

/*
 * The changes of one mirrored topic. Its entry and its import status change in one batch, and each call can be repeated.
 *
 *     follow    creates the topic, or gives it the source's partitions and settings
 *     adopt     makes a topic of the old source read-only, for a reversal
 *     keep      lets an adopted topic go on in place
 *     discard   moves the topic to the trash, and forgets it
 *     note      ends a catch-up, or adds what a first copy has skipped
 *     stop      stops partitions for good
 *     empty     has stopped partitions copied again
 *     seal      ends the copy
 */

type TopicChange = 'follow' | 'adopt' | 'keep' | 'discard' | 'note' | 'stop' | 'empty' | 'seal';
type Records = readonly MetadataRecord[] | Failure;

const MAX_MIRRORED_TOPICS = 50_000;
const SET = 0;

const refuse = (topic: string, why: string) =>
  new Failure(Errors.POLICY_VIOLATION, `Cannot mirror ${topic}: ${why}`);

export function changeMirroredTopic(
  context: ControllerContext,
  operation: TopicChange,
  call: MirrorRequest,
): Records {
  const { image } = context;
  const known = image.configs.mirrors.topics.get(call.topic);
  const entry = known?.mirror === call.mirror ? known : undefined;
  if (entry !== undefined && isSwitched(entry)) return [];
  const live = entry !== undefined && isMirrored(image, entry) ? entry : undefined;
  if (operation === 'follow') return live === undefined ? create(context, call) : update(context, live, call);
  if (operation === 'adopt') return live === undefined ? adopt(context, call) : [];
  if (operation === 'discard') return entry?.topicId === call.topicId ? discard(context, entry, call) : [];
  if (live?.topicId !== call.topicId)
    return new Failure(
      Errors.INVALID_UPDATE_VERSION,
      `The topic ${call.topic} was deleted meanwhile: try again`,
    );
  switch (operation) {
    case 'keep':
      return store(context, { ...live, state: 'mirroring', switchOffsets: [] });
    case 'note':
      return store(context, {
        ...live,
        catchUp: call.hasCaughtUp ? '' : live.catchUp,
        skips: joinedSkips(live.skips, call.skips),
        unreadBy: [...new Set([...live.unreadBy, ...call.unreadBy])].slice(0, MAX_UNREAD_GROUPS),
        recopies: live.recopies.filter(
          ({ index, leaderEpoch }) =>
            !call.endedRecopies.some(each => each.index === index && each.leaderEpoch === leaderEpoch),
        ),
      });
    case 'stop':
      return store(context, withStops(context, live, call.stops));
    case 'empty': {
      const emptied = emptyPartitions(context, live, call.stops);
      return failed(emptied) ? emptied : joined(emptied.records, store(context, emptied.entry));
    }
    case 'seal':
      return joined(
        skipProducerIds(context, call.sourceProducerId),
        beginSeal(context, owned(call)),
        store(context, {
          ...live,
          state: call.isPlanned ? 'promoted' : 'failed-over',
          sinceMs: BigInt(context.nowMs),
          switchOffsets: call.switchOffsets,
          stops: [],
        }),
      );
  }
}

const joined = (...parts: Records[]): Records => parts.find(failed) ?? (parts as MetadataRecord[][]).flat();

/** The offsets of a switch are left out if they don't fit. A reversal then copies the whole topic. */
function store({ image }: ControllerContext, entry: MirroredTopic): Records {
  const { topics } = image.configs.mirrors;
  return (
    topics.recordsToStore(entry) ??
    topics.recordsToStore({ ...entry, switchOffsets: [] }) ??
    refuse(entry.name, 'too many of its partitions have stopped')
  );
}

const owned = (call: MirrorRequest) => ({ ...call, owner: importOwner(call.mirror) });

function newEntry(
  { nowMs }: ControllerContext,
  { mirror, sourceEpoch, sourceTopicId, switchOffsets, topic, topicId }: MirrorRequest,
): MirroredTopic {
  return {
    mirror,
    name: topic,
    topicId,
    sourceTopicId,
    sourceEpoch,
    state: 'mirroring',
    sinceMs: BigInt(nowMs),
    switchOffsets,
    stops: [],
    catchUp: 'reversal',
    skips: [],
    unreadBy: [],
    recopies: [],
  };
}

function create(context: ControllerContext, call: MirrorRequest): Records {
  const { configs, topics } = context.image;
  if (topics.byName(call.topic) !== undefined)
    return refuse(call.topic, 'this cluster has another topic with that name');
  // Such a call has only the settings that have changed.
  if (call.topicId !== ZERO_UUID)
    return refuse(call.topic, 'it was deleted meanwhile, and is created again soon');
  if (configs.mirrors.topics.size >= MAX_MIRRORED_TOPICS)
    return refuse(call.topic, `a cluster can mirror ${MAX_MIRRORED_TOPICS} topics`);
  const records = createImported(context, { ...owned(call), replicationFactor: -1 });
  if (failed(records)) return refuse(call.topic, records.message);
  // Nobody would store the end of the first copy.
  const catchUp = whyNoProgress(context.image) === undefined ? FIRST_COPY : '';
  const { topicId } = records.find(record => record.type === 'TopicRecord')!.value;
  return joined(records, store(context, { ...newEntry(context, call), topicId, catchUp }));
}

function update(
  context: ControllerContext,
  entry: MirroredTopic,
  { configs, partitionCount: count, sourceEpoch, topic: name }: MirrorRequest,
): Records {
  const resource = {
    resourceType: ConfigResourceType.TOPIC,
    resourceName: name,
    configs: configs.map(each => ({ ...each, configOperation: SET })),
  };
  const { records, response } = incrementalAlterConfigs(context, {
    resources: [resource],
    validateOnly: false,
  });
  const { errorCode, errorMessage } = response.responses[0]!;
  const hasGrown = count > context.image.topics.byName(name)!.partitions.length;
  return joined(
    errorCode === Errors.NONE
      ? records
      : new Failure(errorCode as ErrorCode, `Cannot copy the settings of ${name}: ${errorMessage}`),
    hasGrown ? addPartitions(context, { name, count, assignments: null }, FREE_OF_CHARGE) : [],
    sourceEpoch > entry.sourceEpoch ? store(context, { ...entry, sourceEpoch }) : [],
  );
}

function adopt(context: ControllerContext, call: MirrorRequest): Records {
  if (context.image.topics.byName(call.topic)?.id !== call.topicId)
    return refuse(call.topic, 'it was deleted meanwhile');
  return joined(
    adoptTopic(context, owned(call)),
    // The topic is behind since the switch, and tombstones may have expired at the new source in that time.
    store(context, { ...newEntry(context, call), state: 'reversing', sinceMs: call.switchedMs }),
  );
}

function discard(
  context: ControllerContext,
  entry: MirroredTopic,
  { deletesTopics }: MirrorRequest,
): Records {
  const { image, settings } = context;
  const forget = image.configs.mirrors.topics.recordsToRemove(entry.name);
  if (!isMirrored(image, entry)) return forget;
  if (!deletesTopics && entry.state !== 'reversing') return [];
  if (!settings.deleteTopicEnable)
    return new Failure(
      Errors.TOPIC_DELETION_DISABLED,
      `Cannot delete ${entry.name}: delete.topic.enable is false`,
    );
  const topic = image.topics.byName(entry.name)!;
  const trash = new TrashChanges(context);
  const kept = trash.keepTopic(topic) ?? (deletesTopics ? trash.purgeTopic(topic) : undefined);
  if (kept === undefined) {
    return refuse(
      entry.name,
      'the source does not continue it, and the trash is off. Save its records and delete the topic, or turn the trash on.',
    );
  }
  assert(
    topic.id === entry.topicId && !isSwitched(entry),
    'a mirror would delete a topic that is not its copy',
  );
  return [metadataRecord('RemoveTopicRecord', 0, { topicId: topic.id }), ...kept, ...forget];
}
