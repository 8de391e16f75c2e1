import { COORDINATOR_KINDS, internalTopic } from '../../coordinator/coordinator_kinds.ts';
import { DISASTER_RECOVERY_STATE } from '../../metadata/disaster_recovery_state.ts';
import { isActive } from '../../metadata/image/broker_registration.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { isTiered } from '../../metadata/tiered_topics.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex, type NodeId } from '../../model/ids.ts';
import { isOptional, MOVE_REASONS, type MoveReason } from '../../model/move_reason.ts';
import type { Clock } from '../../model/ports.ts';
import { REMOTE_METADATA_TOPIC, SCHEMAS_TOPIC } from '../../model/topic_name.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import type { ControllerContext } from '../controller_context.ts';
import type { PartitionTarget } from '../partitions/partition_change.ts';
import { PartitionChanger, type PartitionPlace } from '../partitions/partition_changer.ts';
import { cancellationOf, reassignmentTo } from '../partitions/reassignments.ts';
import { hasSchemaIds } from '../schema_ids.ts';
import { finishDisasterRecovery, rebuiltTopics } from './after_disaster.ts';
import { Balancer } from './balancer.ts';
import { isAtRest, nameOf } from './cluster_facts.ts';
import { WantedSizes } from './disk_reports.ts';
import { DiskRoom } from './disk_room.ts';
import { MissingReplicas, type ReplicaMove } from './missing_replicas.ts';
import { noteRebuilds } from './share_changes.ts';
import { lostTargets, withoutAwaited, withoutTargets } from './stuck_moves.ts';

/** The result of one round. */
interface HealingRound {
  readonly records: readonly MetadataRecord[];
  /** A text for each move that starts or is cancelled: `orders-3: its broker is back, so the move is cancelled`. */
  readonly actions: readonly string[];
  /** A text that says why replicas of dead brokers are not rebuilt; undefined when nothing prevents it. */
  readonly obstacle: string | undefined;
  /** The log sizes that the next round needs. */
  readonly wanted: WantedSizes;
}

/** An additional replica for a partition. */
interface ReplicaAddition {
  readonly place: PartitionPlace;
  readonly to: NodeId;
}

/** The number of moves that may start: for replicas of dead brokers, or for anything else. */
interface Budget {
  readonly rebuilds: number;
  readonly others: number;
  /** False while replicas are lost, or moves of another plan are running. */
  readonly mayBalance: boolean;
  /** Whether the moves of a topic may have to wait for the catalog of the tier. */
  readonly mayWait: (topic: string) => boolean;
  /** The number of rebuilds that may be such moves. */
  readonly waitingRebuilds: number;
}

interface EndedMove {
  readonly place: PartitionPlace;
  readonly target: PartitionTarget | Failure;
  readonly why: string;
  /** Whether it ends only if a rebuild takes its place. */
  readonly makesWay?: boolean;
}

/** The number of partitions for which a round looks for a disk. Further ones count as having the result of the last. */
const MAX_TRIED = 1_000;

interface Plan {
  readonly moves: readonly ReplicaMove[];
  readonly additions: readonly ReplicaAddition[];
  /**
   * Partitions that keep a replica on a dead broker, because no disk has room or because brokers don't report their
   * usage.
   */
  readonly full: number;
  readonly silent: number;
}

/** Internal topics. A new cluster creates them with only as many replicas as it has machines at that time. */
const GROWING_TOPICS = [...COORDINATOR_KINDS.map(({ topic }) => topic), REMOTE_METADATA_TOPIC];

/**
 * Moves replicas automatically. Those of brokers that stay dead are rebuilt on other brokers, and `balancer.ts`
 * improves the layout. Each move is a normal reassignment (KIP-455): tools can list and cancel it.
 * `self.healing.concurrent.moves` limits all reassignments together, so that clients keep enough bandwidth. Lost replicas
 * come first: moves for balance make way for them, and moves to a dead broker are given up. Partitions without a leader
 * stay where they are, since any replica may have the last copy. No copy starts that would fill a disk
 * (`disk_room.ts`): a missing replica is better than one broker after another with a full disk.
 *
 * Only the active controller has this state, in memory. A new controller waits the whole time again before it considers
 * a broker dead, and cancels moves that its predecessor started only if their target is dead.
 */
