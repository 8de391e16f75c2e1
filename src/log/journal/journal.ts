import type { JournalHead, Ticket } from '../../messages/storage/journal.ts';
import type { Uuid } from '../../model/ids.ts';
import type { Clock, Disk, DiskFile, Timer } from '../../model/ports.ts';
import { ignoringDiskErrors } from '../files/durable_file.ts';
import type { DirectoryRoom } from '../space/directory_room.ts';
import { isOutOfSpace } from '../space/reserve_file.ts';
import { JournalFiles, removeJournalFiles } from './journal_files.ts';
import {
  COMMIT_HEADER_BYTES,
  FRAME_HEADER_BYTES,
  type Frame,
  JOURNAL_FILES,
  MAX_COMMIT_BYTES,
  paddedSize,
  sealCommit,
  writeFrame,
} from './journal_format.ts';
import { JournalPins, type Pin } from './journal_pins.ts';

/** The head follows the commits within this time. */
const HEAD_INTERVAL_MS = 500;
const MAX_DISK_SHARE = 0.05;
/** Further logs join at a later append, so that their syncs hold up neither commits nor the metadata log. */
const MAX_JOINING_LOGS = 4;

interface JournalOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly path: string;
  readonly directoryId: Uuid;
  readonly incarnationId: Uuid;
  readonly room: Pick<DirectoryRoom, 'admit' | 'isLow' | 'totalBytes'>;
  readonly settings: { readonly current: { readonly logJournalBytes: number } };
  readonly damagedFiles: { add(path: string, problem: string): void };
  /** Whether the folder of a log has the name of one of its files. */
  readonly areNamesTaken: () => boolean;
  /** Takes the directory offline after a disk error. Rethrows other errors. */
  readonly fail: (error: unknown) => void;
}

/** A log with frames in the next commit. */
export interface Committer {
  /** Called when the commit is written. Later frames are part of the next one. */
  commitBegan(): void;
  /** @param isDurable false if the journal had no room, so that the log has to sync its segment */
  commitEnded(isDurable: boolean): void;
}

/**
 * Makes the small appends of a log directory durable with one sync (README.md). One commit runs at a time. It has all frames
 * up to the end of the event loop's turn, and those that come during its sync share the next one.
 *
 *     unused → open   the first log joins
 *     open → unused   it is turned off or has lost a file, and the last log has left
 *     any → stopped   the directory is closed, or has failed
 */
export class Journal {
  readonly #options: JournalOptions;
  readonly #pins: JournalPins;
  #opening: Promise<boolean> | undefined;
  #files: JournalFiles | undefined;
  /** The next commit, up to {@link #endByte}. */
  #buffer = Buffer.alloc(0);
  #endByte = COMMIT_HEADER_BYTES;
  #committers: Committer[] = [];
  /** The sequence of the next commit that is written, and the one after the last that is durable. */
  #sequence = 0;
  #endSequence = 0;
  #isCommitDue = false;
  #committing: Promise<void> | undefined;
  #headTimer: Timer | undefined;
  #storingHead: Promise<void> | undefined;
  #isHeadOutdated = false;
  #joiningCount = 0;
  /** Set when a file was removed under the journal, until it has new ones. */
  #isLost = false;
  #ticketCount = 0;
  /** The tickets that may be on the disk. */
  readonly #tickets = new Set<Ticket>();
  #isStopped = false;

  constructor(options: JournalOptions) {
    this.#options = options;
    this.#pins = new JournalPins(options.clock);
  }

  get isOn(): boolean {
    const { areNamesTaken, settings } = this.#options;
    return !this.#isStopped && !this.#isLost && settings.current.logJournalBytes > 0 && !areNamesTaken();
  }

  /** Whether its files may be on the disk. */
  get isInUse(): boolean {
    return this.#opening !== undefined;
  }

  get takesLogs(): boolean {
    return this.isOn && !this.#options.room.isLow && this.#joiningCount < MAX_JOINING_LOGS;
  }

  /** The size that each file may have. */
  get fileBytes(): number {
    const { room, settings } = this.#options;
    const ofDisk = room.totalBytes > 0 ? MAX_DISK_SHARE * room.totalBytes : Infinity;
    return Math.min(settings.current.logJournalBytes, ofDisk) / JOURNAL_FILES.length;
  }

  mayGrowBy(sizeBytes: number): boolean {
    const { room } = this.#options;
    return !room.isLow && room.admit(sizeBytes, 'new') === undefined;
  }

