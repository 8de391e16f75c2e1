import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from '../../../messages/68_consumer_group_heartbeat.ts';
import type { World } from '../../world/world.ts';

/** The parts of a heartbeat and its response that show who reads what. */
type Heartbeat = Pick<
  ConsumerGroupHeartbeatRequest,
  'instanceId' | 'memberEpoch' | 'memberId' | 'topicPartitions'
>;
type Answer = Pick<ConsumerGroupHeartbeatResponse, 'assignment' | 'memberEpoch'>;

/** The member that was last told to read a partition. */
interface Holder {
  readonly member: string;
  readonly epoch: number;
  /** When the member got the answer. */
  readonly toldMs: number;
}

/** A request and the times at which it was sent and answered. */
interface Times {
  readonly sentMs: number;
  readonly answeredMs: number;
}

/** A member as its group must see it. */
interface WitnessedMember {
  /** The partitions that it was told to read, and that no request of it has left out since. */
  readonly held: Set<string>;
  /** When it sent its last heartbeat that was answered; -Infinity once it has asked to leave. */
  heardMs: number;
}

/** `group.consumer.session.timeout.ms` in simulated clusters. */
export const CONSUMER_SESSION_MS = 6_000;
/** The time for which a coordinator that is cut off may answer after its successor has begun. */
export const OVERLAP_MS = 1_000;
const LEAVING_EPOCH = -1;

/**
 * Sees what the members of a group are told, and checks that it fits together: a partition has one owner at any epoch,
 * which gives it up before the next one gets it, and only the owner can commit its offsets.
 */
export class GroupWitness {
  readonly #world: World;
  /** The member that got a partition at an epoch, by topic, partition and epoch. */
  readonly #owners = new Map<string, string>();
  /** By topic and partition. */
  readonly #holders = new Map<string, Holder>();
  /** The last assignment of each member. */
  readonly #assigned = new Map<string, ReadonlySet<string>>();
  readonly #members = new Map<string, WitnessedMember>();
  #highestEpoch = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** A member sends a heartbeat. From now on the group may know that it has given up partitions. */
  sending({ instanceId, memberEpoch, memberId, topicPartitions }: Heartbeat): void {
    const known = this.#members.get(instanceId ?? memberId);
    if (known === undefined || (memberEpoch > 0 && topicPartitions === null)) return;
    if (memberEpoch === LEAVING_EPOCH) known.heardMs = -Infinity;
    const { held } = known;
    const owned = new Set(memberEpoch > 0 ? namesOf(topicPartitions!) : []);
    for (const partition of held) if (!owned.has(partition)) held.delete(partition);
  }

  /** A heartbeat was answered. */
  heartbeat(
    { instanceId, memberEpoch: sentEpoch, memberId }: Heartbeat,
    { assignment, memberEpoch: epoch }: Answer,
    { answeredMs, sentMs }: Times,
  ): void {
    if (sentEpoch < 0) return;
    if (epoch < sentEpoch) this.#world.fail(`The epoch of ${memberId} fell from ${sentEpoch} to ${epoch}`);
    if (epoch === 0) this.#world.fail(`${memberId} was told epoch 0`);
    // A static member that returns has another id and the same partitions.
    const member = instanceId ?? memberId;
    if (sentEpoch === 0 && epoch <= this.#highestEpoch && this.#mayHaveBeenEmpty(answeredMs))
      this.#startAgain();
    this.#highestEpoch = Math.max(this.#highestEpoch, epoch);
    const known = this.#members.get(member) ?? { held: new Set(), heardMs: 0 };
    known.heardMs = sentMs;
    this.#members.set(member, known);
    if (assignment === null) return;
    const before = sentEpoch === 0 ? new Set() : this.#assigned.get(member);
    const partitions = namesOf(assignment.topicPartitions);
    for (const partition of partitions) {
      const holder = this.#holders.get(partition);
      if (before?.has(partition) === true) {
        this.#checkHolder(member, partition, { sentMs, what: 'may read' });
        continue;
      }
      this.#checkGivenUp(member, partition, answeredMs);
      known.held.add(partition);
      const at = `${partition} ${epoch}`;
      const owner = this.#owners.get(at) ?? member;
      if (owner !== member)
        this.#world.fail(`At epoch ${epoch} both ${owner} and ${member} got ${partition}`);
      this.#owners.set(at, member);
      if (holder === undefined || holder.epoch <= epoch) {
        this.#holders.set(partition, { member, epoch, toldMs: answeredMs });
      }
    }
    this.#assigned.set(member, new Set(partitions));
  }

  #mayHaveBeenEmpty(nowMs: number): boolean {
    return [...this.#members.values()].every(({ heardMs }) => nowMs - heardMs >= CONSUMER_SESSION_MS);
  }

  #startAgain(): void {
    this.#world.coverage.exempts('deleted group');
    this.#highestEpoch = 0;
    this.#owners.clear();
    this.#holders.clear();
  }

  #checkGivenUp(member: string, partition: string, nowMs: number): void {
    for (const [other, { heardMs, held }] of this.#members) {
      // The group may have removed a member that it has not heard for long.
      if (other === member || !held.has(partition) || nowMs - heardMs >= CONSUMER_SESSION_MS) continue;
      if (
        nowMs - heardMs >= CONSUMER_SESSION_MS - OVERLAP_MS &&
        this.#world.coverage.exempts('former coordinator')
      )
        continue;
      this.#world.fail(`${member} got ${partition}, which ${other} has not given up`);
    }
  }

  /** @param partition topic and partition */
  committed(member: string, partition: string, sentMs: number): void {
    this.#checkHolder(member, partition, { sentMs, what: 'has committed an offset of' });
  }

  #checkHolder(
    member: string,
    partition: string,
    { sentMs, what }: { readonly sentMs: number; readonly what: string },
  ): void {
    const holder = this.#holders.get(partition);
    if (holder === undefined || holder.member === member || holder.toldMs >= sentMs) return;
    this.#world.fail(
      `${member} ${what} ${partition}, which ${holder.member} has had since epoch ${holder.epoch}, ${sentMs - holder.toldMs} ms before`,
    );
  }
}

function namesOf(topics: readonly { readonly topicId: string; readonly partitions: readonly number[] }[]) {
  return topics.flatMap(({ partitions, topicId }) => partitions.map(partition => `${topicId}-${partition}`));
}
