import { keepingAlive, realSleep, realTimers } from '../io/real_timers.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { asNodeId, asPartitionIndex } from '../model/ids.ts';
import type { SimulatedDisk } from '../simulation/simulated_disk.ts';
import type { SimulatedNetwork } from '../simulation/simulated_network.ts';
import type * as api from './api.ts';
import type { ClientTraffic } from './client_traffic.ts';
import type { ClusterLog } from './cluster_log.ts';
import type { ClusterReader } from './cluster_reader.ts';
import { milliseconds } from './duration.ts';
import type { WallShift } from './live_clock.ts';
import type { LiveTime } from './live_time.ts';
import { hostOf } from './node_settings.ts';
import type { TestBroker } from './test_broker.ts';
import type { TestNode } from './test_node.ts';

const UNTIL_TIMEOUT_MS = 30_000;
const UNTIL_INTERVAL_MS = 10;
/** Timeout for what the cluster does by itself, which normally takes much less. */
const PATIENCE_MS = 20_000;
/** Time for closing connections to end, so that the warning does not name their clients. */
const CLOSING_MS = 100;

interface ClusterParts {
  readonly brokers: readonly TestBroker[];
  /** The brokers, and in a cluster of two a separate controller. */
  readonly nodes: readonly TestNode[];
  readonly time: LiveTime;
  readonly wallShift: WallShift;
  readonly network: SimulatedNetwork;
  /** The disks by node id; empty if the data is in a folder. */
  readonly disks: Map<number, SimulatedDisk>;
  readonly traffic: ClientTraffic;
  readonly reader: ClusterReader;
  readonly log: ClusterLog;
}

/** The cluster as tests see it; api.ts has the documentation. */
export class TestCluster implements api.Cluster {
  readonly #parts: ClusterParts;
  readonly clock: api.ClusterClock;
  readonly #snapshots = new WeakMap<api.Snapshot, ReadonlyMap<number, SimulatedDisk>>();
  #stopped: Promise<void> | undefined;

