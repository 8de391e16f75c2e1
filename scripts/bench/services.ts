/*
 * The longest time from a send to its processing that a service sees in each fault. A service is a producer and a group
 * of two consumers, with the defaults of its client or with the settings of examples/client-settings. All services run
 * at once on three nodes. Fails if, with Odradek, a record is lost, a service stops, or a client gives up in a rolling
 * restart.
 */
import { cpSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Option } from 'commander';
import { kafkaClassPath } from '../../conformance/clients.ts';
import type { Command } from '../../harness/children.ts';
import { type Engine, kafkaEngine, odradekEngine, writeKafkaLogging } from '../../harness/engines.ts';
import { alterConfig, createTopic } from '../../harness/own_client.ts';
import { workshopIn } from '../../harness/toolchain.ts';
import { partitionOf } from '../../src/coordinator/partition_of.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { BenchCluster } from './clusters/bench_cluster.ts';
import { inFolder, makeFolder, progress } from './runner/in_folder.ts';
import { describeMachine } from './runner/machine.ts';
import { benchmark, KAFKA_LIBS, PROGRAM } from './runner/options.ts';
import { tableRow } from './runner/table.ts';
import { CLIENTS, type Client } from './services/clients.ts';
import { FAULTS, type Fault } from './services/faults.ts';
import { type Feeling, PARTITIONS, QUIET_TOPIC, Service } from './services/service.ts';
import { PATIENCE_MS, Stage } from './services/stage.ts';

const OFFSETS_PARTITIONS = 50;
/** The groups of services with tested settings have it, as the manual advises. */
const GROUP_SETTINGS = { 'disconnect.timeout.ms': '2000' };

const choice = (flags: string, text: string, names: readonly string[]) =>
  new Option(flags, text).choices(names).default(names, 'all');
const options = benchmark('services')
  .addOption(choice('--clients <names...>', 'the clients', Object.keys(CLIENTS)))
  .addOption(choice('--settings <kinds...>', "the clients' settings", ['defaults', 'tested']))
  .addOption(choice('--faults <names...>', 'the faults', Object.keys(FAULTS)))
  .option('--logs <dir>', 'keeps the logs of nodes and clients there')
  .addOption(
    choice('--engines <names...>', 'the brokers', ['odradek', 'kafka']).default(['odradek'], 'odradek'),
  )
  .addOption(KAFKA_LIBS)
  .addOption(PROGRAM)
  .parse()
  .opts<
    Record<'clients' | 'engines' | 'settings' | 'faults', string[]> & {
      kafkaLibs?: string;
      program?: string;
      logs?: string;
    }
  >();
const faults = options.faults.map(name => FAULTS[name]!);
const folder = makeFolder();

interface Outcome extends Feeling {
  /** Whether it did not recover while the fault lasted. */
  readonly isLate: boolean;
  /** Whether it did not recover afterwards either, and had to be restarted. */
  readonly isStopped: boolean;
}

/** A name whose group is in the first partition of the offsets. */
function groupFor(topic: string): string {
  for (let number = 0; ; number++)
    if (partitionOf(`${topic}-${number}`, OFFSETS_PARTITIONS) === 0) return `${topic}-${number}`;
}

async function setStage(engine: Engine, commands: ReadonlyMap<string, Command>): Promise<Stage> {
  const settings = [
    'group.initial.rebalance.delay.ms=3000',
    `offsets.topic.num.partitions=${OFFSETS_PARTITIONS}`,
  ];
  const cluster = await BenchCluster.start(engine, 3, { folder: path.join(folder, engine.name), settings });
  await createTopic(cluster.bootstrap, QUIET_TOPIC, { partitions: PARTITIONS, replicationFactor: 3 });
  const services: Service[] = [];
  for (const [name, command] of commands) {
    for (const kind of options.settings) {
      const [topic, isTuned] = [`${name}-${kind}`, kind === 'tested'];
      const group = groupFor(topic);
      await createTopic(cluster.bootstrap, topic, { partitions: PARTITIONS, replicationFactor: 3 });
      if (isTuned && engine.name === 'Odradek')
        await alterConfig(
          cluster.bootstrap[0]!,
          { type: ConfigResourceType.GROUP, name: group },
          GROUP_SETTINGS,
        );
      const client: Client = CLIENTS[name]!;
      const place = {
        bootstrap: cluster.address,
        folder: cluster.folder,
        topic,
        group,
        idleGroup: groupFor(`${topic}-idle`),
      };
      services.push(new Service({ client, command, isTuned, ...place }));
      services.at(-1)!.start();
      await sleep(1_000);
    }
  }
  return new Stage(cluster, services);
}