export class SelfHealing {
  readonly #clock: Clock;
  /** Since when each broker has been active, or inactive. */
  readonly #sinceMs = new Map<NodeId, { readonly isActive: boolean; readonly sinceMs: number }>();
  /**
   * The dead broker whose replica is being replaced, by partition. Entries of finished moves are removed in the next
   * round.
   */
  readonly #replaced = new Map<string, NodeId>();
  /** The partitions that this controller moves for balance only. */
  readonly #balancing = new Set<string>();
  readonly balancer: Balancer;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.balancer = new Balancer(clock, (context, id) => this.#isSettled(context, id));
  }

  round(context: ControllerContext): HealingRound {
    this.#observe(context);
    const { settings } = context;
    const records = finishDisasterRecovery(context);
    const actions: string[] = [];
    if (!settings.selfHealingEnable) {
      this.balancer.pause();
      return { records, actions, obstacle: undefined, wanted: new WantedSizes() };
    }
    const changer = new PartitionChanger(context);
    const note = (record: MetadataRecord | undefined, action: string) => {
      if (record === undefined) return;
      records.push(record);
      actions.push(action);
    };
    const { ended, budget } = this.#reviewMoves(context, changer);
    const room = new DiskRoom(context);
    const plan = this.#plan(context, room, budget);
    for (const { makesWay, place, target, why } of ended) {
      if (failed(target) || (makesWay === true && plan.moves.length === 0)) continue;
      note(changer.change(place, target, 'online'), `${nameOf(place)}: ${why}`);
    }
    const start = (
      place: PartitionPlace,
      replicas: readonly NodeId[],
      moveReason: MoveReason,
      action: string,
    ) =>
      note(
        changer.change(place, { ...reassignmentTo(place.partition, replicas), moveReason }, 'online'),
        `${nameOf(place)}: ${action}`,
      );
    for (const { from, place, replicas, to } of plan.moves) {
      this.#replaced.set(nameOf(place), from);
      start(place, replicas, 'replace', `replica of broker ${from}, which is dead, moves to broker ${to}`);
    }
    records.push(
      ...noteRebuilds(
        context.image,
        plan.moves.map(({ from }) => from),
      ),
    );
    for (const { place, to } of plan.additions)
      start(place, withReplica(place, to), 'replicas', `broker ${to} gets an additional replica`);
    if (!budget.mayBalance || ended.length + plan.additions.length > 0) this.balancer.pause();
    else {
      const next = this.balancer.round(context, {
        room,
        budget: budget.others,
        isMoving: this.#balancing.size > 0,
      });
      records.push(...next.records);
      for (const { place, reason, replicas } of next.moves) {
        this.#balancing.add(nameOf(place));
        const change = `replicas ${place.partition.replicas.join(', ')} become ${replicas.join(', ')}`;
        start(place, replicas, reason, `${change} (${MOVE_REASONS[reason].text})`);
      }
    }
    return { records, actions, obstacle: obstacleOf(plan, settings), wanted: room.wanted };
  }

