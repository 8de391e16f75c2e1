import { groupBy } from '../../model/group_by.ts';
import { hasPartition } from '../assignment.ts';
import type { Role, Tasks } from './tasks.ts';

/** A member for which the assignor finds tasks. */
export interface Assignee {
  readonly id: string;
  readonly processId: string;
  /** The member's part of the last target assignment. */
  readonly last: Tasks;
}

interface Work {
  /** Number of tasks by subtopology. */
  readonly taskCounts: ReadonlyMap<string, number>;
  /** The subtopologies with state. Only their tasks have standby copies. */
  readonly stateful: ReadonlySet<string>;
  readonly standbyCount: number;
}

/**
 * Kafka's `sticky` assignor. Active tasks stay with their members while these have no more than their share; else they go
 * to a member with a standby copy of the state, and else to the process with the fewest tasks for each of its members.
 * A process has each task once at most, so there may be fewer standby copies than wanted.
 */
export function assignSticky(assignees: readonly Assignee[], work: Work): ReadonlyMap<string, Tasks> {
  if (assignees.length === 0) return new Map();
  const floor = new Floor(assignees);
  floor.assignActive(work);
  if (work.standbyCount > 0) floor.assignStandby(work);
  return new Map(floor.seats.map(({ id, tasks }) => [id, tasks]));
}

interface Task {
  readonly subtopologyId: string;
  readonly partition: number;
}

/** A member while tasks are assigned. */
interface Seat {
  readonly id: string;
  readonly host: Host;
  readonly last: Tasks;
  readonly tasks: Record<Role, Map<string, Set<number>>>;
  count: number;
}

/** A process with its members. */
interface Host {
  readonly seats: Seat[];
  readonly tasks: Map<string, Set<number>>;
  count: number;
}

/** The members to keep a task, by subtopology and partition. */
type Keepers = ReadonlyMap<string, ReadonlyMap<number, readonly Seat[]>>;

class Floor {
  /** In the order of their ids, so that the result does not depend on the order of the members. */
  readonly seats: Seat[];
  readonly #hosts: Host[];
  readonly #lastActive: Keepers;
  readonly #lastStandby: Keepers;

  constructor(assignees: readonly Assignee[]) {
    const hosts = new Map<string, Host>();
    const sorted = [...assignees].sort((left, right) => (left.id < right.id ? -1 : 1));
    this.seats = sorted.map(({ id, last, processId }) => {
      const host: Host = hosts.get(processId) ?? { seats: [], tasks: new Map(), count: 0 };
      hosts.set(processId, host);
      const seat: Seat = { id, host, last, tasks: { active: new Map(), standby: new Map() }, count: 0 };
      host.seats.push(seat);
      return seat;
    });
    this.#hosts = [...hosts.values()];
    this.#lastActive = keepersOf(this.seats, 'active');
    this.#lastStandby = keepersOf(this.seats, 'standby');
  }

