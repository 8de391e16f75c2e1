import { PACKS } from '../../backup/format/backup_store.ts';
import { loadRestorePoint } from '../../backup/read/restore_point.ts';
import { extentsOf, verifyPoint } from '../../backup/read/verify_point.ts';
import { planRestore } from '../../backup/restore/plan_restore.ts';
import { RestoreRun } from '../../backup/restore/run_restore.ts';
import { failed, orThrow } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { SCHEMAS_TOPIC } from '../../model/topic_name.ts';
import { wait } from '../../model/wait.ts';
import { batchesBelow, drawPosition, fileAt } from '../faults/bit_flips.ts';
import type { Scenario, ScenarioContext } from '../scenarios/scenario.ts';
import type { SeededRandom } from '../seeded_random.ts';
import { ONE_NODE } from '../world/world.ts';
import { ACCOUNTS, type Contents, LEDGER, LoneNode } from './lone_node.ts';
import { BACKUP_URL, copyOfBackup } from './stored_copy.ts';

const INTERVAL_MS = 250;
const PROPERTIES = [
  `backup.url=${BACKUP_URL}`,
  `backup.topics=${LEDGER},${ACCOUNTS},!${SCHEMAS_TOPIC}`,
  `backup.interval.ms=${INTERVAL_MS}`,
  'backup.rehearsal.bytes.per.second=1000000000',
  'offsets.topic.num.partitions=1',
  'log.cleaner.backoff.ms=2000',
];
const ACCOUNT_COUNT = 40;
/** More than the rounds after which extents are merged. */
const MERGE_ROUNDS = 24;

/**
 * A further cluster has one node, so that no replica hides what happens to its disk or its backup. After each mishap the newest
 * restore point is restored. It must have exactly the node's present history, and also the records that the disk has lost.
 */
export const LONE_BACKUP: Scenario = {
  run: context => ({ ended: new Mishaps(context).run() }),
};

class Mishaps {
  readonly #context: ScenarioContext;
  readonly #random: SeededRandom;
  readonly #lone: LoneNode;
  /** The ledger's records that an earlier restore has had. Those that are kept must be in later ones too. */
  #restored = new Map<bigint, { readonly value: string; readonly isKept: boolean }>();
  #restoreCount = 0;

  constructor(context: ScenarioContext) {
    this.#context = context;
    this.#random = context.random;
    const options = { ...ONE_NODE, hasSecondDirectories: false, properties: PROPERTIES };
    // The invariants allow neither the loss of acknowledged records nor a voter that goes back.
    this.#lone = new LoneNode(context.world.addSite('lone', () => {}, options));
  }

  async run(): Promise<void> {
    const { isOver, world } = this.#context;
    const mishaps = Object.entries({
      'a flipped bit': () => this.#flipBit(),
      'a return to a snapshot': () => this.#goBack(),
      'damage in the store': () => this.#damageStore(),
    });
    await this.#lone.open();
    do {
      await this.#work(6 + this.#random.below(6));
      await this.#restoreAndCompare('new records');
      const [name, happen] = this.#random.pick(mishaps);
      world.trace.note('world', 'mishap', { name });
      await happen();
      await this.#restoreAndCompare(name);
    } while (!isOver());
  }