  /** Finds the running moves that have to end, and the number of moves that may start. */
  #reviewMoves(
    context: ControllerContext,
    changer: PartitionChanger,
  ): { ended: EndedMove[]; budget: Budget } {
    const { image, settings } = context;
    const isDead = (id: NodeId) => this.#isDead(context, id);
    const moving: PartitionPlace[] = [];
    let isDegraded = false;
    image.topics.forEachPartition((partition, index, topic) => {
      if (partition.isReassigning) moving.push({ topic, index, partition });
      const stays = (id: NodeId) =>
        !partition.addingReplicas.includes(id) && !partition.removingReplicas.includes(id);
      isDegraded ||= partition.hasLeader && partition.replicas.some(id => isDead(id) && stays(id));
    });
    const ended: EndedMove[] = [];
    const running: PartitionPlace[] = [];
    for (const place of moving) {
      const lost = lostTargets(place.partition, isDead);
      const stuck = withoutAwaited(place.partition, isDead);
      const cancel = (why: string, makesWay = false) =>
        ended.push({
          place,
          makesWay,
          target: cancellationOf(changer, place),
          why: `${why}, so the move is cancelled`,
        });
      if (lost.length > 0) {
        const why = `the move to broker ${lost.join(', ')}, which is dead, is given up`;
        ended.push({ place, target: withoutTargets(place.partition, lost), why });
      } else if (stuck !== undefined) {
        const why = `the move no longer waits for broker ${stuck.awaited}, which is dead`;
        ended.push({ place, target: stuck.target, why });
      } else if (this.#isObsolete(context, place)) cancel('its broker is back');
      else if (isDegraded && place.partition.hasLeader && this.#balancing.has(nameOf(place)))
        cancel('lost replicas are rebuilt first', !place.partition.replicas.some(isDead));
      else running.push(place);
    }
    const limit = settings.selfHealingConcurrentMoves;
    const started = running.filter(
      ({ partition: { addingReplicas, hasLeader } }) =>
        hasLeader && addingReplicas.some(id => isActive(image.cluster.brokers.get(id))),
    );
    // A replica can't start from the tier without its catalog, whose new leader knows its high watermark only with enough
    // in-sync replicas. Such moves have a limit of their own.
    const catalog = image.topics.byName(REMOTE_METADATA_TOPIC);
    const isCatalogDown = catalog?.partitions.some(
      ({ hasLeader, isr }) => !hasLeader || isr.length < changer.policiesOf(catalog).minIsr,
    );
    const mayWait = (name: string) =>
      isCatalogDown === true && isTiered(image.configs.of({ type: ConfigResourceType.TOPIC, name }));
    const copying = started.filter(({ topic }) => !mayWait(topic.name));
    const waitingRebuilds = limit - (started.length - copying.length);
    // The moves of an operator may take days.
    const isRebuilding = copying.some(({ partition }) => partition.removingReplicas.some(isDead));
    const rebuilds = Math.max(limit - copying.length, isRebuilding ? 0 : 1);
    const others = isDegraded ? 0 : limit - running.length;
    const isOfOtherPlan = (place: PartitionPlace) =>
      isOptional(place.partition.moveReason) && !this.#balancing.has(nameOf(place));
    const mayBalance = !isDegraded && !running.some(isOfOtherPlan);
    return { ended, budget: { mayBalance, mayWait, others, rebuilds, waitingRebuilds } };
  }

  #observe({ image }: ControllerContext): void {
    const nowMs = this.#clock.monotonicMs();
    const holders = new Set<NodeId>();
    image.topics.forEachPartition(({ replicas }) => {
      for (const replica of replicas) holders.add(replica);
    });
    const seen = new Set([...image.cluster.brokers.keys(), ...holders]);
    for (const id of seen) {
      const active = isActive(image.cluster.brokers.get(id));
      if (this.#sinceMs.get(id)?.isActive !== active)
        this.#sinceMs.set(id, { isActive: active, sinceMs: nowMs });
    }
    for (const id of this.#sinceMs.keys()) if (!seen.has(id)) this.#sinceMs.delete(id);
    for (const moves of [this.#replaced, this.#balancing])
      for (const name of moves.keys()) if (!isMoving(image.topics, name)) moves.delete(name);
  }

  #isDead({ image, settings }: ControllerContext, id: NodeId): boolean {
    if (
      !image.cluster.brokers.has(id) &&
      DISASTER_RECOVERY_STATE.read(image.configs).lostBrokers.includes(id)
    )
      return true;
    const known = this.#sinceMs.get(id);
    return (
      known?.isActive === false && this.#clock.monotonicMs() - known.sinceMs >= settings.selfHealingDeadMs
    );
  }

  /** Whether a broker has been active long enough to get replicas of other brokers. */
  #isSettled({ settings }: ControllerContext, id: NodeId): boolean {
    const known = this.#sinceMs.get(id);
    return (
      known?.isActive === true && this.#clock.monotonicMs() - known.sinceMs >= settings.selfHealingDeadMs
    );
  }

  /** Whether a move is no longer needed: the replica that it replaces is in sync again, and the new one is not yet. */
  #isObsolete({ image }: ControllerContext, place: PartitionPlace): boolean {
    const replaced = this.#replaced.get(nameOf(place));
    if (replaced === undefined || !isActive(image.cluster.brokers.get(replaced))) return false;
    const { isr, addingReplicas } = place.partition;
    return isr.includes(replaced) && !addingReplicas.every(each => isr.includes(each));
  }

  /** Plans moves within the budget. Partitions with the fewest in-sync replicas come first. */
  #plan(
    context: ControllerContext,
    room: DiskRoom,
    { mayWait, others: budget, rebuilds, waitingRebuilds }: Budget,
  ): Plan {
    if (rebuilds <= 0) return { moves: [], additions: [], full: 0, silent: 0 };
    const degraded: { readonly place: PartitionPlace; readonly from: NodeId }[] = [];
    context.image.topics.forEachPartition((partition, index, topic) => {
      if (partition.isReassigning || !partition.hasLeader) return;
      const from = partition.replicas.find(replica => this.#isDead(context, replica));
      if (from !== undefined) degraded.push({ place: { topic, index, partition }, from });
    });
    degraded.sort((left, right) => left.place.partition.isr.length - right.place.partition.isr.length);
    const planner = new MissingReplicas(context, room);
    const moves: ReplicaMove[] = [];
    const waiting = { unsized: 0, full: 0, silent: 0 };
    let waitingLeft = waitingRebuilds;
    for (const [position, { place, from }] of degraded.entries()) {
      if (moves.length >= rebuilds) break;
      const isWaiting = mayWait(place.topic.name);
      if (isWaiting && waitingLeft <= 0) continue;
      const move = planner.replace(place, from);
      if (move === undefined) continue;
      if (typeof move !== 'string') {
        moves.push(move);
        if (isWaiting) waitingLeft--;
      } else if (position < MAX_TRIED) waiting[move]++;
      else {
        waiting[move] += degraded.length - position;
        break;
      }
    }
    if (degraded.length > 0) return { moves, additions: [], ...waiting };
    const additions = planAdditions(context, planner, budget);
    return { moves, additions, ...waiting };
  }
}

/** Adds replicas to internal and rebuilt topics that have fewer than they should, if there are enough brokers now. */
function planAdditions(
  context: ControllerContext,
  planner: MissingReplicas,
  budget: number,
): ReplicaAddition[] {
  const additions: ReplicaAddition[] = [];
  const { image, settings } = context;
  // The topic of another registry stays as its owner has made it.
  const internal = [...GROWING_TOPICS, ...(hasSchemaIds(image) ? [SCHEMAS_TOPIC] : [])].map(
    name => [name, internalTopic(name, settings)?.replicationFactor ?? 0] as const,
  );
  for (const [name, wanted] of new Map([...rebuiltTopics(context), ...internal])) {
    const topic = image.topics.byName(name);
    for (const [index, partition] of topic?.partitions.entries() ?? []) {
      if (additions.length >= budget) return additions;
      if (!isAtRest(partition) || partition.replicas.length >= wanted) continue;
      const place = { topic: topic!, index: asPartitionIndex(index), partition };
      const to = planner.add(place);
      if (typeof to === 'number') additions.push({ place, to });
    }
  }
  return additions;
}

/**
 * Adds a replica and chooses the first one by partition index. Otherwise the topic's first broker would remain the
 * preferred leader of all partitions.
 */
function withReplica({ index, partition }: PartitionPlace, to: NodeId): NodeId[] {
  const replicas = [...partition.replicas, to];
  const preferred = replicas.toSorted((left, right) => left - right)[index % replicas.length]!;
  return [preferred, ...replicas.filter(replica => replica !== preferred)];
}

function obstacleOf({ full, silent }: Plan, { selfHealingMaxDiskUsage }: BrokerSettings): string | undefined {
  if (full + silent === 0) return undefined;
  const what = `${full + silent} ${full + silent === 1 ? 'partition keeps a replica' : 'partitions keep replicas'} on dead brokers`;
  if (full === 0) return `${what}: the other brokers do not report their disk usage`;
  const most = `${Math.round(selfHealingMaxDiskUsage * 100)} %`;
  return `${what}: a copy would fill the disks of the other brokers to more than ${most} (self.healing.max.disk.usage)`;
}

function isMoving(topics: ControllerContext['image']['topics'], name: string): boolean {
  const dash = name.lastIndexOf('-');
  return topics.byName(name.slice(0, dash))?.partitions[Number(name.slice(dash + 1))]?.isReassigning === true;
}
