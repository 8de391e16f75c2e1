import type { CoordinatorResult } from '../../coordinator/coordinator_shard.ts';
import type { ShareGroupHeartbeatRequest } from '../../messages/76_share_group_heartbeat.ts';
import { InitializeShareGroupState } from '../../messages/83_initialize_share_group_state.ts';
import { DeleteShareGroupState } from '../../messages/86_delete_share_group_state.ts';
import { ReadShareGroupStateSummary } from '../../messages/87_read_share_group_state_summary.ts';
import type {
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponse,
} from '../../messages/90_describe_share_group_offsets.ts';
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponse,
} from '../../messages/91_alter_share_group_offsets.ts';
import type {
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponse,
} from '../../messages/92_delete_share_group_offsets.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Logger } from '../../model/ports.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { MessageInput, MessageOf } from '../../protocol/schema.ts';
import type { ShareStates } from '../../share/share_states.ts';
import type { GroupClient } from '../group_client.ts';
import type { GroupTopics } from '../group_topics.ts';
import { undescribed } from '../undescribed.ts';
import type { ShareDescription } from './describe_share_group.ts';
import type { AskedPartitions, EndOffsets } from './end_offsets.ts';
import type { ShareHeartbeatResponse } from './share_heartbeat.ts';
import type { Initialization } from './share_members.ts';
import type { ShareShard } from './share_shard.ts';
import type { TopicPartitions } from './state_topics.ts';

export interface ShareGroupsOptions {
  /** Runs an operation on the shard of a group, and waits for its records to be committed. */
  readonly write: <Response>(
    groupId: string,
    operation: (shard: ShareShard) => CoordinatorResult<Response> | Failure,
  ) => Promise<Response | Failure>;
  readonly shareStates: ShareStates;
  /** Asks the leaders of partitions. */
  readonly endOffsets: (asked: AskedPartitions) => Promise<EndOffsets>;
  readonly topics: () => GroupTopics;
  readonly logger: Logger;
}

type AskedOffsets = DescribeShareGroupOffsetsRequest['groups'][number];
export type DescribedOffsets = MessageInput<typeof DescribeShareGroupOffsetsResponse>['groups'][number];
type Summary = MessageOf<
  (typeof ReadShareGroupStateSummary)['response']
>['results'][number]['partitions'][number];

/** The share coordinator's errors, by topic id and partition. */
type Problems = ReadonlyMap<string, ReadonlyMap<number, Failure>>;

/**
 * Requests about share groups that need the stored states of share partitions. The coordinator of the group notes what
 * is to be done, share coordinators do it, and the coordinator of the group notes the result.
 */
export class ShareGroups {
  readonly #options: ShareGroupsOptions;
  /** The changes of stored states that are under way, by group: one at a time for each. */
  readonly #changes = new Map<string, Promise<void>>();

  constructor(options: ShareGroupsOptions) {
    this.#options = options;
  }

