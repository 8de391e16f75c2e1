import type { CoordinatorLog } from '../../coordinator/coordinator_log.ts';
import { CoordinatorRuntime } from '../../coordinator/coordinator_runtime.ts';
import type { CoordinatorResult } from '../../coordinator/coordinator_shard.ts';
import { InitializeShareGroupState } from '../../messages/83_initialize_share_group_state.ts';
import { ReadShareGroupState } from '../../messages/84_read_share_group_state.ts';
import { WriteShareGroupState } from '../../messages/85_write_share_group_state.ts';
import { DeleteShareGroupState } from '../../messages/86_delete_share_group_state.ts';
import { ReadShareGroupStateSummary } from '../../messages/87_read_share_group_state_summary.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { LeaderEpoch, Offset, PartitionIndex } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import type { Clock, Logger } from '../../model/ports.ts';
import { RecentHistogram } from '../../model/recent_histogram.ts';
import type { MessageInput, MessageOf } from '../../protocol/schema.ts';
import type { CompressionType } from '../../records/record_batch.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { ShareStateApi } from '../share_states.ts';
import { statePartitionOf } from './share_partition_key.ts';
import type { SharePartition, ShareState } from './share_state_records.ts';
import { NO_STATE, refusal, responseOf, type Task, tasksOf } from './share_state_requests.ts';
import {
  type ShareStateSettings,
  ShareStateShard,
  type ShareStateShardOptions,
} from './share_state_shard.ts';
import { NO_START_OFFSET } from './state_batches.ts';

interface ShareStateCoordinatorOptions extends Pick<ShareStateShardOptions, 'partitionsOf'> {
  readonly log: CoordinatorLog;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: () => ShareStateSettings &
    Pick<BrokerSettings, 'shareCoordinatorWriteTimeoutMs' | 'shareCoordinatorStateTopicCompressionCodec'>;
  /** Number of partitions of __share_group_state; 0 while it does not exist. */
  readonly partitionCount: () => number;
}

type Decided = CoordinatorResult<StateAnswer> | Failure;
/** The parts of a response that tell about the state. */
type StateAnswer = Partial<typeof NO_STATE>;

/** Handles one partition of a request, by API key. */
const DECISIONS: {
  readonly [key: number]: (shard: ShareStateShard, partition: SharePartition, question: never) => Decided;
} = {
  [InitializeShareGroupState.key]: (shard, partition, question) =>
    answered(shard.initialize(partition, question), () => ({})),
  [ReadShareGroupState.key]: (shard, partition, { leaderEpoch }: { leaderEpoch: number }) =>
    answered(shard.read(partition, leaderEpoch), stateAnswer),
  [WriteShareGroupState.key]: (shard, partition, question) =>
    answered(shard.write(partition, question), () => ({})),
  [DeleteShareGroupState.key]: (shard, partition) => answered(shard.delete(partition), () => ({})),
  [ReadShareGroupStateSummary.key]: (shard, partition) => answered(shard.summary(partition), stateAnswer),
};

/** Coordinates the share partitions whose partition of __share_group_state this broker leads. */
export class ShareStateCoordinator {
  readonly #options: ShareStateCoordinatorOptions;
  readonly #runtime: CoordinatorRuntime<ShareStateShard>;
  /** Times of WriteShareGroupState requests until their records are committed, in milliseconds. */
  readonly writeTimes: RecentHistogram;
  /** The offset before which a partition's records were last deleted. */
  readonly prunedOffsets = new Map<PartitionIndex, Offset>();
  #writeCount = 0;

