import type { CoordinatorResult } from '../../coordinator/coordinator_shard.ts';
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponse,
} from '../../messages/91_alter_share_group_offsets.ts';
import type { DeleteShareGroupOffsetsRequest } from '../../messages/92_delete_share_group_offsets.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Uuid } from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { type GroupContext, type GroupResult, NO_RECORDS } from '../group_context.ts';
import { nonEmpty } from '../group_failures.ts';
import { findShareGroup, ShareGroup } from './share_group.ts';
import { groupEpochRecord, stateTopicsRecord } from './share_records.ts';
import {
  deleting,
  initialized,
  initializing,
  onlyTopics,
  type StateTopics,
  type TopicPartitions,
  topicIdsOf,
} from './state_topics.ts';

type AlteredTopic = MessageInput<typeof AlterShareGroupOffsetsResponse>['responses'][number];

/** New start offsets, of which the response has the refused ones already. */
interface Alteration {
  readonly stateEpoch: number;
  readonly topics: TopicPartitions;
  readonly startOffset: (topicId: string, partition: number) => bigint;
  readonly responses: readonly AlteredTopic[];
}

/** States to delete. */
interface Deletion {
  readonly topics: TopicPartitions;
  /** Names of topics of which the group has no states. */
  readonly unknown: readonly { readonly name: string; readonly failure: Failure }[];
}

/** A start offset that leaves the choice to the group's settings. */
const BY_SETTING = -1n;

/**
 * Records which states of share partitions are initialized and deleted. Each change has a record before the share
 * coordinator is asked and one after it, so that the next coordinator of the group can finish what this one began.
 */
export class StateChanges {
  readonly #context: GroupContext;

  constructor(context: GroupContext) {
    this.#context = context;
  }

  #findEmpty(groupId: string): ShareGroup | Failure {
    const group = findShareGroup(this.#context, groupId);
    return failed(group) || group.isEmpty ? group : nonEmpty(group);
  }