  /** Keeps a member alive, and tells it its partitions. Partitions that are new to the group are initialized first. */
  heartbeat(
    request: ShareGroupHeartbeatRequest,
    client: GroupClient,
  ): Promise<ShareHeartbeatResponse | Failure> {
    const { groupId } = request;
    return this.#options.write(groupId, ({ heartbeat }) => {
      const result = heartbeat.handle(request, client, !this.#changes.has(groupId));
      if (failed(result) || result.initialization === undefined) return result;
      const { initialization } = result;
      let completed!: (failure: Failure | undefined) => void;
      const recorded = new Promise<Failure | undefined>(resolve => {
        completed = resolve;
      });
      // Begins in this very step, so that no other heartbeat begins the same.
      void this.#inTurn(groupId, async () => {
        if ((await recorded) === undefined) await this.#initialize(groupId, initialization);
      });
      return { ...result, completed };
    });
  }

  async #inTurn<Result>(groupId: string, change: () => Promise<Result>): Promise<Result> {
    for (;;) {
      const before = this.#changes.get(groupId);
      if (before === undefined) break;
      await before;
    }
    const result = change();
    const end = () => {
      this.#changes.delete(groupId);
    };
    this.#changes.set(groupId, result.then(end, end));
    return await result;
  }

  async #initialize(groupId: string, { knownTopics, stateEpoch, topics }: Initialization): Promise<void> {
    const { logger, write } = this.#options;
    const problems = await this.#sendInitialize(groupId, topics, {
      stateEpoch,
      // Records that came to a new partition before the group knew it are not lost.
      startOffset: topicId => (knownTopics.has(topicId) ? 0n : BY_SETTING),
    });
    // A topic is initialized as a whole: its missing partitions would begin at 0 later.
    const done = new Map([...topics].filter(([topicId]) => !problems.has(topicId)));
    for (const [topicId, ofTopic] of problems) {
      const [[partition, failure] = []] = ofTopic;
      logger.warn('Cannot initialize partitions of a share group; its members have to wait for them', {
        group: groupId,
        topic: topics.get(topicId)?.name,
        partition,
        error: failure?.toString(),
      });
    }
    if (problems.size > 0) await write(groupId, ({ states }) => states.postpone(groupId));
    await write(groupId, ({ states }) => states.initialized(groupId, done));
  }

  async #sendInitialize(
    groupId: string,
    topics: TopicPartitions,
    to: { readonly stateEpoch: number; readonly startOffset: (topicId: string, partition: number) => bigint },
  ): Promise<Problems> {
    const { results } = await this.#options.shareStates.send(InitializeShareGroupState, {
      groupId,
      topics: Array.from(topics, ([topicId, { partitions }]) => ({
        topicId,
        partitions: Array.from(partitions, partition => ({
          partition,
          stateEpoch: to.stateEpoch,
          startOffset: to.startOffset(topicId, partition),
        })),
      })),
    });
    return problemsOf(results);
  }

  describe(groupIds: readonly string[]): Promise<ShareDescription[]> {
    return Promise.all(
      groupIds.map(async groupId => {
        const result = await this.#read(groupId, shard => shard.describe(groupId));
        return failed(result) ? undescribed(groupId, result) : result;
      }),
    );
  }

  #read<Response>(groupId: string, operation: (shard: ShareShard) => Response | Failure) {
    return this.#options.write(groupId, shard => {
      const response = operation(shard);
      return failed(response) ? response : { records: [], response };
    });
  }

  /** The start offsets of a group. @param hasLag whether to ask for the ends of the partitions too */
  async describeOffsets({ groupId, topics }: AskedOffsets, hasLag: boolean): Promise<DescribedOffsets> {
    const initialized = await this.#read(groupId, shard => shard.initializedTopics(groupId));
    if (failed(initialized)) return { groupId, topics: [], ...errorOf(initialized) };
    const asked =
      topics ??
      Array.from(initialized.values(), ({ name, partitions }) => ({
        topicName: name,
        partitions: [...partitions].sort((left, right) => left - right),
      }));
    const found = asked.map(topic => {
      const { id = ZERO_UUID, partitions } = this.#options.topics().byName(topic.topicName) ?? {};
      const existing = topic.partitions.filter(each => each >= 0 && each < (partitions?.length ?? 0));
      return { ...topic, topicId: id, existing };
    });
    const existing = found.filter(topic => topic.existing.length > 0);
    const [summaries, ends] = await Promise.all([
      this.#summaries(groupId, existing),
      hasLag
        ? this.#options.endOffsets(new Map(existing.map(each => [each.topicName, each.existing])))
        : NO_ENDS,
    ]);
    return {
      groupId,
      ...NO_ERROR,
      topics: found.map(({ partitions, topicId, topicName }) => ({
        topicName,
        topicId,
        partitions: partitions.map(partitionIndex => {
          const summary = summaries.get(topicId)?.get(partitionIndex);
          if (summary === undefined) return { ...NO_OFFSET, partitionIndex };
          const { errorCode, errorMessage, leaderEpoch, startOffset } = summary;
          if (errorCode !== Errors.NONE) return { ...NO_OFFSET, partitionIndex, errorCode, errorMessage };
          const lag = lagOf(summary, ends.get(topicName)?.get(partitionIndex));
          // Kafka tells 0 if no leader has read the state yet.
          return { ...NO_ERROR, partitionIndex, startOffset, leaderEpoch: Math.max(leaderEpoch, 0), lag };
        }),
      })),
    };
  }

  async #summaries(
    groupId: string,
    topics: readonly { readonly topicId: string; readonly existing: readonly number[] }[],
  ): Promise<ReadonlyMap<string, ReadonlyMap<number, Summary>>> {
    if (topics.length === 0) return new Map();
    const { results } = await this.#options.shareStates.send(ReadShareGroupStateSummary, {
      groupId,
      topics: topics.map(({ existing, topicId }) => ({
        topicId,
        partitions: existing.map(partition => ({ partition, leaderEpoch: NO_EPOCH })),
      })),
    });
    return new Map(
      results.map(({ partitions, topicId }) => [
        topicId,
        new Map(partitions.map(summary => [summary.partition, summary])),
      ]),
    );
  }

  /** Changes the start offsets of a group without members. */
  async alterOffsets(
    request: AlterShareGroupOffsetsRequest,
  ): Promise<MessageInput<typeof AlterShareGroupOffsetsResponse>> {
    const { groupId } = request;
    const { write } = this.#options;
    return await this.#inTurn(groupId, async () => {
      const begun = await write(groupId, ({ states }) => states.alter(request));
      if (failed(begun)) return { ...refused(begun), responses: [] };
      const { responses, topics } = begun;
      if (topics.size === 0) return { throttleTimeMs: 0, ...NO_ERROR, responses };
      const problems = await this.#sendInitialize(groupId, topics, begun);
      const done = new Map<string, { name: string; partitions: Set<number> }>();
      for (const [topicId, { name, partitions }] of topics) {
        const changed = [...partitions].filter(each => problems.get(topicId)?.has(each) !== true);
        if (changed.length > 0) done.set(topicId, { name, partitions: new Set(changed) });
      }
      const ended = await write(groupId, ({ states }) => states.initialized(groupId, done));
      if (failed(ended)) return { ...refused(ended), responses: [] };
      return {
        throttleTimeMs: 0,
        ...NO_ERROR,
        responses: responses.map(topic => ({
          ...topic,
          partitions: topic.partitions.map(partition => {
            const problem = problems.get(topic.topicId)?.get(partition.partitionIndex);
            return problem === undefined ? partition : { ...partition, ...errorOf(problem) };
          }),
        })),
      };
    });
  }

  /** Deletes the start offsets of topics of a group without members. */
  async deleteOffsets(
    request: DeleteShareGroupOffsetsRequest,
  ): Promise<MessageInput<typeof DeleteShareGroupOffsetsResponse>> {
    const { groupId } = request;
    const { write } = this.#options;
    return await this.#inTurn(groupId, async () => {
      const begun = await write(groupId, ({ states }) => states.deleteTopics(request));
      if (failed(begun)) return { ...refused(begun), responses: [] };
      const problems = await this.#sendDelete(groupId, begun.topics);
      const gone = new Set([...begun.topics.keys()].filter(topicId => !problems.has(topicId)));
      const ended = await write(groupId, ({ states }) => states.deleted(groupId, gone));
      if (failed(ended)) return { ...refused(ended), responses: [] };
      const deleted = Array.from(begun.topics, ([topicId, { name }]) => {
        const [problem] = problems.get(topicId)?.values() ?? [];
        return { topicName: name, topicId, ...(problem === undefined ? NO_ERROR : errorOf(problem)) };
      });
      const unknown = begun.unknown.map(({ failure, name }) => ({
        topicName: name,
        topicId: ZERO_UUID,
        ...errorOf(failure),
      }));
      return { throttleTimeMs: 0, ...NO_ERROR, responses: [...deleted, ...unknown] };
    });
  }

  async #sendDelete(groupId: string, topics: TopicPartitions): Promise<Problems> {
    if (topics.size === 0) return new Map();
    const { results } = await this.#options.shareStates.send(DeleteShareGroupState, {
      groupId,
      topics: Array.from(topics, ([topicId, { partitions }]) => ({
        topicId,
        partitions: Array.from(partitions, partition => ({ partition })),
      })),
    });
    return problemsOf(results);
  }

  /**
   * Deletes a group after its states, which nobody would find without the group.
   * @param remove deletes the group itself. Also called for groups of other types
   */
  async deleteGroup<Result>(groupId: string, remove: () => Promise<Result>): Promise<Result | Failure> {
    return await this.#inTurn(groupId, async () => {
      const topics = await this.#options.write(groupId, ({ states }) => states.deleteAll(groupId));
      if (failed(topics)) return topics;
      for (const ofTopic of (await this.#sendDelete(groupId, topics)).values()) {
        for (const problem of ofTopic.values()) return problem;
      }
      return await remove();
    });
  }
}

