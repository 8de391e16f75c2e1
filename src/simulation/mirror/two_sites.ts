import { callMirrors, describeMirrors } from '../../client/admin/mirrors.ts';
import { deleteRecords } from '../../client/admin/records.ts';
import { switchMirror } from '../../client/admin/switch_mirror.ts';
import { createTopics, deleteTopics } from '../../client/admin/topics.ts';
import { listTrash } from '../../client/admin/trash.ts';
import { QUIET_MS } from '../../mirror/switch/promote.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { MirrorCall } from '../../peers/calls/mirror_calls.ts';
import { FaultInjector } from '../faults/fault_injector.ts';
import { compareReplicas } from '../run/compare_replicas.ts';
import type { Plan } from '../run/plan.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import { checkSwitch } from './check_switch.ts';
import { Site } from './site.ts';
import { EVENTS, FRAGILE, PAYMENTS, SiteLoad, TABLE } from './site_load.ts';

const MIRROR = 'standby';
const TURNS = 3;
/** Faults go on for at most this time after a switch has begun. */
const SWITCH_CHAOS_MS = 20_000;
/** A throttle far below the rate of the load, and the time in which a round of the sync meets it. */
const TRICKLE = 300n;
const TRICKLE_MS = 7_000;
const LIMIT_MS = 180_000;
const TOPICS = [
  { name: EVENTS.topic, partitionCount: 1, replicationFactor: -1, configs: {} },
  { name: PAYMENTS[0]!.topic, partitionCount: PAYMENTS.length, replicationFactor: -1, configs: {} },
  {
    name: TABLE.topic,
    partitionCount: 1,
    replicationFactor: -1,
    configs: { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0.01' },
  },
  {
    name: FRAGILE.topic,
    partitionCount: 1,
    replicationFactor: 1,
    configs: { 'write.caching': 'true', 'flush.ms': '600000' },
  },
];

/**
 * Two clusters that take turns. In each turn clients write to the primary amid faults, an operator switches at a random
 * moment, and both clusters are compared. The next turn begins with a reversal. The last switch is a planned one, so that
 * every reversal has to end in an equal copy.
 */
export class TwoSites {
  readonly counts = { acknowledged: 0, read: 0, transactions: 0, faults: new Map<string, number>() };
  readonly #world: World;
  readonly #plan: Plan;
  readonly #random: SeededRandom;
  #primary: Site;
  #standby: Site;

  constructor(
    [world, standby]: readonly [World, World],
    { plan, random }: { readonly plan: Plan; readonly random: SeededRandom },
  ) {
    this.#world = world;
    this.#plan = plan;
    this.#random = random;
    this.#primary = new Site('east', world);
    this.#standby = new Site('west', standby);
  }

  async run(chaosMs: number): Promise<void> {
    await this.#awaitServing();
    await this.#settle(
      'the topics exist',
      this.#primary.insist(client => createTopics(client, TOPICS)),
    );
    const history = this.#startLoad('history');
    await this.#settle(
      'the source has a history',
      this.#sleep(5_000).then(() => history.end()),
    );
    for (let turn = 1; turn <= TURNS; turn++) {
      await this.#turn(turn, (2 * chaosMs) / TURNS);
      [this.#primary, this.#standby] = [this.#standby, this.#primary];
    }
  }

  async #turn(turn: number, withinMs: number): Promise<void> {
    const [from, to] = [this.#primary, this.#standby];
    const isPlanned = turn === TURNS || this.#random.below(2) === 0;
    const hasLostEvents = turn > 1 && (await this.#settle('the events are read', this.#hasLostEvents()));
    await this.#settle('the source is trimmed', this.#trim());
    const load = this.#startLoad(`turn-${turn}`);
    const heal = this.#startFaults();
    let isSwitched = false;
    const switched = this.#connect(turn).then(async () => {
      await this.#sleep(withinMs);
      await (isPlanned ? this.#promote(load) : this.#failOver(load));
      isSwitched = true;
    });
    await this.#world.runUntil(() => isSwitched, withinMs + SWITCH_CHAOS_MS);
    heal();
    await this.#awaitServing();
    await this.#settle(`switch ${turn} ends`, switched);
    this.#world.network.heal();
    this.counts.read += await this.#settle(
      `switch ${turn} is checked`,
      checkSwitch({ from, to, load, isPlanned }),
    );
    if (hasLostEvents) {
      const { items } = await this.#settle('the trash is listed', to.insist(listTrash));
      if (!items.some(({ kind, topic }) => kind === 'topic' && topic === EVENTS.topic))
        throw new Error('A reversal has erased acknowledged records');
    }
    const difference = compareReplicas(to.world);
    if (difference !== undefined) throw new Error(difference);
    this.counts.acknowledged += load.events.length;
    this.counts.transactions += load.payments.length;
  }

  async #hasLostEvents(): Promise<boolean> {
    const [kept, old] = await Promise.all([this.#primary.read(EVENTS), this.#standby.read(EVENTS)]);
    return [...old.values.keys()].some(offset => !kept.values.has(offset));
  }

  /** Moves the log start to a record of an earlier turn, often into a batch. */
  async #trim(): Promise<void> {
    const offsets = [...(await this.#primary.read(EVENTS)).values.keys()];
    if (offsets.length === 0) return;
    const offset = asOffset(offsets[this.#random.below(offsets.length)]!);
    await this.#primary.insist(
      async client => [...(await deleteRecords(client, [{ ...EVENTS, offset }])).values()][0],
    );
  }

  /** Creates or reverses the mirror, and waits until it has all topics. */
  async #connect(turn: number): Promise<void> {
    for (const { name } of TOPICS)
      this.#standby.world.starts.noteCopy(name, { starts: this.#primary.world.starts, topic: name });
    // A throttle keeps the copy behind.
    const call = {
      mirror: MIRROR,
      servers: this.#primary.servers,
      throttle: this.#random.below(2) === 0 ? 1_000n : 0n,
    };
    if (turn > 1) await this.#switch({ ...call, operation: 'reverse' });
    await this.#standby.insist(async client => {
      const status = await describeMirrors(client, MIRROR);
      if (!failed(status) && status[0]!.state === 'running' && status[0]!.topics.length === TOPICS.length)
        return undefined;
      if (turn === 1 && failed(status)) await callMirrors(client, { ...call, operation: 'create' });
      return new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, `Topics are missing: ${JSON.stringify(status)}`);
    });
  }

  async #promote(load: SiteLoad): Promise<void> {
    const isBehind = await this.#mayFallBehind();
    await load.end();
    const call = { operation: 'promote', mirror: MIRROR } as const;
    await Promise.all([callMirrors(this.#standby.client, call), load.commitWithin(QUIET_MS)]);
    if (isBehind) await this.#throttle(0n);
    await this.#switch(call);
  }

  /** Lets half of all switches begin with a copy that is connected, but seconds behind. */
  async #mayFallBehind(): Promise<boolean> {
    if (this.#random.below(2) === 0) return false;
    await this.#throttle(TRICKLE);
    await wait(this.#primary.machine.clock, TRICKLE_MS);
    return true;
  }

  async #throttle(throttle: bigint): Promise<void> {
    await this.#standby.insist(async client => {
      const answer = await callMirrors(client, { operation: 'alter', mirror: MIRROR, throttle });
      return failed(answer) && answer.message.includes('has ended') ? undefined : answer;
    });
  }

  async #failOver(load: SiteLoad): Promise<void> {
    await this.#mayFallBehind();
    if (this.#random.below(3) > 0) this.#world.network.partition(this.#primary.hosts, this.#standby.hosts);
    await this.#switch({ operation: 'failover', mirror: MIRROR });
    await load.end();
  }

  async #switch(call: MirrorCall): Promise<void> {
    this.#world.trace.note('operator', call.operation, { at: this.#standby.name });
    this.#count(call.operation);
    await this.#standby.insist(async client => {
      const answer = await switchMirror(client, call, { timeoutMs: 20_000 });
      if (!failed(answer))
        return answer.waitsFor.length === 0
          ? answer
          : new Failure(Errors.REQUEST_TIMED_OUT, answer.waitsFor.join());
      // The runbook's remedy. No other topic has a reason to stop.
      if (answer.message.includes(`${FRAGILE.topic} has stopped`)) {
        this.#count('stopped copy');
        await deleteTopics(client, [FRAGILE.topic]);
      }
      return answer;
    });
  }

  #startLoad(name: string): SiteLoad {
    return new SiteLoad(this.#primary, {
      name,
      everyMs: this.#plan.load.writeEveryMs,
      random: this.#random.fork(),
    });
  }

  /** The network faults of each site also hit its links to the other. @returns the function that ends all faults */
  #startFaults(): () => void {
    const sites = [this.#primary, this.#standby];
    const injectors = sites.map(
      ({ world }, index) =>
        new FaultInjector({
          world,
          random: this.#random.fork(),
          plan: this.#plan.faults,
          losesDiskAnytime: false,
          otherHosts: sites[1 - index]!.hosts,
          findsLostDisks: false,
          diskLost: () => {},
          diskDamaged: () => {},
          rollingProperties: () => [],
        }),
    );
    for (const injector of injectors) injector.start();
    return () => {
      for (const [index, injector] of injectors.entries()) {
        injector.stop();
        injector.heal(sites[index]!.world.nodes);
        for (const [kind, count] of injector.counts) this.#count(kind, count);
      }
    };
  }

  #count(what: string, count = 1): void {
    this.counts.faults.set(what, (this.counts.faults.get(what) ?? 0) + count);
  }

  #sleep(withinMs: number): Promise<void> {
    return wait(this.#primary.machine.clock, withinMs * this.#random.fraction());
  }

  async #awaitServing(): Promise<void> {
    const nodes = [...this.#primary.world.nodes, ...this.#standby.world.nodes];
    const start = async () => {
      for (const node of nodes) node.start();
      const late = nodes.find(node => !node.isServing || node.isStopping);
      return late && new Failure(Errors.BROKER_NOT_AVAILABLE, `${late.name} does not serve`);
    };
    await this.#settle('both clusters serve', this.#primary.insist(start));
  }

  async #settle<Result>(what: string, promise: Promise<Result>): Promise<Result> {
    let isSettled = false;
    const settled = () => {
      isSettled = true;
    };
    promise.then(settled, settled);
    if (await this.#world.runUntil(() => isSettled, LIMIT_MS)) return await promise;
    throw new Error(
      `Not within ${LIMIT_MS / 1000} simulated seconds: ${what}. Primary: ${this.#primary.lastFailure}. Standby: ${this.#standby.lastFailure}`,
    );
  }
}
