import { setTimeout as sleep } from 'node:timers/promises';
import {
  createClient,
  createTopic,
  deleteTopic,
  leadersOf,
  untilLeadersAnswer,
} from '../../../harness/own_client.ts';
import { Produce } from '../../../src/messages/00_produce.ts';
import { Fetch } from '../../../src/messages/01_fetch.ts';
import type { PeerClient } from '../../../src/peers/peer_client.ts';
import { buildBatch } from '../../../src/records/build_batch.ts';
import type { BenchCluster } from '../clusters/bench_cluster.ts';
import type { LoadTarget } from '../clusters/load.ts';
import { expectNoError, okay } from '../clusters/own_load.ts';
import type { Phase } from './phases.ts';

/*
 * Work that is wide rather than large: many partitions with few records, many clients that wait. Prepared requests
 * over this project's own codec, whoever else makes the load.
 */

const TIMEOUT_MS = 60_000;
const SMALL_SECONDS = 5;
const IDLE_SECONDS = 10;
const RECORD_BYTES = 200;
const LONG_POLL_MS = 500;
const SETTLE_MS = 5_000;

const SMALL = { partitions: 100, producers: 1_000 };
const IDLE = { consumers: 1_000, partitions: 10 };
/** The most partitions of a topic: Kafka's controller creates about 10,000 with one request. */
const TOPIC_PARTITIONS = 2_000;

/** @param partitions the number of partitions of the phase "many partitions" */
export function makeWidePhases(partitions: number): Phase[] {
  return [smallBatches, idleConsumers, manyPartitions(partitions)];
}

const smallBatches: Phase = {
  name: 'small batches',
  async run({ bootstrap, topic }, cluster, note) {
    const name = `${topic}-small`;
    const { replicationFactor } = cluster;
    await createTopic(bootstrap, name, { partitions: SMALL.partitions, replicationFactor });
    await untilLeadersAnswer();
    const target = { bootstrap, topic: name };
    const clients = await connect(cluster, name, SMALL.producers);
    // The first run compiles the code, so it is not measured.
    await produceSmall(target, clients, SMALL_SECONDS);
    const before = cluster.cost();
    const records = await produceSmall(target, clients, SMALL_SECONDS);
    const used = cluster.cost().cpuSeconds - before.cpuSeconds;
    for (const client of clients) client.close();
    const what = `batches of one record, ${SMALL.producers} producers, ${SMALL.partitions} partitions, acks=all`;
    note({ what: `${what}: brokers' CPU`, unit: 'µs' }, (used / records) * 1e6);
    note({ what: `${what}: rate`, unit: '1/s' }, records / SMALL_SECONDS);
    await deleteTopic(bootstrap[0]!, name);
  },
};

/** Connects clients one after the other, since Kafka's queue of new connections holds only 50. */
async function connect({ bootstrap }: BenchCluster, topic: string, count: number): Promise<PeerClient[]> {
  const clients = Array.from({ length: count }, () => createClient());
  for (const client of clients) for (const endpoint of bootstrap) await leadersOf(client, endpoint, topic);
  return clients;
}

/** Producers that send a record to any partition, and the next when it is acknowledged; returns how many. */
async function produceSmall(
  { bootstrap, topic }: LoadTarget,
  clients: readonly PeerClient[],
  seconds: number,
): Promise<number> {
  const { topicId, leaders } = await leadersOf(clients[0]!, bootstrap[0]!, topic);
  const value = Buffer.alloc(RECORD_BYTES, 'x');
  const { buffer } = buildBatch([{ timestamp: BigInt(Date.now()), key: null, value }]);
  const endMs = performance.now() + 1e3 * seconds;
  let records = 0;
  const work = clients.map(async client => {
    while (performance.now() < endMs) {
      const { partition, endpoint } = leaders[Math.floor(Math.random() * leaders.length)]!;
      const partitionData = [{ index: partition, records: [buffer] }];
      const request = {
        acks: -1,
        timeoutMs: TIMEOUT_MS,
        topicData: [{ name: topic, topicId, partitionData }],
      };
      const response = okay(await client.send(endpoint, Produce, request, { timeoutMs: TIMEOUT_MS }));
      expectNoError(response.responses[0]!.partitionResponses[0]!.errorCode);
      records++;
    }
  });
  await Promise.all(work);
  return records;
}

