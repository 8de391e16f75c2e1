/* Runs one bad day on a new cluster, and notes what a producer, the health API and a webhook saw. */

import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { end, killAll, start } from '../../harness/children.ts';
import type { Engine } from '../../harness/engines.ts';
import { clientPorts } from '../../harness/own_client.ts';
import { HOST } from '../../harness/place.ts';
import { startServing } from '../../harness/serving.ts';
import { describeQuorum } from '../../src/client/admin/cluster.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { failed, orThrow } from '../../src/model/failure.ts';
import { until } from '../until.ts';
import type { Day, Scene } from './days.ts';
import { SickCluster, type SickNode } from './sick_cluster.ts';

const TOPIC = 'steady';
/** Records before the fault: ten seconds' worth. */
const FIRST_RECORDS = 500;
const LOOK_MS = 250;

interface Setup {
  readonly engine: Engine;
  readonly folder: string;
  readonly firstPort: number;
  readonly python: string;
  readonly busyMs: number;
}

interface Delivery {
  readonly sentMs: number;
  readonly doneMs: number;
}

interface Audit {
  readonly failed: number;
  readonly lost: number;
  readonly duplicated: number;
}

/** All times count from the start of the fault. */
export interface Observed extends Audit {
  readonly repairedMs: number;
  readonly deliveries: readonly Delivery[];
  /** The first time of each state of health, and of each alert. */
  readonly health: ReadonlyMap<string, number>;
  readonly alerts: ReadonlyMap<string, number>;
  readonly exits: number;
  readonly hasMoved: boolean;
  readonly remark: string | undefined;
}

export async function observe(day: Day, setup: Setup): Promise<Observed> {
  const alerts = new Map<string, number>();
  const sink = http.createServer(async (request, response) => {
    const body = (await json(request).catch(() => ({ alerts: [] }))) as {
      alerts: { status: string; labels: { alertname: string } }[];
    };
    for (const { status, labels } of body.alerts)
      if (status === 'firing') noteFirst(alerts, labels.alertname);
    response.end();
  });
  await once(sink.listen(0, HOST), 'listening');
  const cluster = new SickCluster({
    ...day,
    ...setup,
    webhook: `http://${HOST}:${(sink.address() as AddressInfo).port}/`,
  });
  const { nodes } = cluster;
  const client = new ClusterClient({
    ports: clientPorts(),
    bootstrapServers: cluster.bootstrap,
    clientId: 'bad-days',
    timeouts: { apiTimeoutMs: 30_000 },
  });
  try {
    await cluster.format();
    await startServing(nodes, { brokers: nodes.length });
    return await watch(day, { ...setup, nodes, client, alerts });
  } finally {
    client.close();
    await cluster.stop('SIGKILL');
    killAll();
    cluster.unmount();
    sink.close();
  }
}

interface Running extends Setup {
  readonly nodes: readonly SickNode[];
  readonly client: ClusterClient;
  readonly alerts: ReadonlyMap<string, number>;
}

async function watch(day: Day, running: Running): Promise<Observed> {
  const { nodes, client } = running;
  const scene = await makeScene(running);
  const leaders = nodes.filter(node => day.victimOnlyFollows !== true || node !== scene.victim);
  await scene.create(TOPIC, [...leaders, ...leaders]);
  const producer = startClient(running, 'steady', TOPIC);
  const lines: (Delivery | Audit)[] = [];
  const ended = once(
    createInterface({ input: producer.stdout! }).on('line', line => lines.push(JSON.parse(line))),
    'close',
  );
  if (!(await until(() => lines.length >= FIRST_RECORDS, 60_000)))
    throw new Error('The producer does not start');
  const health = new Map<string, number>();
  const roles = new Set([await rolesIn(client)]);
  let isOver = false;
  const look = async () => {
    while (!isOver && !client.isClosed) {
      noteFirst(health, await healthOf(scene.witness));
      if (day.requires.includes('calm')) roles.add(await rolesIn(client));
      await sleep(LOOK_MS);
    }
  };
  const startMs = Date.now();
  const looking = look();
  const remark = await day.happen(scene);
  const repairedMs = Date.now() - startMs;
  isOver = true;
  for (const node of nodes) {
    node.place.sickness.set({});
    node.launch();
  }
  producer.stdin!.end();
  await Promise.all([ended, looking]);
  const audit = lines.find(line => 'lost' in line);
  if (audit === undefined) throw new Error('The producer has exited with an error');
  const sinceStart = (times: ReadonlyMap<string, number>) =>
    new Map([...times].map(([name, ms]) => [name, ms - startMs]));
  return {
    ...audit,
    remark,
    repairedMs,
    deliveries: lines
      .filter(line => 'sentMs' in line)
      .map(({ sentMs, doneMs }) => ({ sentMs: sentMs - startMs, doneMs: doneMs - startMs }))
      .filter(({ doneMs }) => doneMs >= 0),
    health: sinceStart(health),
    alerts: sinceStart(running.alerts),
    exits: nodes.filter(node => node.surprises.length > 0).length,
    hasMoved: roles.size > 1,
  };
}

async function makeScene(running: Running): Promise<Scene> {
  const { nodes, client, busyMs } = running;
  const { leaderId } = orThrow(await describeQuorum(client));
  const [victim, witness] = nodes.filter(({ id }) => id !== leaderId) as [SickNode, SickNode];
  return {
    controller: nodes.find(({ id }) => id === leaderId)!,
    victim,
    witness,
    client,
    busyMs,
    async create(name, leaders, own = {}) {
      const configs = { 'min.insync.replicas': '2', ...own };
      const assignments = leaders.map(leader => [...new Set([leader, ...nodes])].map(({ id }) => id));
      const topic = { name, assignments, configs, partitionCount: -1, replicationFactor: -1 };
      orThrow(orThrow(await createTopics(client, [topic]))[0]?.failure ?? (await client.waitForTopic(name)));
      await sleep(1_000);
    },
    async flood(topic, ms) {
      const child = startClient(running, 'flood', topic);
      await sleep(ms);
      await end(child, { patienceMs: 0 });
    },
  };
}

function startClient({ nodes, python }: Running, mode: 'steady' | 'flood', topic: string) {
  const bootstrap = nodes.map(({ place }) => `${HOST}:${place.port}`).join();
  return start({ file: python, args: [join(import.meta.dirname, 'clients.py'), mode, bootstrap, topic] }, [
    'pipe',
    'pipe',
    'inherit',
  ]);
}

/** A text that changes with the controller, a leader, or an in-sync set. */
async function rolesIn(client: ClusterClient): Promise<string> {
  const [quorum] = await Promise.all([describeQuorum(client), client.refreshMetadata()]);
  const partitions = client.metadata.topics
    .get(TOPIC)
    ?.partitions.map(({ leaderEpoch, isr }) => [leaderEpoch, isr.length]);
  return JSON.stringify([failed(quorum) ? quorum.message : quorum.leaderEpoch, partitions]);
}

async function healthOf({ place }: SickNode): Promise<string> {
  try {
    const response = await fetch(`http://${HOST}:${place.httpPort}/api/v1/health`, {
      signal: AbortSignal.timeout(2_000),
    });
    return ((await response.json()) as { status: string }).status;
  } catch {
    return 'no answer';
  }
}

function noteFirst(times: Map<string, number>, name: string): void {
  if (!times.has(name)) times.set(name, Date.now());
}
