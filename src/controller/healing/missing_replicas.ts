import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import { asNodeId, asPartitionIndex, type NodeId } from '../../model/ids.ts';
import type { ControllerContext } from '../controller_context.ts';
import type { PartitionPlace } from '../partitions/partition_changer.ts';
import { chooseBroker, replaceReplica } from '../placement/choose_broker.ts';
import { type Broker, Layout, type PlacedPartition } from '../placement/layout.ts';
import { withLeaving } from '../placement/planner.ts';
import { keepsMachines } from '../placement/spread.ts';
import { brokerFactsOf } from './cluster_facts.ts';
import type { DiskRoom, Fit } from './disk_room.ts';

/** The rebuild of one replica on another broker. */
export interface ReplicaMove {
  readonly place: PartitionPlace;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly replicas: readonly NodeId[];
}

type Obstacle = Exclude<Fit, 'fits'>;

/** Reasons why a copy can't start, the most hopeful first: it is the one that is reported. */
const OBSTACLES = ['unsized', 'full', 'silent'] as const;

/**
 * Asks the planner for the brokers of missing replicas, one replica at a time. A partition stays on as many machines: a copy
 * beside another one would take its room for little.
 */
export class MissingReplicas {
  readonly #context: ControllerContext;
  readonly #room: DiskRoom;
  readonly #placed = new Map<PartitionRegistration, PlacedPartition>();
  /** Made at the first question, since most rounds have none. */
  #layout: Layout | undefined;

  constructor(context: ControllerContext, room: DiskRoom) {
    this.#context = context;
    this.#room = room;
  }

  /** @returns the reason when no disk can take it; undefined when there is no such broker */
  replace(place: PartitionPlace, from: NodeId): ReplicaMove | Obstacle | undefined {
    const layout = this.#load();
    const partition = this.#placed.get(place.partition)!;
    const to = this.#choose(place, layout.broker(from));
    if (typeof to !== 'object') return to;
    replaceReplica(layout, partition, layout.broker(from), to);
    return { place, from, to: asNodeId(to.id), replicas: partition.replicas.map(({ id }) => asNodeId(id)) };
  }

  /** @returns the reason when no disk can take it; undefined when all machines have a replica already */
  add(place: PartitionPlace): NodeId | Obstacle | undefined {
    const layout = this.#load();
    const to = this.#choose(place, undefined);
    if (typeof to !== 'object') return to;
    layout.move(this.#placed.get(place.partition)!, undefined, to);
    return asNodeId(to.id);
  }

  #choose(place: PartitionPlace, from: Broker | undefined): Broker | Obstacle | undefined {
    const partition = this.#placed.get(place.partition)!;
    const fits = new Set<Fit>();
    const accepts = (to: Broker) => {
      if (!keepsMachines(partition.replicas, from, to)) return false;
      const fit = this.#room.fits(asNodeId(to.id), place);
      fits.add(fit);
      return fit === 'fits';
    };
    const to = chooseBroker(this.#load(), partition, { from, accepts });
    if (to === undefined) return OBSTACLES.find(each => fits.has(each));
    this.#room.take(asNodeId(to.id), place);
    return to;
  }

  #load(): Layout {
    if (this.#layout !== undefined) return this.#layout;
    const { image } = this.#context;
    const partitions = [...image.topics.all()].flatMap(({ name, partitions: all }) =>
      all.map((registration, index) => ({
        topic: name,
        partition: asPartitionIndex(index),
        replicas: registration.targetReplicas,
        registration,
      })),
    );
    const layout = new Layout(withLeaving({ brokers: brokerFactsOf(image), partitions }));
    for (const facts of partitions) this.#placed.set(facts.registration, layout.add(facts));
    this.#layout = layout;
    return layout;
  }
}