const idleConsumers: Phase = {
  name: 'idle consumers',
  async run({ bootstrap, topic }, cluster, note) {
    const name = `${topic}-idle`;
    const { replicationFactor } = cluster;
    await createTopic(bootstrap, name, { partitions: IDLE.partitions, replicationFactor });
    const clients = await connect(cluster, name, IDLE.consumers);
    const waiting = await waitForRecords({ bootstrap, topic: name }, clients);
    await sleep(2e3);
    const before = cluster.cost();
    await sleep(IDLE_SECONDS * 1e3);
    const after = cluster.cost();
    const used = (after.cpuSeconds - before.cpuSeconds) / IDLE_SECONDS;
    const what = `${IDLE.consumers} consumers of ${IDLE.partitions} partitions that wait`;
    note({ what: `${what}: brokers' CPU`, unit: '% of a core' }, 100 * used);
    await waiting.stop();
    await deleteTopic(bootstrap[0]!, name);
  },
};

/** Consumers, each with its own connection and fetch session, of a topic in which nothing happens. */
async function waitForRecords(
  { bootstrap, topic }: LoadTarget,
  clients: readonly PeerClient[],
): Promise<{ stop(): Promise<void> }> {
  let isOver = false;
  const { topicId, leaders } = await leadersOf(clients[0]!, bootstrap[0]!, topic);
  const { endpoint } = leaders[0]!;
  const led = leaders.filter(leader => leader.endpoint === endpoint);
  const partitions = led.map(({ partition }) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 2 ** 20 }));
  const work = clients.map(async client => {
    let session = { sessionId: 0, sessionEpoch: 0 };
    while (!isOver) {
      const request = {
        ...session,
        maxWaitMs: LONG_POLL_MS,
        minBytes: 1,
        topics: session.sessionEpoch === 0 ? [{ topic, topicId, partitions }] : [],
        forgottenTopicsData: [],
      };
      const response = okay(await client.send(endpoint, Fetch, request, { timeoutMs: TIMEOUT_MS }));
      expectNoError(response.errorCode);
      const { sessionId } = response;
      session = { sessionId, sessionEpoch: sessionId === 0 ? 0 : session.sessionEpoch + 1 };
    }
    client.close();
  });
  return {
    async stop() {
      isOver = true;
      await Promise.all(work);
    },
  };
}

/** Kills a broker. Returns the seconds until clients are told of other leaders for all partitions of the topics. */
async function loseBroker(cluster: BenchCluster, topics: ReadonlyMap<string, number>): Promise<number> {
  const [asked, victim] = cluster.bootstrap;
  const client = createClient();
  const hasMoved = async ([name, partitions]: readonly [string, number]) => {
    const { leaders } = await leadersOf(client, asked!, name);
    return leaders.length === partitions && leaders.every(({ endpoint }) => endpoint.port !== victim!.port);
  };
  try {
    // The connection is there when it matters.
    await hasMoved([...topics][0]!);
    const startedMs = performance.now();
    cluster.nodes[1]!.signal('SIGKILL');
    for (const topic of topics) while (!(await hasMoved(topic))) await sleep(10);
    return (performance.now() - startedMs) / 1e3;
  } finally {
    client.close();
  }
}

function manyPartitions(partitions: number): Phase {
  return {
    name: 'many partitions',
    async run({ bootstrap, topic }, cluster, note) {
      const what = `${partitions} partitions`;
      const { replicationFactor, nodeCount } = cluster;
      const topics = new Map<string, number>();
      const { cpuSeconds } = cluster.cost();
      const startedMs = performance.now();
      for (let left = partitions; left > 0; left -= TOPIC_PARTITIONS) {
        const name = `${topic}-many-${topics.size}`;
        topics.set(name, Math.min(left, TOPIC_PARTITIONS));
        await createTopic(bootstrap, name, { partitions: topics.get(name)!, replicationFactor });
      }
      note({ what: `${what}: made in`, unit: 's' }, (performance.now() - startedMs) / 1e3);
      note({ what: `${what}: brokers' CPU for that`, unit: 's' }, cluster.cost().cpuSeconds - cpuSeconds);
      await sleep(SETTLE_MS);
      const idle = cluster.cost();
      await sleep(IDLE_SECONDS * 1e3);
      const after = cluster.cost();
      note({ what: `${what}: memory when idle, a node`, unit: 'MB' }, after.residentMb / nodeCount);
      const used = (after.cpuSeconds - idle.cpuSeconds) / IDLE_SECONDS;
      note({ what: `${what}: brokers' CPU when idle`, unit: '% of a core' }, 100 * used);
      if (nodeCount >= 3) {
        const seconds = await loseBroker(cluster, topics);
        note({ what: `${what}: a broker is killed, others lead all that it led after`, unit: 's' }, seconds);
      }
      const readySeconds = await cluster.restart();
      note({ what: `${what}: ready after the command`, unit: 's' }, readySeconds);
    },
  };
}