  /** Members get these partitions from now on. */
  initialized(groupId: string, topics: TopicPartitions): GroupResult {
    const group = findShareGroup(this.#context, groupId);
    if (failed(group) || topics.size === 0) return NO_RECORDS;
    return record(group, initialized(group.states, topics));
  }

  /** Lets the next initialization of the group wait. */
  postpone(groupId: string): GroupResult {
    const group = findShareGroup(this.#context, groupId);
    const { clock, settings } = this.#context;
    if (!failed(group)) {
      group.initializesMs = clock.monotonicMs() + settings().groupShareInitializeRetryIntervalMs;
    }
    return NO_RECORDS;
  }

  /** Begins to change the start offsets of a group without members. Makes the group if it does not exist. */
  alter({ groupId, topics }: AlterShareGroupOffsetsRequest): CoordinatorResult<Alteration> | Failure {
    const isNew = !this.#context.groups.has(groupId);
    const group = isNew ? new ShareGroup(groupId) : this.#findEmpty(groupId);
    if (failed(group)) return group;
    const altered = new Map<string, { name: string; partitions: Set<number> }>();
    const offsets = new Map<string, bigint>();
    const responses = topics.map(({ partitions, topicName }): AlteredTopic => {
      const topic = this.#context.topics().byName(topicName);
      return {
        topicName,
        topicId: topic?.id ?? ZERO_UUID,
        partitions: partitions.map(({ partitionIndex, startOffset }) => {
          const problem = checkOffset(startOffset, partitionIndex < (topic?.partitions.length ?? 0));
          if (topic === undefined || problem !== undefined) {
            return { partitionIndex, errorCode: problem!.code, errorMessage: problem!.message };
          }
          const known = altered.get(topic.id) ?? { name: topicName, partitions: new Set() };
          known.partitions.add(partitionIndex);
          altered.set(topic.id, known);
          offsets.set(`${topic.id} ${partitionIndex}`, startOffset);
          return { partitionIndex, errorCode: Errors.NONE };
        }),
      };
    });
    // Leaders that still have the old state find out by the epoch when they store something.
    const epoch = group.epoch + (isNew ? 0 : 1);
    const response: Alteration = {
      stateEpoch: epoch,
      topics: altered,
      startOffset: (topicId, partition) => offsets.get(`${topicId} ${partition}`)!,
      responses,
    };
    if (altered.size === 0) return { records: [], response };
    const records = isNew ? [] : [groupEpochRecord(groupId, { epoch, topicsHash: group.topicsHash })];
    return {
      records: [...records, stateTopicsRecord(groupId, initializing(group.states, altered))],
      response,
    };
  }

  /** Begins to delete the states of some topics of a group without members. */
  deleteTopics({ groupId, topics }: DeleteShareGroupOffsetsRequest): CoordinatorResult<Deletion> | Failure {
    const group = this.#findEmpty(groupId);
    if (failed(group)) return group;
    const stored = this.#stored(group);
    const doomed = new Map<string, { name: string; partitions: ReadonlySet<number> }>();
    const unknown: { name: string; failure: Failure }[] = [];
    for (const { topicName: name } of topics) {
      const topicId = this.#context.topics().byName(name)?.id;
      const known = topicId === undefined ? undefined : stored.get(topicId);
      if (topicId !== undefined && known !== undefined) doomed.set(topicId, known);
      else {
        const why = topicId === undefined ? 'does not exist' : `has no start offsets in group ${groupId}`;
        unknown.push({ name, failure: missing(`Topic ${name} ${why}`) });
      }
    }
    return {
      ...record(group, deleting(group.states, new Set(doomed.keys()))),
      response: { topics: doomed, unknown },
    };
  }

  /**
   * Begins to delete the states of a whole group, before the group is deleted.
   * @returns no topics if the group has no states, or may not be deleted
   */
  deleteAll(groupId: string): CoordinatorResult<TopicPartitions> {
    const group = this.#findEmpty(groupId);
    const topics = failed(group) ? new Map() : this.#stored(group);
    if (failed(group) || topics.size === 0) return { records: [], response: topics };
    return { ...record(group, deleting(group.states, new Set(topics.keys()))), response: topics };
  }

  /** All partitions of a group with a state, also where a deletion failed before. */
  #stored({ states }: ShareGroup): TopicPartitions {
    const stored = new Map(initialized(states, states.initializing).initialized);
    for (const [topicId, name] of states.deleting) {
      const topic = this.#context.topics().byId(topicId as Uuid);
      if (topic === undefined) continue;
      stored.set(topicId, { name, partitions: new Set(Array(topic.partitions.length).keys()) });
    }
    return stored;
  }

  deleted(groupId: string, topicIds: ReadonlySet<string>): GroupResult {
    const group = findShareGroup(this.#context, groupId);
    if (failed(group) || topicIds.size === 0) return NO_RECORDS;
    const { states } = group;
    const rest = new Map([...states.deleting].filter(([topicId]) => !topicIds.has(topicId)));
    return record(group, { ...states, deleting: rest });
  }

  /** Forgets the topics that were deleted. Share coordinators delete the states of these by themselves. */
  forgetDeletedTopics(group: ShareGroup): GroupResult {
    const topics = this.#context.topics();
    const exists = (topicId: string) => topics.byId(topicId as Uuid) !== undefined;
    if ([...topicIdsOf(group.states)].every(exists)) return NO_RECORDS;
    return record(group, onlyTopics(group.states, exists));
  }
}

const record = ({ id }: ShareGroup, states: StateTopics): GroupResult => ({
  records: [stateTopicsRecord(id, states)],
  response: undefined,
});

function missing(message: string): Failure {
  return new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, message);
}

function checkOffset(startOffset: bigint, exists: boolean): Failure | undefined {
  if (!exists) return missing('The partition does not exist');
  if (startOffset >= BY_SETTING) return undefined;
  const code: ErrorCode = Errors.INVALID_REQUEST;
  return new Failure(code, `Start offset ${startOffset} is invalid: use one from 0 on`);
}
