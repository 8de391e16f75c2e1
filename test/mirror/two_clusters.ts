import assert from 'node:assert/strict';
import { callMirrors, describeMirrors, type MirrorStatus } from '../../src/client/admin/mirrors.ts';
import { switchMirror } from '../../src/client/admin/switch_mirror.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { commitOffsets, fetchOffsets } from '../../src/client/group/group_offsets.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import type { MirrorCall } from '../../src/peers/calls/mirror_calls.ts';
import { clientTls } from '../../src/settings/tls_settings.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { ClusterWorld } from '../support/cluster_world.ts';
import { ADMIN, securitySettings } from '../support/secured_world.ts';

export const SOURCE = 1;
export const TARGET = 2;
export const first = (topic: string) => ({ topic, partition: asPartitionIndex(0) });

export function ok<T>(result: T): Exclude<T, Failure> {
  assert.ok(!failed(result), String(result));
  return result as Exclude<T, Failure>;
}

/** Two simulated clusters of one node each. Further `brokers` belong to the source, and `targetBrokers` follow them. The mirror is called `m`. */
export class TwoClusters {
  readonly world: ClusterWorld;
  readonly source: ClusterClient;
  readonly target: ClusterClient;
  readonly #isSecured: boolean;
  readonly #port: number;

  constructor({
    brokers = 0,
    isSecured = false,
    ofSource = [] as string[],
    ofTarget = [] as string[],
    seed = 1,
    targetBrokers = 0,
  } = {}) {
    const settings = [
      'offsets.topic.num.partitions=2',
      'transaction.state.log.num.partitions=1',
      'log.cleaner.backoff.ms=1000',
      'group.initial.rebalance.delay.ms=0',
    ];
    this.world = new ClusterWorld({ combined: 2, brokers: brokers + targetBrokers, seed, settings });
    this.#isSecured = isSecured;
    this.#port = isSecured ? 9192 : 9092;
    for (const machine of this.world.all) {
      const voter = machine.id === TARGET || machine.id > TARGET + brokers ? TARGET : SOURCE;
      machine.settings = [
        `controller.quorum.voters=${voter}@node${voter}:9093`,
        ...(isSecured ? securitySettings(machine, 'with rights') : []),
        ...(voter === SOURCE ? ofSource : ofTarget),
      ];
    }
    this.source = this.connect(SOURCE);
    this.target = this.connect(TARGET);
  }

  /** Starts both, with ten records in the source's topic `orders`. */
  static async start(...options: ConstructorParameters<typeof TwoClusters>): Promise<TwoClusters> {
    const both = new TwoClusters(...options);
    await both.world.start();
    await both.createTopic('orders');
    ok(await both.write('orders', 10));
    return both;
  }

  connect(id: number, username: string = ADMIN.username): ClusterClient {
    const { network, random, time } = this.world;
    const clock = new SimulatedClock(time);
    const security = this.#isSecured ? { tls: clientTls(new Map()), sasl: { ...ADMIN, username } } : {};
    return new ClusterClient({
      ports: {
        clock,
        random: random.fork(),
        network: network.host(`${username}-${id}`).open(clock),
        logger: new SimulatedLogger(clock),
      },
      bootstrapServers: [{ host: `node${id}`, port: this.#port }],
      clientId: username,
      security: () => security,
    });
  }

  run<T>(work: Promise<T>): Promise<T> {
    return this.world.time.run(work, { limitMs: 200_000 });
  }

  /** Lets a round of the sync pass. */
  sync(): Promise<void> {
    return this.world.time.advance(7_000);
  }

  call(operation: MirrorCall['operation'], fields: Partial<MirrorCall> = {}, client = this.target) {
    return this.run(
      callMirrors(client, {
        operation,
        mirror: 'm',
        ...(operation === 'create' && { servers: `node${SOURCE}:${this.#port}` }),
        ...fields,
      }),
    );
  }

  switch(operation: MirrorCall['operation'], fields: Partial<MirrorCall> = {}, client = this.target) {
    return this.run(this.beginSwitch(operation, fields, client));
  }

  beginSwitch(operation: MirrorCall['operation'], fields: Partial<MirrorCall> = {}, client = this.target) {
    return switchMirror(client, { operation, mirror: 'm', ...fields }, { timeoutMs: 10_000 });
  }

  async mirror(fields: Partial<MirrorCall> = {}): Promise<void> {
    ok(await this.call('create', fields));
    await this.sync();
  }

  async status(client = this.target): Promise<MirrorStatus> {
    return ok(await this.run(describeMirrors(client, 'm')))[0]!;
  }

  async states(client = this.target): Promise<Record<string, string>> {
    return Object.fromEntries((await this.status(client)).topics.map(({ name, state }) => [name, state]));
  }

  async createTopic(name: string, configs: Record<string, string> = {}, client = this.source): Promise<void> {
    const assignments = [[client === this.source ? SOURCE : TARGET]];
    ok(
      ok(
        await this.run(
          createTopics(client, [{ name, partitionCount: -1, replicationFactor: -1, assignments, configs }]),
        ),
      )[0]!.failure,
    );
  }

  /** Writes records with one key, by a new idempotent producer. @returns the result of the last */
  async write(topic: string, count: number, { bytes = 10, client = this.source } = {}) {
    const producer = new Producer(client, { acks: -1, isIdempotent: true });
    const send = () => producer.send({ ...first(topic), key: Buffer.from('k'), value: Buffer.alloc(bytes) });
    return (await this.run(Promise.all(Array.from({ length: count }, send)))).at(-1)!;
  }

  async commit(groupId: string, offset: bigint, client = this.source): Promise<void> {
    assert.equal(
      ok(
        await this.run(
          commitOffsets(client, { groupId }, [{ ...first('orders'), offset: asOffset(offset) }]),
        ),
      ).size,
      0,
    );
  }

  async copiedOffset(groupId: string): Promise<bigint | undefined> {
    return ok(await this.run(fetchOffsets(this.target, groupId, 'all'))).get('orders-0')?.offset;
  }

  replica(topic: string, id = TARGET) {
    return ok(this.world.machine(id).services!.replicas.partition(topic, asPartitionIndex(0)));
  }

  /** Asks the target's HTTP routes. */
  async http(path: string, init: RequestInit = {}): Promise<string> {
    const app = await this.world.machine(TARGET).node.httpApp();
    const headers = { host: 'localhost', 'content-type': 'application/json' };
    return await this.run(
      Promise.resolve(app.request(path, { headers, ...init })).then(response => response.text()),
    );
  }
}
