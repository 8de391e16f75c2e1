/* The cluster of a day, and its operator. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { Cluster } from '../../harness/cluster.ts';
import { persist, runCommand } from '../../harness/commands.ts';
import type { Engine } from '../../harness/engines.ts';
import { freePlaces, replicationSettings } from '../../harness/place.ts';
import type * as testing from '../../src/testing/index.ts';

/** The software that a day runs on. */
export interface Build {
  readonly name: string;
  readonly engine: Engine;
  /** The path of `bin/odradek`; undefined for Apache Kafka. */
  readonly program?: string;
}

export interface StoredRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** `-` for a tombstone. */
  readonly value: string;
}

/** Reads `VALUE TOPIC PARTITION OFFSET`. */
export function parseRecord(line: string): StoredRecord {
  const [value, topic, partition, offset] = line.split(' ');
  return { topic: topic!, partition: Number(partition), offset: Number(offset), value: value || '-' };
}

export interface PartitionState {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

type Broker = Pick<testing.TestBroker, 'id' | 'address' | 'start' | 'stop' | 'kill'>;

interface Nodes {
  readonly address: string;
  readonly brokers: readonly Broker[];
  /** Only in a test. @returns the function that takes the cluster back */
  snapshot?(): () => Promise<void>;
  /** @returns the exits that nobody asked for */
  close(): Promise<string[]>;
}

interface StageOptions {
  readonly folder: string;
  readonly brokers: number;
  readonly isInTest?: boolean;
  readonly settings: readonly string[];
}

async function startProcesses(
  { engine }: Build,
  { folder, brokers, settings }: StageOptions,
): Promise<Nodes> {
  const places = await freePlaces(brokers);
  const cluster = new Cluster({
    engine,
    folder,
    places,
    settings: () => [...replicationSettings(brokers), ...settings],
  });
  await cluster.format();
  await cluster.start().catch(async error => {
    await cluster.stop('SIGKILL');
    throw error;
  });
  return {
    address: cluster.address,
    brokers: cluster.nodes.map(node => ({
      id: node.id,
      address: `${node.place.host}:${node.place.port}`,
      start: () => node.start(),
      stop: () => node.end('SIGTERM'),
      kill: () => node.end('SIGKILL'),
    })),
    close: () => cluster.stop('SIGKILL').then(() => cluster.surprises),
  };
}

async function startInTest({ program }: Build, { folder, brokers, settings }: StageOptions): Promise<Nodes> {
  const { startCluster } = createRequire(program!)('../dist/testing.cjs') as typeof testing;
  const cluster = await startCluster({
    brokers,
    settings: Object.fromEntries(settings.map(line => line.split('='))),
  });
  return {
    address: cluster.bootstrapServers,
    brokers: cluster.brokers,
    snapshot() {
      const snapshot = cluster.snapshot();
      return () => cluster.restore(snapshot);
    },
    async close() {
      writeFileSync(
        join(folder, 'cluster.log'),
        cluster
          .log()
          .map(line => `${inspect(line, { breakLength: Number.POSITIVE_INFINITY })}\n`)
          .join(''),
      );
      await cluster.stop();
      return [];
    },
  };
}

export class Stage {
  readonly build: Build;
  readonly folder: string;
  readonly nodes: Nodes;
  /** The addresses of the brokers from the beginning of their stop until they are ready again. */
  readonly stoppedBrokers = new Set<string>();

  static async start(build: Build, options: StageOptions): Promise<Stage> {
    const nodes = await (options.isInTest === true ? startInTest : startProcesses)(build, options);
    return new Stage(build, options.folder, nodes);
  }

  private constructor(build: Build, folder: string, nodes: Nodes) {
    this.build = build;
    this.folder = folder;
    this.nodes = nodes;
  }

  /** Stops or kills the brokers, and starts them again after `downMs`. */
  async restart(brokers: readonly Broker[], how: 'stop' | 'kill', downMs = 0): Promise<void> {
    for (const { address } of brokers) this.stoppedBrokers.add(address);
    await Promise.all(brokers.map(broker => broker[how]()));
    await sleep(downMs);
    await Promise.all(
      brokers.map(broker => broker.start().then(() => this.stoppedBrokers.delete(broker.address))),
    );
  }

  /** Runs `odradek LINE`, which changes something. @param more arguments that may contain spaces */
  async command(line: string, ...more: string[]): Promise<void> {
    await runCommand([...line.split(' '), ...more, '-B', this.nodes.address], { isChange: true });
  }

  async query<T>(line: string): Promise<T> {
    return JSON.parse(await runCommand([...line.split(' '), '-o', 'json', '-B', this.nodes.address]));
  }

  /** All records of the topics; by default also those of aborted transactions. */
  async read(topics: readonly string[], ...options: '--read-committed'[]): Promise<StoredRecord[]> {
    const text = await runCommand([
      'consume',
      ...topics,
      ...options,
      '-e',
      '-f',
      '%v %t %p %o\\n',
      '-B',
      this.nodes.address,
    ]);
    return text.split('\n').slice(0, -1).map(parseRecord);
  }

  async partitions(topics: readonly string[]): Promise<PartitionState[]> {
    const described = await this.query<{ name: string; partitions: PartitionState[] }[]>(
      `topic describe ${topics.join(' ')}`,
    );
    return described.flatMap(({ name, partitions }) => partitions.map(each => ({ ...each, topic: name })));
  }

  /** Waits until all partitions of the topics have a leader, and all their replicas are in sync. */
  untilInSync(topics: readonly string[]): Promise<void> {
    return persist('The wait for in-sync replicas', async () => {
      for (const { topic, partition, leader, replicas, isr } of await this.partitions(topics))
        assert.ok(isr.includes(leader) && isr.length === replicas.length, `${topic}-${partition} has ${isr}`);
    });
  }

  async reassign(
    partitions: readonly PartitionState[],
    to: (now: PartitionState) => readonly number[],
  ): Promise<void> {
    const file = join(this.folder, 'plan.json');
    const plan = partitions.map(each => ({
      topic: each.topic,
      partition: each.partition,
      replicas: to(each),
    }));
    writeFileSync(file, JSON.stringify({ version: 1, partitions: plan }));
    await this.command('cluster reassign --execute --wait --plan', file);
  }
}
