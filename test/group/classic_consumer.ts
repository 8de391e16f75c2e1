import assert from 'node:assert/strict';
import type { JoinResponse, SyncResponse } from '../../src/group/classic/classic_responses.ts';
import { ConsumerProtocolAssignment } from '../../src/messages/consumer_protocol/consumer_protocol_assignment.ts';
import { ConsumerProtocolSubscription } from '../../src/messages/consumer_protocol/consumer_protocol_subscription.ts';
import { ERROR_NAMES, Errors } from '../../src/model/error_codes.ts';
import { decodeVersioned, encodeVersioned } from '../../src/protocol/stored.ts';
import { ok } from '../support/log_world.ts';
import { GROUP, type GroupWorld, Parked, REBALANCE_MS, SESSION_MS } from './group_world.ts';

export interface ClassicOptions {
  readonly name: string;
  readonly topics?: readonly string[];
  readonly instance?: string;
  /** Whether the member keeps its partitions during rebalances (KIP-429). */
  readonly isCooperative?: boolean;
  readonly rebalanceMs?: number;
  readonly sessionMs?: number;
}

interface Owned {
  readonly topic: string;
  readonly partitions: readonly number[];
}

/** The version of the member's subscription, in which it also gets its assignments. */
const PROTOCOL_VERSION = 3;
const PARTITIONS = 4;
/** The errors after which a consumer looks the coordinator up, and goes on. */
const MOVING = new Set<number>([
  Errors.NOT_COORDINATOR,
  Errors.COORDINATOR_LOAD_IN_PROGRESS,
  Errors.COORDINATOR_NOT_AVAILABLE,
]);
/** The errors after which a consumer has lost its place in the group and its partitions, and joins again. */
const LOSING = new Set<number>([Errors.ILLEGAL_GENERATION, Errors.UNKNOWN_MEMBER_ID]);

/**
 * A consumer that follows the classic protocol as Java's does. Each `step` looks at the answer that it waits for, or
 * sends a heartbeat.
 */
export class ClassicConsumer {
  readonly #world: GroupWorld;
  readonly #options: ClassicOptions;
  memberId = '';
  generation = -1;
  /** The partitions that the consumer reads, as `topic-partition`. */
  owned: ReadonlySet<string> = new Set();
  readonly #lost: (error: string) => void;
  #joining: Parked<JoinResponse> | undefined;
  #syncing: Parked<SyncResponse> | undefined;

  /** @param lost called with the name of an error that cost the consumer its partitions */
  constructor(world: GroupWorld, options: ClassicOptions, lost: (error: string) => void) {
    this.#world = world;
    this.#options = options;
    this.#lost = lost;
  }

  get name(): string {
    return this.#options.name;
  }

  get isWaiting(): boolean {
    return this.#joining !== undefined || this.#syncing !== undefined;
  }

