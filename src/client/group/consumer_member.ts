import {
  ConsumerGroupHeartbeat,
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
} from '../../messages/68_consumer_group_heartbeat.ts';
import { type ErrorCode, Errors, errorText, isRetriable } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { randomUuid } from '../../model/uuid.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { retryPauseMs } from '../retries.ts';
import { partitionKey, type TopicPartition } from '../topic_partition.ts';
import type { Committer } from './group_offsets.ts';
import type { GroupOptions } from './group_options.ts';
import type { GroupListener, Membership } from './membership.ts';

/** Epochs of a heartbeat with a meaning of their own. */
const JOIN = 0;
const LEAVE = -1;
/** A static member leaves for a while: the group keeps its partitions for it. */
const LEAVE_FOR_A_WHILE = -2;
/** The first version in which members choose their ids, which makes a repeated join harmless (KIP-1082). */
const FIRST_VERSION_WITH_OWN_IDS = 1;

/** After these errors the member is no longer in the group, and joins again. */
const EXPELLED: ReadonlySet<ErrorCode> = new Set([Errors.UNKNOWN_MEMBER_ID, Errors.FENCED_MEMBER_EPOCH]);

interface AssignedPartition extends TopicPartition {
  readonly topicId: string;
}

type Assignment = NonNullable<ConsumerGroupHeartbeatResponse['assignment']>['topicPartitions'];

/**
 * A member of a group of the consumer protocol (KIP-848). Heartbeats do everything: the member joins with the first,
 * learns its partitions from the answers, and tells with the next which ones it has.
 *
 *     joining (epoch 0) → member (epoch > 0) → joining (expelled: its partitions are lost)
 *     any → left
 */
export class ConsumerMember implements Membership {
  readonly memberId: string;
  readonly #client: ClusterClient;
  readonly #options: GroupOptions;
  readonly #listener: GroupListener;
  #epoch = JOIN;
  /** The partitions that the group wants the member to have. */
  #target: Assignment = [];
  /** Replaced by each change, so that its identity tells whether it was sent. */
  #owned: readonly AssignedPartition[] = [];
  /** The value of {@link #owned} that the coordinator knows. Undefined: the next request has to be complete. */
  #told: readonly AssignedPartition[] | undefined;
  /** Whether the coordinator waits to hear what the member has made of its last assignment, even if it changed nothing. */
  #mustConfirm = false;
  /** The change of partitions that is under way. Heartbeats go on meanwhile. */
  #reconciling: Promise<void> | undefined;
  #wake: (() => void) | undefined;
  #isAbandoned = false;
  #isClosed = false;
  #failure: Failure | undefined;
  #ended: Promise<void> | undefined;

  constructor(client: ClusterClient, options: GroupOptions, listener: GroupListener) {
    this.#client = client;
    this.#options = options;
    this.#listener = listener;
    this.memberId = randomUuid(client.ports.random);
    for (const topic of options.topics) client.watchTopic(topic);
  }

  get generation(): number {
    return this.#epoch === JOIN ? -1 : this.#epoch;
  }

  get failure(): Failure | undefined {
    return this.#failure;
  }

  get committer(): Committer {
    const { groupId, groupInstanceId } = this.#options;
    return { groupId, groupInstanceId, memberId: this.memberId, generation: this.generation };
  }

  start(): void {
    this.#ended ??= this.#run();
  }

  /** The answer to the next heartbeat tells whether the member is still in the group, or has a newer epoch. */
  commitRefused(): void {
    this.#wake?.();
  }

  abandon(): void {
    this.#isAbandoned = true;
    this.#wake?.();
  }

