import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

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
  'fsyncs of leaders hang': world => hangSyncs(world, isLedCanary),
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

/** The followers stay in sync, so only the leader can know. A new leader fares no better. */
function isLedCanary({ id, services }: WorldNode, path: string): boolean {
  const partitions = services?.metadata.image.topics.byName('canary')?.partitions ?? [];
  return partitions.some(({ leader }, index) => leader === id && path.includes(`/canary-${index}/`));
}

function hangSyncs({ nodes, time }: World, isAffected: (node: WorldNode, path: string) => boolean): void {
  const endMs = time.nowMs + HANG_MS;
  for (const node of nodes) {
    node.disk.faults = ({ kind, path }) =>
      kind === 'sync' && isAffected(node, path) ? { delayMs: Math.max(0, endMs - time.nowMs) } : undefined;
  }
}
