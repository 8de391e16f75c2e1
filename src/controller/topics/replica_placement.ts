import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import { type BrokerOnMachine, machineOf } from '../../model/machines.ts';
import type { Random } from '../../model/ports.ts';
import { shuffled } from '../../model/shuffled.ts';
import { least } from '../least.ts';

/** A broker that can get replicas. */
export interface PlaceableBroker extends BrokerOnMachine {
  readonly id: NodeId;
  readonly rack: string | null;
  readonly fenced: boolean;
  /** Rank of its disk usage: brokers with a lower rank are preferred. */
  readonly fullness?: number;
}

/**
 * Chooses the replicas of new partitions. The first of each partition is its leader.
 *
 * The replicas of a partition are on different brokers, and on different machines and in different racks as long as
 * there are enough. Among the brokers that are left, those with emptier disks are preferred, then those with the fewest
 * leaderships (for the leader) or replicas (for followers), then those that have followed this leader least, so that
 * all brokers share the load when one fails. The rest is random. Fenced brokers only get replicas when all others of
 * their rack that are on a free machine have one, and never lead.
 *
 * Kafka places replicas in stripes over racks and brokers. With as many racks as brokers per rack, one broker of each
 * rack gets all leaderships of a round. This placement is even after every round.
 *
 * @returns the replicas of each partition; INVALID_REPLICATION_FACTOR when there are too few brokers
 */
export function placeReplicas(
  brokers: readonly PlaceableBroker[],
  partitionCount: number,
  replicationFactor: number,
  random: Random,
): NodeId[][] | Failure {
  const usable = brokers.filter(broker => !broker.fenced).length;
  if (replicationFactor > brokers.length || usable === 0) {
    return new Failure(
      Errors.INVALID_REPLICATION_FACTOR,
      usable === 0
        ? `Cannot place replicas: none of the ${brokers.length} registered brokers is active`
        : `Cannot place ${replicationFactor} replicas: only ${brokers.length} registered brokers accept new replicas`,
    );
  }
  const racks = new Map(brokers.map(({ rack }) => [rack, { uses: 0 }]));
  const machines = new Map(brokers.map(broker => [machineOf(broker), { uses: 0 }]));
  const candidates = shuffled(brokers, random).map(
    broker => new Candidate(broker, racks.get(broker.rack)!, machines.get(machineOf(broker))!),
  );
  return Array.from({ length: partitionCount }, () => placePartition(candidates, replicationFactor));
}

/** A rack or a machine, with the number of replicas that the partition being placed has there. */
interface Place {
  uses: number;
}

/** A broker, with the partitions that it has received so far. */
class Candidate {
  readonly id: NodeId;
  readonly rack: Place;
  readonly machine: Place;
  readonly fenced: boolean;
  readonly fullness: number;
  leaderships = 0;
  replicas = 0;
  /** Whether it has a replica of the partition being placed. */
  isChosen = false;
  /** How often it has been a follower of each leader, and how often the first one. */
  readonly followed = new Map<Candidate, number>();
  readonly succeeds = new Map<Candidate, number>();

  constructor({ id, fenced, fullness = 0 }: PlaceableBroker, rack: Place, machine: Place) {
    this.id = id;
    this.rack = rack;
    this.machine = machine;
    this.fenced = fenced;
    this.fullness = fullness;
  }

  choose(): void {
    this.isChosen = true;
    this.replicas++;
    this.rack.uses++;
    this.machine.uses++;
  }

  /** The partition is placed. */
  release(): void {
    this.isChosen = false;
    this.rack.uses--;
    this.machine.uses--;
  }
}

function placePartition(candidates: readonly Candidate[], replicationFactor: number): NodeId[] {
  const leader = least(candidates, byLeaderships);
  leader.leaderships++;
  const chosen: Candidate[] = [];
  const byFitness = (one: Candidate, other: Candidate) =>
    Number(one.isChosen) - Number(other.isChosen) ||
    // First, so that no two replicas share a machine while another one is free. A free rack has free machines only.
    one.machine.uses - other.machine.uses ||
    one.rack.uses - other.rack.uses ||
    Number(one.fenced) - Number(other.fenced) ||
    one.fullness - other.fullness ||
    one.replicas - other.replicas ||
    (one.followed.get(leader) ?? 0) - (other.followed.get(leader) ?? 0);
  while (chosen.length < replicationFactor) {
    const next = chosen.length === 0 ? leader : least(candidates, byFitness);
    next.choose();
    chosen.push(next);
  }
  for (const candidate of chosen) candidate.release();
  const followers = chosen.slice(1);
  if (followers.length === 0) return [leader.id];
  for (const follower of followers) increment(follower.followed, leader);
  // The second replica takes over when the leader fails.
  const successor = least(
    followers,
    (one, other) =>
      Number(one.fenced) - Number(other.fenced) ||
      (one.succeeds.get(leader) ?? 0) - (other.succeeds.get(leader) ?? 0),
  );
  increment(successor.succeeds, leader);
  const replicas = [leader.id, successor.id];
  for (const follower of followers) if (follower !== successor) replicas.push(follower.id);
  return replicas;
}

const byLeaderships = (one: Candidate, other: Candidate): number =>
  Number(one.fenced) - Number(other.fenced) ||
  one.fullness - other.fullness ||
  one.leaderships - other.leaderships ||
  one.replicas - other.replicas;

function increment<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
