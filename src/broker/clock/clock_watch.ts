import { ApiVersions } from '../../messages/18_api_versions.ts';
import { failed } from '../../model/failure.ts';
import type { Logger, Timer } from '../../model/ports.ts';
import type { Endpoint, PeerSender } from '../../peers/peer_sender.ts';
import type { ClockReading, GuardedClock } from './guarded_clock.ts';
import type { TrustedTime } from './trusted_time_file.ts';

/** Another node whose clock is compared with this one's. */
export interface Witness {
  readonly peers: PeerSender;
  readonly endpoint: Endpoint;
  /** A voter counts for the majority even while it is silent, so a node that is cut off can't confirm its own clock. */
  readonly isVoter: boolean;
}

interface ClockWatchOptions {
  readonly clock: GuardedClock;
  readonly logger: Logger;
  /** Undefined while the node does not know them. */
  readonly witnesses: () => readonly Witness[] | undefined;
  readonly suspicionChanged: (isSuspect: boolean) => void;
  /** Called after each comparison in which a majority has agreed on another time. */
  readonly outvoted: () => void;
  readonly storeTime: (time: TrustedTime) => Promise<void>;
}

const TICK_MS = 1_000;
/** A new node stores a time as soon as it knows its witnesses. Without one, its next start would believe any clock. */
const FIRST_TICK_MS = 50;
/** Time between comparisons while the clock is trusted. In doubt there is one at each tick. */
const COMPARE_INTERVAL_MS = 10_000;
const STORE_INTERVAL_MS = 600_000;
/** Peers usually confirm the clock of a starting node within this time. */
const QUIET_START_MS = 10_000;
const QUESTION = { clientSoftwareName: 'odradek', clientSoftwareVersion: '1', asksForTime: true };
const SEND_OPTIONS = { timeoutMs: 2_000 };

/** Asks other nodes for their time, gives the answers to the {@link GuardedClock}, and reports its verdict. */
export class ClockWatch {
  readonly #options: ClockWatchOptions;
  #timer: Timer;
  /** Whether the timer waits for the first list of witnesses. */
  #awaitsWitnesses = false;
  #isStopped = false;
  #isSuspect = false;
  #isDoubtLogged = false;
  readonly #startedMs: number;
  #comparedMs = -Infinity;
  #stored: TrustedTime | undefined;
  #storing: Promise<void> | undefined;

  constructor(options: ClockWatchOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
    this.#timer = options.clock.startTimer(0, () => void this.#tick());
  }

  /** Compares at once, if the witnesses were unknown so far. */
  witnessesChanged(): void {
    if (!this.#awaitsWitnesses || this.#isStopped) return;
    this.#timer.cancel();
    void this.#tick();
  }

  async #tick(): Promise<void> {
    const { clock } = this.#options;
    this.#awaitsWitnesses = false;
    const isDue = clock.state !== 'trusted' || clock.monotonicMs() - this.#comparedMs >= COMPARE_INTERVAL_MS;
    if (isDue) await this.#compare();
    if (this.#isStopped) return;
    this.#report();
    this.#store();
    this.#awaitsWitnesses = this.#options.witnesses() === undefined;
    this.#timer = clock.startTimer(this.#awaitsWitnesses ? FIRST_TICK_MS : TICK_MS, () => void this.#tick());
  }

  async #compare(): Promise<void> {
    const { clock } = this.#options;
    const witnesses = this.#options.witnesses();
    if (witnesses === undefined) return;
    const { stepCount } = clock;
    const answers = await Promise.all(witnesses.map(witness => this.#ask(witness)));
    if (clock.stepCount !== stepCount) return;
    this.#comparedMs = clock.monotonicMs();
    const isOutvoted = clock.compare(
      answers.filter(answer => typeof answer === 'object'),
      answers.filter(answer => answer === 'silent').length,
    );
    if (isOutvoted && !this.#isStopped) this.#options.outvoted();
  }

  async #ask({ endpoint, isVoter, peers }: Witness): Promise<ClockReading | 'silent' | 'abstains'> {
    const { clock } = this.#options;
    const sentMs = clock.monotonicMs();
    const answer = await peers.send(endpoint, ApiVersions, QUESTION, SEND_OPTIONS);
    const errorMs = (clock.monotonicMs() - sentMs) / 2;
    // After a pause of this process an answer may be so old that it agrees with any time.
    if (failed(answer) || errorMs > SEND_OPTIONS.timeoutMs) return isVoter ? 'silent' : 'abstains';
    // Apache Kafka and earlier releases don't tell their time.
    if (answer.machineTimeMs < 0n) return 'abstains';
    return { baseMs: Number(answer.machineTimeMs) - (sentMs + errorMs), errorMs };
  }

  #report(): void {
    const { clock, logger, suspicionChanged } = this.#options;
    const { aheadMs, isSuspect, state } = clock;
    if (isSuspect !== this.#isSuspect) suspicionChanged(isSuspect);
    if (isSuspect && !this.#isSuspect) {
      logger.warn(
        'The clock is in doubt, so nothing is deleted or expires by time: check the date of this machine',
        { state, aheadMs },
      );
      this.#isDoubtLogged = true;
    } else if (state === 'trusted') {
      if (this.#isDoubtLogged) logger.info('The clock is trusted: retention and expiry run again');
      this.#isDoubtLogged = false;
    } else if (!this.#isDoubtLogged && clock.monotonicMs() - this.#startedMs >= QUIET_START_MS) {
      logger.info(
        'Retention and expiry wait until other nodes confirm the clock or, on a single node, for clock.doubt.ms',
      );
      this.#isDoubtLogged = true;
    }
    this.#isSuspect = isSuspect;
  }

  #store(): void {
    const stored = this.#stored;
    const timeMs = this.#options.clock.trustedNowMs() ?? stored?.timeMs;
    if (timeMs === undefined || this.#storing !== undefined) return;
    const isRecent =
      stored !== undefined && timeMs >= stored.timeMs && timeMs - stored.timeMs < STORE_INTERVAL_MS;
    if (isRecent && stored.isDoubted === this.#isSuspect) return;
    this.#stored = { timeMs, isDoubted: this.#isSuspect };
    this.#storing = this.#options.storeTime(this.#stored).then(() => {
      this.#storing = undefined;
    });
  }

  /** Returns a promise if the time is still being stored. */
  stop(): Promise<void> | undefined {
    this.#isStopped = true;
    this.#timer.cancel();
    return this.#storing;
  }
}
