import process from 'node:process';
import { type CheckReport, checkHistory } from '../../checker/check_history.ts';
import { describeReport } from '../../checker/describe_report.ts';
import type { HistoryEvent } from '../../checker/history.ts';
import { impairmentsIn } from '../../metadata/impairments.ts';
import type { Failure } from '../../model/failure.ts';
import type { BrokerProcess } from '../broker_process.ts';
import { Disaster } from '../disaster/disaster.ts';
import { FaultInjector } from '../faults/fault_injector.ts';
import { beginOutage } from '../faults/outages.ts';
import { SickMachines } from '../faults/sick_machines.ts';
import { Invariants } from '../invariants/invariants.ts';
import { ProgressInvariants } from '../invariants/progress_invariants.ts';
import { TruthInvariant } from '../invariants/truth_invariant.ts';
import { TwoSites } from '../mirror/two_sites.ts';
import { SeededRandom } from '../seeded_random.ts';
import { Workload } from '../workload/workload.ts';
import { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { compareReplicas } from './compare_replicas.ts';
import { drawCluster } from './draw_cluster.ts';
import { hasMajority, isLive, isWhole } from './liveness.ts';
import type { Profile } from './profiles.ts';
import { demandCalm, demandRed, demandReports, showsDeadBrokers, showsNoFault } from './reported_health.ts';

export interface SimulationOptions {
  readonly seed: number;
  readonly profile: Profile;
  /**
   * When faults and writes end; by default as the profile says. Runs of a seed are the same up to there, however long
   * they are.
   */
  readonly chaosMs?: number;
  /** Called with each event in the history of a topic. */
  readonly onHistory?: (topic: string, event: HistoryEvent) => void;
}

/** The result of a run that passed. */
export interface SimulationReport {
  readonly seed: number;
  readonly shape: string;
  readonly simulatedMs: number;
  readonly events: number;
  readonly hash: string;
  readonly faults: ReadonlyMap<string, number>;
  readonly operations: number;
  readonly acknowledged: number;
  readonly read: number;
  /** Transactions that their producers know to be committed. */
  readonly transactions: number;
}

/** A run that failed: what was found and when, and what happened before. */
export class SimulationFailure extends Error {
  override readonly name = 'SimulationFailure';
  readonly seed: number;
  readonly atMs: number;
  readonly events: number;
  /** The hash of the trace up to there. */
  readonly hash: string;
  /** Duration of the faults, if not as long as the profile says. */
  readonly chaosMs: number | undefined;
  /** Whether it was found while faults happened, and not after them. */
  readonly isInChaos: boolean;
  /** The last entries of the trace, oldest first. */
  readonly transcript: readonly string[];

  constructor(simulation: Simulation, cause: unknown) {
    const { world, seed } = simulation;
    super(cause instanceof Error ? cause.message : String(cause), { cause });
    this.seed = seed;
    this.atMs = world.time.nowMs;
    this.events = world.time.executedCount;
    this.hash = world.trace.hash;
    this.isInChaos = simulation.isInChaos;
    this.chaosMs = simulation.chaosMs;
    this.transcript = world.trace.transcript();
  }
}

/** A new cluster serves within this time, when there are no faults. */
const FORMATION_MS = 60_000;
/** When a majority is healed, everything that can work does within this time. */
const CORE_LIVENESS_MS = 90_000;
/** When all nodes are healed, every replica is in sync within this time. */
const WHOLE_LIVENESS_MS = 180_000;
const BEFORE_OUTAGE_MS = 3_000;
const RED_WITHIN_MS = 15_000;
/** A machine that was sick five times has a probation of eight minutes. */
const PROBATION_MS = 500_000;
const SCENARIO_MS = 120_000;
const SETTLE_MS = 60_000;
const REPAIRED_MS = 60_000;
const READ_BACK_MS = 120_000;
/** How far the wall clocks of nodes differ at first. */
const MAX_SKEW_MS = 500;

/** A world with its workload and its faults, from the first start to the last check. */
export class Simulation {
  readonly seed: number;
  readonly world: World;
  readonly #options: SimulationOptions;
  readonly #random: SeededRandom;
  readonly #invariants: Invariants;
  /** The invariants of the cluster that a recovery makes, which has a quorum and a history of its own. */
  readonly #recovered: Invariants | undefined;
  readonly #faults: FaultInjector;
  readonly #workload: Workload;
  readonly #truth: TruthInvariant;
  readonly #shape: string;
  readonly #defaultMinIsr: number;
  readonly #disaster: Disaster | undefined;
  isInChaos = true;

  get chaosMs(): number | undefined {
    return this.#options.chaosMs;
  }

  constructor(options: SimulationOptions) {
    this.#options = options;
    this.seed = options.seed;
    this.#random = new SeededRandom(options.seed);
    const cluster = drawCluster(options.profile, this.#random.fork());
    this.#shape = cluster.shape;
    this.#defaultMinIsr = cluster.defaultMinIsr;
    this.world = new World(
      { ...cluster.world, seed: options.seed },
      {
        processOpened: (node, process) => this.#opened(node, process),
        processEnded: (node, failure) => this.#ended(node, failure),
      },
    );
    const { world } = this;
    this.#invariants = new Invariants(world, { defaultMinIsr: cluster.defaultMinIsr });
    this.#recovered =
      options.profile.disaster && new Invariants(world, { defaultMinIsr: cluster.defaultMinIsr });
    world.time.afterEvent = () => {
      this.#disaster?.observe();
      this.#invariants.check();
      this.#recovered?.check();
    };
    this.#truth = new TruthInvariant(world);
    const { onHistory } = options;
    this.#workload = new Workload({
      world,
      random: this.#random.fork(),
      profile: options.profile,
      acknowledged: (topicId, partition, offset) => {
        // After a recovery the answer may be from either cluster.
        if (this.#recovered?.isCommitted(topicId, partition, offset) !== true)
          this.#invariants.acknowledged(topicId, partition, offset);
      },
      ...(onHistory !== undefined && { onHistory }),
    });
    this.#faults = new FaultInjector({
      world,
      random: this.#random.fork(),
      profile: options.profile,
      clientHosts: this.#workload.hosts,
      findsLostDisks: options.seed % 2 === 0,
      diskLost: node => this.#invariants.diskLost(node),
      diskDamaged: (node, topicId, index) => this.#invariants.diskDamaged(node, topicId, index),
      rollingProperties: cluster.rollingProperties,
    });
    const kind = options.profile.disaster;
    this.#disaster =
      kind &&
      new Disaster({
        world,
        kind,
        random: this.#random.fork(),
        clientHosts: this.#workload.hosts,
        heal: nodes => this.#faults.heal(nodes),
      });
    for (const node of world.nodes) node.jumpWall((this.#random.fraction() - 0.5) * MAX_SKEW_MS);
  }

  /**
   * Runs the simulation to its end.
   * @throws {SimulationFailure} when something is wrong
   */
  async run(): Promise<SimulationReport> {
    const rejected = (error: unknown) => this.world.fail('A rejected promise was not handled', error);
    process.on('unhandledRejection', rejected);
    try {
      return await (this.#options.profile.hasStandby === true ? this.#runTwoSites() : this.#run());
    } catch (error) {
      throw new SimulationFailure(this, this.world.violation ?? error);
    } finally {
      process.off('unhandledRejection', rejected);
    }
  }

  async #runTwoSites(): Promise<SimulationReport> {
    const { profile, chaosMs = profile.chaosMs } = this.#options;
    // The length of the faults decides when the switches happen, so a run can't be cut at its failure.
    this.isInChaos = false;
    const { world } = this;
    const standby = world.addSite('west', (node, process) => ofStandby.opened(node, process));
    const ofStandby: Invariants = new Invariants(standby, { defaultMinIsr: this.#defaultMinIsr });
    world.time.afterEvent = () => {
      this.#invariants.check();
      ofStandby.check();
    };
    const sites = new TwoSites([world, standby], { profile, random: this.#random.fork() });
    await sites.run(chaosMs);
    this.#invariants.checkTables();
    ofStandby.checkTables();
    if (world.violation !== undefined) throw world.violation;
    return { ...this.#report([], []), ...sites.counts };
  }

  #opened(node: WorldNode, process: BrokerProcess): void {
    const invariants = this.#disaster?.isMember(node) === true ? this.#recovered! : this.#invariants;
    invariants.opened(node, process);
  }

  #ended(node: WorldNode, failure: Failure): void {
    if (this.#disaster?.hasStruck === true) {
      this.#disaster.ended(node, failure);
      return;
    }
    if (!this.#faults.hasDiskFault(node)) {
      this.world.fail(`${node.name} ended by itself without a disk fault: ${failure}`);
    }
    this.#faults.restartSoon(node);
  }

  async #run(): Promise<SimulationReport> {
    const { world } = this;
    for (const node of world.nodes) node.start();
    await this.#demand('the cluster serves', FORMATION_MS, () => world.nodes.every(node => node.isServing));
    await this.#settle('the topics exist', FORMATION_MS, this.#workload.createTopics());
    await this.#settle('the canary exists', FORMATION_MS, this.#truth.start());
    if (this.#disaster !== undefined)
      await this.#settle('the witness writes', FORMATION_MS, this.#disaster.witness.start());
    this.#workload.start();
    if (this.#options.profile.hasOutage === true) await this.#beginOutage();
    this.#faults.start();
    const scenario = this.#options.profile.scenario?.run({
      world,
      random: this.#random.fork(),
      isOver: () => !this.isInChaos,
    });
    const sicknesses = await this.#runChaos();
    this.#faults.stop();
    this.isInChaos = false;
    if (scenario !== undefined) await this.#settle('the scenario ends', SCENARIO_MS, scenario.ended);
    await this.#disaster?.run();
    // Such a disaster may lose records, so only its witness knows what to expect.
    if (this.#options.profile.disaster === 'anytime')
      return { ...this.#report([], sicknesses), ...this.#disaster?.witness.counts };
    await this.#healCore();
    await this.#healAll();
    if (scenario?.check !== undefined)
      await this.#settle('the scenario is checked', SETTLE_MS, scenario.check());
    const checked = await this.#readBack();
    await demandReports(world, world.nodes, showsNoFault);
    if (this.#options.profile.hasOutage === true) await demandCalm(world);
    return this.#report(checked, sicknesses);
  }

  #report(
    checked: readonly CheckReport[],
    sicknesses: Iterable<readonly [string, number]>,
  ): SimulationReport {
    const { world } = this;
    return {
      seed: this.seed,
      shape: this.#shape,
      simulatedMs: world.time.nowMs,
      events: world.time.executedCount,
      hash: world.trace.hash,
      faults: new Map([...this.#faults.counts, ...sicknesses]),
      operations: sum(checked, report => report.operationCount),
      acknowledged: sum(checked, report => report.acknowledgedCount),
      read: sum(checked, report => report.polledCount),
      transactions: this.#workload.transactionCount,
    };
  }

  /** @returns how often machines were sick in each way */
  async #runChaos(): Promise<ReadonlyMap<string, number>> {
    const { world } = this;
    const { profile, chaosMs = profile.chaosMs } = this.#options;
    if (profile.sickness === undefined) {
      await world.runUntil(() => false, chaosMs);
      return new Map();
    }
    const progress = profile.sickness === 'alone' ? new ProgressInvariants(world) : undefined;
    if (progress !== undefined) await this.#settle('progress is watched', FORMATION_MS, progress.start());
    const machines = new SickMachines(world, this.#random.fork(), progress);
    await machines.run(chaosMs);
    progress?.stop();
    return machines.counts;
  }

  async #beginOutage(): Promise<void> {
    const { world } = this;
    await world.runUntil(() => false, BEFORE_OUTAGE_MS * this.#random.fraction());
    beginOutage(world, this.seed);
    await world.runUntil(() => false, RED_WITHIN_MS);
    await demandRed(world);
  }

  /** Heals a majority, cuts the power of the rest, and demands that everything works that can. */
  async #healCore(): Promise<void> {
    const { world } = this;
    const drawn = this.#drawCore();
    // A controller with a new disk is no voter until the others have added it, which takes a majority of the old
    // voters.
    const isEnough = hasMajority(drawn, world.controllers);
    // A node whose damage is not repaired keeps its power, because it may have the last in-sync replica.
    const { damagedNodes } = this.#faults;
    const core = isEnough
      ? world.nodes.filter(node => drawn.includes(node) || damagedNodes.has(node))
      : world.nodes;
    for (const node of world.nodes) if (!core.includes(node)) node.powerOff();
    this.#faults.heal(core);
    const names = core.map(({ id }) => id).join(', ');
    await this.#demand(`nodes ${names} work without the others`, CORE_LIVENESS_MS, () =>
      isLive(core, world, this.#workload.topics),
    );
    const dead = world.brokers.filter(node => !core.includes(node));
    if (dead.length > 0) await demandReports(world, core, showsDeadBrokers(dead));
  }

  /** A random majority of the controllers, and of the brokers. */
  #drawCore(): WorldNode[] {
    const { world } = this;
    const shuffled = [...world.nodes]
      .map(node => ({ node, order: this.#random.fraction() }))
      .sort((left, right) => left.order - right.order)
      .map(({ node }) => node);
    const core: WorldNode[] = [];
    const majorityOf = (count: number) => Math.floor(count / 2) + 1;
    let controllers = majorityOf(world.controllers.length);
    let brokers = majorityOf(world.brokers.length);
    for (const node of shuffled) {
      const isWanted =
        (world.isController(node.id) && controllers > 0) || (world.isBroker(node.id) && brokers > 0);
      if (!isWanted) continue;
      core.push(node);
      if (world.isController(node.id)) controllers--;
      if (world.isBroker(node.id)) brokers--;
    }
    return core;
  }

  async #healAll(): Promise<void> {
    const { world } = this;
    this.#faults.heal(world.nodes);
    if (this.#options.profile.sickness !== undefined) {
      await this.#demand('every probation ends', PROBATION_MS, () =>
        world.nodes.every(
          node => node.isServing && impairmentsIn(node.services!.metadata.image).length === 0,
        ),
      );
    }
    await this.#demand('every replica is in sync', WHOLE_LIVENESS_MS, () =>
      isWhole(world, this.#workload.topics),
    );
    this.#truth.stop();
    await this.#settle('all sent records are settled', SETTLE_MS, this.#workload.endWriting());
    await this.#demand('every replica is in sync at the end', WHOLE_LIVENESS_MS, () =>
      isWhole(world, this.#workload.topics),
    );
  }

  async #readBack(): Promise<CheckReport[]> {
    const { world } = this;
    await this.#demand('flipped bits are repaired', REPAIRED_MS, () => this.#faults.damagedNodes.size === 0);
    await this.#settle('everything is read back', READ_BACK_MS, this.#workload.readBack());
    const reports: CheckReport[] = [];
    for (const { topic, history, options } of this.#workload.histories) {
      const report = checkHistory(history, options);
      if (typeof report === 'string') throw new Error(report);
      if (!report.isValid) throw new Error(`${topic}: ${describeReport(report)}`);
      reports.push(report);
    }
    (this.#recovered ?? this.#invariants).checkTables();
    if (world.violation !== undefined) throw world.violation;
    const difference = compareReplicas(world);
    if (difference !== undefined) throw new Error(difference);
    return reports;
  }

  async #demand(what: string, withinMs: number, condition: () => boolean): Promise<void> {
    if (await this.world.runUntil(condition, withinMs)) return;
    throw new Error(`Not within ${withinMs / 1000} simulated seconds: ${what}`);
  }

  async #settle(what: string, withinMs: number, promise: Promise<void>): Promise<void> {
    let isSettled = false;
    promise.then(
      () => {
        isSettled = true;
      },
      error => this.world.fail(`The workload threw: ${what}`, error),
    );
    await this.#demand(what, withinMs, () => isSettled);
  }
}

function sum(reports: readonly CheckReport[], count: (report: CheckReport) => number): number {
  return reports.reduce((total, report) => total + count(report), 0);
}