  constructor(options: ShareStateCoordinatorOptions) {
    this.#options = options;
    const { clock, log, logger, partitionsOf, settings } = options;
    this.writeTimes = new RecentHistogram(clock.monotonicMs());
    const { shareCoordinatorStateTopicCompressionCodec, shareCoordinatorWriteTimeoutMs } = settings();
    this.#runtime = new CoordinatorRuntime({
      log,
      clock,
      logger,
      writeTimeoutMs: shareCoordinatorWriteTimeoutMs,
      compression: shareCoordinatorStateTopicCompressionCodec as CompressionType,
      createShard: (partition, timers) =>
        new ShareStateShard({
          clock,
          logger,
          timers,
          settings,
          partitionsOf,
          deleteBefore: offset => this.#prune(partition, offset),
        }),
    });
  }

  /** Called when this broker leads a partition of __share_group_state: loads its states. */
  lead(partition: PartitionIndex, epoch: LeaderEpoch): void {
    this.#runtime.lead(partition, epoch);
  }

  resign(partition: PartitionIndex): void {
    this.prunedOffsets.delete(partition);
    this.#runtime.resign(partition);
  }

  isolated(partition: PartitionIndex): void {
    this.#runtime.isolated(partition);
  }

  close(): void {
    this.#runtime.close();
  }

  get loadTimes(): RecentHistogram {
    return this.#runtime.loadTimes;
  }

  /** For metrics. */
  get shards(): readonly ShareStateShard[] {
    return this.#runtime.shards;
  }

  /** Number of writes of partitions' leaders. */
  get writeCount(): number {
    return this.#writeCount;
  }

  /** Deletes the states of deleted topics. */
  topicsDeleted(): void {
    for (const partition of this.#runtime.partitions) this.#runtime.peek(partition)?.topicsDeleted();
  }

  /** Answers a request about partitions, each of which may have another coordinator. */
  async answer<A extends ShareStateApi>(
    api: A,
    request: MessageInput<A['request']>,
  ): Promise<MessageOf<A['response']>> {
    const { clock } = this.#options;
    const startedMs = clock.monotonicMs();
    const { groupId, tasks } = tasksOf(request, NOT_EXISTING);
    if (groupId === '') return responseOf<A>([]);
    const pacer = new Pacer(clock);
    const answers: Promise<void>[] = [];
    for (const task of tasks) {
      answers.push(this.#answer(api, groupId, task));
      if (pacer.step()) await pacer.rest();
    }
    await Promise.all(answers);
    if (api.key === WriteShareGroupState.key) {
      this.#writeCount += tasks.length;
      this.writeTimes.record(clock.monotonicMs() - startedMs, clock.monotonicMs());
    }
    return responseOf<A>(tasks);
  }

  async #answer(api: ShareStateApi, groupId: string, task: Task): Promise<void> {
    const { question, topicId } = task;
    const count = this.#options.partitionCount();
    if (count === 0) return;
    const partition = { groupId, topicId, partition: question.partition };
    const decided = await this.#runtime.write(statePartitionOf(groupId, partition, count), shard =>
      DECISIONS[api.key]!(shard, partition, question as never),
    );
    task.answer = failed(decided)
      ? refusal(question, decided)
      : { ...NO_STATE, ...decided, partition: question.partition };
  }

  #prune(partition: PartitionIndex, offset: Offset): void {
    const { log, logger } = this.#options;
    const failure = log.deleteBefore(partition, offset);
    if (failure === undefined) this.prunedOffsets.set(partition, offset);
    else logger.warn('Cannot delete old records of __share_group_state', { partition, error: `${failure}` });
  }
}

const NOT_EXISTING = new Failure(
  Errors.NOT_COORDINATOR,
  '__share_group_state does not exist: look the coordinator up to create it',
);

function stateAnswer(state: ShareState | undefined): StateAnswer {
  if (state === undefined) return { startOffset: NO_START_OFFSET };
  const { deliveryCompleteCount, leaderEpoch, startOffset, stateBatches, stateEpoch } = state;
  return { deliveryCompleteCount, leaderEpoch, startOffset, stateBatches, stateEpoch };
}

function answered<State>(
  decided: CoordinatorResult<State> | Failure,
  answer: (state: State) => StateAnswer,
): Decided {
  return failed(decided) ? decided : { records: decided.records, response: answer(decided.response) };
}