  /** Lets a log make its ticket durable. It gets none if the journal can't be used now. */
  async admit(
    segment: Pick<Ticket, 'baseOffset' | 'topicId'>,
    join: (ticket: Ticket | undefined) => Promise<void>,
  ): Promise<void> {
    const { directoryId, incarnationId } = this.#options;
    this.#joiningCount++;
    this.#opening ??= this.#open();
    const isOpen = (await this.#opening) && this.#files !== undefined && this.isOn;
    const ticket = isOpen
      ? { directoryId, incarnationId, ...segment, number: this.#ticketCount++ }
      : undefined;
    if (ticket !== undefined) this.#tickets.add(ticket);
    await join(ticket);
    this.#joiningCount--;
  }

  /** To be called when the ticket is gone from the disk. */
  returnTicket(ticket: Ticket): void {
    this.#tickets.delete(ticket);
    this.review();
  }

  /** To be called now and then. Removes the files of a journal that is off, once no log needs them. */
  review(): void {
    if (this.#files !== undefined && this.#tickets.size === 0 && !this.isOn && !this.#isStopped)
      this.#opening = this.#remove();
  }

  async #remove(): Promise<boolean> {
    await this.#closeFiles();
    await this.#unlessFull(() => removeJournalFiles(this.#options.disk, this.#options.path));
    [this.#opening, this.#isLost] = [undefined, false];
    return false;
  }

  async #closeFiles(): Promise<void> {
    const files = this.#files;
    this.#files = undefined;
    this.#headTimer?.cancel();
    this.#headTimer = undefined;
    await Promise.all([this.#committing, this.#storingHead]);
    files?.close();
  }

  async #open(): Promise<boolean> {
    const { disk, path } = this.#options;
    await this.#unlessFull(async () => {
      this.#files = await JournalFiles.create(disk, path, this.#head);
      this.#buffer = Buffer.allocUnsafeSlow(MAX_COMMIT_BYTES);
    });
    if (this.#files === undefined) this.#opening = undefined;
    return this.#files !== undefined;
  }

  hasRoomFor(sizeBytes: number): boolean {
    return this.#endByte + FRAME_HEADER_BYTES + sizeBytes <= MAX_COMMIT_BYTES;
  }

  /** Keeps the frames that a log adds from now on, until {@link release}. */
  pin(log: Pin['log']): Pin {
    return this.#pins.add(log, this.#sequence);
  }

  release(pin: Pin): void {
    this.#pins.release(pin);
    this.#headChanged();
  }

  /** Copies a frame into the next commit. @param committer its log, unless that has a frame there already */
  add(frame: Frame, committer: Committer | undefined): void {
    this.#endByte = writeFrame(this.#buffer, this.#endByte, frame);
    if (committer !== undefined) this.#committers.push(committer);
    this.#commitSoon();
  }

  #commitSoon(): void {
    if (this.#isCommitDue || this.#committing !== undefined || this.#committers.length === 0) return;
    this.#isCommitDue = true;
    this.#options.clock.afterTurn(this.#beginCommit);
  }

  readonly #beginCommit = (): void => {
    this.#isCommitDue = false;
    const committers = this.#committers;
    this.#committers = [];
    for (const each of committers) each.commitBegan();
    const file = this.#write();
    if (file === undefined) {
      for (const each of committers) each.commitEnded(false);
      return;
    }
    this.#committing = file.sync().then(
      () => this.#committed(committers),
      error => this.#failed(committers, error),
    );
  };

  #write(): DiskFile | undefined {
    const { fail, incarnationId } = this.#options;
    const sequence = this.#sequence;
    const endByte = this.#endByte;
    this.#endByte = COMMIT_HEADER_BYTES;
    let file: DiskFile | undefined;
    try {
      file = (this.#isStopped ? undefined : this.#files)?.write(
        sealCommit(this.#buffer, endByte, { incarnationId, sequence }),
        sequence,
        this,
      );
    } catch (error) {
      if (!isOutOfSpace(error)) fail(error);
    }
    if (file !== undefined) this.#sequence++;
    // Without room, all logs are due at once.
    if (!this.#isStopped) this.#pins.advance(file === undefined ? 1 : paddedSize(endByte) / this.fileBytes);
    return file;
  }

  #committed(committers: readonly Committer[]): void {
    this.#committing = undefined;
    this.#endSequence = this.#sequence;
    for (const each of committers) each.commitEnded(true);
    this.#headChanged();
    this.#commitSoon();
  }

  /** The directory's logs fail with it. One that is moving away is no longer among them. */
  #failed(committers: readonly Committer[], error: unknown): void {
    this.#options.fail(error);
    this.#committing = undefined;
    for (const each of committers) each.commitEnded(false);
    this.#commitSoon();
  }

  get #head(): JournalHead {
    return {
      directoryId: this.#options.directoryId,
      incarnationId: this.#options.incarnationId,
      firstSequence: BigInt(Math.min(this.#pins.firstSequence ?? Infinity, this.#endSequence)),
      endSequence: BigInt(this.#endSequence),
    };
  }

  #headChanged(): void {
    this.#isHeadOutdated = true;
    if (this.#headTimer !== undefined || this.#storingHead !== undefined) return;
    if (this.#files === undefined || this.#isStopped) return;
    this.#headTimer = this.#options.clock.startTimer(HEAD_INTERVAL_MS, () => {
      this.#headTimer = undefined;
      this.#storingHead = this.#storeHead();
    });
  }

  async #storeHead(): Promise<void> {
    this.#isHeadOutdated = false;
    const files = this.#files!;
    this.#checkFiles(files);
    const isStored = await this.#unlessFull(() => files.storeHead(this.#head));
    this.#storingHead = undefined;
    if (this.#isHeadOutdated || !isStored) this.#headChanged();
  }

  /** Commits to a file that was removed would be acknowledged, and never replayed. */
  #checkFiles(files: JournalFiles): void {
    const { damagedFiles, disk } = this.#options;
    const lost = this.#isLost ? undefined : ignoringDiskErrors(() => files.findLost(disk));
    if (lost === undefined) return;
    damagedFiles.add(lost, 'it was removed or replaced');
    this.#isLost = true;
    this.#pins.advance(1);
  }

  /** Some file systems need free space even to overwrite. @returns whether the task has succeeded */
  async #unlessFull(task: () => Promise<void>): Promise<boolean> {
    try {
      await task();
      return true;
    } catch (error) {
      if (!isOutOfSpace(error)) this.#options.fail(error);
      return false;
    }
  }

  /** Closes the files, and leaves them for the next start. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#pins.stop();
    await this.#opening;
    await this.#closeFiles();
  }

  /** To be called when the logs are closed. Removes the files, unless a log still needs them. @throws {DiskError} */
  async close(): Promise<'needed' | 'removed'> {
    await this.stop();
    if (this.#tickets.size > 0) return 'needed';
    if (this.#opening !== undefined) await removeJournalFiles(this.#options.disk, this.#options.path);
    return 'removed';
  }
}