  get #status() {
    return this.#lone.node.services?.backup?.status;
  }

  #backup() {
    return copyOfBackup(this.#lone.world.store, { clock: this.#lone.machine.clock, random: this.#random });
  }

  async #work(rounds: number): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      await this.#lone.book(this.#random.below(ACCOUNT_COUNT), this.#random.chance(0.8));
      await wait(this.#lone.machine.clock, INTERVAL_MS);
    }
  }

  #isSavedSince(sinceMs: number): boolean {
    const ageMs = this.#status?.ageMs ?? -1;
    return ageMs >= 0 && ageMs < this.#lone.world.time.nowMs - sinceMs;
  }

  async #restart(meanwhile: () => void = () => {}): Promise<void> {
    const { node } = this.#lone;
    if (this.#random.chance(0.5)) await node.stop();
    else node.kill();
    meanwhile();
    await this.#lone.start();
  }

  /** A chain that is copied again has only what the log has. */
  #releaseLost(): void {
    for (const [offset, { value }] of this.#restored) this.#restored.set(offset, { value, isKept: false });
  }

  /** Damages a record that the backup has, and whose extent will be merged. */
  async #flipBit(): Promise<void> {
    const { node } = this.#lone;
    const { endOffset, segments } = orThrow(node.services!.replicas.partition(LEDGER, asPartitionIndex(0)))
      .log!;
    const file = fileAt(node, segments.at(-2)!.file.path)!;
    const batches = [...batchesBelow(file, endOffset)];
    await this.#restart(() =>
      file.flipBit(drawPosition(batches, this.#random, { withOffsetAndEpoch: false }), this.#random.below(8)),
    );
    const before = this.#random.pick([0, 0, MERGE_ROUNDS]);
    await this.#work(before);
    await this.#lone.acceptLosses();
    await this.#work(MERGE_ROUNDS - before);
  }

  async #goBack(): Promise<void> {
    const { node, world } = this.#lone;
    let snapshot = node.disk.copy();
    // After a restart, both histories have the same leader epoch.
    if (this.#random.chance(0.7))
      await this.#restart(() => {
        snapshot = node.disk.copy();
      });
    await this.#work(1 + this.#random.below(4));
    const undoneMs = world.time.nowMs;
    await this.#lone.until(() => this.#isSavedSince(undoneMs));
    await this.#restart(() => node.replaceDisk(snapshot));
    await this.#work(this.#random.below(8));
    // The backup refuses a cluster that has gone back, until its metadata hides that.
    const { metadataOffset } = orThrow(await this.#backup().head())!;
    while (node.services!.metadata.image.lastOffset <= metadataOffset) await this.#lone.createTopic();
    await this.#restart();
    this.#releaseLost();
  }

  async #damageStore(): Promise<void> {
    const { objects } = this.#lone.world.store;
    const { extent } = this.#random.pick([...extentsOf(orThrow(await loadRestorePoint(this.#backup())))]);
    const url = `${BACKUP_URL}/${PACKS}${extent.pack}`;
    const object = objects.get(url)!;
    const bytes = Buffer.from(object.bytes);
    bytes[extent.position + this.#random.below(extent.sizeBytes)]! ^= 1 << this.#random.below(8);
    if (this.#random.chance(0.7)) objects.set(url, { ...object, bytes });
    else objects.delete(url);
    this.#releaseLost();
    // A rehearsal is due after each start.
    await this.#restart();
    await this.#lone.until(async () => {
      await wait(this.#lone.machine.clock, 2_000);
      const store = this.#backup();
      const point = await loadRestorePoint(store);
      return !failed(point) && orThrow(await verifyPoint(store, point)).damages.length === 0;
    });
    this.#context.world.coverage.reach('a damaged object of a backup is replaced');
  }

  async #restoreAndCompare(after: string): Promise<void> {
    const lone = this.#lone;
    const live = await lone.read();
    const readMs = lone.world.time.nowMs;
    await lone.until(() => this.#isSavedSince(readMs));
    const [store, suffix] = [this.#backup(), String(this.#restoreCount++)];
    const topics = new Map([LEDGER, ACCOUNTS].map(name => [name, name + suffix]));
    await lone.insist(async client => {
      const plan = await planRestore(client, store, { topics });
      const watcher = { progress() {}, warn: (text: string) => lone.world.fail(text) };
      return failed(plan) ? plan : await new RestoreRun(plan, { client, store, watcher }).run();
    });
    const restored = await lone.read(suffix);
    const difference = this.#findDifference(live, restored);
    if (difference !== undefined) lone.world.fail(`After ${after}, a restore ${difference}`);
    this.#restored = new Map(
      Array.from(restored.ledger, ([offset, value]) => [offset, { value, isKept: true }]),
    );
  }

  #findDifference(live: Contents, restored: Contents): string | undefined {
    const kept = [...this.#restored].filter(([, { isKept }]) => isKept);
    for (const [offset, value] of [...live.ledger, ...kept.map(([at, { value }]) => [at, value] as const)]) {
      if (restored.ledger.get(offset) !== value) return `lacks "${value}" at offset ${offset}`;
    }
    for (const [offset, value] of restored.ledger) {
      if (value !== (live.ledger.get(offset) ?? this.#restored.get(offset)?.value))
        return `has "${value}" of another history at offset ${offset}`;
    }
    if (restored.accounts !== live.accounts)
      return `has the accounts ${restored.accounts} instead of ${live.accounts}`;
    return restored.committedOffset === live.committedOffset
      ? undefined
      : `has the group at offset ${restored.committedOffset} instead of ${live.committedOffset}`;
  }
}