  constructor(parts: ClusterParts) {
    this.#parts = parts;
    this.clock = {
      now: () => new Date(realTimers.wall() + parts.wallShift.ms),
      advance: by => keepingAlive(this.#advance(milliseconds(by))),
    };
  }

  get brokers(): readonly TestBroker[] {
    return this.#parts.brokers;
  }

  get bootstrap(): string[] {
    return this.brokers.map(({ address }) => address);
  }

  get bootstrapServers(): string {
    return this.bootstrap.join(',');
  }

  broker(id: number): TestBroker {
    const broker = this.brokers.find(each => each.id === id);
    if (broker !== undefined) return broker;
    throw new RangeError(`There is no broker ${id}: the last one is ${this.brokers.length}`);
  }

  stop(): Promise<void> {
    this.#stopped ??= keepingAlive(this.#stop());
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop(): Promise<void> {
    const connected = await this.#connectedClients();
    const { network, nodes, reader, time } = this.#parts;
    reader.close();
    network.heal();
    // The data is not needed, so a clean shutdown would only take time.
    for (const node of nodes) node.kill();
    time.stop();
    if (connected.length === 0) return;
    process.emitWarning(
      `A test stopped its cluster while clients were still connected: ${connected.join(', ')}. ` +
        'They keep the process running and try to reconnect: disconnect them before cluster.stop()',
      { code: 'ODRADEK_CLIENTS_CONNECTED' },
    );
  }

  async #connectedClients(): Promise<string[]> {
    const deadlineMs = realTimers.monotonic() + CLOSING_MS;
    for (;;) {
      const connected = this.#parts.traffic.connected(this.#parts.nodes);
      if (connected.length === 0 || realTimers.monotonic() > deadlineMs) return connected;
      await realSleep(UNTIL_INTERVAL_MS);
    }
  }

  async createTopic(name: string, options: api.TopicOptions = {}): Promise<void> {
    await keepingAlive(this.#parts.reader.createTopics([[name, options]]));
  }

  records(topic: string, { partition }: api.RecordsOptions = {}): Promise<api.StoredRecord[]> {
    return keepingAlive(this.#parts.reader.records(topic, partition));
  }

  groups(): Promise<api.Group[]> {
    return keepingAlive(this.#parts.reader.groups());
  }

  group(id: string): api.TestGroup {
    const describe = () => keepingAlive(this.#parts.reader.group(id));
    return { id, describe, expire: member => keepingAlive(this.#expire(id, member, describe)) };
  }

  async #expire(id: string, member: string, describe: () => Promise<api.Group | undefined>): Promise<void> {
    const members = (await describe())?.members ?? [];
    const found = members.filter(each => each.id === member || each.clientId === member);
    if (found.length === 0) {
      const known = members.map(each => `${each.clientId} (${each.id})`).join(', ');
      throw new Error(`The group "${id}" has no member "${member}". Its members: ${known || 'none'}`);
    }
    for (const each of found) {
      for (const { broker } of this.#parts.nodes) if (await broker?.endSession(id, each.id)) break;
    }
  }

  requests(filter: api.RequestFilter = {}): api.ClientRequest[] {
    return this.#parts.traffic.requests(filter);
  }

  log(): api.LogLine[] {
    return this.#parts.log.lines;
  }

  async until(
    condition: () => unknown,
    { timeout = UNTIL_TIMEOUT_MS, what = 'The condition' }: api.UntilOptions = {},
  ): Promise<void> {
    const timeoutMs = milliseconds(timeout);
    const deadlineMs = realTimers.monotonic() + timeoutMs;
    while (!(await condition())) {
      if (realTimers.monotonic() > deadlineMs) {
        throw new Error(`${what} did not hold within ${timeoutMs} ms${this.#parts.log.troubles}`);
      }
      await realSleep(UNTIL_INTERVAL_MS);
    }
  }

  leader(topic: string, partition = 0): TestBroker | undefined {
    const id = this.#image?.topics.byName(topic)?.partitions[partition]?.leader;
    return this.brokers.find(broker => broker.id === id);
  }

  /** The newest metadata that a running node has. */
  get #image(): MetadataImage | undefined {
    return newestImage(this.#parts.nodes);
  }

  async moveLeader(topic: string, partition: number, to: number): Promise<void> {
    await keepingAlive(this.#moveLeader(topic, partition, this.broker(to).id));
  }

  async #moveLeader(topic: string, partition: number, to: number): Promise<void> {
    const replicas = this.#image?.topics.byName(topic)?.partitions[partition]?.replicas;
    if (replicas === undefined) throw new Error(`There is no partition ${partition} of the topic "${topic}"`);
    const others = replicas.filter(replica => replica !== to);
    const wanted = [to, ...(others.length < replicas.length ? others : others.slice(0, -1))];
    const what = `Broker ${to} leads ${topic}-${partition}`;
    await this.#parts.reader.placeReplicas({ topic, partition: asPartitionIndex(partition) }, wanted);
    await this.until(
      async () => {
        const found = this.#image?.topics.byName(topic)?.partitions[partition];
        if (found?.leader === to) return true;
        if (found?.isr.includes(asNodeId(to))) await this.#parts.reader.elect(topic, partition);
        return false;
      },
      { what, timeout: PATIENCE_MS },
    );
  }

  fault(fault: api.Fault): api.ActiveFault {
    return this.#parts.traffic.fault(fault);
  }

  partition(...groups: readonly (readonly number[])[]): void {
    this.#parts.network.partition(...groups.map(group => group.map(id => hostOf(this.broker(id).id))));
  }

  slowLink(one: number, other: number, { delay }: api.LinkOptions): void {
    const { network } = this.#parts;
    const [left, right] = [hostOf(this.broker(one).id), hostOf(this.broker(other).id)];
    for (const link of [network.link(left, right), network.link(right, left)]) {
      link.quality = { ...link.quality, latencyMs: milliseconds(delay) };
    }
  }

  heal(): void {
    const { brokers, network, traffic } = this.#parts;
    network.heal();
    traffic.heal();
    for (const broker of brokers) broker.heal();
  }

  snapshot(): api.Snapshot {
    const { disks } = this.#parts;
    if (disks.size === 0)
      throw new Error('snapshot needs a cluster in memory: start the cluster without the option data');
    const snapshot = { takenAt: new Date(realTimers.wall()) };
    // The copies are consistent, because no node runs between them.
    this.#snapshots.set(snapshot, new Map(Array.from(disks, ([id, disk]) => [id, disk.copy()])));
    return snapshot;
  }

  restore(snapshot: api.Snapshot): Promise<void> {
    return keepingAlive(this.#restore(snapshot));
  }

  async #restore(snapshot: api.Snapshot): Promise<void> {
    const kept = this.#snapshots.get(snapshot);
    if (kept === undefined) throw new Error('The snapshot belongs to another cluster');
    const { disks, nodes, reader } = this.#parts;
    this.heal();
    for (const node of nodes) node.kill();
    for (const [id, disk] of kept) disks.set(id, disk.copy());
    reader.reset();
    await Promise.all(nodes.map(node => node.start()));
  }

  async #advance(byMs: number): Promise<void> {
    const { nodes, wallShift } = this.#parts;
    wallShift.ms += byMs;
    try {
      await Promise.all(nodes.map(node => node.broker?.runDatedTasks()));
    } finally {
      wallShift.ms -= byMs;
    }
  }
}

/** The newest metadata that a running node has. */
export function newestImage(nodes: readonly TestNode[]): MetadataImage | undefined {
  let newest: MetadataImage | undefined;
  for (const { broker } of nodes) {
    const image = broker?.image;
    if (image !== undefined && (newest === undefined || image.lastOffset > newest.lastOffset)) newest = image;
  }
  return newest;
}
