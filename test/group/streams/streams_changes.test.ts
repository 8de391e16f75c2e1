import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../support/properties.ts';
import { seedCount } from '../../support/sweep.ts';
import { GroupWorld } from '../group_world.ts';
import { createMissing, StreamsClient, settle } from './streams_client.ts';

/*
 * Threads of an application start, stop, die and miss responses, topics grow, settings change, and the coordinator moves,
 * in any order.
 */

const PROCESSES = 3;
const THREADS = 2;

type Step =
  | { readonly kind: 'start' | 'stop' | 'kill' | 'lose response' | 'beat'; readonly thread: number }
  | { readonly kind: 'standbys'; readonly count: number }
  | { readonly kind: 'wait'; readonly ms: number }
  | { readonly kind: 'fail over' };

const thread = fc.nat(PROCESSES * THREADS - 1);
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('start' as const), thread }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('stop' as const, 'kill' as const), thread }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('lose response' as const), thread }) },
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('beat' as const), thread }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('standbys' as const), count: fc.nat(2) }) },
  // All steps together are shorter than a session, so that no member loses its tasks without noticing.
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('wait' as const), ms: fc.nat(400) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('fail over' as const) }) },
);

class Application {
  readonly #world: GroupWorld;
  readonly #running = new Map<number, StreamsClient>();
  readonly created = new Map<string, number>();
  #runs = 0;

  constructor(world: GroupWorld) {
    this.#world = world;
  }

  get clients(): StreamsClient[] {
    return [...this.#running.values()];
  }

  async take(next: Step): Promise<void> {
    if (next.kind === 'standbys') {
      this.#world.groupConfigs = new Map([['streams.num.standby.replicas', String(next.count)]]);
    } else if (next.kind === 'wait') await this.#world.time.advance(next.ms);
    else if (next.kind === 'fail over') await this.#world.restart();
    else await this.#act(next.kind, next.thread);
    this.check();
  }

  async #act(kind: string, thread: number): Promise<void> {
    const client = this.#running.get(thread);
    if (client === undefined) {
      if (kind !== 'start') return;
      const process = `process ${thread % PROCESSES}`;
      this.#running.set(thread, new StreamsClient(this.#world, { id: `${thread}-${this.#runs++}`, process }));
      return;
    }
    if (kind === 'lose response') await client.send();
    if (kind === 'beat') await this.beat(client);
    if (kind !== 'stop' && kind !== 'kill') return;
    this.#running.delete(thread);
    if (kind === 'stop' && client.epoch > 0) await client.leave();
  }

  async beat(client: StreamsClient): Promise<void> {
    const response = await client.send();
    if (typeof response === 'string') client.forget();
    else client.follow(response);
    for (const { name, partitions } of client.missing) {
      assert.equal(
        this.created.get(name) ?? partitions,
        partitions,
        `${name} has another number of partitions`,
      );
      this.created.set(name, partitions);
    }
    createMissing(this.#world, client);
  }

  /** Checks what must hold at any time. */
  check(): void {
    const active = this.clients.flatMap(client => [...client.active]);
    assert.equal(new Set(active).size, active.length, `a task is active twice: ${active}`);
    const copies = this.clients.flatMap(client =>
      [...client.active, ...client.standby].map(task => `${client.process} ${task}`),
    );
    assert.equal(new Set(copies).size, copies.length, `a process has a task twice: ${copies}`);
  }
}

test('a task is active once and once in a process, and all tasks are active when the group is calm', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 30, maxLength: 70 }), async steps => {
      const world = await GroupWorld.start();
      const application = new Application(world);
      await application.take({ kind: 'standbys', count: 1 });
      for (const next of steps) await application.take(next);
      await application.take({ kind: 'start', thread: 0 });
      // Members that were killed are removed after their session timeout.
      for (let second = 0; second < 60; second++) {
        await world.time.advance(1_000);
        for (const client of application.clients) {
          await application.beat(client);
          application.check();
        }
      }
      const counts = application.clients.map(client => client.active.size);
      assert.equal(
        counts.reduce((sum, count) => sum + count, 0),
        8,
      );
      assert.deepEqual([...application.created].sort(), [
        ['counts', 4],
        ['words', 4],
      ]);
      const epochs = application.clients.map(({ epoch }) => epoch);
      await settle(world, ...application.clients);
      assert.deepEqual(
        application.clients.map(({ epoch }) => epoch),
        epochs,
        'nothing changes in a calm group',
      );
    }),
    { numRuns: seedCount(60) },
  );
});
