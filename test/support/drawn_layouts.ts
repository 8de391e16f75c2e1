import { partitionKey } from '../../src/client/topic_partition.ts';
import type { BrokerFacts, PartitionFacts } from '../../src/controller/placement/layout.ts';
import { type Plan, type PlanRequest, planSteps } from '../../src/controller/placement/planner.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { shuffled } from '../../src/model/shuffled.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';

export type DrawnLayout = Pick<PlanRequest, 'brokers' | 'partitions' | 'maxDiskUsage'>;

export function planNow(request: PlanRequest): Plan {
  const steps = planSteps(request);
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}

interface Shape {
  readonly brokerCount?: number;
  readonly partitionCount?: number;
  readonly topicCount?: number;
  readonly rackCount?: number;
  /** Whether disks have ample room, and all brokers and partitions may change. */
  readonly isPlain?: boolean;
}

/** A cluster with uneven racks and disks, skewed topics, and replicas anywhere. The brokers of a machine share a disk. */
export function drawLayout(seed: number, shape: Shape = {}): DrawnLayout {
  const random = new SeededRandom(seed);
  const below = (end: number) => random.below(end);
  const skewed = (end: number) => Math.floor(random.fraction() ** 2 * end);
  const { isPlain = false, brokerCount = 3 + skewed(98), rackCount = below(5) } = shape;
  const { partitionCount = 1 + skewed(400), topicCount = 1 + skewed(40) } = shape;
  const brokers: BrokerFacts[] = [];
  const perMachine = isPlain || below(3) > 0 ? 1 : 3;
  while (brokers.length < brokerCount) {
    const site = { machine: `m${brokers.length}`, rack: rackCount === 0 ? null : `r${skewed(rackCount)}` };
    for (let left = 1 + below(perMachine); left > 0 && brokers.length < brokerCount; left--)
      brokers.push({ ...site, id: brokers.length, stance: isPlain || below(12) > 0 ? 'open' : 'closed' });
  }
  const holders = brokers.slice(0, Math.max(3, brokerCount - skewed(brokerCount))).map(({ id }) => id);
  const topics = Array.from({ length: topicCount }, (_, at) => ({
    topic: `t${at}`,
    factor: [1, 2, 3, 3, 3][below(5)]!,
    sizeBytes: 10 ** (6 + below(4)),
    traffic: below(3) * 10 ** (3 + below(4)),
    count: 0,
  }));
  const partitions = Array.from({ length: partitionCount }, (): PartitionFacts => {
    const topic = topics[skewed(topicCount)]!;
    return {
      topic: topic.topic,
      partition: asPartitionIndex(topic.count++),
      replicas: shuffled(holders, random).slice(0, topic.factor),
      sizeBytes: skewed(topic.sizeBytes),
      traffic: skewed(topic.traffic),
      isFixed: !isPlain && below(20) === 0,
    };
  });
  if (isPlain) return { brokers, partitions };
  const used = bytesByMachine({ brokers, partitions });
  const mean = [...used.values()].reduce((sum, bytes) => sum + bytes) / used.size;
  const disks = new Map(
    Array.from(used, ([machine, bytes]) => {
      const totalBytes = Math.ceil(Math.max(bytes / (0.3 + 0.68 * random.fraction()), mean * below(4), 1));
      return [machine, [{ totalBytes, usableBytes: totalBytes - bytes }]];
    }),
  );
  return {
    brokers: brokers.map(each => ({ ...each, disks: disks.get(each.machine!) })),
    partitions,
    maxDiskUsage: 0.85,
  };
}

function bytesByMachine({ brokers, partitions }: DrawnLayout): Map<string, number> {
  const machines = new Map(brokers.map(({ id, machine }) => [id, machine!]));
  const used = new Map(brokers.map(({ machine }) => [machine!, 0]));
  for (const { replicas, sizeBytes = 0 } of partitions)
    for (const id of replicas) used.set(machines.get(id)!, used.get(machines.get(id)!)! + sizeBytes);
  return used;
}

/** The cluster after the moves of a plan. */
export function carriedOut(layout: DrawnLayout, { moves }: Plan): DrawnLayout {
  const moved = new Map(moves.map(move => [partitionKey(move), move.replicas]));
  const partitions = layout.partitions.map(each => ({
    ...each,
    replicas: moved.get(partitionKey(each)) ?? each.replicas,
  }));
  const used = bytesByMachine({ ...layout, partitions });
  const brokers = layout.brokers.map(each => ({
    ...each,
    disks: each.disks?.map(({ totalBytes }) => ({
      totalBytes,
      usableBytes: totalBytes - used.get(each.machine!)!,
    })),
  }));
  return { ...layout, brokers, partitions };
}

export function copiedBytesOf({ partitions }: DrawnLayout, { moves }: Plan): number {
  const sizes = new Map(partitions.map(each => [partitionKey(each), each.sizeBytes ?? 0]));
  return moves.reduce(
    (sum, move) =>
      sum + move.replicas.filter(id => !move.before.includes(id)).length * sizes.get(partitionKey(move))!,
    0,
  );
}
