import {
  type BrokerRegistration,
  hasUncordonedDirectory,
  isActive,
} from '../../metadata/image/broker_registration.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { NodeId } from '../../model/ids.ts';
import { machineOfId } from '../../model/machines.ts';
import { least } from '../least.ts';
import type { PartitionTarget } from '../partitions/partition_change.ts';
import type { PartitionPlace } from '../partitions/partition_changer.ts';
import type { DiskRoom, Fit } from './disk_room.ts';

/** A move of one replica to another broker. */
export interface ReplicaMove {
  readonly place: PartitionPlace;
  readonly from: NodeId;
  readonly to: NodeId;
}

/** Reasons why a copy can't start, the most hopeful first: it is the one that is reported. */
const OBSTACLES = ['unsized', 'full', 'silent'] as const;

/** Plans moves of replicas. Each one takes the earlier ones into account. */
export class MovePlanner {
  readonly #brokers: ReadonlyMap<NodeId, BrokerRegistration>;
  /** The number of replicas on each broker that can get more, including those that are still being copied. */
  readonly #counts = new Map<NodeId, number>();
  readonly #room: DiskRoom;
  #sum = 0;

  constructor({ cluster, topics }: MetadataImage, room: DiskRoom) {
    this.#room = room;
    this.#brokers = cluster.brokers;
    for (const broker of cluster.brokers.values()) {
      if (isActive(broker) && hasUncordonedDirectory(broker)) this.#counts.set(broker.id, 0);
    }
    topics.forEachPartition(({ replicas, removingReplicas }) => {
      for (const replica of replicas) {
        if (this.#counts.has(replica) && !removingReplicas.includes(replica)) this.#count(replica, 1);
      }
    });
  }

  /** The number of replicas on a broker; undefined when it can't get any. */
  countOf(broker: NodeId): number | undefined {
    return this.#counts.get(broker);
  }

  /** The average number of replicas on brokers that can get more. */
  get meanCount(): number {
    return this.#counts.size === 0 ? 0 : this.#sum / this.#counts.size;
  }

  /**
   * Moves the replica of a lost broker: if possible to a rack that has no other replica of the partition, and there to
   * the broker with the fewest replicas. The partition stays on as many machines as before: a copy beside another one
   * would take its room for little, and stay there when the lost broker is back.
   * @returns the reason when no disk can take it; undefined when there is no such broker
   */
  replace(place: PartitionPlace, from: NodeId): ReplicaMove | Exclude<Fit, 'fits'> | undefined {
    const { replicas } = place.partition;
    const machines = countBy(replicas, this.#machineOf);
    const to = this.#choose(
      place,
      replicas.filter(replica => replica !== from),
      id => staysSpread(machines, this.#machineOf(from), this.#machineOf(id)),
    );
    return typeof to === 'number' ? { place, from, to } : to;
  }

  /**
   * Chooses a broker for an additional replica, on a machine that has none yet.
   * @returns the reason when no disk can take it; undefined when all machines have a replica already
   */
  add(place: PartitionPlace): NodeId | Exclude<Fit, 'fits'> | undefined {
    const { replicas } = place.partition;
    const taken = countBy(replicas, this.#machineOf);
    return this.#choose(place, replicas, id => !taken.has(this.#machineOf(id)));
  }

  /** @param others the replicas that should be on other machines and in other racks */
  #choose(
    place: PartitionPlace,
    others: readonly NodeId[],
    isAllowed: (broker: NodeId) => boolean,
  ): NodeId | Exclude<Fit, 'fits'> | undefined {
    const { replicas } = place.partition;
    const racks = countBy(others, this.#rackOf);
    const machines = countBy(others, this.#machineOf);
    const candidates: [NodeId, number][] = [];
    const obstacles = new Set<Fit>();
    for (const [id, count] of this.#counts) {
      if (replicas.includes(id) || !isAllowed(id)) continue;
      const fit = this.#room.fits(id, place);
      if (fit === 'fits') candidates.push([id, count]);
      else obstacles.add(fit);
    }
    if (candidates.length === 0) return OBSTACLES.find(each => obstacles.has(each));
    const onMachine = (id: NodeId) => machines.get(this.#machineOf(id)) ?? 0;
    const inRack = (id: NodeId) => racks.get(this.#rackOf(id)) ?? 0;
    const [to] = least(
      candidates,
      ([one, oneCount], [other, otherCount]) =>
        onMachine(one) - onMachine(other) ||
        inRack(one) - inRack(other) ||
        oneCount - otherCount ||
        one - other,
    );
    this.#count(to, 1);
    this.#room.take(to, place);
    return to;
  }

  /**
   * Moves a replica to a broker that has few of them, from one with more replicas than the average: from the machine
   * with the most replicas of the partition, and there from the broker with the most of all.
   * @returns `no room` when the disks may be too full; undefined when no replica of the partition should move, or when
   *   the move would leave the partition on fewer machines or in fewer racks
   */
  fill(place: PartitionPlace, to: NodeId): ReplicaMove | 'no room' | undefined {
    const { replicas, leader } = place.partition;
    if (replicas.includes(to)) return undefined;
    const mean = this.meanCount;
    const movable = replicas.filter(each => each !== leader && (this.#counts.get(each) ?? 0) > mean);
    if (movable.length === 0) return undefined;
    const machines = countBy(replicas, this.#machineOf);
    const racks = countBy(replicas, this.#rackOf);
    const copiesBeside = (id: NodeId) => machines.get(this.#machineOf(id))!;
    const [from] = movable
      .filter(
        each =>
          staysSpread(machines, this.#machineOf(each), this.#machineOf(to)) &&
          staysSpread(racks, this.#rackOf(each), this.#rackOf(to)),
      )
      .sort(
        (left, right) =>
          copiesBeside(right) - copiesBeside(left) || this.#counts.get(right)! - this.#counts.get(left)!,
      );
    if (from === undefined) return undefined;
    if (this.#room.fits(to, place) !== 'fits') return 'no room';
    this.#count(from, -1);
    this.#count(to, 1);
    this.#room.take(to, place);
    return { place, from, to };
  }

  #count(broker: NodeId, change: number): void {
    this.#counts.set(broker, (this.#counts.get(broker) ?? 0) + change);
    this.#sum += change;
  }

  /** A broker without a rack counts as a rack of its own. */
  readonly #rackOf = (broker: NodeId): string => this.#brokers.get(broker)?.rack ?? `\0${broker}`;

  readonly #machineOf = (id: NodeId): string => machineOfId(id, this.#brokers);
}

/** Whether a partition is in as many places after a replica has moved. @param taken its replicas in each place */
function staysSpread(taken: ReadonlyMap<string, number>, from: string, to: string): boolean {
  return !taken.has(to) || to === from || taken.get(from)! > 1;
}

/** The number of replicas in each place. */
function countBy(replicas: readonly NodeId[], placeOf: (broker: NodeId) => string): Map<string, number> {
  const counts = new Map<string, number>();
  for (const replica of replicas) counts.set(placeOf(replica), (counts.get(placeOf(replica)) ?? 0) + 1);
  return counts;
}

/** The replicas of a partition after a move: the new one takes the place of the old one. */
export function replicasAfter({ replicas }: PartitionRegistration, { from, to }: ReplicaMove): NodeId[] {
  return replicas.map(replica => (replica === from ? to : replica));
}

/** The dead brokers that a reassignment waits for. A replica that may have the last copy stays, and without a leader any may. */
export function lostTargets(
  { addingReplicas, elr, hasLeader, isr }: PartitionRegistration,
  isDead: (broker: NodeId) => boolean,
): NodeId[] {
  if (!hasLeader) return [];
  return addingReplicas.filter(id => isDead(id) && !isr.includes(id) && !elr.includes(id));
}

/** The reassignment without some of its new replicas. As many old ones stay, those in sync first. */
export function withoutTargets(partition: PartitionRegistration, lost: readonly NodeId[]): PartitionTarget {
  const { isr, removingReplicas: leaving } = partition;
  const addingReplicas = partition.addingReplicas.filter(id => !lost.includes(id));
  const staying = leaving
    .filter(id => !lost.includes(id))
    .toSorted((left, right) => Number(isr.includes(right)) - Number(isr.includes(left)))
    .slice(0, addingReplicas.length === 0 ? Infinity : lost.filter(id => !leaving.includes(id)).length);
  return {
    replicas: partition.replicas.filter(id => !lost.includes(id)),
    addingReplicas,
    removingReplicas: leaving.filter(id => !lost.includes(id) && !staying.includes(id)),
  };
}

/**
 * A reassignment that lowers the number of replicas waits for all that stay. If one of those is dead, it leaves in place of a
 * living one. If no living one leaves, the dead that leave go at once, and the other is rebuilt afterwards.
 * A reassignment that an unclean election has completed would end only with the next change.
 * @returns undefined unless the reassignment waits for a dead broker in these ways
 */
export function withoutAwaited(
  { addingReplicas, elr, hasLeader, isr, removingReplicas: leaving, replicas }: PartitionRegistration,
  isDead: (broker: NodeId) => boolean,
): { readonly awaited: NodeId; readonly target: PartitionTarget } | undefined {
  const stays = (id: NodeId) => !leaving.includes(id);
  const isLost = (id: NodeId) => isDead(id) && !isr.includes(id) && !elr.includes(id);
  const adding = addingReplicas.filter(stays);
  const isLowering = adding.length < leaving.length;
  const isComplete = (isLowering ? replicas.filter(stays) : adding).every(id => isr.includes(id));
  const awaited = replicas.find(id => (isComplete || (isLowering && stays(id))) && isLost(id));
  if (!hasLeader || awaited === undefined) return undefined;
  if (isComplete) return { awaited, target: {} };
  const kept = leaving.find(id => isr.includes(id)) ?? leaving.find(id => !isLost(id));
  const target =
    kept === undefined
      ? {
          replicas: replicas.filter(stays),
          addingReplicas: adding,
          removingReplicas: [],
        }
      : {
          removingReplicas: [...leaving.filter(id => id !== kept), awaited].sort(
            (left, right) => left - right,
          ),
        };
  return { awaited, target };
}
