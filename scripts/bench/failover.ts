/*
 * The time without acknowledgements when the leader of a partition goes, as librdkafka's producer sees it. Three nodes,
 * replication 3, acks=all; beside Apache Kafka each of them in turn.
 */

import { once } from 'node:events';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Option } from 'commander';
import { kafkaClassPath, librdkafkaPython } from '../../conformance/clients.ts';
import { start } from '../../harness/children.ts';
import { type Engine, kafkaEngine, odradekEngine, writeKafkaLogging } from '../../harness/engines.ts';
import { activeController, createClient, createTopic, leadersOf } from '../../harness/own_client.ts';
import { workshopIn } from '../../harness/toolchain.ts';
import { BenchCluster } from './clusters/bench_cluster.ts';
import { inFolder, makeFolder, progress } from './runner/in_folder.ts';
import { machineLoad } from './runner/machine.ts';
import { BESIDE_KAFKA, benchmark, KAFKA_LIBS, wholeNumber } from './runner/options.ts';
import { Report } from './runner/report.ts';

const SIGNALS = { KILL: 'SIGKILL', TERM: 'SIGTERM', STOP: 'SIGSTOP' } as const;
/** Longer than anybody needs to find another leader. */
const PATIENCE_MS = { Odradek: 6_000, Kafka: 20_000 } as const;
/** A client that waits longer for an answer would measure its own patience with a node that hangs. */
const SOCKET_TIMEOUT_MS = 1_000;

const options = benchmark('failover')
  .addOption(
    new Option('--signal <name>', 'what the leader gets: killed, stopped in order, hung for a while')
      .choices(Object.keys(SIGNALS))
      .default('KILL'),
  )
  .option('--times <n>', 'how often', wholeNumber, 10)
  .addOption(BESIDE_KAFKA)
  .addOption(KAFKA_LIBS)
  .parse()
  .opts<{ signal: keyof typeof SIGNALS; times: number; besideKafka?: true; kafkaLibs?: string }>();
const folder = makeFolder();

interface Outcome {
  readonly gapMs: number;
  readonly failed: number;
  readonly lost: number;
  readonly doubled: number;
  readonly reordered: number;
}

/** Lets the leader of a new topic go while records are produced, and brings it back. */
async function failOver(cluster: BenchCluster, python: string, topic: string) {
  const { bootstrap } = cluster;
  const configs = { 'min.insync.replicas': '2' };
  await createTopic(bootstrap, topic, { partitions: 1, replicationFactor: 3, configs });
  const client = createClient();
  const { leaders } = await leadersOf(client, bootstrap[0]!, topic);
  const controller = await activeController(client, bootstrap[0]!);
  client.close();
  const leader = cluster.nodes.find(({ place }) => place.port === leaders[0]!.endpoint.port)!;
  const wasController = leader.id === controller;
  const socketTimeoutMs = options.signal === 'STOP' ? SOCKET_TIMEOUT_MS : null;
  const order = JSON.stringify({ bootstrap: cluster.address, topic, socketTimeoutMs });
  const program = path.join(import.meta.dirname, 'failover/load.py');
  const load = start({ file: python, args: [program, order] }, ['pipe', 'pipe', 'inherit']);
  const ended = once(load, 'exit');
  let outcome: Outcome | undefined;
  for await (const text of createInterface({ input: load.stdout! })) {
    const line = JSON.parse(text) as { readonly event: string } & Outcome;
    if (line.event === 'done') outcome = line;
    if (line.event !== 'ready') continue;
    leader.signal(SIGNALS[options.signal]);
    await sleep(PATIENCE_MS[cluster.engine.name as keyof typeof PATIENCE_MS]);
    load.stdin!.write('end\n');
  }
  await ended;
  if (outcome === undefined) throw new Error(`The producer ended before it said anything: see above`);
  if (options.signal === 'STOP') leader.signal('SIGCONT');
  else {
    await leader.ended();
    await cluster.serve([leader]);
  }
  return { ...outcome, wasController };
}

async function main(): Promise<void> {
  const workshop = workshopIn(folder, progress);
  const python = await librdkafkaPython(workshop);
  const engines: Engine[] = [odradekEngine()];
  if (options.besideKafka) {
    const classPath = await kafkaClassPath(workshop, options.kafkaLibs);
    engines.push(kafkaEngine(classPath, writeKafkaLogging(folder, 'off')));
  }
  const report = new Report(engines.map(({ name }) => name));
  const clusters: BenchCluster[] = [];
  for (const engine of engines) {
    progress(`${engine.name} starts three nodes`);
    clusters.push(await BenchCluster.start(engine, 3, { folder: path.join(folder, engine.name) }));
  }
  let wrong = 0;
  for (let time = 1; time <= options.times; time++) {
    for (const cluster of clusters) {
      const { wasController, gapMs, ...found } = await failOver(cluster, python, `failover-${time}`);
      const { name } = cluster.engine;
      const { failed, lost, doubled, reordered } = found;
      wrong += failed + lost + doubled + reordered;
      progress(
        `${name} ${time} of ${options.times}: ${Math.round(gapMs)} ms${wasController ? ', the active controller too' : ''}; ${failed} failed, ${lost} lost, ${doubled} doubled, ${reordered} reordered`,
      );
      const what = `the leader gets SIG${options.signal}: longest time without an acknowledgement`;
      report.note(name, { what, unit: 'ms' }, gapMs);
      const other = wasController ? 'and is the active controller' : 'and is not the active controller';
      report.note(name, { what: `${what}, ${other}`, unit: 'ms' }, gapMs);
    }
  }
  await Promise.all(clusters.map(cluster => cluster.stop()));
  console.log(
    `\n${options.times} times, medians (least–most); Node ${process.version}; load ${machineLoad()} at the end.`,
  );
  console.log(`Records that failed, were lost, doubled or reordered: ${wrong}.\n\n${report.table()}`);
  if (wrong > 0) process.exitCode = 1;
}

await inFolder(folder, main);
