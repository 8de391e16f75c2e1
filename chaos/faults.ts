/* The faults. Each begins, lasts for a while, and is repaired. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeProcess } from '../harness/node_process.ts';
import { FOREVER_MS, type Symptoms, YEAR_SECONDS } from '../harness/sickness.ts';
import type { SeededRandom } from '../src/simulation/seeded_random.ts';
import { type ChaosCluster, hostOf } from './chaos_cluster.ts';
import { until } from './until.ts';

type Machine = Pick<NodeProcess, 'id' | 'start' | 'end' | 'signal'>;

/** The needs of faults of one machine, which work without a network lab. */
export interface MachineWorld {
  readonly cluster: Pick<ChaosCluster, 'sicken'> & { readonly nodes: readonly Machine[] };
  readonly random: SeededRandom;
  /** A node that should have come back did not. */
  readonly problem: (text: string) => void;
}

export interface FaultWorld extends MachineWorld {
  readonly cluster: ChaosCluster;
  readonly topic: string;
  /** Whether all replicas are in sync, as a client saw it a moment ago. */
  readonly isInSync: () => boolean;
}

interface Fault<World = FaultWorld> {
  readonly name: string;
  /** How often it is chosen beside the others. */
  readonly weight: number;
  /** Number of processes that it kills with SIGKILL. */
  readonly kills: number;
  /** Lets it happen; resolves when it is mended. @returns what happened, in words; undefined when it could not */
  readonly run: (world: World) => Promise<string | undefined>;
}

const below = (random: SeededRandom, limit: number): number => Math.floor(random.fraction() * limit);
const between = (random: SeededRandom, low: number, high: number): number =>
  low + random.fraction() * (high - low);

function chosen<T>(random: SeededRandom, list: readonly T[], count: number): T[] {
  const rest = [...list];
  return Array.from(
    { length: Math.min(count, rest.length) },
    () => rest.splice(below(random, rest.length), 1)[0]!,
  );
}

const names = (nodes: readonly Machine[]) => nodes.map(({ id }) => `node ${id}`).join(' and ');

/** Starts nodes again. One that can't come back while others are away may come back later. */
function startAgain(nodes: readonly Machine[], { problem }: MachineWorld): void {
  for (const node of nodes) node.start().catch((error: Error) => problem(error.message));
}

/** Ends nodes in a row and starts them again after a while. */
function killing(
  name: string,
  weight: number,
  count: (world: MachineWorld) => number,
  kills: number,
): Fault<MachineWorld> {
  return {
    name,
    weight,
    kills,
    async run(world) {
      const { random, cluster } = world;
      const nodes = chosen(random, cluster.nodes, count(world));
      await Promise.all(nodes.map(node => node.end('SIGKILL')));
      const downMs = random.fraction() < 0.3 ? 0 : between(random, 0, 4000);
      await sleep(downMs);
      startAgain(nodes, world);
      return `SIGKILL of ${names(nodes)}, down for ${Math.round(downMs)} ms`;
    },
  };
}

const stopping: Fault<MachineWorld> = {
  name: 'stop',
  weight: 2,
  kills: 0,
  async run(world) {
    const nodes = chosen(world.random, world.cluster.nodes, 1);
    await Promise.all(nodes.map(node => node.end('SIGTERM')));
    startAgain(nodes, world);
    return `SIGTERM of ${names(nodes)}`;
  },
};

const hanging: Fault<MachineWorld> = {
  name: 'hang',
  weight: 2,
  kills: 0,
  async run({ random, cluster }) {
    const nodes = chosen(random, cluster.nodes, 1);
    const hungMs = between(random, 500, 6000);
    for (const node of nodes) node.signal('SIGSTOP');
    await sleep(hungMs);
    for (const node of nodes) node.signal('SIGCONT');
    return `SIGSTOP of ${names(nodes)} for ${Math.round(hungMs)} ms`;
  },
};

/** A fault of the network around one broker. */
function network(
  name: string,
  weight: number,
  make: (world: FaultWorld, host: string) => Promise<string>,
): Fault {
  return {
    name,
    weight,
    kills: 0,
    async run(world) {
      const { random, cluster } = world;
      const [node] = chosen(random, cluster.nodes, 1);
      const forMs = between(random, 1000, 6000);
      const what = await make(world, hostOf(node!.id));
      await sleep(forMs);
      await cluster.lab.heal();
      return `${what} for ${Math.round(forMs)} ms`;
    },
  };
}

const brokersOf = ({ cluster }: FaultWorld) => cluster.nodes.map(({ id }) => hostOf(id));

const isolation = network('isolate', 1, async ({ cluster: { lab } }, host) => {
  await lab.around(host, { cut: true });
  return `${host} cut off from all`;
});

const followersCut = network('cut-followers', 2, async (world, host) => {
  await world.cluster.lab.around(host, { cut: true }, brokersOf(world));
  return `${host} cut off from the other brokers, but not from clients`;
});