  assignActive({ taskCounts }: Work): void {
    const tasks = tasksIn(taskCounts);
    const share = new Share(tasks.length, this.seats);
    const former = tasks.filter(task => !this.#keep(task, 'active', { keepers: this.#lastActive, share }));
    const rest = former.filter(task => !this.#keep(task, 'active', { keepers: this.#lastStandby, share }));
    const queue = new HostQueue(this.#hosts);
    for (const task of bySubtopology(rest)) queue.place(task, 'active');
  }

  assignStandby({ standbyCount, stateful, taskCounts }: Work): void {
    const tasks = tasksIn(new Map([...taskCounts].filter(([id]) => stateful.has(id))));
    const total = tasksIn(taskCounts).length + tasks.length * standbyCount;
    const share = new Share(total, this.seats);
    const rest: Task[] = [];
    for (const task of tasks) {
      for (let copy = 0; copy < standbyCount; copy++) {
        const isKept =
          this.#keep(task, 'standby', { keepers: this.#lastActive, share }) ||
          this.#keep(task, 'standby', { keepers: this.#lastStandby, share });
        if (!isKept) rest.push(task);
      }
    }
    const queue = new HostQueue(this.#hosts);
    for (const task of bySubtopology(rest)) queue.place(task, 'standby');
  }

  /** Gives a task to the least busy member that had it, if this has less than its share. */
  #keep(
    task: Task,
    role: Role,
    { keepers, share }: { readonly keepers: Keepers; readonly share: Share },
  ): boolean {
    const able = keepers
      .get(task.subtopologyId)
      ?.get(task.partition)
      ?.filter(seat => !has(seat.host, task) && share.allows(seat));
    if (able === undefined || able.length === 0) return false;
    const seat = leastBusy(able);
    share.took(seat);
    give(seat, task, role);
    return true;
  }
}

/** Equal parts of the tasks for all members. Some get one more if there is a rest. */
class Share {
  readonly #least: number;
  /** The number of members that may still have one more. */
  #extras: number;

  constructor(tasks: number, seats: readonly Seat[]) {
    this.#least = Math.floor(tasks / seats.length);
    this.#extras = tasks % seats.length;
    for (const { count } of seats) if (count > this.#least) this.#extras--;
  }

  allows({ count }: Seat): boolean {
    return count < this.#least || (count === this.#least && this.#extras > 0);
  }

  took({ count }: Seat): void {
    if (count === this.#least) this.#extras--;
  }
}

/** All tasks, partition by partition: a member that keeps only some of them then keeps a few of each subtopology. */
function tasksIn(taskCounts: ReadonlyMap<string, number>): Task[] {
  const tasks: Task[] = [];
  const subtopologies = [...taskCounts].sort(([left], [right]) => (left < right ? -1 : 1));
  const most = Math.max(0, ...taskCounts.values());
  for (let partition = 0; partition < most; partition++) {
    for (const [subtopologyId, count] of subtopologies) {
      if (partition < count) tasks.push({ subtopologyId, partition });
    }
  }
  return tasks;
}

/** Tasks subtopology by subtopology: those of one, which need about the same work, then go to different members. */
function bySubtopology(tasks: readonly Task[]): Task[] {
  const grouped = groupBy(tasks, ({ subtopologyId }) => subtopologyId);
  return [...grouped.keys()].sort().flatMap(id => grouped.get(id)!);
}

function keepersOf(seats: readonly Seat[], role: Role): Keepers {
  const keepers = new Map<string, Map<number, Seat[]>>();
  for (const seat of seats) {
    for (const [subtopologyId, partitions] of seat.last[role]) {
      const ofSubtopology = keepers.get(subtopologyId) ?? new Map<number, Seat[]>();
      keepers.set(subtopologyId, ofSubtopology);
      for (const partition of partitions.keys()) {
        const known = ofSubtopology.get(partition);
        if (known === undefined) ofSubtopology.set(partition, [seat]);
        else known.push(seat);
      }
    }
  }
  return keepers;
}

const leastBusy = (seats: readonly Seat[]) =>
  seats.reduce((least, seat) => (seat.count < least.count ? seat : least));

/** Processes in the order of their tasks for each member. */
class HostQueue {
  readonly #hosts: Host[];

  constructor(hosts: readonly Host[]) {
    this.#hosts = hosts.toSorted((left, right) => loadOf(left) - loadOf(right));
  }

  /** Gives a task to the least busy process that does not have it, if there is one. */
  place(task: Task, role: Role): void {
    const first = this.#hosts.findIndex(each => !has(each, task));
    const [host] = first < 0 ? [] : this.#hosts.splice(first, 1);
    if (host === undefined) return;
    give(leastBusy(host.seats), task, role);
    const load = loadOf(host);
    let [low, high] = [first, this.#hosts.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (loadOf(this.#hosts[middle]!) <= load) low = middle + 1;
      else high = middle;
    }
    this.#hosts.splice(low, 0, host);
  }
}

const loadOf = ({ count, seats }: Host) => count / seats.length;

const has = ({ tasks }: Host, { partition, subtopologyId }: Task) =>
  hasPartition(tasks, subtopologyId, partition);

function give(seat: Seat, task: Task, role: Role): void {
  seat.count++;
  seat.host.count++;
  add(seat.tasks[role], task);
  add(seat.host.tasks, task);
}

function add(tasks: Map<string, Set<number>>, { partition, subtopologyId }: Task): void {
  const partitions = tasks.get(subtopologyId);
  if (partitions === undefined) tasks.set(subtopologyId, new Set([partition]));
  else partitions.add(partition);
}