  /** Gives up the partitions and leaves the group. The partitions of a static member wait for its return. */
  async leave(): Promise<void> {
    this.#isClosed = true;
    this.#wake?.();
    await this.#ended;
    await this.#reconciling;
    if (this.#owned.length > 0) await this.#listener.revoked(this.#owned);
    this.#owned = [];
    await this.#sayGoodbye();
    this.#epoch = JOIN;
  }

  async #sayGoodbye(): Promise<void> {
    const { groupId, groupInstanceId: instanceId } = this.#options;
    if (this.#epoch === JOIN || this.#client.isClosed) return;
    const memberEpoch = instanceId === null ? LEAVE : LEAVE_FOR_A_WHILE;
    await this.#client.request(
      { coordinatorOf: { type: 'group', key: groupId } },
      ConsumerGroupHeartbeat,
      { groupId, memberId: this.memberId, memberEpoch, instanceId },
      { minVersion: FIRST_VERSION_WITH_OWN_IDS, timeoutMs: this.#client.timeouts.requestTimeoutMs },
    );
  }

  async #run(): Promise<void> {
    const { random } = this.#client.ports;
    let failures = 0;
    while (!this.#isClosed && !this.#client.isClosed) {
      if (this.#isAbandoned) {
        await this.#sayGoodbye();
        await this.#lose();
      }
      const response = await this.#beat();
      if (this.#isClosed || this.#isAbandoned) continue;
      if (!failed(response)) {
        failures = 0;
        this.#failure = undefined;
        this.#take(response);
        await this.#pause(response.heartbeatIntervalMs);
        continue;
      }
      this.#told = undefined;
      if (this.#isExpelled(response)) {
        await this.#lose();
        continue;
      }
      if (!isRetriable(response.code)) {
        this.#failure = response;
        this.#listener.refused();
        // Rights to a topic may be given later. Any other refusal is final.
        if (response.code !== Errors.TOPIC_AUTHORIZATION_FAILED) {
          await this.#lose();
          return;
        }
      }
      failures++;
      await this.#pause(retryPauseMs(failures, this.#client.timeouts, random));
    }
  }

  #isExpelled({ code }: Failure): boolean {
    // Kafka and release 0.3.0 answer so if the group has expired. A join gets it only from a group of another type, which is final.
    return EXPELLED.has(code) || (code === Errors.GROUP_ID_NOT_FOUND && this.#epoch !== JOIN);
  }

  /** Waits for the next heartbeat, which is due at once after a change of the member's partitions. */
  async #pause(ms: number): Promise<void> {
    const hasNews = this.#told !== undefined && this.#told !== this.#owned;
    if (hasNews || this.#isClosed || this.#isAbandoned) return;
    await new Promise<void>(resolve => {
      const timer = this.#client.ports.clock.startTimer(ms, resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
    this.#wake = undefined;
  }

  async #beat(): Promise<ConsumerGroupHeartbeatResponse | Failure> {
    void this.#client.refreshOldMetadata();
    const { groupId } = this.#options;
    let sent = this.#owned;
    const response = await this.#client.request(
      { coordinatorOf: { type: 'group', key: groupId } },
      ConsumerGroupHeartbeat,
      () => {
        const request = this.#request();
        // After an attempt without an answer nobody knows what the coordinator has heard: the next one is complete.
        this.#told = undefined;
        sent = this.#owned;
        return request;
      },
      {
        minVersion: FIRST_VERSION_WITH_OWN_IDS,
        isWanted: () => !this.#isClosed && !this.#isAbandoned,
        errorOf: ({ errorCode, errorMessage }) =>
          refusal(errorCode as ErrorCode, errorMessage, `The group "${groupId}" refused the member`),
      },
    );
    if (failed(response)) return response;
    this.#told = sent;
    this.#epoch = response.memberEpoch;
    return response;
  }

  /** A complete request while the coordinator may not know the member, else only what has changed. */
  #request(): ConsumerGroupHeartbeatRequest {
    const { groupId, groupInstanceId, maxPollIntervalMs, remoteAssignor, topics } = this.#options;
    const isComplete = this.#told === undefined;
    return {
      groupId,
      memberId: this.memberId,
      memberEpoch: this.#epoch,
      instanceId: groupInstanceId,
      rackId: null,
      rebalanceTimeoutMs: isComplete ? maxPollIntervalMs : -1,
      subscribedTopicNames: isComplete ? [...topics] : null,
      subscribedTopicRegex: null,
      serverAssignor: isComplete ? remoteAssignor : null,
      topicPartitions: this.#told === this.#owned ? null : byTopicId(this.#owned),
    };
  }

