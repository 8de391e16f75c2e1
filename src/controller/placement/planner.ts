/*
 * Decides where replicas go: for new partitions, self-healing and all commands. The goals have a fixed order, and no step
 * harms a higher goal for a lower one:
 *
 * 1. All replicas exist.
 * 2. They are spread over machines and racks.
 * 3. No disk is nearly full.
 * 4. The replicas, and then the leaders, of each topic are even over the brokers.
 * 5. Bytes and traffic are even.
 *
 * Each step lowers a measure of its goal, so planning ends. It ends when no goal finds a step, so a second plan is empty,
 * unless the first one has freed room that it needed.
 */
import { Pacer } from '../../model/pacer.ts';
import type { Clock } from '../../model/ports.ts';
import { evenLeaders } from './even_leaders.ts';
import { evenLoad } from './even_load.ts';
import { evenReplicas } from './even_replicas.ts';
import { type BrokerFacts, Layout, type PartitionFacts, type PlannedMove, type Steps } from './layout.ts';
import { completeReplicas, relieveDisks, spreadReplicas } from './safety_goals.ts';

export interface PlanRequest {
  /** A broker that has replicas and is missing here is leaving. */
  readonly brokers: readonly BrokerFacts[];
  readonly partitions: readonly PartitionFacts[];
  /**
   * - `missing`: only replaces and adds replicas, and places those as well as possible.
   * - `safety`: also goals 2 and 3. The `newcomers` get their share of goal 4.
   * - `counts`: also goal 4.
   * - `load`: all goals.
   */
  readonly upTo: 'missing' | 'safety' | 'counts' | 'load';
  readonly newcomers?: readonly number[];
  /** The new number of replicas of each partition that is not fixed; by default unchanged. */
  readonly replicationFactor?: number | undefined;
  readonly maxDiskUsage?: number | undefined;
}

export interface BrokerLoad {
  readonly replicas: number;
  readonly leaders: number;
  readonly bytes: number;
  readonly traffic: number;
}

export interface Plan {
  /** In the order in which they should start. */
  readonly moves: readonly PlannedMove[];
  readonly before: ReadonlyMap<number, BrokerLoad>;
  readonly after: ReadonlyMap<number, BrokerLoad>;
  /** The brokers that might have got more if their disks had room. */
  readonly cramped: readonly number[];
}

/** Plans without holding the event loop. */
export async function planPaced(request: PlanRequest, clock: Clock): Promise<Plan> {
  const pacer = new Pacer(clock, { workMs: 20, restMs: 0 });
  const steps = planSteps(request);
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    if (pacer.step()) await pacer.rest();
  }
}

export function* planSteps(request: PlanRequest): Steps<Plan> {
  const { newcomers = [], partitions, replicationFactor, upTo } = request;
  const layout = new Layout(withLeaving(request), request.maxDiskUsage);
  for (const partition of partitions) {
    layout.add(partition);
    yield;
  }
  const before = loadsOf(layout);
  const receivers = layout.brokers.filter(
    ({ id, stance }) => stance === 'open' && (upTo !== 'safety' || newcomers.includes(id)),
  );
  const scope = { receivers: new Set(receivers), keepsPlaces: upTo === 'missing' };
  yield* completeReplicas(layout, replicationFactor);
  for (let count = -1; count !== layout.changeCount; ) {
    count = layout.changeCount;
    if (upTo !== 'missing') {
      yield* spreadReplicas(layout);
      yield* relieveDisks(layout);
    }
    if (receivers.length === 0) continue;
    const topics = layout.takeChangedTopics();
    yield* evenReplicas(layout, scope, topics);
    yield* evenLeaders(layout, scope, topics);
    if (upTo === 'load' && count === layout.changeCount) yield* evenLoad(layout);
  }
  const cramped = layout.brokers.filter(({ disks }) => disks.hasRefused).map(({ id }) => id);
  return { moves: layout.moves(), before, after: loadsOf(layout), cramped };
}

/** The brokers, and as leaving ones all others that have replicas. */
export function withLeaving({
  brokers,
  partitions,
}: Pick<PlanRequest, 'brokers' | 'partitions'>): BrokerFacts[] {
  const all = new Map(brokers.map(broker => [broker.id, broker]));
  for (const { replicas } of partitions) {
    for (const id of replicas)
      if (!all.has(id)) all.set(id, { id, machine: null, rack: null, stance: 'leaving' });
  }
  return [...all.values()];
}

function loadsOf({ brokers }: Layout): Map<number, BrokerLoad> {
  return new Map(
    brokers.map(({ bytes, id, leaders, partitions, traffic }) => [
      id,
      { replicas: partitions.size, leaders, bytes, traffic },
    ]),
  );
}