/** The outcome for each service. It includes the node's return, and the election of the preferred leaders. */
async function suffer(stage: Stage, fault: Fault): Promise<Outcome[]> {
  const nodes = await stage.cast();
  const unready = await stage.recovery(2);
  if (unready.length > 0)
    throw new Error(
      `These services don't keep up before the fault: ${unready.map(each => `${each.title} (${each.backlog})`).join(', ')}`,
    );
  // Losses since the last fault count for this one, so that none goes unreported.
  const lostBefore = stage.services.map(service => service.takeFeeling().lost);
  progress(`${new Date().toISOString()} ${stage.cluster.engine.name}: ${fault.title}`);
  const late = await fault.run(stage, nodes);
  await stage.balance();
  const stopped = await stage.recovery(2);
  return stage.services.map((service, at) => {
    const [isLate, isStopped] = [late.includes(service), stopped.includes(service)];
    const outcome = { ...service.takeFeeling(), isLate, isStopped };
    outcome.lost.push(...lostBefore[at]!);
    if (fault.isPlanned) outcome.crashes.push(...outcome.idleCrashes);
    progress(`  ${service.title}: ${cellOf(outcome)}; ${detailsOf(outcome)}`);
    if (isStopped) service.restart();
    return outcome;
  });
}

const seconds = (ms: number): string => (ms / 1_000).toFixed(ms < 9_950 ? 1 : 0);

function cellOf({ crashes, isLate, isStopped, longestMs, lost }: Outcome): string {
  const time = isStopped ? 'stops' : isLate ? `> ${seconds(PATIENCE_MS)}` : seconds(longestMs);
  return `${time}${crashes.length > 0 ? '†' : ''}${lost.length > 0 ? `, ${lost.length} lost` : ''}`;
}

function detailsOf({ crashes, failures, longestSendMs, lost, repeats }: Outcome): string {
  const troubles = [
    ...crashes,
    ...failures.map(each => `send: ${each}`),
    ...lost.map(each => `lost ${each}`),
  ];
  return [
    `longest send ${seconds(longestSendMs)} s, ${repeats} repeated`,
    ...[...new Set(troubles)].slice(0, 4),
  ].join('; ');
}

function isAcceptable(
  { crashes, isLate, isStopped, lost }: Outcome,
  fault: Fault,
  service: Service,
): boolean {
  const { client, isTuned } = service.options;
  if (isStopped || (isLate && isTuned) || (fault.isPlanned === true && crashes.length > 0)) return false;
  return lost.length === 0 || (!isTuned && client.losesByDefault === true);
}

/** @returns whether the engine kept its promises */
async function measure(engine: Engine, commands: ReadonlyMap<string, Command>): Promise<boolean> {
  const stage = await setStage(engine, commands);
  const columns: Outcome[][] = [];
  try {
    for (const fault of faults) columns.push(await suffer(stage, fault));
  } finally {
    await stage.close();
    stage.cluster.removeData();
    if (options.logs !== undefined) cpSync(folder, options.logs, { recursive: true });
  }
  console.log(`\n${tableRow([engine.name, ...faults.map(({ title }) => title)])}`);
  console.log(tableRow(['---', ...faults.map(() => '--:')]));
  for (const [row, { title }] of stage.services.entries())
    console.log(tableRow([title, ...columns.map(column => cellOf(column[row]!))]));
  for (const surprise of stage.cluster.surprises) progress(surprise);
  const isKept = (column: readonly Outcome[], at: number) =>
    column.every((outcome, row) => isAcceptable(outcome, faults[at]!, stage.services[row]!));
  return stage.cluster.surprises.length === 0 && columns.every(isKept);
}

await inFolder(folder, async () => {
  const workshop = workshopIn(folder, progress);
  const commands = new Map<string, Command>();
  for (const name of options.clients) commands.set(name, await CLIENTS[name]!.prepare(workshop));
  const isKept =
    !options.engines.includes('odradek') || (await measure(odradekEngine(options.program), commands));
  if (options.engines.includes('kafka')) {
    const classPath = await kafkaClassPath(workshop, options.kafkaLibs);
    await measure(kafkaEngine(classPath, writeKafkaLogging(folder, 'warn')), commands);
  }
  console.log(`\nSeconds. †: a client gave up, and was started again. ${describeMachine()}`);
  if (!isKept)
    throw new Error('With Odradek, a record was lost, a service stopped, or a restart crashed a client');
});
