import type { ListedLog } from '../../messages/storage/inventory.ts';
import type { Ticket } from '../../messages/storage/journal.ts';
import { assert } from '../../model/assert.ts';
import type { BrokerEpoch, Offset, Uuid } from '../../model/ids.ts';
import { asOffset } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import type { Clock, Disk, Logger, Timer } from '../../model/ports.ts';
import { SharedTask } from '../../model/tasks/shared_task.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { CleanShutdown } from '../directories/clean_shutdown_file.ts';
import { ignoringDiskErrors } from '../files/durable_file.ts';
import { isOutOfSpace } from '../space/reserve_file.ts';
import { readStamp, writeStamp } from './folder_stamp.ts';
import type { Commit } from './inventory_file.ts';
import { InventoryFile } from './inventory_file.ts';

/** A process of this broker, as the cluster's metadata has it. */
export interface RegisteredProcess {
  readonly incarnationId: Uuid;
  readonly epoch: BrokerEpoch;
  /** The ids of the log directories that it had. */
  readonly directories?: readonly Uuid[];
}

export interface InventoryServices {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  /** New with each start of the process. */
  readonly incarnationId: Uuid;
}

/** The log directory, as its inventory sees it. */
interface InventoryOwner {
  readonly path: string;
  readonly id: Uuid | undefined;
  readonly logs: ReadonlyMap<string, { listed(): ListedLog | undefined; readonly safeOffset: Offset }>;
  attempt(task: () => Promise<void>): Promise<unknown>;
}

/** Changes that nothing waits for share a write within this time. */
const WRITE_DELAY_MS = 100;

/** The offsets of more logs are written less often, so that the cost stays small. */
const syncedDelayMs = (logCount: number): number =>
  Math.max(WRITE_DELAY_MS, Math.min(3 * logCount, 900), 0.1 * logCount);

const NO_EPOCH = -1n;
/** Stands for the last process if a recovery has removed the broker's registration. */
const NO_REGISTRATION = ZERO_UUID;

/**
 * The list of what a log directory must contain. A start compares each log with it (`recreate_segments.ts`).
 *
 * The list may lag behind files that are added, but is stored before one is deleted, replaced or truncated. So a listed
 * file that is missing or short is damage, after any crash. That holds only while nobody else uses the directory: Kafka
 * and older releases don't keep the list. It therefore counts only if the broker's last registration is that of a
 * process which kept it, and if no other process has left the mark of a clean shutdown.
 *
 *     found → confirmed   the metadata shows who had the directory last: the list counts, or starts empty
 */
export class Inventory {
  readonly #services: InventoryServices;
  readonly #owner: InventoryOwner;
  readonly #file: InventoryFile;
  readonly #write = new SharedTask(() => this.#writeChanges());
  /** The logs that were listed at the start, and are not open yet. */
  #unopened = new Map<string, ListedLog>();
  #found: Commit | undefined;
  #foundGeneration = 0n;
  /** The generation of this process's last complete write. */
  #storedGeneration = 0n;
  #cleanShutdown: CleanShutdown | undefined;
  /** The commit of the next write. Undefined until {@link confirm}. */
  #commit: Commit | undefined;
  #storedCommit: Commit | undefined;
  /** The logs of {@link adopt}. The directory's checkpoints may not know them. */
  readonly adopted = new Set<string>();
  readonly #changed = new Set<string>();
  readonly #forgotten = new Set<string>();
  /** How far the unopened logs were synced. */
  #foundEnds = new Map<string, bigint>();
  /** The open logs whose synced offsets are stored too. */
  readonly #synced = new Set<string>();
  #hasNewEnds = false;
  #timer: Timer | undefined;
  #syncedTimer: Timer | undefined;
  #isClosed = false;

  constructor(services: InventoryServices, owner: InventoryOwner) {
    this.#services = services;
    this.#owner = owner;
    this.#file = new InventoryFile(services.disk, owner.path);
  }

  /** @throws {DiskError} */
  async read(cleanShutdown: CleanShutdown | undefined): Promise<void> {
    const found = await this.#file.read(new Pacer(this.#services.clock));
    this.#cleanShutdown = cleanShutdown;
    if (typeof found === 'string') this.#discard(found);
    else if (found !== undefined) {
      this.#found = found.commit;
      this.#foundGeneration = this.#file.generation;
      this.#unopened = found.logs;
      this.#foundEnds = new Map(found.syncedEnds.map(({ endOffset, name }) => [name, endOffset]));
    }
  }

  get isConfirmed(): boolean {
    return this.#commit !== undefined;
  }

