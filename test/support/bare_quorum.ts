import assert from 'node:assert/strict';
import { failed } from '../../src/model/failure.ts';
import type { Api } from '../../src/protocol/schema.ts';
import { DEFAULT_QUORUM_SETTINGS, type QuorumSettings } from '../../src/raft/quorum_settings.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { QuorumChecks } from './bare_quorum_checks.ts';
import { QuorumMember } from './bare_quorum_member.ts';

export interface BareQuorumOptions {
  readonly seed?: number;
  /** Nodes 1 to `voters` are in `controller.quorum.voters`. */
  readonly voters: number;
  /** Nodes from 101 on. */
  readonly observers?: number;
  /** Whether observers have the controller role and ask to become voters. */
  readonly autoJoin?: boolean;
  /**
   * The cluster id with which Kafka's tool formatted all directories. The voters are static then (kraft.version 0).
   */
  readonly formattedAs?: string;
  readonly settings?: Partial<QuorumSettings>;
  readonly syncMs?: number;
  readonly latencyMs?: number;
}

/** Short timeouts, so that much happens in little time. */
const QUICK: QuorumSettings = {
  ...DEFAULT_QUORUM_SETTINGS,
  electionTimeoutMs: 100,
  electionBackoffMaxMs: 100,
  fetchTimeoutMs: 200,
  requestTimeoutMs: 200,
  retryBackoffMs: 5,
  retention: { maxBytes: 0, maxAgeMs: -1 },
};

/** A request from one node to another, for transcripts. */
export interface Sent {
  readonly from: number;
  readonly to: number;
  readonly api: Api;
  readonly request: unknown;
}

/**
 * The nodes of a quorum without brokers and controllers, for tests that follow single requests. Only what a test does
 * goes wrong. The simulator's invariants of the quorum are checked after every event.
 */
export class BareQuorum {
  readonly time = new SimulatedTime();
  readonly random: SeededRandom;
  readonly checks = new QuorumChecks();
  readonly options: BareQuorumOptions;
  readonly settings: QuorumSettings;
  readonly all: readonly QuorumMember[];
  /** Directions in which every message is lost: `from>to`. */
  readonly blocked = new Set<string>();
  /** Directions in which connections are refused, as by a firewall: `from>to`. */
  readonly refused = new Set<string>();
  /** Called with every request that is sent. */
  onSend: ((sent: Sent) => void) | undefined;
  /** Called with every log line. */
  onLog:
    | ((member: QuorumMember, message: string, fields: Readonly<Record<string, unknown>>) => void)
    | undefined;

  constructor(options: BareQuorumOptions) {
    this.options = options;
    this.random = new SeededRandom(options.seed ?? 1);
    this.settings = { ...QUICK, autoJoin: options.autoJoin === true, ...options.settings };
    const members = (first: number, length: number) =>
      Array.from({ length }, (_, index) => new QuorumMember(this, first + index));
    this.all = [...members(1, options.voters), ...members(101, options.observers ?? 0)];
    this.time.afterEvent = () =>
      this.checks.check(
        this.all.filter(({ process }) => process?.clock.lastEvent === this.time.executedCount),
      );
  }

  get running(): readonly QuorumMember[] {
    return this.all.filter(member => member.isRunning);
  }

  /** All values that were committed, in order. */
  get values(): readonly string[] {
    return this.checks.values;
  }

  member(id: number): QuorumMember {
    const member = this.all.find(each => each.id === id);
    assert(member !== undefined, `there is no node ${id}`);
    return member;
  }

  async startAll(): Promise<void> {
    const launches = this.all.filter(member => !member.isRunning).map(member => member.launch());
    await this.time.run(Promise.all(launches));
  }

  /** The member that leads in the highest epoch, if its state machine knows that it leads. */
  get leader(): QuorumMember | undefined {
    const leaders = this.all.filter(member => member.leads);
    return leaders.sort((left, right) => right.node.leaderAndEpoch.epoch - left.node.leaderAndEpoch.epoch)[0];
  }

  async untilLeader(): Promise<QuorumMember> {
    await this.until(() => this.leader !== undefined);
    return this.leader!;
  }

  /** Proposes values, and waits until every running member has received them. */
  async commit(...values: string[]): Promise<void> {
    const leader = await this.untilLeader();
    const offset = leader.node.propose(
      leader.node.leaderAndEpoch.epoch,
      values.map(value => Buffer.from(value)),
    );
    assert(!failed(offset), String(offset));
    await this.until(() => this.running.every(member => member.listener.end > offset));
  }

  until(condition: () => boolean, limitMs = 10_000): Promise<void> {
    return this.time.runUntil(condition, { limitMs });
  }

  advance(ms: number): Promise<void> {
    return this.time.advance(ms);
  }

  /** Cuts the groups off from each other. A member in no group still reaches all others. */
  partition(left: readonly number[], right: readonly number[]): void {
    for (const one of left)
      for (const other of right) this.blocked.add(`${one}>${other}`).add(`${other}>${one}`);
  }

  heal(): void {
    this.blocked.clear();
    this.refused.clear();
  }
}
