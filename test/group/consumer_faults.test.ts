import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConsumerHeartbeatResponse } from '../../src/group/consumer/consumer_heartbeat.ts';
import type { ConsumerGroupHeartbeatRequest } from '../../src/messages/68_consumer_group_heartbeat.ts';
import { ERROR_NAMES } from '../../src/model/error_codes.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { seedCount } from '../support/sweep.ts';
import { GROUP, GroupWorld, REBALANCE_MS } from './group_world.ts';

/*
 * Consumers join, leave, stop, come back and change their subscriptions, while requests and responses get lost and the
 * coordinator moves to another broker, with or without its last records. At any time, only one consumer may commit
 * offsets of a partition. When it is calm again, all partitions have an owner, and nothing moves any more.
 */

const SEEDS = seedCount(25);
const STEPS = 80;
const MOST_CONSUMERS = 5;
const TOPICS = ['events', 'others', 'quiet'];
const SESSION_MS = 45_000;

type Loss = 'request' | 'response' | 'nothing';

/** A consumer that takes its time to give up partitions. */
class SlowConsumer {
  readonly id: string;
  readonly instance: string | null;
  topics: readonly string[];
  epoch = 0;
  /** The partitions that the application reads, as `topicId partition`. */
  owned = new Set<string>();
  /** The partitions that the coordinator told. */
  told = new Set<string>();
  isRunning = true;
  /** The owned partitions that the coordinator last heard of. */
  #reported = new Set<string>();
  /** Whether the next heartbeat sends everything, because the coordinator may not know it. */
  #isComplete = true;
  readonly #world: GroupWorld;

  constructor(world: GroupWorld, id: string, instance: string | null, topics: readonly string[]) {
    this.#world = world;
    this.id = id;
    this.instance = instance;
    this.topics = topics;
  }