  #take({ assignment }: ConsumerGroupHeartbeatResponse): void {
    if (assignment !== null) {
      this.#target = assignment.topicPartitions;
      this.#mustConfirm = true;
    }
    this.#reconciling ??= this.#reconcile().finally(() => {
      this.#reconciling = undefined;
    });
  }

  /** Gives up and takes partitions until the member has those that the group wants it to have. */
  async #reconcile(): Promise<void> {
    while (this.#epoch !== JOIN && !this.#isClosed && !this.#isAbandoned) {
      const target = await this.#named(this.#target);
      const wanted = new Set(target.map(keyOf));
      const revoked = this.#owned.filter(partition => !wanted.has(keyOf(partition)));
      if (revoked.length > 0) {
        await this.#listener.revoked(revoked);
        this.#own(this.#owned.filter(partition => wanted.has(keyOf(partition))));
        continue;
      }
      const had = new Set(this.#owned.map(keyOf));
      const added = target.filter(partition => !had.has(keyOf(partition)));
      if (added.length === 0) {
        if (this.#mustConfirm) this.#own([...this.#owned]);
        return;
      }
      this.#own([...this.#owned, ...added]);
      await this.#listener.assigned(added);
    }
  }

  #own(partitions: readonly AssignedPartition[]): void {
    this.#owned = partitions;
    this.#mustConfirm = false;
    this.#wake?.();
  }

  /** Partitions of topics that the metadata does not have yet are left out until a later heartbeat. */
  async #named(assignment: Assignment): Promise<AssignedPartition[]> {
    const known = new Map(this.#owned.map(({ topic, topicId }) => [topicId, topic]));
    const nameOf = (topicId: string) => known.get(topicId) ?? this.#client.metadata.topicName(topicId);
    if (assignment.some(({ topicId }) => nameOf(topicId) === undefined)) {
      await this.#client.refreshMetadata(this.#client.timeouts.requestTimeoutMs);
    }
    return assignment.flatMap(({ partitions, topicId }) => {
      const topic = nameOf(topicId);
      if (topic === undefined) return [];
      return partitions.map(partition => ({ topic, topicId, partition: asPartitionIndex(partition) }));
    });
  }

  /** The member is not in the group any more, and others may have its partitions. It joins again. */
  async #lose(): Promise<void> {
    this.#epoch = JOIN;
    this.#told = undefined;
    this.#target = [];
    await this.#reconciling;
    const lost = this.#owned;
    this.#owned = [];
    // A program that does not poll is waited for, even if it has no partitions.
    if (lost.length > 0 || this.#isAbandoned) await this.#listener.lost(lost);
    this.#isAbandoned = false;
  }
}

/** Tells a topic from an earlier one with the same name. */
function keyOf(partition: AssignedPartition): string {
  return `${partition.topicId} ${partitionKey(partition)}`;
}

function byTopicId(owned: readonly AssignedPartition[]): { topicId: string; partitions: number[] }[] {
  const topics = new Map<string, number[]>();
  for (const { partition, topicId } of owned) {
    const partitions = topics.get(topicId);
    if (partitions === undefined) topics.set(topicId, [partition]);
    else partitions.push(partition);
  }
  return Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions }));
}

function refusal(code: ErrorCode, message: string | null, text: string): Failure | undefined {
  return code === Errors.NONE ? undefined : new Failure(code, `${text}: ${message ?? errorText(code)}`);
}