const NO_EPOCH = -1;
const NO_ENDS: EndOffsets = new Map();
const UNKNOWN = -1n;
/** A partition that the group has not read, or that does not exist. */
const NO_OFFSET = { startOffset: UNKNOWN, leaderEpoch: 0, lag: UNKNOWN, errorCode: Errors.NONE };

/** Number of records that the group has not finished yet. */
function lagOf({ deliveryCompleteCount, startOffset }: Summary, end: bigint | undefined): bigint {
  if (end === undefined || startOffset === UNKNOWN || deliveryCompleteCount < 0) return UNKNOWN;
  return end - startOffset - BigInt(deliveryCompleteCount);
}

/** Leaves the start to `share.auto.offset.reset`. */
const BY_SETTING = -1n;

function problemsOf(
  results: readonly {
    readonly topicId: string;
    readonly partitions: readonly {
      readonly partition: number;
      readonly errorCode: number;
      readonly errorMessage: string | null;
    }[];
  }[],
): Problems {
  const problems = new Map<string, Map<number, Failure>>();
  for (const { partitions, topicId } of results) {
    for (const { errorCode, errorMessage, partition } of partitions) {
      if (errorCode === Errors.NONE) continue;
      const ofTopic = problems.get(topicId) ?? new Map<number, Failure>();
      problems.set(topicId, ofTopic);
      ofTopic.set(
        partition,
        new Failure(errorCode as ErrorCode, errorMessage ?? 'The share coordinator refused it'),
      );
    }
  }
  return problems;
}

const NO_ERROR = { errorCode: Errors.NONE };
const errorOf = ({ code, message }: Failure) => ({ errorCode: code, errorMessage: message });
const refused = (failure: Failure) => ({ throttleTimeMs: 0, ...errorOf(failure) });
