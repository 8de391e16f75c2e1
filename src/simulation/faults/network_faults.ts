import type { SimulatedLink } from '../simulated_link.ts';
import { BROKER_PORT, type World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import type { Fault, FaultContext } from './fault_context.ts';
import type { FaultKind } from './fault_kinds.ts';

const NETWORK_MS = 10_000;
const LATE_MS = 200;
/** A round trip takes twice as long, which is too short to lose a session. */
const CRAWLING_MS = 400;
const MTU_BYTES = 1_400;

/** Changes links. @returns the function that undoes it */
type LinkTrouble = (world: World, node: WorldNode) => () => void;

/** Troubles between one node and the others, which clients and heartbeats don't notice. */
export const LINK_TROUBLES = {
  'crawling link': (world, node) =>
    degrade([...linksOf(world, node, 'in'), ...linksOf(world, node, 'out')], { latencyMs: CRAWLING_MS }),
  'closed port': (world, node) =>
    change(linksOf(world, node, 'in'), { closedPort: BROKER_PORT }, { closedPort: undefined }),
  'large packets lost': (world, node) =>
    change(linksOf(world, node, 'out'), { maxPacketBytes: MTU_BYTES }, { maxPacketBytes: Infinity }),
  'names fail': ({ nodes }) =>
    change(
      nodes.map(({ host }) => host),
      { hasNameServer: false },
      { hasNameServer: true },
    ),
} satisfies Partial<Record<FaultKind, LinkTrouble>>;

function linksOf({ network, nodes }: World, node: WorldNode, direction: 'in' | 'out'): SimulatedLink[] {
  return nodes
    .filter(other => other !== node)
    .map(({ name }) => (direction === 'in' ? network.link(name, node.name) : network.link(node.name, name)));
}

function change<T extends object>(things: readonly T[], broken: Partial<T>, sound: Partial<T>): () => void {
  for (const thing of things) Object.assign(thing, broken);
  return () => {
    for (const thing of things) Object.assign(thing, sound);
  };
}

function degrade(links: readonly SimulatedLink[], worse: Partial<SimulatedLink['quality']>): () => void {
  const before = links.map(({ quality }) => quality);
  for (const link of links) link.quality = { ...link.quality, ...worse };
  return () => {
    for (const [index, link] of links.entries()) link.quality = before[index]!;
  };
}

/** @param otherHosts the hosts of clients and of other sites, which partitions may cut off as well */
export function networkFaults({ later, note, random, world }: FaultContext, otherHosts: readonly string[]) {
  const { network } = world;
  const namesOf = (nodes: readonly WorldNode[]) => nodes.map(({ name }) => name);
  const allHosts = () => [...namesOf(world.nodes), ...otherHosts];

  const lasts = (kind: FaultKind, fields: Readonly<Record<string, unknown>>, end: () => void): true => {
    later(NETWORK_MS, () => {
      note(`${kind} ends`, fields);
      end();
    });
    return note(kind, fields);
  };

  const block = (kind: FaultKind, from: readonly string[], to: readonly string[]): boolean => {
    if (from.length === 0 || to.length === 0) return false;
    const links = from.flatMap(one =>
      to.flatMap(other => [
        network.link(one, other),
        ...(kind === 'one-way partition' ? [] : [network.link(other, one)]),
      ]),
    );
    return lasts(kind, { from, to }, change(links, { isBlocked: true }, { isBlocked: false }));
  };

  const worsen = (kind: FaultKind, worse: Partial<SimulatedLink['quality']>): true => {
    const host = random.pick(allHosts());
    const links = allHosts()
      .filter(other => other !== host)
      .flatMap(other => [network.link(host, other), network.link(other, host)]);
    return lasts(kind, { host, ...worse }, degrade(links, worse));
  };

  const stall =
    (kind: FaultKind, withinMs: number, share: number): Fault =>
    ({ id, process }) => {
      if (process === undefined) return false;
      const forMs = withinMs * random.fraction();
      process.sockets.stallConnections(world.time.nowMs + forMs, () => random.chance(share));
      return note(kind, { node: id, forMs });
    };

  const trouble =
    (kind: keyof typeof LINK_TROUBLES): Fault =>
    node =>
      world.nodes.length > 1 && lasts(kind, { node: node.id }, LINK_TROUBLES[kind](world, node));

  return {
    partition: () => {
      const left = allHosts().filter(() => random.chance(0.5));
      const right = allHosts().filter(host => !left.includes(host));
      return block('partition', left, right);
    },
    'one-way partition': node => {
      const others = namesOf(world.nodes.filter(other => other !== node && random.chance(0.7)));
      const isDeaf = random.chance(0.5);
      return block('one-way partition', isDeaf ? others : [node.name], isDeaf ? [node.name] : others);
    },
    'controllers cut off': () =>
      block(
        'controllers cut off',
        namesOf(world.controllers),
        namesOf(world.nodes.filter(({ id }) => !world.isController(id))),
      ),
    loss: () => worsen('loss', { loss: 0.3 * random.fraction() }),
    'slow links': () =>
      worsen('slow links', {
        latencyMs: 200 * random.fraction(),
        jitterMs: 100 * random.fraction(),
        bytesPerMs: 10 + 1_000 * random.fraction(),
      }),
    'crawling link': trouble('crawling link'),
    'closed port': trouble('closed port'),
    'large packets lost': trouble('large packets lost'),
    'names fail': trouble('names fail'),
    resets: ({ id, process }) => {
      process?.sockets.resetConnections();
      return process !== undefined && note('resets', { node: id });
    },
    'stalled connections': stall('stalled connections', NETWORK_MS, 0.5),
    'late packets': stall('late packets', LATE_MS, 0.2),
  } satisfies Partial<Record<FaultKind, Fault>>;
}