const oneWay = network('one-way', 2, async ({ cluster: { lab }, random }, host) => {
  const isOutward = random.fraction() < 0.5;
  for (const other of lab.hosts.filter(each => each !== host)) {
    await lab.link(isOutward ? host : other, isOutward ? other : host, { cut: true });
  }
  return isOutward ? `nothing gets out of ${host}` : `nothing gets to ${host}`;
});

const loss = network('loss', 1, async ({ cluster: { lab }, random }, host) => {
  const part = between(random, 0.05, 0.3);
  await lab.around(host, { loss: part });
  return `${Math.round(part * 100)} % of what ${host} sends and gets is lost`;
});

const delay = network('delay', 1, async ({ cluster: { lab }, random }, host) => {
  const delayMs = Math.round(between(random, 5, 100));
  await lab.around(host, { delayMs });
  return `all to and from ${host} is ${delayMs} ms late`;
});

const fullDisk: Fault = {
  name: 'full-disk',
  weight: 1,
  kills: 0,
  async run({ cluster, random }) {
    const node = cluster.nodeOnSmallDisk;
    if (node === undefined || !node.isRunning) return undefined;
    cluster.fillDisk();
    await sleep(between(random, 1000, 4000));
    cluster.emptyDisk();
    return `the disk of node ${node.id} was full`;
  },
};

async function startAndCatchUp(node: NodeProcess, world: FaultWorld, cause: string): Promise<void> {
  await node.start().catch((error: Error) => world.problem(error.message));
  if (!(await until(world.isInSync, 30_000)))
    world.problem(`node ${node.id} did not come back into sync after ${cause}`);
}

/** Only while all others have everything, and then none of them may be away: what is cut was acknowledged. */
const tornTail: Fault = {
  name: 'torn-tail',
  weight: 1,
  kills: 1,
  async run(world) {
    const { cluster, random, topic } = world;
    if (!world.isInSync()) return undefined;
    const [node] = chosen(random, cluster.nodes, 1);
    await node!.end('SIGKILL');
    const torn = cluster.tearTails(node!.id, { topic, choose: limit => below(random, limit) });
    await startAndCatchUp(node!, world, 'its logs were cut');
    return `node ${node!.id} killed, and its logs cut: ${torn.join(', ') || 'none'}`;
  },
};

/** The other nodes stay up meanwhile, since a node with damaged metadata and no peer stops. */
const flippedBit: Fault = {
  name: 'flip-metadata',
  weight: 1,
  kills: 1,
  async run(world) {
    const { cluster, random } = world;
    if (!world.isInSync()) return undefined;
    const [node] = chosen(random, cluster.nodes, 1);
    await node!.end('SIGKILL');
    cluster.damageMetadata(node!.id, random.fraction());
    await startAndCatchUp(node!, world, 'a bit of its metadata log flipped');
    return `node ${node!.id} killed, and a bit of its metadata log flipped`;
  },
};

/** Makes one machine sick, often for long enough to be demoted. */
function sickness(name: string, what: string, symptoms: Symptoms): Fault<MachineWorld> {
  return {
    name,
    weight: 0.5,
    kills: 0,
    async run({ cluster, random }) {
      const [node] = chosen(random, cluster.nodes, 1);
      const forMs = between(random, 2000, 10_000);
      cluster.sicken(node!.id, symptoms);
      await sleep(forMs);
      cluster.sicken(node!.id, {});
      return `node ${node!.id} had ${what} for ${Math.round(forMs)} ms`;
    },
  };
}

const killingOne = killing('kill', 7, () => 1, 1);
const SICK_DISKS = [
  sickness('hung-fsync', 'fsyncs that hang', { fsyncMs: FOREVER_MS }),
  sickness('slow-fsync', 'fsyncs of 0.8 s', { fsyncMs: 800 }),
  sickness('frozen', 'a frozen file system', { isFrozen: true }),
];

/** The faults of one process or its disk. */
export const MACHINE_FAULTS: readonly Fault<MachineWorld>[] = [killingOne, stopping, hanging, ...SICK_DISKS];

export const FAULTS: readonly Fault[] = [
  killingOne,
  killing('kill-two', 2, () => 2, 2),
  killing('kill-all', 1, ({ cluster }) => cluster.nodes.length, 3),
  stopping,
  hanging,
  isolation,
  followersCut,
  oneWay,
  loss,
  delay,
  fullDisk,
  tornTail,
  flippedBit,
  ...SICK_DISKS,
  sickness('clock', 'a clock that was a year ahead', { clockAheadSeconds: YEAR_SECONDS }),
];

/** One of the faults, by their weights. */
export function chooseFault<World>(random: SeededRandom, faults: readonly Fault<World>[]): Fault<World> {
  let at = random.fraction() * faults.reduce((sum, { weight }) => sum + weight, 0);
  for (const fault of faults) {
    at -= fault.weight;
    if (at < 0) return fault;
  }
  return faults.at(-1)!;
}
