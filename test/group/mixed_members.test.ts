import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { seedCount } from '../support/sweep.ts';
import { compactLog } from './compact_log.ts';
import { TestConsumer } from './consumer_member.ts';
import { GroupWorld, TOPIC_ID } from './group_world.ts';
import { type AnyConsumer, MixedGroup } from './mixed_group.ts';

const FIRST_SEED = Number(process.env['ODRADEK_TEST_SEED'] ?? 1);
const SEEDS = seedCount(12);
const ACTIONS = 30;
const MAX_MEMBERS = 5;
const COMMIT_INTERVAL_MS = 300;

/** Changes the members of a group at random: clients of both protocols come, go, die and are replaced. */
class Operator {
  readonly #world: GroupWorld;
  readonly #random: SeededRandom;
  readonly #group: MixedGroup;
  readonly #isCooperative: boolean;
  readonly #instances = new Map<AnyConsumer, string>();
  #count = 0;

  constructor(world: GroupWorld, group: MixedGroup, seed: number) {
    this.#world = world;
    this.#group = group;
    this.#random = new SeededRandom(seed);
    this.#isCooperative = seed % 2 === 0;
  }

  #below(limit: number): number {
    return Math.floor(this.#random.fraction() * limit);
  }

  start(protocol: 'classic' | 'consumer', topics: readonly string[], instance?: string): void {
    const name = `${instance ?? 'm'}${this.#count++}`;
    const options = instance === undefined ? { topics } : { topics, instance };
    const member =
      protocol === 'classic'
        ? this.#group.classic({ name, isCooperative: this.#isCooperative, ...options })
        : this.#group.consumer(name, options);
    if (instance !== undefined) this.#instances.set(member, instance);
  }

  #startAny(instance?: string): void {
    const protocol = this.#below(2) === 0 ? 'classic' : 'consumer';
    this.start(protocol, this.#below(4) === 0 ? ['events', 'orders'] : ['events'], instance);
  }

  async act(): Promise<void> {
    const members = [...this.#group.members];
    const member = members[this.#below(members.length)];
    const action = this.#below(10);
    if (member === undefined || (action < 3 && members.length < MAX_MEMBERS))
      this.#startAny(this.#newInstance());
    else if (action < 6) await this.#replace(member);
    else if (action === 6) this.#group.kill(member);
    else if (action === 7) await this.#restart();
    else if (action === 8) await this.#refuseRecords();
    else await this.#group.loseAnswer(member);
    await this.#group.steps(this.#below(6));
  }

  #newInstance(): string | undefined {
    return this.#below(4) === 0 ? `i${this.#count}-` : undefined;
  }

  async #replace(member: AnyConsumer): Promise<void> {
    const instance = this.#instances.get(member);
    await this.#group.leave(member, { isStatic: instance !== undefined });
    this.#startAny(instance);
  }

  /** Replaces the coordinator by one that loads the log after its first part was compacted. */
  async #restart(): Promise<void> {
    const { log } = this.#world;
    const count = this.#below(log.batches.length + 1);
    log.batches = compactLog(log.batches, count, { keepsTombstones: this.#below(2) === 0 });
    await this.#group.restart();
  }

  async #refuseRecords(): Promise<void> {
    this.#world.log.refusal = new Failure(Errors.NOT_ENOUGH_REPLICAS, 'too few replicas');
    await this.#group.steps(2);
    this.#world.log.refusal = undefined;
  }
}

/** Commits records some time after they were written, so that other requests come in between. */
function commitLate({ clock, log }: GroupWorld): void {
  log.commitsAtOnce = false;
  const commit = () => {
    log.commit();
    clock.startTimer(COMMIT_INTERVAL_MS, commit);
  };
  commit();
}

test('members of both protocols share the partitions, whoever comes and goes', async () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    const world = await GroupWorld.start();
    world.topics.set('orders', TOPIC_ID.replace('T', 'U'));
    if (seed % 3 === 0) commitLate(world);
    const group = new MixedGroup(world);
    const operator = new Operator(world, group, seed);
    try {
      for (let action = 0; action < ACTIONS; action++) await operator.act();
      const all = ['events', 'orders'].flatMap(topic => [0, 1, 2, 3].map(each => `${topic}-${each}`));
      group.consumer('last', { topics: ['events', 'orders'] });
      // The sessions of the killed members end.
      await group.steps(60);
      assert.deepEqual(group.read, all);
      assert.equal(await group.type(), 'consumer');
      operator.start('classic', ['events', 'orders']);
      for (const member of group.members) if (member instanceof TestConsumer) await group.leave(member);
      await group.steps(12);
      assert.deepEqual(group.read, all);
      assert.equal(await group.type(), 'classic');
      assert.deepEqual(group.losses, []);
    } catch (error) {
      throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
    }
  }
});
