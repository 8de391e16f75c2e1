import type { TopicPartition } from '../../client/topic_partition.ts';
import { asNodeId } from '../../model/ids.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { isCached } from '../invariants/write_caching.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

/**
 * Whether the cluster can do without the node's disk: all nodes serve and reach each other, all controllers vote and
 * have the same log, and every partition is in sync on all other replicas. Controllers are asked too, because brokers
 * that are cut off do not know which replicas have left. Losing a disk before another one is filled again could lose
 * the last copy, and no system promises anything then.
 */
export function mayLoseDisk(world: World, node: WorldNode): boolean {
  if (world.nodes.length < 3) return false;
  if (!world.nodes.every(each => each.isServing && !each.isStopping)) return false;
  // The replicas of another broker may be about to go offline.
  if (world.nodes.some(each => each !== node && each.disk.failedPath !== undefined)) return false;
  // Nodes that are cut off may be fenced before anyone notices that this one is gone. It would be in sync alone then.
  if (isAnyCutOff(world)) return false;
  const [first] = world.controllers;
  const { highWatermark } = first!.services!.quorum;
  if (highWatermark === undefined) return false;
  for (const controller of world.controllers) {
    const { logEndOffset, isVoter } = controller.services!.quorum.status;
    if (!isVoter || logEndOffset < highWatermark) return false;
  }
  if (world.isController(node.id) && world.controllers.length < 3) return false;
  let isWhole = true;
  for (const other of world.nodes) {
    other.services!.metadata.image.topics.forEachPartition(({ replicas, isr, elr }) => {
      const isNeeded = elr.length > 0 || replicas.some(id => id !== node.id && !isr.includes(id));
      if (isNeeded) isWhole = false;
    });
  }
  return isWhole;
}

interface LastCopy extends TopicPartition {
  readonly minIsr: number;
  /** Whether the topic came back from the trash. */
  readonly isUndeleted: boolean;
}

/**
 * The partitions whose last complete copy, according to the metadata, is on the node's lost disk. That happens if the
 * other replicas leave the ISR before the node is fenced. The topic with write caching elects another leader by itself.
 */
export function lostLastCopies(world: World, node: WorldNode): LastCopy[] {
  // Nodes that are cut off may not know yet that the broker has joined with its new disk.
  if (node.process?.isReady === true) return [];
  const copies = new Map<string, LastCopy>();
  for (const { services } of world.nodes) {
    if (services === undefined) continue;
    const { image } = services.metadata;
    const registered = image.cluster.brokers.get(asNodeId(node.id));
    if (registered === undefined || registered.directories.some(id => id === node.directoryId)) continue;
    image.topics.forEachPartition(({ isr, elr }, partition, { id, name: topic }) => {
      const complete = [...isr, ...elr];
      if (complete.length !== 1 || complete[0] !== node.id || isCached(topic, image)) return;
      const own = image.configs
        .of({ type: ConfigResourceType.TOPIC, name: topic })
        .get('min.insync.replicas');
      copies.set(`${topic}-${partition}`, {
        topic,
        partition,
        minIsr: Number(own ?? services.settings.minInsyncReplicas),
        isUndeleted: image.configs.trash.originOf(id) !== undefined,
      });
    });
  }
  return [...copies.values()];
}

/** Whether a broker has a new disk, and has not registered with it yet. */
export function hasUnknownDisk({ image }: World, { directoryId, diskCount, id }: WorldNode): boolean {
  const registered = image?.cluster.brokers.get(asNodeId(id))?.directories ?? [];
  return diskCount > 1 && !registered.some(each => each === directoryId);
}

/** A process that has not found the quorum yet has no metadata, or that of an old snapshot. */
const isMetadataKnown = ({ brokers }: World): boolean => brokers.some(({ isServing }) => isServing);

/** The other brokers that some of these nodes wait for: one with a new disk joins only while its partitions have other copies. */
export function findAwaited(world: World, nodes: readonly WorldNode[]): WorldNode[] {
  const waiting = nodes.filter(node => world.isBroker(node.id) && hasUnknownDisk(world, node));
  const others = world.brokers.filter(node => !nodes.includes(node));
  if (waiting.length === 0) return [];
  if (world.image === undefined || !isMetadataKnown(world)) return others;
  const awaited = new Set<number>();
  world.image.topics.forEachPartition(({ elr, isr, replicas }) => {
    const isAmong = (ids: readonly number[]) => (node: WorldNode) => ids.includes(node.id);
    const holders = nodes.filter(isAmong([...isr, ...elr]));
    if (waiting.some(isAmong(replicas)) && holders.every(node => waiting.includes(node)))
      for (const id of [...isr, ...elr]) awaited.add(id);
  });
  return others.filter(({ id }) => awaited.has(id));
}

function isAnyCutOff({ network, nodes }: World): boolean {
  return nodes.some(
    from => nodes.some(to => network.link(from.name, to.name).isCutOff) || !from.host.hasNameServer,
  );
}

/** With write caching, replicas report the records that a power cut has taken from all of them, until an operator accepts their loss. */
export async function acceptLostCaches({ brokers, coverage }: World): Promise<void> {
  for (const { services } of brokers) {
    for (const partition of services?.repair.damaged ?? []) {
      const { config, log } = partition;
      const isOfCache = config.writeCaching && log!.damage.places.length === 0;
      if (isOfCache && coverage.exempts('write caching')) await services!.repair.accept(partition);
    }
  }
}
