import { BackupStore } from '../../src/backup/format/backup_store.ts';
import type { PointChoice } from '../../src/backup/read/find_points.ts';
import { loadRestorePoint } from '../../src/backup/read/restore_point.ts';
import { planRestore } from '../../src/backup/restore/plan_restore.ts';
import type { RestoreRequest } from '../../src/backup/restore/restore_request.ts';
import { RestoreRun } from '../../src/backup/restore/run_restore.ts';
import type { ClusterClient } from '../../src/client/cluster_client.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { parseStoreUrl } from '../../src/model/store_location.ts';
import { committedRecords } from '../../src/simulation/backup/point_contents.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { openClient } from '../support/secured_world.ts';
import { ok, TrashWorld } from '../trash/trash_world.ts';

export const BACKUP_URL = 's3://bucket/backup';

/** Three brokers with the ids 2 to 4, or one node, with a restore point each second. */
export class BackupWorld extends TrashWorld {
  readonly #clock = new SimulatedClock(this.time);
  readonly backup = new BackupStore(
    this.store.portFor(this.#clock).open(ok(parseStoreUrl(BACKUP_URL))),
    this.#clock,
  );

  constructor(brokers: 1 | 3, settings: readonly string[] = []) {
    super({
      ...(brokers === 1 ? { combined: 1 } : { controllers: 1, brokers }),
      settings: [
        'offsets.topic.num.partitions=1',
        'transaction.state.log.num.partitions=1',
        `backup.url=${BACKUP_URL}`,
        'backup.interval.ms=1000',
        ...settings,
      ],
    });
  }

  static override async start(brokers: 1 | 3, settings: readonly string[] = []): Promise<BackupWorld> {
    const world = new BackupWorld(brokers, settings);
    await world.start();
    return world;
  }

  get #first() {
    return this.brokers.find(({ isRunning }) => isRunning)!;
  }

  get status() {
    return this.#first.services!.backup!.status;
  }

  get storedBytes(): number {
    return [...this.store.objects.values()].reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** Waits for a restore point with everything so far. @returns its time */
  async saved(limitMs = 30_000): Promise<number> {
    const startedMs = this.time.nowMs;
    await this.until(
      () => this.status.ageMs >= 0 && this.status.ageMs < this.time.nowMs - startedMs - 50,
      limitMs,
    );
    return this.status.points[0]!.timeMs;
  }

  connect(): ClusterClient {
    return openClient(this, 'operator', undefined);
  }

  async point(choice: PointChoice = {}) {
    return ok(await this.time.run(loadRestorePoint(this.backup, choice)));
  }

  /** The committed records of a restore point, as `offset=value`. */
  async savedRecords(topic: string, choice: PointChoice = {}): Promise<string[]> {
    const records = await this.time.run(committedRecords(this.backup, await this.point(choice), topic));
    return records.map(({ offset, value }) => `${offset}=${value}`);
  }

  async http(path: string, machine = this.#first): Promise<string> {
    const app = await machine.node.httpApp();
    return await this.time.run(Promise.resolve(app.request(path)).then(response => response.text()));
  }
}

export function copyBackup(from: BackupWorld, to: BackupWorld): BackupWorld {
  for (const [url, object] of from.store.objects) to.store.objects.set(url, object);
  return to;
}

/** A new cluster without a backup of its own, which can read that of another. */
export async function targetOf(source: BackupWorld, brokers: 1 | 3 = 1, settings: readonly string[] = []) {
  return copyBackup(source, await BackupWorld.start(brokers, ['backup.url=', ...settings]));
}

/** @returns the warnings */
export function restore(
  world: BackupWorld,
  request: RestoreRequest = {},
  as?: ClusterClient,
): Promise<string[] | Failure> {
  return world.use(async anonymous => {
    const client = as ?? anonymous;
    const plan = await planRestore(client, world.backup, request);
    if (failed(plan)) return plan;
    const warnings = [...plan.warnings];
    const watcher = { progress() {}, warn: (text: string) => warnings.push(text) };
    return (await new RestoreRun(plan, { client, store: world.backup, watcher }).run()) ?? warnings;
  });
}
