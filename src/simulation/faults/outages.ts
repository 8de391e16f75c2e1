import type { World } from '../world/world.ts';

const HANG_MS = 25_000;

/** Faults that stop writes and leave no trace in the metadata, because nothing can be committed or nobody can take over. */
const OUTAGES: Readonly<Record<string, (world: World) => void>> = {
  'majority dies': world => {
    for (const node of allButAFollower(world)) node.kill();
  },
  'majority freezes': world => {
    for (const node of allButAFollower(world)) node.pause();
  },
  'all links fail': ({ network, nodes }) => network.partition(...nodes.map(({ name }) => [name])),
  'all fsyncs hang': world => hangSyncs(world, () => true),
  'fsyncs of partitions hang': world => hangSyncs(world, path => !path.includes('__cluster_metadata')),
  'links between brokers fail': ({ brokers, network }) =>
    network.partition(...brokers.map(({ name }) => [name])),
};

/** Starts an outage that lasts until the world is healed. Consecutive seeds take the kinds in turn. */
export function beginOutage(world: World, seed: number): void {
  const outages = Object.entries(OUTAGES);
  const [name, begin] = outages[seed % outages.length]!;
  world.trace.note('world', name);
  begin(world);
}

function allButAFollower({ nodes }: World): World['nodes'] {
  const survivor = nodes.findLast(node => node.process?.broker.isActiveController === false);
  return nodes.filter(node => node !== survivor);
}

function hangSyncs({ nodes, time }: World, isAffected: (path: string) => boolean): void {
  const endMs = time.nowMs + HANG_MS;
  for (const { disk } of nodes) {
    disk.faults = ({ kind, path }) =>
      kind === 'sync' && isAffected(path) ? { delayMs: Math.max(0, endMs - time.nowMs) } : undefined;
  }
}