  #request(): ConsumerGroupHeartbeatRequest {
    const owned = new Map<string, number[]>();
    for (const each of this.owned) {
      const [topicId = '', partition] = each.split(' ');
      owned.set(topicId, [...(owned.get(topicId) ?? []), Number(partition)]);
    }
    const isComplete = this.#isComplete || this.epoch === 0;
    return {
      groupId: GROUP,
      memberId: this.id,
      memberEpoch: this.epoch,
      instanceId: this.instance,
      rackId: null,
      rebalanceTimeoutMs: isComplete ? REBALANCE_MS : -1,
      subscribedTopicNames: isComplete ? [...this.topics] : null,
      subscribedTopicRegex: null,
      serverAssignor: null,
      topicPartitions: Array.from(owned, ([topicId, partitions]) => ({ topicId, partitions })),
    };
  }

  send(change: Partial<ConsumerGroupHeartbeatRequest> = {}) {
    const client = { apiVersion: 1, clientId: 'client', clientHost: '/host', mayDescribe: () => true };
    return this.#world.coordinator.consumerHeartbeat({ ...this.#request(), ...change }, client);
  }

  async beat(loss: Loss = 'nothing'): Promise<void> {
    if (loss !== 'request') {
      const answer = await this.#world.time.run(this.send());
      if (loss === 'nothing') this.#follow(answer);
      if (!failed(answer)) this.#reported = new Set(this.owned);
    }
    this.#isComplete = loss !== 'nothing';
  }

  #follow(answer: ConsumerHeartbeatResponse | Failure): void {
    if (failed(answer)) {
      this.checkRefusal(ERROR_NAMES.get(answer.code));
      this.epoch = 0;
      this.owned.clear();
      this.told.clear();
      return;
    }
    assert.ok(answer.memberEpoch >= this.epoch && answer.memberEpoch > 0, `${this.id} went back`);
    this.epoch = answer.memberEpoch;
    if (!answer.assignment) return;
    this.told = new Set(
      answer.assignment.topicPartitions.flatMap(({ partitions, topicId }) =>
        partitions.map(partition => `${topicId} ${partition}`),
      ),
    );
  }

  /**
   * Checks that the coordinator had a reason to refuse this consumer: it removed the consumer after a silence, or it took
   * back partitions of which it had heard that the consumer does not own them yet.
   */
  checkRefusal(error: string | undefined): void {
    const hasTakenLate = [...this.owned].some(each => !this.#reported.has(each));
    const isFenced = error === 'FENCED_MEMBER_EPOCH' || error === 'STALE_MEMBER_EPOCH';
    if (!hasTakenLate || !isFenced) assert.equal(error, 'UNKNOWN_MEMBER_ID', `${this.id} in ${this.epoch}`);
  }

  /** Gives up what others may get, and then takes what is new. */
  adopt(): void {
    const isRevoking = [...this.owned].some(each => !this.told.has(each));
    this.owned = isRevoking
      ? new Set([...this.owned].filter(each => this.told.has(each)))
      : new Set(this.told);
  }

  changeTopics(topics: readonly string[]): void {
    this.topics = topics;
    this.#isComplete = true;
  }

  /** Commits an offset of a partition. @returns the error's name */
  async commit(partition: string): Promise<string | undefined> {
    const [topicId = '', index] = partition.split(' ');
    const name = [...this.#world.topics].find(([, id]) => id === topicId)?.[0] ?? 'deleted';
    const request = {
      groupId: GROUP,
      generationIdOrMemberEpoch: this.epoch,
      memberId: this.id,
      groupInstanceId: null,
      retentionTimeMs: -1n,
      topics: [
        {
          name,
          topicId,
          partitions: [
            {
              partitionIndex: Number(index),
              committedOffset: 1n,
              committedLeaderEpoch: -1,
              committedMetadata: '',
            },
          ],
        },
      ],
    };
    const result = await this.#world.time.run(this.#world.coordinator.commitOffsets(request, 9));
    return failed(result) ? ERROR_NAMES.get(result.code) : 'NONE';
  }
}

class Chaos {
  readonly #random: SeededRandom;
  readonly #world: GroupWorld;
  /** Those that have not left, also if they no longer run. */
  #consumers: SlowConsumer[] = [];
  #count = 0;

  constructor(world: GroupWorld, seed: number) {
    this.#world = world;
    this.#random = new SeededRandom(seed);
    for (const [at, topic] of TOPICS.entries()) world.topics.set(topic, `T000000000000000000${at}AA`);
  }

  get running(): SlowConsumer[] {
    return this.#consumers.filter(({ isRunning }) => isRunning);
  }

  #someTopics(): string[] {
    const some = TOPICS.filter(() => this.#random.chance(0.6));
    return some.length === 0 ? ['events'] : some;
  }

  #pick(): SlowConsumer | undefined {
    const { running } = this;
    return running.length === 0 ? undefined : running[this.#random.below(running.length)];
  }

  #loss(): Loss {
    if (this.#random.chance(0.7)) return 'nothing';
    return this.#random.chance(0.5) ? 'request' : 'response';
  }

  #join(
    instance = this.#random.chance(0.3) ? `instance ${this.#count}` : null,
    topics = this.#someTopics(),
  ): void {
    this.#consumers.push(new SlowConsumer(this.#world, `consumer ${this.#count++}`, instance, topics));
  }

  async step(): Promise<void> {
    const chance = this.#random.fraction();
    const consumer = this.#pick();
    if (this.running.length < MOST_CONSUMERS && (chance < 0.08 || consumer === undefined)) this.#join();
    else if (consumer === undefined || chance < 0.75) await consumer?.beat(this.#loss());
    else if (chance < 0.78) await this.#leave(consumer);
    else if (chance < 0.8) consumer.isRunning = false;
    else if (chance < 0.84) consumer.changeTopics(this.#someTopics());
    else if (chance < 0.86) this.#changeTopic();
    else if (chance < 0.88) await this.#world.restart();
    else if (chance < 0.91) await this.#loseRecords(consumer);
    else if (chance < 0.92) await this.#world.time.advance(SESSION_MS / 2);
    for (const each of this.running) if (this.#random.chance(0.5)) each.adopt();
    await this.#world.time.advance(this.#random.below(1000));
    await this.#checkOwners();
  }

  async #leave(consumer: SlowConsumer): Promise<void> {
    const isAway = consumer.instance !== null && this.#random.chance(0.7);
    if (consumer.epoch > 0) {
      await this.#world.time.run(consumer.send({ memberEpoch: isAway ? -2 : -1, topicPartitions: null }));
    }
    this.#consumers = this.#consumers.filter(each => each !== consumer);
    if (isAway && consumer.epoch > 0) this.#join(consumer.instance, consumer.topics as string[]);
  }

  #changeTopic(): void {
    const name = TOPICS[this.#random.below(TOPICS.length)]!;
    if (this.#random.chance(0.7)) {
      const { partitionCounts } = this.#world;
      partitionCounts.set(name, (partitionCounts.get(name) ?? 4) + 1);
    } else {
      // The topic is deleted, and another one gets its name.
      this.#world.topics.set(name, `N${String(this.#count++).padStart(18, '0')}AAA`);
    }
    this.#world.coordinator.topicsChanged();
  }

  /** The leader gets a heartbeat, and dies before the other replicas have all of the records. */
  async #loseRecords(consumer: SlowConsumer): Promise<void> {
    const { log } = this.#world;
    const [count, end] = [log.batches.length, log.end];
    log.commitsAtOnce = false;
    void consumer.send();
    await this.#world.settle();
    log.batches = log.batches.slice(0, count + this.#random.below(log.batches.length - count + 1));
    log.end = log.batches.at(-1)?.nextOffset ?? end;
    log.waiting.splice(0);
    log.commitsAtOnce = true;
    await this.#world.restart();
    await consumer.beat('request');
  }

  async #checkOwners(): Promise<void> {
    const owners = new Map<string, SlowConsumer[]>();
    for (const consumer of this.#consumers) {
      for (const each of consumer.owned) owners.set(each, [...(owners.get(each) ?? []), consumer]);
    }
    for (const [partition, each] of owners) {
      const isShared = each.length > 1;
      if (!isShared && !this.#random.chance(0.1)) continue;
      let accepted = 0;
      for (const consumer of each) {
        const error = await consumer.commit(partition);
        if (error === 'NONE') accepted++;
        else consumer.checkRefusal(error);
      }
      assert.ok(accepted <= 1, `${each.map(({ id }) => id)} may commit ${partition}`);
    }
  }

  async calm(): Promise<void> {
    for (let round = 0; round < 30; round++) {
      await this.#world.time.advance(2000);
      for (const consumer of this.running) {
        await consumer.beat();
        consumer.adopt();
      }
    }
    const { end } = this.#world.log;
    await this.#world.time.advance(2000);
    for (const consumer of this.running) await consumer.beat();
    assert.equal(this.#world.log.end, end, 'a calm group stores nothing');
    const owned = this.running.flatMap(consumer => [...consumer.owned]);
    const subscribed = new Set(this.running.flatMap(({ topics }) => topics));
    const partitions = [...subscribed].flatMap(name =>
      Array.from(
        { length: this.#world.partitionCounts.get(name) ?? 4 },
        (_, index) => `${this.#world.topics.get(name)} ${index}`,
      ),
    );
    assert.deepEqual(owned.sort(), partitions.sort());
    for (const { owned: own, topics } of this.running) {
      for (const each of own) {
        assert.ok(topics.some(name => each.startsWith(`${this.#world.topics.get(name)} `)));
      }
    }
  }
}

test('a partition has one owner whatever gets lost, and all have one when it is calm again', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const world = await GroupWorld.start();
    // The records of a heartbeat may need several batches.
    if (seed % 2 === 0) world.log.batchLimitBytes = 300;
    const chaos = new Chaos(world, seed);
    try {
      for (let step = 0; step < STEPS; step++) await chaos.step();
      await chaos.calm();
    } catch (error) {
      throw new Error(`seed ${seed}: ${(error as Error).stack}`);
    }
  }
});
