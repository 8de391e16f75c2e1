/** Indexes of partitions: a `Set`, or the keys of a `Map`. */
export interface PartitionSet {
  readonly size: number;
  has(partition: number): boolean;
  keys(): Iterable<number>;
}

/** Partitions by the id of their topic, or tasks by their subtopology. No set is empty. */
export type Assignment = ReadonlyMap<string, PartitionSet>;

export const NOTHING_ASSIGNED: Assignment = new Map();

interface TopicPartitions {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

/** An assignment from a request or a record. */
export function assignmentOf(topics: readonly TopicPartitions[]): Assignment {
  const assignment = new Map<string, Set<number>>();
  for (const { topicId, partitions } of topics) {
    if (partitions.length === 0) continue;
    const known = assignment.get(topicId);
    if (known === undefined) assignment.set(topicId, new Set(partitions));
    else for (const partition of partitions) known.add(partition);
  }
  return assignment;
}

/** The assignment as requests and records have it. */
export function topicPartitionsOf(assignment: Assignment): { topicId: string; partitions: number[] }[] {
  return Array.from(assignment, ([topicId, partitions]) => ({ topicId, partitions: [...partitions.keys()] }));
}

export function hasPartition(assignment: Assignment, topicId: string, partition: number): boolean {
  return assignment.get(topicId)?.has(partition) === true;
}

/** Whether `whole` has all partitions of `part`. */
function includesAll(whole: Assignment, part: Assignment): boolean {
  for (const [topicId, partitions] of part) {
    const own = whole.get(topicId);
    if (own === undefined || own.size < partitions.size) return false;
    for (const partition of partitions.keys()) if (!own.has(partition)) return false;
  }
  return true;
}

export function isSameAssignment(left: Assignment, right: Assignment): boolean {
  if (left === right) return true;
  if (left.size !== right.size) return false;
  for (const [topicId, partitions] of left) if (right.get(topicId)?.size !== partitions.size) return false;
  return includesAll(left, right);
}

/** Whether both assignments have a partition in common. */
export function overlaps(left: Assignment, right: Assignment): boolean {
  for (const [topicId, partitions] of left) {
    const others = right.get(topicId);
    if (others === undefined) continue;
    for (const partition of partitions.keys()) if (others.has(partition)) return true;
  }
  return false;
}
