import type { Clock } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import { RunningCommits } from '../../transaction/commit_hold.ts';
import type { TransactionCoordinator } from '../../transaction/transaction_coordinator.ts';
import type { ScenarioContext } from '../scenarios/scenario.ts';

/** The chance that a step reaches a broker late, and its longest delay. */
const DELAYS: Readonly<Record<string, readonly [chance: number, maxMs: number]>> = {
  hold: [0.4, 60],
  'cut offsets': [0.15, 60],
  'cut records': [0.3, 60],
  copy: [0.1, 2_000],
};

/** Delays the steps of rounds. On an even network a cut is over before a commit or a compaction can race with it. */
export class SlowSteps {
  readonly #context: ScenarioContext;
  readonly #slowed = new WeakSet<object>();
  #delayedUntilMs = 0;

  constructor(context: ScenarioContext) {
    this.#context = context;
  }

  get isCutDelayed(): boolean {
    return this.#context.world.time.nowMs < this.#delayedUntilMs;
  }

  /** To be called repeatedly, since brokers restart. */
  attach(): void {
    const { isOver, random, world } = this.#context;
    for (const { services } of world.brokers) {
      if (services?.backup === undefined || this.#slowed.has(services)) continue;
      this.#slowed.add(services);
      const handle = services.backup.handle.bind(services.backup);
      services.backup.handle = async request => {
        const [chance, maxMs] = DELAYS[request.operation] ?? [0, 0];
        if (!isOver() && random.chance(chance)) {
          const delayMs = maxMs * random.fraction();
          if (request.operation !== 'copy') this.#delayedUntilMs = world.time.nowMs + delayMs;
          if (request.operation === 'hold') await untilCommit(services, delayMs);
          else await wait(services.clock, delayMs);
        }
        return await handle(request);
      };
    }
  }
}

/** Waits for a commit that has just been decided. A broker without transactions does not wait. */
async function untilCommit(
  { clock, transactions }: { readonly clock: Clock; readonly transactions: TransactionCoordinator },
  maxMs: number,
): Promise<void> {
  if (transactions.shards.every(shard => shard.transactions.size === 0)) return;
  for (let ms = 0; ms < maxMs && new RunningCommits(transactions.shards).unfinishedId === undefined; ms++)
    await wait(clock, 1);
}
