import type { GroupOptions } from '../../../client/group/group_options.ts';
import { ClassicGroup } from '../../../group/classic/classic_group.ts';
import { ConsumerGroup } from '../../../group/consumer/consumer_group.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { World } from '../../world/world.ts';
import type { ClientMachine } from '../client_machine.ts';
import { GroupReader } from '../group_reader.ts';
import type { HistoryRecorder } from '../history_recorder.ts';
import type { WorkloadTopic } from '../workload_topic.ts';
import { comeToRest, isStableWith } from './come_to_rest.ts';
import { findGroup } from './find_group.ts';
import { GroupSeat } from './group_seat.ts';
import { GroupWitness } from './group_witness.ts';

interface GroupWorkloadOptions {
  readonly world: World;
  readonly random: SeededRandom;
  readonly machines: readonly ClientMachine[];
  readonly topic: WorkloadTopic;
  readonly recorder: HistoryRecorder;
}

/** A group, and which offsets its members received, by partition. */
interface Group {
  readonly id: string;
  readonly seen: Map<string, Set<number>>;
  readonly seats: readonly GroupSeat[];
}

const SEATS = 3;
/** Long enough for others to ask for the partitions that the member has to give up. */
const SLOW_WORK_MS = 2_500;

/** Groups of the consumer protocol, whose members come and go. In one of them some members speak the classic protocol. */
export class GroupWorkload {
  readonly #options: GroupWorkloadOptions;
  #groups: readonly Group[] = [];

  constructor(options: GroupWorkloadOptions) {
    this.#options = options;
  }

  start(): void {
    const { random, world } = this.#options;
    const witness = new GroupWitness(world);
    const consumer = { protocol: 'consumer' } as const;
    const assignors = [null, null, 'uniform', 'range'];
    const pick = () => ({ ...consumer, remoteAssignor: assignors[random.below(assignors.length)]! });
    this.#groups = [
      // The last seat has a static member.
      this.#group(
        'consumers',
        seat => (seat === SEATS - 1 ? { ...consumer, groupInstanceId: 'static' } : pick()),
        witness,
      ),
      this.#group('upgraded', () => (random.chance(0.5) ? consumer : {})),
    ];
  }

  #group(id: string, draw: (seat: number) => Partial<GroupOptions>, witness?: GroupWitness): Group {
    const { machines, random, recorder, topic } = this.#options;
    const seen = new Map<string, Set<number>>();
    const seats = Array.from(
      { length: SEATS },
      (_, seat) =>
        new GroupSeat({
          name: `${id}-${seat}`,
          machine: machines[seat % machines.length]!,
          random: random.fork(),
          open: name =>
            new GroupReader({
              name,
              groupId: id,
              machine: machines[seat % machines.length]!,
              recorder,
              topic,
              seen,
              group: draw(seat),
              workMs: () => (random.chance(0.1) ? SLOW_WORK_MS : 0),
              ...(witness !== undefined && { witness }),
            }),
        }),
    );
    return { id, seen, seats };
  }

  /** The offsets that the members of each group received. */
  get seen(): ReadonlyMap<string, ReadonlyMap<string, ReadonlySet<number>>> {
    return new Map(this.#groups.map(({ id, seen }) => [id, seen]));
  }

  /**
   * Ends the changes of members, and checks that each group comes to rest with all partitions.
   * @throws {Error} when a group changes without a reason
   */
  async end(): Promise<void> {
    const seats = this.#groups.flatMap(group => group.seats);
    await comeToRest(seats, {
      clock: this.#options.machines[0]!.clock,
      isSettled: () => this.#groups.every(group => this.#isSettled(group)),
      epochs: () => this.#groups.map(({ id }) => `${id} ${this.#find(id)?.epoch}`).join(', '),
    });
    await Promise.all(seats.map(seat => seat.end()));
  }

  /** The group at its coordinator; undefined if it is of another kind. */
  #find(id: string): ConsumerGroup | undefined {
    const group = findGroup(this.#options.world, id);
    return group instanceof ConsumerGroup ? group : undefined;
  }

  /** Whether each partition has a member that reads it, and the members have as equal numbers as possible. */
  #isSettled({ id, seats }: Group): boolean {
    const read = seats.map(({ partitionCount }) => partitionCount);
    if (read.reduce((sum, count) => sum + count, 0) !== this.#options.topic.partitions) return false;
    const group = findGroup(this.#options.world, id);
    // A group without members of the consumer protocol is a classic one.
    if (group instanceof ClassicGroup)
      return seats.every(({ memberId }) => group.member(memberId) !== undefined);
    if (!(group instanceof ConsumerGroup) || !isStableWith(seats, group)) return false;
    // Without members of the consumer protocol it becomes a classic group soon.
    const members = [...group.members.values()];
    if (members.every(({ facts }) => facts.classic !== undefined)) return false;
    return Math.max(...read) - Math.min(...read) <= 1;
  }
}
