import path from 'node:path';
import { NodeRandom } from '../io/node_random.ts';
import { keepingAlive, realSleep } from '../io/real_timers.ts';
import { SchemaProcess } from '../schema/schema_process.ts';
import { SimulatedDisk } from '../simulation/simulated_disk.ts';
import { SimulatedNetwork } from '../simulation/simulated_network.ts';
import type * as api from './api.ts';
import { ClientTraffic } from './client_traffic.ts';
import { ClusterLog } from './cluster_log.ts';
import { ClusterReader } from './cluster_reader.ts';
import { FolderMount } from './folder_mount.ts';
import { ConsoleServer } from './helpers/console_server.ts';
import { Lifetime } from './helpers/lifetime.ts';
import { topicEntries, warnOfUnknownKeys } from './helpers/options.ts';
import { TestSchemas } from './helpers/test_schemas.ts';
import { LiveClock, type WallShift } from './live_clock.ts';
import { LiveTime } from './live_time.ts';
import { type ClusterShape, FOLDER_IN_MEMORY, hostOf, NODE_PORT, nodeSettings } from './node_settings.ts';
import { type MemoryDisk, TestBroker } from './test_broker.ts';
import { newestImage, TestCluster } from './test_cluster.ts';
import { type NodeMount, TestNode } from './test_node.ts';

const MOST_BROKERS = 9;
/** The host name of the cluster's own client. */
const TEST_HOST = 'test';
/** Maximum time in which the other nodes notice that a broker is gone. */
const NOTICE_MS = 20_000;
const NOTICE_INTERVAL_MS = 5;

/** Links between nodes have no latency unless the test adds some. */
const LINK = { latencyMs: 0, jitterMs: 0, bytesPerMs: Infinity, loss: 0 };

/** Starts a cluster in this process. Resolves when it serves clients. */
export function startCluster(options: api.ClusterOptions = {}): Promise<api.Cluster> {
  return startTestCluster(options);
}

/** As {@link startCluster}, with the methods that are not public. */
export async function startTestCluster(options: api.ClusterOptions): Promise<TestCluster> {
  const { brokers = 1, port = 0, topics = {} } = options;
  if (!Number.isInteger(brokers) || brokers < 1 || brokers > MOST_BROKERS) {
    throw new RangeError(`brokers is ${brokers}: use a number from 1 to ${MOST_BROKERS}`);
  }
  if (!Number.isInteger(port) || port < 0 || port + brokers > 65_536) {
    throw new RangeError(`port is ${port}: use a number up to 65535`);
  }
  warnOfUnknownKeys('startCluster', options, [
    'brokers',
    'topics',
    'settings',
    'port',
    'data',
    'log',
    'versions',
    'users',
    'clock',
    'acls',
    'tls',
    'console',
    'schemaRegistry',
  ]);
  if (options.clock !== undefined && options.clock !== 'cumulative') {
    throw new TypeError(`clock is "${options.clock}": use 'cumulative', or leave it out`);
  }
  if (options.acls !== undefined && (options.users === undefined || !Array.isArray(options.acls))) {
    throw new TypeError('acls must be a list, and needs the option users');
  }
  if (options.tls && !(options.tls.key && options.tls.cert)) {
    throw new TypeError('tls needs { key, cert } in PEM, for the address 127.0.0.1');
  }
  const entries = topicEntries(topics);
  const cluster = build(brokers, options);
  try {
    await keepingAlive(cluster.start(entries));
  } catch (error) {
    await cluster.handle.stop();
    throw error;
  }
  return cluster.handle;
}

interface Built {
  readonly handle: TestCluster;
  readonly start: (topics: readonly (readonly [string, api.TopicOptions])[]) => Promise<void>;
}