  /**
   * Whether a clean shutdown has made the frames of a ticket needless. It has not if a later process closed the log, and
   * the ticket names its last segment: that process may have started without the journal.
   */
  hasClosed(name: string, { baseOffset, incarnationId, topicId }: Ticket): boolean {
    // The mark alone may be left from an earlier copy.
    if (this.#cleanShutdown === undefined || !this.#explainsShutdown) return false;
    const listed = this.#unopened.get(name);
    if (listed === undefined || (topicId !== ZERO_UUID && topicId !== listed.topicId)) return true;
    const lastBase = listed.segments.at(-1)?.baseOffset ?? 0n;
    return incarnationId === this.#found!.incarnationIds[0] || baseOffset < lastBase;
  }

  /** Whether the mark of a clean shutdown, if there is one, was written right after the inventory. */
  get #explainsShutdown(): boolean {
    const mark = this.#cleanShutdown;
    const found = this.#found;
    return (
      mark === undefined || (found?.isClosed === true && found.brokerEpoch === (mark.brokerEpoch ?? NO_EPOCH))
    );
  }

  /**
   * Decides whether the list counts. To be called once, before a log is opened.
   * @param last the broker's last registration in metadata that has caught up
   * @returns whether the mark of a clean shutdown is left from before that registration, and means nothing
   */
  confirm(last: RegisteredProcess | undefined): { readonly isShutdownStale: boolean } {
    const found = this.#found;
    const lastId = last?.incarnationId ?? NO_REGISTRATION;
    // The directory may have been unmounted for a while. Whoever used it would have changed the mark.
    const wasAway =
      last?.directories?.length !== 0 &&
      last?.directories?.some(id => id === this.#owner.id) === false &&
      this.#cleanShutdown !== undefined &&
      this.#explainsShutdown;
    const isKept = found !== undefined && (found.incarnationIds.includes(lastId) || wasAway);
    const markEpoch = this.#cleanShutdown?.brokerEpoch;
    const isShutdownStale =
      isKept && !found.isClosed && markEpoch !== undefined && markEpoch < (last?.epoch ?? NO_EPOCH);
    if (found !== undefined && !(isKept && (isShutdownStale || this.#explainsShutdown)))
      this.#discard('a process that does not keep it has used the directory');
    // If this process ends before it registers, the next one finds the same registration.
    const incarnationIds = [this.#services.incarnationId, ...(last !== undefined || isKept ? [lastId] : [])];
    this.#commit = { incarnationIds, isClosed: false, brokerEpoch: NO_EPOCH };
    return { isShutdownStale };
  }

  #discard(why: string): void {
    this.#services.logger.warn('rebuilding the inventory from the logs', { path: this.#file.path, why });
    this.#found = undefined;
    this.#unopened.clear();
    this.#foundEnds.clear();
    this.#file.clear();
  }

  /** The entry of a log that is not open yet. */
  listed(name: string): ListedLog | undefined {
    assert(this.isConfirmed, `${this.#file.path} is used before it is confirmed`);
    return this.#unopened.get(name);
  }

  /** The offset up to which a log that is not open yet was synced at least. */
  syncedEndOf(name: string): Offset {
    // A further truncation of such a log may not change its entry, so no commit would void the offset.
    return asOffset(this.listed(name)?.isTruncated === false ? (this.#foundEnds.get(name) ?? 0n) : 0n);
  }

  /** The names of the listed logs that are not open yet. Their folders may be missing. */
  get unopened(): Iterable<string> {
    return this.#unopened.keys();
  }

  /** To be called when a log is open in the directory, and whenever it has more to list. It is stored soon. */
  changed(name: string): void {
    if (!this.#owner.logs.has(name)) return;
    this.#unopened.delete(name);
    if (this.#foundEnds.delete(name)) this.synced(name);
    this.#changed.add(name);
    if (this.#isClosed) return;
    this.#timer ??= this.#services.clock.startTimer(WRITE_DELAY_MS, () => {
      this.#timer = undefined;
      void this.#owner.attempt(() => this.store());
    });
  }

  /** To be called when more records of an open log are on the disk. Those in the journal count, since it is replayed first. */
  synced(name: string): void {
    this.#synced.add(name);
    this.#hasNewEnds = true;
    if (this.#isClosed || this.#syncedTimer !== undefined) return;
    const delayMs = syncedDelayMs(this.#synced.size);
    this.#syncedTimer = this.#services.clock.startTimer(delayMs, () => {
      this.#syncedTimer = undefined;
      void this.#owner.attempt(() => this.store());
    });
  }

  /** Stores all changes so far, and the present state of the named log. @throws {DiskError} */
  store(name?: string): Promise<void> {
    if (name !== undefined) this.changed(name);
    return this.#write.run();
  }

  /** To be awaited before files of an open log are deleted, replaced or truncated. @throws {DiskError} */
  async storeBeforeChange(name: string): Promise<void> {
    await this.store(name);
    const { disk, incarnationId } = this.#services;
    const stamp = { incarnationId, generation: this.#storedGeneration };
    if (this.#owner.logs.has(name))
      ignoringDiskErrors(() => writeStamp(disk, `${this.#owner.path}/${name}`, stamp));
  }

  /** Whether the folder of a log that is not open yet has been changed after the list that was found. @throws {DiskError} */
  isOlderThanFolder(name: string): boolean {
    if (this.#found?.isClosed !== false) return false;
    const stamp = readStamp(this.#services.disk, `${this.#owner.path}/${name}`);
    return (
      stamp !== undefined &&
      stamp.incarnationId === this.#found.incarnationIds[0] &&
      stamp.generation > this.#foundGeneration
    );
  }

  /** Lists a folder that was moved here by hand as its former directory did. */
  adopt(listed: ListedLog): void {
    this.#unopened.set(listed.name, listed);
    this.adopted.add(listed.name);
  }

  /** To be awaited before the folder with this name is renamed, or another one gets the name. @throws {DiskError} */
  async forget(name: string): Promise<void> {
    this.#unopened.delete(name);
    this.#foundEnds.delete(name);
    this.#synced.delete(name);
    const isListed = this.#changed.delete(name) || this.#file.has(name) || this.#forgotten.has(name);
    if (!isListed) return;
    this.#forgotten.add(name);
    await this.#write.run();
  }

  async #writeChanges(): Promise<void> {
    const commit = this.#commit;
    if (commit === undefined) return;
    const forgotten = [...this.#forgotten];
    let updates = forgotten.map(name => this.#file.update(name, undefined)).join('');
    const pacer = new Pacer(this.#services.clock);
    for (const name of [...this.#changed]) {
      if (!this.#changed.delete(name)) continue;
      const log = this.#owner.logs.get(name);
      if (log !== undefined) updates += this.#file.update(name, log.listed());
      if (pacer.step()) await pacer.rest();
    }
    const isDue = updates !== '' || commit !== this.#storedCommit || !this.#file.isInPlace;
    if (isDue) await this.#writeFile(updates, commit);
    // The file on the disk is void or true, and the logs' own writes notice a failing disk.
    if (isDue || this.#hasNewEnds) ignoringDiskErrors(() => this.#writeEnds());
    for (const name of forgotten) this.#forgotten.delete(name);
  }

  #writeEnds(): void {
    this.#hasNewEnds = false;
    const ends = [...this.#foundEnds].map(([name, endOffset]) => ({ name, endOffset }));
    for (const name of this.#synced)
      ends.push({ name, endOffset: this.#owner.logs.get(name)?.safeOffset ?? 0n });
    this.#file.writeGeneration(ends);
  }

  async #writeFile(updates: string, commit: Commit): Promise<void> {
    try {
      await this.#file.write(updates, commit);
      this.#storedCommit = commit;
      this.#storedGeneration = this.#file.generation;
    } catch (error) {
      if (!isOutOfSpace(error)) throw error;
      // Deletions wait for this write, and only they free the disk. A missing inventory condemns no log.
      await this.#file.remove();
    }
  }

  /**
   * To be called when the logs are closed. Stores their final state.
   * @param brokerEpoch for the mark of a clean shutdown; undefined if none follows
   * @throws {DiskError}
   */
  async close(brokerEpoch: BrokerEpoch | undefined): Promise<void> {
    this.stop();
    // The next start could not tell that the former mark was another process's.
    if (!this.isConfirmed && !this.#explainsShutdown && this.#found !== undefined)
      return await this.#file.remove();
    const commit = this.#commit ?? this.#found;
    if (commit === undefined) return;
    this.#commit = { ...commit, isClosed: brokerEpoch !== undefined, brokerEpoch: brokerEpoch ?? NO_EPOCH };
    for (const name of this.#owner.logs.keys()) this.changed(name);
    await this.#write.run();
  }

  stop(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#syncedTimer?.cancel();
  }
}

/**
 * Keeps the inventory of a directory that no broker uses valid for metadata without registrations. Takes the logs whose
 * folders are gone off it.
 * @param lastId the process of the broker's last registration in the former metadata
 * @throws {DiskError}
 */
export async function carryInventoryOver(
  disk: Disk,
  directory: string,
  lastId: Uuid | undefined,
): Promise<void> {
  const file = new InventoryFile(disk, directory);
  const found = await file.read();
  if (lastId === undefined || typeof found !== 'object' || !found.commit.incarnationIds.includes(lastId))
    return;
  const missing = [...found.logs.keys()].filter(name => !disk.exists(`${directory}/${name}`));
  const commit = { ...found.commit, incarnationIds: [NO_REGISTRATION] };
  await file.write(missing.map(name => file.update(name, undefined)).join(''), commit);
}
