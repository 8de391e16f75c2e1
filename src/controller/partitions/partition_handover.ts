import type { BrokerRegistration } from '../../metadata/image/broker_registration.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { NO_NODE, type NodeId, type Offset, type Uuid } from '../../model/ids.ts';
import type { Clock, Logger } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import { type Decision, separately } from '../decision.ts';
import type { MetadataView } from '../metadata_view.ts';
import type { BrokerLiveness } from '../nodes/broker_liveness.ts';
import {
  type Departures,
  fenceBrokers,
  handOver,
  partitionsToHandOver,
} from '../nodes/broker_transitions.ts';

/** The number of partitions that one step changes. That takes the controller and each broker some 20 ms. */
const STEP_PARTITIONS = 1_000;
/** A step waits until the one before is committed, but no longer than this: busy nodes commit late. */
const MAX_COMMIT_MS = 15;
/** The pause between the commit of a step and the next step. */
const REST_MS = 4;
/** The pause when all partitions have leaders: clients ask for them now. */
const CLIENTS_MS = 100;

/**
 * Brokers that are `lost` are fenced at the end. Those that are `stopping` wait until they lead nothing, and those that
 * have `returned` may lead partitions without a leader.
 */
type Fate = 'lost' | 'stopping' | 'returned';

/** The part of the active controller that a handover uses. */
interface Proposer extends MetadataView {
  readonly liveness: BrokerLiveness;
  readonly lastProposedOffset: Offset;
  readonly hasEnded: boolean;
  propose(decision: Decision<unknown>): unknown;
  untilCommitted(timeoutMs: number): Promise<void>;
}

interface Moving {
  /** The registration that the broker had when this began. */
  readonly broker: BrokerRegistration;
  readonly fate: Fate;
}

/**
 * Elects leaders for the partitions of brokers that are lost, shut down or return. Many partitions change in steps, and
 * requests run in between: first the partitions that need a leader, then the others. If the leadership ends before the
 * last step, the next controller continues: it finds lost brokers silent, stopping ones ask it again, and it looks for
 * partitions without a leader when it begins.
 */
export class PartitionHandover {
  readonly #active: Proposer;
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #moving = new Map<NodeId, Moving>();
  /** Whether the previous controller may have left partitions without a leader that could have one. */
  #isFirst = true;
  #isRunning = false;
  /** Whether brokers were added since the present steps were planned. */
  #hasNews = false;
  /** Why the first of the lost brokers is fenced; undefined if it asked for it. */
  #why: string | undefined;
  /** The partitions that got new leaders so far, and those that have none now. */
  #newLeaders = 0;
  #leaderless = 0;

  constructor(active: Proposer, clock: Clock, logger: Logger) {
    this.#active = active;
    this.#logger = logger;
    this.#clock = clock;
  }

