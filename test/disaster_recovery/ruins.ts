import assert from 'node:assert/strict';
import { createTopics } from '../../src/client/admin/topics.ts';
import { Consumer } from '../../src/client/consumer/consumer.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import type { DisasterRecoveryRequest } from '../../src/disaster_recovery/recover_from_disaster.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import type { Disk } from '../../src/model/ports.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { Operator } from '../../src/simulation/disaster/operator.ts';
import { SimulatedProcess } from '../../src/simulation/simulated_process.ts';
import { ClientMachine } from '../../src/simulation/workload/client_machine.ts';
import { World } from '../../src/simulation/world/world.ts';

export const METADATA = '/data/__cluster_metadata-0';
const partition = asPartitionIndex(0);

export function ok<T>(result: T | Failure): T {
  assert.ok(!failed(result), String(result));
  return result;
}

/** A simulated cluster with a client and an operator. Its topics have one partition. */
export class Ruins {
  readonly world: World;
  readonly operator: Operator;
  /** The message with which each node last ended by itself. */
  readonly endings = new Map<number, string>();
  readonly #machine: ClientMachine;

  constructor(combined = 3, properties: readonly string[] = []) {
    const speed = { latencyMs: 0.2, diskSyncMs: 0.2, diskReadMs: 0.1, diskCapacityBytes: 2 ** 40 };
    this.world = new World(
      { seed: 1, combined, controllers: 0, brokers: 0, properties, ...speed },
      { processOpened: () => {}, processEnded: ({ id }, { message }) => this.endings.set(id, message) },
    );
    this.operator = new Operator(this.world, this.world.random.fork());
    this.#machine = new ClientMachine(this.world, 'client');
  }

  services(id = 1) {
    return this.world.node(id).services!;
  }

  configs(name: string): Record<string, string> {
    return Object.fromEntries(
      this.services().metadata.image.configs.of({ type: ConfigResourceType.TOPIC, name }),
    );
  }

  isr(name: string): number[] {
    return this.services().metadata.image.topics.byName(name)!.partitions[0]!.isr.toSorted();
  }

  async until(condition: () => boolean, limitMs = 60_000): Promise<void> {
    if (!(await this.world.runUntil(condition, limitMs))) {
      assert.fail(
        `${condition}\n${this.world.trace
          .transcript()
          .filter(line => !line.includes('Read the offsets'))
          .slice(-30)
          .join('\n')}`,
      );
    }
  }

  async start(...ids: number[]): Promise<void> {
    for (const id of ids) this.world.node(id).start();
    await this.until(() => ids.every(id => this.world.node(id).isServing));
  }

  kill(...ids: number[]): void {
    for (const id of ids) this.world.node(id).kill();
  }

  connect() {
    return this.#machine.connect('test');
  }

  /** Creates a topic whose first record is its name. */
  async create(
    name: string,
    replicas: readonly number[],
    configs: Record<string, string> = {},
  ): Promise<void> {
    const topic = { name, partitionCount: -1, replicationFactor: -1, assignments: [replicas], configs };
    ok(ok(await this.world.time.run(createTopics(this.connect(), [topic])))[0]!.failure);
    await this.write(name, name);
  }

  async write(topic: string, value: string): Promise<void> {
    const producer = new Producer(this.connect(), { acks: -1, isIdempotent: true });
    ok(
      await this.world.time.run(
        producer.send({ topic, partition, key: Buffer.from('k'), value: Buffer.from(value) }),
      ),
    );
  }

  async read(topic: string): Promise<string[]> {
    const consumer = new Consumer(this.connect(), {});
    consumer.assign([{ topic, partition, start: 'earliest' }]);
    const records = ok(await this.world.time.run(consumer.poll({ timeoutMs: 20_000 })));
    consumer.close();
    return records.map(({ value }) => Buffer.from(value!).toString());
  }

  async recover(id = 1, request: Partial<DisasterRecoveryRequest> = {}) {
    const outcome = ok(
      await this.operator.run(this.world.node(id), { execute: true, emptiesLost: false, ...request }),
    );
    assert.equal(outcome?.kind, 'recovery');
    return outcome.report;
  }

  /** The text of a refusal, or the kind of the outcome. */
  async attempt(id = 1, request: Partial<DisasterRecoveryRequest> = {}): Promise<string> {
    const outcome = await this.operator.run(this.world.node(id), { execute: true, ...request });
    return failed(outcome) ? outcome.message : outcome!.kind;
  }

  /** Reads or changes the disk of a stopped node, durably. */
  async onDisk<T>(id: number, use: (disk: Disk) => T | Promise<T>): Promise<T> {
    const node = this.world.node(id);
    const process = new SimulatedProcess(node.host, node.disk);
    const result = await this.world.time.run(Promise.resolve(use(process.mount)));
    process.kill();
    node.disk = node.disk.copy();
    return result;
  }
}