function build(
  brokerCount: number,
  {
    acls,
    tls,
    console: hasConsole,
    clock: clockMode,
    data,
    log: printed,
    port: firstPort = 0,
    schemaRegistry,
    settings = {},
    users,
    versions,
  }: api.ClusterOptions,
): Built {
  const time = new LiveTime();
  const wallShift: WallShift = { ms: 0 };
  const random = new NodeRandom();
  const log = new ClusterLog(printed);
  const network = new SimulatedNetwork({ time, random, quality: LINK });
  const lifetime = new Lifetime();
  const isCumulative = clockMode === 'cumulative';
  const traffic: ClientTraffic = new ClientTraffic({
    shiftMs: () => (isCumulative ? wallShift.ms : 0),
    image: () => newestImage(nodes),
  });
  const shape = { ...shapeOf(brokerCount), settings, users, tls, hasAcls: acls !== undefined };
  const ids = [
    ...new Set([...Array.from({ length: brokerCount }, (_, index) => index + 1), ...shape.voters]),
  ];
  for (const id of ids) network.host(hostOf(id));
  const disks = new Map<number, SimulatedDisk>();
  const clock = new LiveClock(time, wallShift);
  const judge = new SchemaProcess({ clock });
  const [web, registryServer] = [new ConsoleServer(), new ConsoleServer()];
  const nodes = ids.map(id => {
    if (data === undefined) disks.set(id, new SimulatedDisk({ time, random }));
    const folder = data === undefined ? FOLDER_IN_MEMORY : path.resolve(data, `broker-${id}`);
    return new TestNode({
      id,
      port: firstPort === 0 ? 0 : firstPort + id - 1,
      time,
      wallShift,
      network,
      mount: (clock): NodeMount => disks.get(id)?.mount(clock) ?? new FolderMount(),
      logger: log.of(id),
      judge,
      settings: port => nodeSettings(id, shape, { folder: folder.replaceAll('\\', '/'), port }),
      handlers: clock => traffic.handlers(id, clock, versions),
      registryAddresses: () => registryServer.addresses,
      beforeEnd: node => traffic.stale.cutOff(traffic.connected([node], 'consumers')),
    });
  });
  const noticed = (id: number) => othersNoticed(nodes, shape, id);
  const brokers = nodes.slice(0, brokerCount).map(
    node =>
      new TestBroker(node, {
        noticed,
        lifetime,
        disk: data === undefined ? memoryDisk(() => disks.get(node.id)!) : undefined,
      }),
  );
  const reader = new ClusterReader({
    ports: { clock, random, network: network.host(TEST_HOST).open(clock), logger: log.of(0) },
    bootstrapServers: brokers.map(({ id }) => ({ host: hostOf(id), port: NODE_PORT })),
    unsettled: traffic.unsettled,
    partitionsOf: topic => newestImage(nodes)?.topics.byName(topic)?.partitions ?? [],
  });
  const handle = new TestCluster({
    web,
    registryServer,
    schemas: new TestSchemas(nodes.slice(0, brokerCount), judge, lifetime),
    brokers,
    nodes,
    time,
    wallShift,
    network,
    disks,
    traffic,
    reader,
    log,
    lifetime,
    isCumulative,
  });
  const start = async (topics: readonly (readonly [string, api.TopicOptions])[]) => {
    await Promise.all(nodes.map(node => node.start()));
    if (users !== undefined) {
      await reader.setPasswords(users);
      if (acls?.length) await reader.allow(acls);
      await haveSameMetadata(nodes);
    }
    if (hasConsole) await web.open(nodes, 'httpApp');
    if (schemaRegistry) await registryServer.open(nodes, 'registryApp');
    // A data folder may have the topics from an earlier run.
    const missing = topics.filter(([name]) => newestImage(nodes)?.topics.byName(name) === undefined);
    if (missing.length > 0) await reader.createTopics(missing);
  };
  return { handle, start };
}

/** A cluster of two brokers gets a third voter, because otherwise it could not elect a controller after losing one. */
function shapeOf(brokers: number): Pick<ClusterShape, 'brokers' | 'voters'> {
  const voters = Array.from({ length: brokers === 2 ? 3 : brokers }, (_, index) => index + 1);
  return { brokers, voters };
}

/** @param disk the current disk; a restored snapshot replaces it */
function memoryDisk(disk: () => SimulatedDisk): MemoryDisk {
  const state = { isFull: false, isFailing: false, delayMs: 0 };
  const change = (changed: Partial<typeof state>): void => {
    const { delayMs, isFailing, isFull } = Object.assign(state, changed);
    disk().faults = ({ kind }) => {
      if (kind === 'write' && isFull) return { code: 'ENOSPC' };
      if (kind === 'sync' && isFailing) return { code: 'EIO' };
      return delayMs > 0 ? { delayMs } : undefined;
    };
  };
  return {
    fill: isFull => change({ isFull }),
    failSyncs: isFailing => change({ isFailing }),
    slow: delayMs => change({ delayMs }),
  };
}

/** Waits until all nodes know what one of them knows now: a client may log in to any. */
async function haveSameMetadata(nodes: readonly TestNode[]): Promise<void> {
  const newest = newestImage(nodes)!.lastOffset;
  while (nodes.some(({ broker }) => broker!.image.lastOffset < newest)) await realSleep(1);
}

/** Waits until the broker is fenced or runs again. Returns at once if the running nodes have no majority. */
async function othersNoticed(
  nodes: readonly TestNode[],
  { voters }: ClusterShape,
  id: number,
): Promise<void> {
  for (let waitedMs = 0; waitedMs < NOTICE_MS; waitedMs += NOTICE_INTERVAL_MS) {
    const running = nodes.filter(({ isRunning }) => isRunning);
    if (running.some(node => node.id === id)) return;
    if (2 * running.filter(node => voters.includes(node.id)).length <= voters.length) return;
    const known = [...(newestImage(running)?.cluster.brokers.values() ?? [])];
    if (known.some(broker => broker.id === id && broker.fenced)) return;
    await realSleep(NOTICE_INTERVAL_MS);
  }
}
