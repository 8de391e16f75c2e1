/*
 * The schema registry on three nodes with 10,000 schemas: registrations, lookups, a start and memory. Then the CPU time of
 * validation at the broker. Needs Linux.
 */
import fs from 'node:fs';
import http from 'node:http';
import kafkajs from 'kafkajs';
import { Cluster } from '../../harness/cluster.ts';
import { odradekEngine } from '../../harness/engines.ts';
import { freePlaces, replicationSettings } from '../../harness/place.ts';
import { inFolder, makeFolder, progress } from './runner/in_folder.ts';
import { describeMachine } from './runner/machine.ts';
import { benchmark, wholeNumber } from './runner/options.ts';
import { median, quantile } from './runner/statistics.ts';

const { schemas } = benchmark('registry')
  .option('--schemas <n>', 'the number of schemas', wholeNumber, 10_000)
  .parse()
  .opts<{ schemas: number }>();

const TIMED = 300;
const ROUNDS = 40;
const WARM_UP_ROUNDS = 10;
const folder = makeFolder();
const places = await freePlaces(3, 'registry');
const cluster = new Cluster({
  engine: odradekEngine(),
  folder,
  places,
  settings: ({ host, registry }) => [
    ...replicationSettings(3),
    'http.listeners=',
    `schema.registry.listeners=http://${host}:${registry}`,
  ],
});
const agent = new http.Agent({ keepAlive: true });
const node = cluster.nodes[2]!;

function ask(path: string, body?: object): Promise<number> {
  const { host, registry: port } = node.place;
  return new Promise((resolve, reject) => {
    const request = http.request({ host, port, path, agent, method: body ? 'POST' : 'GET' }, response =>
      response.resume().on('end', () => resolve(response.statusCode!)),
    );
    request.on('error', reject).end(body && JSON.stringify(body));
  });
}

/** About 1 KB. */
function schemaOf(number: number): string {
  const fields = Array.from({ length: 16 }, (_, at) => ({
    name: `field_${number}_${at}`,
    type: ['null', 'string'],
    default: null,
  }));
  return JSON.stringify({ type: 'record', name: 'Event', fields });
}

async function timed(count: number, request: (at: number) => Promise<number>): Promise<string> {
  const times: number[] = [];
  for (let at = 0; at < count; at++) {
    const startedMs = performance.now();
    const status = await request(at);
    if (status !== 200) throw new Error(`The registry answers with ${status}`);
    times.push(performance.now() - startedMs);
  }
  return `p50 ${median(times)!.toFixed(2)} ms, p99 ${quantile(times, 0.99).toFixed(1)} ms`;
}

/** The time until the registry answers after a restart, and the memory then. */
async function restart(): Promise<{ readonly ms: number; readonly megabytes: number }> {
  await node.end('SIGTERM');
  const startedMs = performance.now();
  await node.start();
  while ((await ask('/schemas/ids/1').catch(() => 0)) !== 200);
  const ms = Math.round(performance.now() - startedMs);
  const kilobytes = /VmRSS:\s*(\d+)/.exec(fs.readFileSync(`/proc/${node.pid}/status`, 'utf8'))![1];
  return { ms, megabytes: Math.round(Number(kilobytes) / 1024) };
}

/** Fills `_schemas` as another registry would have, which is quicker than registering. */
async function fill(producer: kafkajs.Producer): Promise<void> {
  for (let first = 2; first <= schemas; first += 200) {
    const messages = Array.from({ length: Math.min(200, schemas - first + 1) }, (_, at) => {
      const [id, subject] = [first + at, `topic-${(first + at) >> 2}-value`];
      const version = (id % 4) + 1;
      return {
        key: JSON.stringify({ keytype: 'SCHEMA', subject, version, magic: 1 }),
        value: JSON.stringify({ subject, version, id, schema: schemaOf(id), deleted: false }),
      };
    });
    await producer.send({ topic: '_schemas', messages });
  }
}

const cpuTicks = () =>
  cluster.nodes
    .flatMap(({ pid }) =>
      fs.readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ').slice(11, 13),
    )
    .reduce((sum, ticks) => sum + Number(ticks), 0);

async function validationCost(producer: kafkajs.Producer, valueBytes: number): Promise<string> {
  const value = Buffer.alloc(valueBytes);
  value.writeInt32BE(1, 1);
  const messages = Array.from({ length: 64_000 / valueBytes }, () => ({ value }));
  const ticks = { plain: 0, checked: 0 };
  const topics: (keyof typeof ticks)[] = ['plain', 'checked'];
  for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
    // A topic pays for the background work that the one before it has left.
    for (const topic of topics.reverse()) {
      const before = cpuTicks();
      for (let batch = 0; batch < 100; batch++) await producer.send({ topic, messages });
      if (round >= 0) ticks[topic] += cpuTicks() - before;
    }
  }
  return `${Math.round((100 * ticks.checked) / ticks.plain - 100)} % more CPU time`;
}

await inFolder(folder, async () => {
  await cluster.start();
  const client = new kafkajs.Kafka({
    brokers: cluster.address.split(','),
    logLevel: kafkajs.logLevel.NOTHING,
  });
  const [admin, producer] = [
    client.admin(),
    client.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner }),
  ];
  try {
    await Promise.all([admin.connect(), producer.connect()]);
    await timed(1, () => ask('/subjects/checked-value/versions', { schema: schemaOf(1) }));
    const empty = await restart();
    progress(`storing ${schemas} schemas`);
    await fill(producer);
    const full = await restart();
    console.log(describeMachine());
    console.log(`start until the first answer: ${full.ms} ms, and ${empty.ms} ms with one schema`);
    console.log(`memory then: ${full.megabytes} MB, and ${empty.megabytes} MB with one schema`);
    console.log(`lookup by id: ${await timed(10 * TIMED, at => ask(`/schemas/ids/${1 + (at % schemas)}`))}`);
    console.log(
      `latest version: ${await timed(TIMED, () => ask('/subjects/checked-value/versions/latest'))}`,
    );
    const register = (at: number) =>
      ask(`/subjects/new-${at >> 2}/versions`, { schema: schemaOf(schemas + 1 + at) });
    console.log(`registration: ${await timed(TIMED, register)}`);
    const configEntries = [{ name: 'confluent.value.schema.validation', value: 'true' }];
    // Both topics have the same leader, since a node that was restarted is slower.
    const replicaAssignment = [{ partition: 0, replicas: [1, 2, 3] }];
    await admin.createTopics({
      topics: [
        { topic: 'plain', replicaAssignment },
        { topic: 'checked', replicaAssignment, configEntries },
      ],
    });
    for (const bytes of [1_000, 100])
      console.log(
        `validation, batches of 64 KB with values of ${bytes} bytes: ${await validationCost(producer, bytes)}`,
      );
  } finally {
    agent.destroy();
    await Promise.all([admin.disconnect(), producer.disconnect()]);
    await cluster.stop('SIGKILL');
  }
});