  /** Fences brokers. @param why the reason to log, unless they ask for it */
  fence(ids: readonly NodeId[], why?: string): void {
    const { brokers } = this.#active.image.cluster;
    const lost = ids
      .flatMap(id => brokers.get(id) ?? [])
      .filter(broker => !broker.fenced && !this.#is(broker, 'lost'));
    if (lost.length === 0) return;
    for (const broker of lost) this.#moving.set(broker.id, { broker, fate: 'lost' });
    this.#why ??= why;
    this.proceed();
  }

  /**
   * Moves the partitions of a broker that shuts down, and then notes when the new leaders are named.
   * @returns the records of the first step. {@link proceed} has to be called when they are proposed.
   */
  shutDown(broker: BrokerRegistration): MetadataRecord[] {
    if (this.#is(broker, 'lost') || this.#is(broker, 'stopping')) return [];
    this.#moving.set(broker.id, { broker, fate: 'stopping' });
    return this.#firstStep();
  }

  /** Lets a broker that is being unfenced lead partitions without a leader. @returns as {@link shutDown} */
  welcome(broker: BrokerRegistration): MetadataRecord[] {
    this.#moving.set(broker.id, { broker, fate: 'returned' });
    return this.#firstStep(broker.id);
  }

  /** Takes the steps that are left. A new controller calls it too, to continue what the previous one began. */
  proceed(): void {
    if (this.#isRunning) this.#hasNews = true;
    else void this.#run();
  }

  /** Proposed together with the change of the broker's registration, it is committed as early. */
  #firstStep(added?: NodeId): MetadataRecord[] {
    if (this.#isRunning) return [];
    const departures = this.#departures;
    const { others, urgent } = partitionsToHandOver(this.#active.image, departures);
    return handOver(this.#active, departures, [...urgent, ...others].slice(0, STEP_PARTITIONS), added);
  }

  isStopping(broker: BrokerRegistration): boolean {
    return this.#is(broker, 'stopping');
  }

  /** Whether partitions may still get the broker as their leader, because it has returned. */
  isReturning(broker: BrokerRegistration): boolean {
    return this.#is(broker, 'returned');
  }

  #is({ id, epoch }: BrokerRegistration, fate: Fate): boolean {
    const moving = this.#moving.get(id);
    return moving?.fate === fate && moving.broker.epoch === epoch;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    this.#hasNews = false;
    const { others, urgent } = partitionsToHandOver(this.#active.image, this.#departures);
    const places = [...urgent, ...others];
    let at = 0;
    for (; places.length - at > STEP_PARTITIONS; at += STEP_PARTITIONS) {
      this.#propose(handOver(this.#active, this.#departures, places.slice(at, at + STEP_PARTITIONS)));
      await this.#active.untilCommitted(MAX_COMMIT_MS);
      const areAllLed = at < urgent.length && at + STEP_PARTITIONS >= urgent.length;
      await wait(this.#clock, areAllLed ? CLIENTS_MS : REST_MS);
      if (this.#active.hasEnded) return;
      // The partitions of the brokers that were added need leaders, too.
      if (this.#hasNews) return await this.#run();
    }
    this.#finish(places.slice(at));
    this.#isRunning = false;
  }

  #finish(places: Parameters<typeof handOver>[2]): void {
    const lost = this.#with('lost');
    if (this.#isFirst || lost.size < this.#moving.size) {
      this.#propose(handOver(this.#active, this.#departures, places));
    }
    // This also changes partitions that are new, or that others have changed meanwhile.
    if (lost.size > 0) this.#propose(fenceBrokers(this.#active, lost));
    const { lastProposedOffset, liveness } = this.#active;
    for (const { broker, fate } of this.#moving.values()) {
      if (fate === 'stopping') liveness.beginShutdown(broker, lastProposedOffset);
    }
    const [why, newLeaders, leaderless] = [this.#why, this.#newLeaders, this.#leaderless];
    [this.#why, this.#newLeaders, this.#leaderless] = [undefined, 0, 0];
    this.#moving.clear();
    this.#isFirst = false;
    if (lost.size === 0 || why === undefined) return;
    this.#logger.warn('fencing brokers', { brokers: [...lost], why, newLeaders, leaderless });
  }

  get #departures(): Departures {
    const gone = new Set([...this.#with('lost'), ...this.#with('stopping')]);
    const isOneBack = [...this.#moving.values()].some(({ fate }) => fate === 'returned');
    return { gone, isOneBack: this.#isFirst || isOneBack };
  }

  /** Without those that were fenced or have registered a new process meanwhile. */
  #with(fate: Fate): ReadonlySet<NodeId> {
    const { brokers } = this.#active.image.cluster;
    const ids = new Set<NodeId>();
    for (const moving of this.#moving.values()) {
      const { id, epoch } = moving.broker;
      const broker = brokers.get(id);
      if (moving.fate === fate && broker?.epoch === epoch && !broker.fenced) ids.add(id);
    }
    return ids;
  }

  /** Proposes changes that no client waits for. */
  #propose(records: readonly MetadataRecord[]): void {
    this.#count(records);
    this.#active.propose(separately(undefined, records));
  }

  #count(records: readonly MetadataRecord[]): void {
    const { topics } = this.#active.image;
    for (const { type, value } of records) {
      if (type !== 'PartitionChangeRecord') continue;
      const before = topics.byId(value.topicId as Uuid)?.partitions[value.partitionId];
      if (before === undefined || this.#moving.get(before.leader)?.fate !== 'lost') continue;
      if (value.leader === NO_NODE) this.#leaderless++;
      else this.#newLeaders++;
    }
  }
}
