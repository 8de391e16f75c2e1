/*
 * `.inventory` is text. Each line is a message with its checksum, in Base64. A write appends a line for each log that has
 * changed, and then a commit, whose line starts with `=`. The last line of a log counts. The file is written again when
 * most of its lines are outdated.
 *
 * `.inventory-generation` has the number of the last commit, and the offsets up to which logs were synced since the start. It
 * is overwritten without an fsync, so it may lag but is never ahead. It shows that the inventory was truncated between
 * two lines or replaced by an older copy, and that a log's folder was. A commit precedes each truncation, and voids the
 * offsets.
 */

import type { SyncedEnd } from '../../messages/storage/inventory.ts';
import { InventoryCommit, InventoryGeneration, ListedLog } from '../../messages/storage/inventory.ts';
import type { Pacer } from '../../model/pacer.ts';
import type { Disk } from '../../model/ports.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { decodeChecked, encodeChecked } from '../../records/checked_message.ts';
import { readText, writeFileDurably } from '../files/durable_file.ts';
import { TEMPORARY_SUFFIX } from '../files/file_names.ts';

const INVENTORY_FILE = '.inventory';
const GENERATION_FILE = '.inventory-generation';

const COMMIT_PREFIX = '=';

/** Outdated lines may take this much, however small the inventory is. */
const SLACK_BYTES = 64 * 1024;

export type Commit = Omit<InventoryCommit, 'generation'>;

/** The content of an inventory that is intact. */
interface FoundInventory {
  readonly commit: Commit;
  readonly logs: Map<string, ListedLog>;
  readonly syncedEnds: readonly SyncedEnd[];
}

/** The file of an {@link Inventory}. One call runs at a time. */
export class InventoryFile {
  readonly #disk: Disk;
  readonly #directory: string;
  /** The line of each log. The file has them unless it {@link #needsRewrite}. */
  readonly #lines = new Map<string, string>();
  #lineBytes = 0;
  #fileBytes = 0;
  #generation = 0n;
  #needsRewrite = true;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  get path(): string {
    return `${this.#directory}/${INVENTORY_FILE}`;
  }

  get #generationPath(): string {
    return `${this.#directory}/${GENERATION_FILE}`;
  }

  /** The generation of the last write that has begun. */
  get generation(): bigint {
    return this.#generation;
  }

  has(name: string): boolean {
    return this.#lines.has(name);
  }

  /** @returns undefined if there is no file; what is wrong if it can't be used @throws {DiskError} */
  async read(pacer?: Pacer): Promise<FoundInventory | string | undefined> {
    const [first = ''] = readText(this.#disk, this.#generationPath)?.split('\n', 1) ?? [];
    const copy = decodeChecked(InventoryGeneration, first);
    this.#generation = copy?.generation ?? 0n;
    const text = readText(this.#disk, this.path);
    if (text === undefined) return undefined;
    const logs = new Map<string, ListedLog>();
    const lines = new Map<string, string>();
    let commit: InventoryCommit | undefined;
    for (const line of text.trimEnd().split('\n')) {
      const isCommit = line.startsWith(COMMIT_PREFIX);
      commit = isCommit ? decodeChecked(InventoryCommit, line.slice(COMMIT_PREFIX.length)) : undefined;
      const log = isCommit ? undefined : decodeChecked(ListedLog, line);
      if (commit === undefined && log === undefined) return 'a line fails its checksum';
      if (log?.topicId === ZERO_UUID) logs.delete(log.name);
      else if (log !== undefined) logs.set(log.name, log);
      if (log !== undefined) lines.set(log.name, `${line}\n`);
      if (pacer?.step()) await pacer.rest();
    }
    if (commit === undefined || commit.generation < this.#generation) return 'its last lines are missing';
    this.#generation = commit.generation;
    for (const name of logs.keys()) this.#set(name, lines.get(name));
    return { commit, logs, syncedEnds: copy?.generation === commit.generation ? copy.syncedEnds : [] };
  }

  /** Drops all lines. The next write replaces the file. */
  clear(): void {
    this.#lines.clear();
    this.#lineBytes = 0;
    this.#needsRewrite = true;
  }

  #set(name: string, line: string | undefined): void {
    this.#lineBytes += (line?.length ?? 0) - (this.#lines.get(name)?.length ?? 0);
    if (line === undefined) this.#lines.delete(name);
    else this.#lines.set(name, line);
  }

  /**
   * Takes the state of a log for the next {@link write}.
   * @param log undefined if it has left the directory
   * @returns the line to append; empty if nothing has changed
   */
  update(name: string, log: ListedLog | undefined): string {
    const line = log && lineOf(log);
    if (line === this.#lines.get(name)) return '';
    this.#set(name, line);
    return line ?? lineOf({ ...NO_LOG, name });
  }

  /** Whether the file is as this process has left it. @throws {DiskError} */
  get isInPlace(): boolean {
    const { path } = this;
    return (
      !this.#needsRewrite && this.#disk.exists(path) && this.#disk.fileSizeBytes(path) === this.#fileBytes
    );
  }

  /** Stores the lines of {@link update} durably. @throws {DiskError} */
  async write(updates: string, commit: Commit): Promise<void> {
    const encoded = encodeChecked(InventoryCommit, { ...commit, generation: ++this.#generation });
    const end = `${COMMIT_PREFIX}${encoded}\n`;
    const appends = this.isInPlace && this.#fileBytes < 2 * this.#lineBytes + SLACK_BYTES;
    this.#needsRewrite = true;
    if (appends) await this.#append(updates + end);
    else {
      const text = [...this.#lines.values()].join('') + end;
      await writeFileDurably(this.#disk, this.path, text);
      this.#fileBytes = text.length;
    }
    this.#needsRewrite = false;
  }

  /** To be called after each {@link write}, and when logs were synced. Only the first line counts. @throws {DiskError} */
  writeGeneration(syncedEnds: readonly SyncedEnd[]): void {
    const line = encodeChecked(InventoryGeneration, { generation: this.#generation, syncedEnds });
    const copy = this.#disk.open(this.#generationPath, 'create');
    try {
      copy.write(0, [Buffer.from(`${line}\n`)]);
      if (copy.sizeBytes > line.length + 1) copy.truncate(line.length + 1);
    } finally {
      copy.close();
    }
  }

  async #append(text: string): Promise<void> {
    const file = this.#disk.open(this.path, 'write');
    try {
      file.write(this.#fileBytes, [Buffer.from(text)]);
      await file.sync();
      this.#fileBytes += text.length;
    } finally {
      file.close();
    }
  }

  /** Removes the file durably. The next write has all lines again. @throws {DiskError} */
  async remove(): Promise<void> {
    this.#needsRewrite = true;
    this.#disk.remove(this.path + TEMPORARY_SUFFIX);
    this.#disk.remove(this.path);
    await this.#disk.syncDirectory(this.#directory);
  }
}

const NO_LOG: Omit<ListedLog, 'name'> = {
  topicId: ZERO_UUID,
  startOffset: 0n,
  localStartOffset: 0n,
  recoveryPoint: 0n,
  isTruncated: false,
  epochs: [],
  segments: [],
  lostEnd: 0n,
  displacingEnd: 0n,
};

function lineOf(log: ListedLog): string {
  return `${encodeChecked(ListedLog, log)}\n`;
}