  get #protocol(): string {
    return this.#options.isCooperative ? 'cooperative-sticky' : 'range';
  }

  /** Sends JoinGroup. An eager member gives up its partitions before. */
  join(): void {
    if (!this.#options.isCooperative) this.owned = new Set();
    const {
      instance = null,
      name,
      rebalanceMs = REBALANCE_MS,
      sessionMs = SESSION_MS,
      topics,
    } = this.#options;
    const metadata = encodeVersioned(ConsumerProtocolSubscription, PROTOCOL_VERSION, {
      topics: [...(topics ?? ['events'])],
      ownedPartitions: byTopic(this.owned),
      generationId: this.generation,
    });
    const request = {
      groupId: GROUP,
      memberId: this.memberId,
      groupInstanceId: instance,
      protocolType: 'consumer',
      protocols: [{ name: this.#protocol, metadata }],
      sessionTimeoutMs: sessionMs,
      rebalanceTimeoutMs: rebalanceMs,
      reason: null,
    };
    const client = { apiVersion: 9, clientId: name, clientHost: '/host' };
    this.#syncing = undefined;
    this.#joining = park(this.#world.coordinator.join(request, client));
  }

  /** Takes the next step of the protocol. */
  async step(): Promise<void> {
    await this.#world.settle();
    if (this.#joining !== undefined) {
      const response = this.#joining.value;
      if (response !== undefined) this.#joined(response);
    } else if (this.#syncing !== undefined) {
      const response = this.#syncing.value;
      if (response !== undefined) this.#synced(response);
    } else if (this.generation < 0) this.join();
    else this.#afterHeartbeat(await this.heartbeat());
    await this.#world.settle();
  }

  heartbeat(): Promise<number> {
    const { instance = null } = this.#options;
    return this.#world.time.run(
      this.#world.coordinator.heartbeat({
        groupId: GROUP,
        generationId: this.generation,
        memberId: this.memberId,
        groupInstanceId: instance,
      }),
    );
  }

  #afterHeartbeat(errorCode: number): void {
    if (errorCode === Errors.NONE || MOVING.has(errorCode)) return;
    this.#failed(errorCode);
    this.join();
  }

  #failed(errorCode: number): void {
    if (errorCode === Errors.REBALANCE_IN_PROGRESS || MOVING.has(errorCode)) return;
    const error = ERROR_NAMES.get(errorCode)!;
    assert.ok(LOSING.has(errorCode), `${this.name} got ${error}, which ends Java's consumer`);
    if (this.owned.size > 0) this.#lost(error);
    this.owned = new Set();
    this.generation = -1;
    if (errorCode === Errors.UNKNOWN_MEMBER_ID) this.memberId = '';
  }

  #joined(response: JoinResponse): void {
    this.#joining = undefined;
    const { errorCode = 0, generationId = -1, leader, memberId, members } = response;
    if (errorCode === Errors.MEMBER_ID_REQUIRED) this.memberId = memberId;
    else if (errorCode !== Errors.NONE) this.#failed(errorCode);
    if (errorCode !== Errors.NONE) {
      this.join();
      return;
    }
    this.memberId = memberId;
    this.generation = generationId;
    const assignments = leader === memberId ? this.#assign(members) : [];
    this.#syncing = park(
      this.#world.coordinator.sync({
        groupId: GROUP,
        generationId,
        memberId,
        groupInstanceId: this.#options.instance ?? null,
        protocolType: 'consumer',
        protocolName: this.#protocol,
        assignments,
      }),
    );
  }

  /** The leader's part: deals the partitions out. Cooperative members get only those that no other member owns. */
  #assign(members: JoinResponse['members']) {
    const subscriptions = members.map(({ memberId, metadata }) => {
      const { ownedPartitions, topics } = ok(decodeVersioned(ConsumerProtocolSubscription, metadata)).value;
      return { memberId, topics, owned: new Set(keysOf(ownedPartitions)) };
    });
    const assigned = new Map(subscriptions.map(({ memberId }) => [memberId, new Set<string>()]));
    for (const topic of new Set(subscriptions.flatMap(({ topics }) => topics))) {
      const subscribers = subscriptions.filter(({ topics }) => topics.includes(topic));
      for (let partition = 0; partition < PARTITIONS; partition++) {
        const key = `${topic}-${partition}`;
        const { memberId } = subscribers[partition % subscribers.length]!;
        const isOthers = subscriptions.some(other => other.memberId !== memberId && other.owned.has(key));
        if (!isOthers) assigned.get(memberId)!.add(key);
      }
    }
    return Array.from(assigned, ([memberId, partitions]) => ({
      memberId,
      assignment: encodeVersioned(ConsumerProtocolAssignment, PROTOCOL_VERSION, {
        assignedPartitions: byTopic(partitions),
      }),
    }));
  }

  #synced(response: SyncResponse): void {
    this.#syncing = undefined;
    const { assignment, errorCode = 0 } = response;
    if (errorCode !== Errors.NONE) {
      this.#failed(errorCode);
      this.join();
      return;
    }
    const { value, version } = ok(decodeVersioned(ConsumerProtocolAssignment, assignment as Buffer));
    assert.equal(version, PROTOCOL_VERSION);
    const next = new Set(keysOf(value.assignedPartitions));
    const isGivingUp = [...this.owned].some(key => !next.has(key));
    this.owned = next;
    if (isGivingUp && this.#options.isCooperative) this.join();
  }

  async leave(): Promise<void> {
    const { instance: groupInstanceId = null } = this.#options;
    const { memberId } = this;
    const leaving = [{ memberId, groupInstanceId, reason: null }];
    await this.#world.time.run(this.#world.coordinator.leave(GROUP, leaving));
  }
}

function park<T>(answer: Promise<T>): Parked<T> {
  const parked = new Parked<T>();
  void answer.then(value => {
    parked.value = value;
  });
  return parked;
}

function byTopic(keys: Iterable<string>): Owned[] {
  const topics = new Map<string, number[]>();
  for (const key of keys) {
    const at = key.lastIndexOf('-');
    const topic = key.slice(0, at);
    topics.set(topic, [...(topics.get(topic) ?? []), Number(key.slice(at + 1))]);
  }
  return Array.from(topics, ([topic, partitions]) => ({ topic, partitions }));
}

const keysOf = (owned: readonly Owned[]) =>
  owned.flatMap(({ partitions, topic }) => partitions.map(partition => `${topic}-${partition}`));
