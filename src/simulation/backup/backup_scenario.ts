import type { BackupStore } from '../../backup/format/backup_store.ts';
import { replayManifests } from '../../backup/format/catalog.ts';
import { isPartial } from '../../backup/read/find_points.ts';
import {
  loadRestorePoint,
  partialPointOf,
  type RestorePoint,
  restorePointOf,
} from '../../backup/read/restore_point.ts';
import { verifyPoint } from '../../backup/read/verify_point.ts';
import { orThrow } from '../../model/failure.ts';
import { wait } from '../../model/wait.ts';
import type { Scenario, ScenarioContext } from '../scenarios/scenario.ts';
import { SimulatedClock } from '../simulated_clock.ts';
import type { StoreFaults } from '../store/simulated_store.ts';
import { Bookkeeping } from './bookkeeping.ts';
import { BACKUP_URL, copyOfBackup } from './stored_copy.ts';

const AUDIT_MS = 5_000;
const MAX_FAULT_MS = 6_000;

/**
 * A backup to a store with faults. Every restore point must be consistent, also the partial ones; the oldest must survive the deletion of those
 * before it, and the backup must catch up when the faults have ended.
 */
export const BACKUP: Scenario = {
  properties: [
    `backup.url=${BACKUP_URL}`,
    'backup.interval.ms=700',
    'log.cleaner.backoff.ms=300',
    'log.retention.check.interval.ms=3000',
    'log.initial.task.delay.ms=500',
    'backup.retention.ms=15000',
    'backup.hold.max.ms=5000',
  ],
  run(context) {
    const audit = new BackupAudit(context);
    const working = audit.books.run();
    const watching = audit.watch();
    return { ended: audit.disturbStore(), check: () => working.then(() => audit.finish(watching)) };
  },
};

class BackupAudit {
  readonly books: Bookkeeping;
  readonly #context: ScenarioContext;
  readonly #clock: SimulatedClock;
  /** The ids of the manifests that were seen, by sequence. */
  readonly #seen = new Map<number, string>();
  #isFinished = false;

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#clock = new SimulatedClock(context.world.time);
    this.books = new Bookkeeping(context);
  }

  async disturbStore(): Promise<void> {
    const { isOver, random, world } = this.#context;
    const faults: Record<string, StoreFaults> = {
      slow: { delayMs: () => 2_000 * random.fraction() },
      'late requests': { delayMs: () => (random.chance(0.02) ? 35_000 * random.fraction() : 0) },
      throttling: { throttleChance: 0.5 },
      'lost answers': { lostAnswerChance: 0.5 },
      'wrong bytes': { wrongBodyChance: 0.5 },
      'expired keys': { refusal: 'ExpiredToken' },
      full: { isFull: true },
    };
    const entries = Object.entries(faults);
    world.store.pageSize = 20;
    while (!isOver()) {
      await wait(this.#clock, 2 * MAX_FAULT_MS * random.fraction());
      const [name, fault] = entries[random.below(entries.length)]!;
      world.trace.note('world', 'store fault', { name });
      world.store.faults = fault;
      await wait(this.#clock, MAX_FAULT_MS * random.fraction());
      world.store.faults = {};
    }
  }

  #snapshot(): BackupStore {
    const { random, world } = this.#context;
    return copyOfBackup(world.store, { clock: this.#clock, random });
  }

  async watch(): Promise<void> {
    while (!this.#isFinished) {
      await wait(this.#clock, AUDIT_MS);
      await this.#audit(this.#snapshot());
    }
  }

  async #audit(store: BackupStore): Promise<void> {
    const head = orThrow(await store.head());
    if (head === undefined) return;
    const checks: Promise<void>[] = [];
    let complete: RestorePoint | undefined;
    for await (const each of replayManifests(store, head.oldestSequence, head.sequence)) {
      const catalog = orThrow(each);
      const { id, pointSequence, sequence } = catalog.header;
      const seen = this.#seen.get(sequence);
      if (seen !== undefined && seen !== id) this.#context.world.fail(`Manifest ${sequence} was overwritten`);
      this.#seen.set(sequence, id);
      if (pointSequence === sequence) {
        const isFirst = complete === undefined;
        complete = orThrow(restorePointOf(catalog));
        if (seen === undefined || isFirst) checks.push(this.#check(store, complete, false));
      } else if (
        seen === undefined &&
        isPartial(catalog.header) &&
        pointSequence === (complete?.header.sequence ?? 0)
      ) {
        this.#context.world.coverage.reach('a partial restore point is checked');
        checks.push(this.#check(store, orThrow(partialPointOf(catalog, complete)), false));
      }
    }
    if (head.pointSequence > 0 && complete === undefined)
      this.#context.world.fail('The last restore point has expired');
    await Promise.all(checks);
  }

  async #check(store: BackupStore, point: RestorePoint, isFinal: boolean): Promise<void> {
    await this.books
      .check(store, point, isFinal)
      .catch(error => this.#context.world.fail(`Restore point ${point.header.sequence} is wrong`, error));
  }

  async finish(watching: Promise<void>): Promise<void> {
    const { world } = this.#context;
    const endedMs = world.time.nowMs;
    const isCurrent = () =>
      world.brokers.every(
        ({ services }) =>
          services?.backup?.status.problem === '' &&
          services.backup.keeper.unprotectedMs < world.time.nowMs - endedMs - 1_000,
      );
    while (!isCurrent()) await wait(this.#clock, 500);
    const store = this.#snapshot();
    const point = orThrow(await loadRestorePoint(store));
    await this.#check(store, point, true);
    const [damage] = orThrow(await verifyPoint(store, point)).damages;
    if (damage !== undefined) world.fail(damage.problem);
    this.#isFinished = true;
    await watching;
  }
}
