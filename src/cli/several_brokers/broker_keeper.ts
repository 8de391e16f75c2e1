import type { End } from '../../cluster/serve_process.ts';
import type { Clock, Logger, Timer } from '../../model/ports.ts';
import { backoffMs } from '../../model/tasks/backoff.ts';
import { wait } from '../../model/wait.ts';
import { ExitCode } from '../exit_codes.ts';
import type { BrokerChild } from './broker_child.ts';
import type { BrokerPlan } from './broker_plans.ts';

interface BrokerKeeperOptions {
  /** The first one has the controller of the machine, if there is one. */
  readonly plans: readonly BrokerPlan[];
  readonly start: (plan: BrokerPlan) => BrokerChild;
  readonly clock: Clock;
  readonly logger: Logger;
}

const FIRST_PAUSE_MS = 1_000;
const MAX_PAUSE_MS = 30_000;
/** A broker that has run for this time starts again after the first pause. */
const STEADY_MS = 60_000;
/** A broker that needs longer than this for its shutdown does not keep the next one waiting. */
const SHUTDOWN_MS = 30_000;

interface Kept {
  readonly plan: BrokerPlan;
  child: BrokerChild | undefined;
  startedMs: number;
  /** The number of its processes in a row that have ended early. */
  failures: number;
  /** Set while the broker waits to be started again. */
  timer: Timer | undefined;
}

/**
 * Keeps the brokers of a machine running.
 *
 *     starting → running    a broker serves clients
 *     running               a broker that ends is started again, after a pause that doubles each time
 *     starting → over       the first broker ends before any serves: the settings or the machine are not right
 *     any → stopping        stop: one broker after the other hands its partitions over and ends
 *     stopping → over       all have ended
 */
export class BrokerKeeper {
  readonly #options: BrokerKeeperOptions;
  readonly #brokers: readonly Kept[];
  readonly #over: Promise<ExitCode>;
  #end: (code: ExitCode) => void = () => {};
  #hasServed = false;
  #isStopping = false;
  #hasFailed = false;

  constructor(options: BrokerKeeperOptions) {
    this.#options = options;
    this.#brokers = options.plans.map(plan => ({
      plan,
      child: undefined,
      startedMs: 0,
      failures: 0,
      timer: undefined,
    }));
    this.#over = new Promise(resolve => {
      this.#end = resolve;
    });
  }

  /** Starts all brokers. Resolves when they have ended for good. */
  run(): Promise<ExitCode> {
    for (const broker of this.#brokers) this.#start(broker);
    return this.#over;
  }

  /**
   * Shuts the brokers down one after the other, so that each can hand its partitions to those that are left. The first
   * one is the last, because the others need its controller.
   */
  stop(): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    for (const { timer } of this.#brokers) timer?.cancel();
    void this.#shutDown();
  }

  /** Ends the brokers at once. */
  kill(): void {
    this.stop();
    for (const { child } of this.#brokers) child?.signal('SIGKILL');
  }

  #start(broker: Kept): void {
    const { clock, logger, start } = this.#options;
    broker.timer = undefined;
    broker.startedMs = clock.monotonicMs();
    const child = start(broker.plan);
    broker.child = child;
    logger.info('Broker starts', { brokerId: broker.plan.id, pid: child.pid });
    void child.ready.then(() => {
      this.#hasServed = true;
    });
    void child.ended.then(end => this.#ended(broker, end));
  }

  #ended(broker: Kept, { how, isClean }: End): void {
    const { clock, logger } = this.#options;
    broker.child = undefined;
    const brokerId = broker.plan.id;
    if (this.#isStopping) {
      if (!isClean) {
        this.#hasFailed = true;
        logger.error(`Broker ${how} during its shutdown`, { brokerId });
      }
      return;
    }
    if (!this.#hasServed && broker === this.#brokers[0]) {
      logger.error(`Broker ${how} before it was ready: all brokers stop`, { brokerId });
      this.#hasFailed = true;
      this.stop();
      return;
    }
    if (clock.monotonicMs() - broker.startedMs >= STEADY_MS) broker.failures = 0;
    const pauseMs = backoffMs(++broker.failures, FIRST_PAUSE_MS, MAX_PAUSE_MS);
    logger.error(`Broker ${how}: it starts again in ${pauseMs / 1_000} s`, { brokerId });
    broker.timer = clock.startTimer(pauseMs, () => this.#start(broker));
  }

  async #shutDown(): Promise<void> {
    const { clock, logger } = this.#options;
    const running = this.#brokers.filter(({ child }) => child !== undefined).reverse();
    for (const { child, plan } of running) {
      if (child === undefined) continue;
      child.signal('SIGTERM');
      const isLate = await Promise.race([
        child.ended.then(() => false),
        wait(clock, SHUTDOWN_MS).then(() => true),
      ]);
      if (isLate) logger.warn('Broker still shuts down: the next one begins', { brokerId: plan.id });
    }
    await Promise.all(running.map(({ child }) => child?.ended));
    this.#end(this.#hasFailed ? ExitCode.failed : ExitCode.ok);
  }
}
