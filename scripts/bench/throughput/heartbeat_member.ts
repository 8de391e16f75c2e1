import { setTimeout as sleep } from 'node:timers/promises';
import { ConsumerGroupHeartbeat } from '../../../src/messages/68_consumer_group_heartbeat.ts';
import { type ErrorCode, isRetriable } from '../../../src/model/error_codes.ts';
import type { PeerClient } from '../../../src/peers/peer_client.ts';
import type { Endpoint } from '../../../src/peers/peer_sender.ts';
import { expectNoError, okay } from '../clusters/own_load.ts';

const TIMEOUT_MS = 30_000;
const REBALANCE_TIMEOUT_MS = 300_000;
const RETRY_MS = 100;
const LEAVE = -1;

interface HeartbeatMemberOptions {
  readonly client: PeerClient;
  readonly coordinator: Endpoint;
  readonly groupId: string;
  readonly memberId: string;
  readonly topic: string;
}

/** A member of a consumer group (KIP-848) that reads nothing: it sends heartbeats as often as it is told. */
export class HeartbeatMember {
  readonly #options: HeartbeatMemberOptions;
  #epoch = 0;
  #owned: { topicId: string; partitions: number[] }[] = [];
  #isStopped = false;
  /** When the last response arrived. */
  heardMs = 0;

  constructor(options: HeartbeatMemberOptions) {
    this.#options = options;
  }

  get partitionCount(): number {
    return this.#owned.reduce((sum, { partitions }) => sum + partitions.length, 0);
  }

  /** Sends heartbeats until {@link vanish} or {@link leave}. */
  async run(): Promise<void> {
    while (!this.#isStopped) await sleep(await this.#beat());
  }

  /** Sends a heartbeat. @returns the time until the next one */
  async #beat(): Promise<number> {
    const { topic } = this.#options;
    const isJoin = this.#epoch === 0;
    const response = await this.#send({
      memberEpoch: this.#epoch,
      rebalanceTimeoutMs: isJoin ? REBALANCE_TIMEOUT_MS : -1,
      subscribedTopicNames: isJoin ? [topic] : null,
      topicPartitions: this.#owned,
    });
    if (isRetriable(response.errorCode as ErrorCode)) return RETRY_MS;
    expectNoError(response.errorCode);
    this.heardMs = performance.now();
    this.#epoch = response.memberEpoch;
    if (response.assignment === null) return response.heartbeatIntervalMs;
    this.#owned = response.assignment.topicPartitions;
    // As Java's client does, the member tells at once what it gave up and took.
    return 0;
  }

  async #send(request: {
    readonly memberEpoch: number;
    readonly rebalanceTimeoutMs?: number;
    readonly subscribedTopicNames?: string[] | null;
    readonly topicPartitions?: { topicId: string; partitions: number[] }[];
  }) {
    const { client, coordinator, groupId, memberId } = this.#options;
    const options = { timeoutMs: TIMEOUT_MS };
    return okay(
      await client.send(coordinator, ConsumerGroupHeartbeat, { groupId, memberId, ...request }, options),
    );
  }

  /** Ends like a member whose machine has lost its power. */
  vanish(): void {
    this.#isStopped = true;
  }

  async leave(): Promise<void> {
    this.#isStopped = true;
    expectNoError((await this.#send({ memberEpoch: LEAVE })).errorCode);
  }
}
