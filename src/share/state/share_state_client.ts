import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { NodeId, PartitionIndex } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import { backoffMs } from '../../model/tasks/backoff.ts';
import { wait } from '../../model/wait.ts';
import type { Endpoint, PeerSender } from '../../peers/peer_sender.ts';
import type { MessageInput, MessageOf } from '../../protocol/schema.ts';
import type { ShareStateApi, ShareStates } from '../share_states.ts';
import { statePartitionOf } from './share_partition_key.ts';
import type { ShareStateCoordinator } from './share_state_coordinator.ts';
import { refusal, requestFor, responseOf, type Task, takeAnswers, tasksOf } from './share_state_requests.ts';

/** The brokers that coordinate share partitions. */
interface ShareStateCluster {
  /** Makes sure that __share_group_state exists. @returns COORDINATOR_NOT_AVAILABLE if it can't be created */
  ready(): Promise<Failure | undefined>;
  /** Number of partitions of __share_group_state; 0 while it does not exist. */
  partitionCount(): number;
  /** The leader of a partition of __share_group_state. */
  leader(partition: PartitionIndex): NodeId | undefined;
  endpoint(id: NodeId): Endpoint | undefined;
  /** Number of partitions of a topic; 0 if the topic does not exist. */
  readonly partitionsOf: (topicId: string) => number;
}

interface ShareStateClientOptions {
  readonly nodeId: NodeId;
  /** Answers for this broker. */
  readonly coordinator: Pick<ShareStateCoordinator, 'answer'>;
  readonly cluster: ShareStateCluster;
  readonly peers: Pick<PeerSender, 'send'> & { close(): void };
  readonly clock: Clock;
}

/** Longer than a coordinator waits for its in-sync replicas. */
const REQUEST_TIMEOUT_MS = 10_000;
/** An election takes less, also when a broker died without a word. */
const RETRY_MS = 20_000;
const FIRST_PAUSE_MS = 50;
const MAX_PAUSE_MS = 1_000;

/** The coordinator is changing. The leader of a partition that takes these for the end of its own leadership is wrong. */
const CHANGING: ReadonlySet<number> = new Set([
  Errors.COORDINATOR_LOAD_IN_PROGRESS,
  Errors.COORDINATOR_NOT_AVAILABLE,
  Errors.NOT_COORDINATOR,
]);

/** Sends requests about share partitions to the brokers that coordinate them. */
export class ShareStateClient implements ShareStates {
  readonly #options: ShareStateClientOptions;
  #isClosed = false;

  constructor(options: ShareStateClientOptions) {
    this.#options = options;
  }

  async send<A extends ShareStateApi>(
    api: A,
    request: MessageInput<A['request']>,
  ): Promise<MessageOf<A['response']>> {
    const { clock } = this.#options;
    const { groupId, tasks } = tasksOf(request, NO_COORDINATOR);
    const deadlineMs = clock.monotonicMs() + RETRY_MS;
    let open: readonly Task[] = tasks;
    for (let attempt = 1; ; attempt++) {
      const pauseMs = backoffMs(attempt, FIRST_PAUSE_MS, MAX_PAUSE_MS);
      const missing = await this.#options.cluster.ready();
      if (missing === undefined) await this.#ask(api, groupId, open);
      else for (const task of open) task.answer = refusal(task.question, missing);
      open = open.filter(task => this.#isTemporary(task));
      if (open.length === 0 || this.#isClosed || clock.monotonicMs() + pauseMs > deadlineMs) break;
      await wait(clock, pauseMs);
    }
    return responseOf<A>(tasks);
  }

  #isTemporary({ answer: { errorCode, partition }, topicId }: Task): boolean {
    if (CHANGING.has(errorCode)) return true;
    // The coordinator may learn of a new topic a moment later than this broker.
    const { partitionsOf } = this.#options.cluster;
    return errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION && partition < partitionsOf(topicId);
  }

  close(): void {
    this.#isClosed = true;
    this.#options.peers.close();
  }

  /** Asks each coordinator once, about all of its partitions. */
  async #ask(api: ShareStateApi, groupId: string, tasks: readonly Task[]): Promise<void> {
    const { cluster } = this.#options;
    const count = cluster.partitionCount();
    const byLeader = new Map<NodeId, Task[]>();
    for (const task of tasks) {
      const key = { topicId: task.topicId, partition: task.question.partition };
      const leader = count === 0 ? undefined : cluster.leader(statePartitionOf(groupId, key, count));
      if (leader === undefined) task.answer = refusal(task.question, NO_COORDINATOR);
      else {
        const its = byLeader.get(leader);
        if (its === undefined) byLeader.set(leader, [task]);
        else its.push(task);
      }
    }
    await Promise.all(Array.from(byLeader, ([leader, its]) => this.#askBroker(leader, api, groupId, its)));
  }

  async #askBroker(
    leader: NodeId,
    api: ShareStateApi,
    groupId: string,
    tasks: readonly Task[],
  ): Promise<void> {
    const { cluster, coordinator, nodeId, peers } = this.#options;
    const request = requestFor(groupId, tasks);
    if (leader === nodeId) return takeAnswers(tasks, await coordinator.answer(api, request));
    const endpoint = cluster.endpoint(leader);
    const response =
      endpoint === undefined
        ? NO_COORDINATOR
        : await peers.send(endpoint, api, request, { timeoutMs: REQUEST_TIMEOUT_MS });
    const missing = failed(response) ? unanswered(leader, response) : LEFT_OUT;
    for (const task of tasks) task.answer = refusal(task.question, missing);
    if (!failed(response)) takeAnswers(tasks, response);
  }
}

const NO_COORDINATOR = new Failure(
  Errors.COORDINATOR_NOT_AVAILABLE,
  'The partition of __share_group_state has no leader at the moment: try again',
);
const LEFT_OUT = new Failure(
  Errors.UNKNOWN_SERVER_ERROR,
  'The response of the share coordinator lacks the partition',
);

/** The request may have reached the coordinator. All requests may be repeated. */
function unanswered(leader: NodeId, { code, message }: Failure): Failure {
  const isTooOld = code === Errors.UNSUPPORTED_VERSION;
  return new Failure(
    Errors.COORDINATOR_NOT_AVAILABLE,
    isTooOld
      ? `Broker ${leader} leads a partition of __share_group_state, but runs a release without share groups: upgrade it`
      : `Broker ${leader}, which coordinates the share partition, did not answer: ${message}`,
  );
}
