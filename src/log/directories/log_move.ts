import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { minOffset, type Offset, UNKNOWN_LEADER_EPOCH } from '../../model/ids.ts';
import type { Clock, Random } from '../../model/ports.ts';
import { randomUuid } from '../../model/uuid.ts';
import { wait } from '../../model/wait.ts';
import { CopyGuard } from '../compaction/deletion_expiry.ts';
import { offsetsText } from '../files/holes.ts';
import type { PartitionLog } from '../partition_log.ts';
import type { DirectoryRemoval } from './directory_removal.ts';
import { KeyedTasks } from './keyed_tasks.ts';
import type { LogDirectory } from './log_directory.ts';
import type { LogOpener, LogToOpen } from './log_opener.ts';
import { OffsetFile } from './offset_checkpoint.ts';
import { suffixedName } from './partition_name.ts';

interface LogMoveOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly opener: LogOpener;
  readonly removal: DirectoryRemoval;
  /** `topic-index` */
  readonly name: string;
  readonly log: PartitionLog;
  readonly from: LogDirectory;
  readonly to: LogDirectory;
  /** Called with the size of each piece. Resolves when the next piece may be copied. */
  readonly turn: (bytes: number, isStopping: () => boolean) => Promise<void>;
}

/** Bytes that are read and appended at a time. */
const PIECE_BYTES = 1024 * 1024;
/** Copied bytes between two syncs: few enough that syncs of other logs do not wait long. */
const SYNC_BYTES = 8 * 1024 * 1024;
/** Free space that a copy must leave: a full disk takes all logs of its directory offline. */
const FREE_BYTES = 64 * 1024 * 1024;
/** Time between two attempts while the log is being truncated. */
const RETRY_PAUSE_MS = 10;

/**
 * Moves a log to another log directory while it is in use.
 *
 *     copying → named       the copy has all records: its directory gets the log's name
 *             → moved       it has all records again: the log switches to its files, and the old ones are removed
 *     copying, named → withdrawn
 *
 * A crash leaves the log in the old directory, in both, or in the new one. If both have it, the longer one is used: the
 * shorter one has no acknowledged record that the longer one lacks.
 */
export class LogMove {
  readonly #options: LogMoveOptions;
  /** Name of the copy's directory. */
  #folder: string;
  /** The copy. Once the log has moved, this has the old files. */
  #copy!: PartitionLog;
  /** The copied records are compacted up to this offset. */
  #cleanedUpTo: Offset | undefined;
  readonly #guard = new CopyGuard();
  #unsyncedBytes = 0;
  #state: 'copying' | 'named' | 'moved' = 'copying';
  /** Set once the copy has to end. `isResumed`: whether the next process starts the move again. */
  #stopped: { readonly isResumed: boolean } | undefined;
  #running: Promise<Failure | undefined> | undefined;
  /** Runs copy steps and truncations one after the other. */
  readonly #steps = new KeyedTasks();

  constructor(options: LogMoveOptions) {
    this.#options = options;
    this.#folder = suffixedName(options.name, randomUuid(options.random), 'future');
  }

  get from(): LogDirectory {
    return this.#options.from;
  }

  get to(): LogDirectory {
    return this.#options.to;
  }

  get isMoved(): boolean {
    return this.#state === 'moved';
  }

  /** Creates the copy, without records. */
  async createCopy(): Promise<Failure | undefined> {
    const { name, to } = this.#options;
    const forgotten = await to.attempt(() => to.offsets.forget(name));
    return failed(forgotten) ? forgotten : this.#open();
  }

  async #open(): Promise<Failure | undefined> {
    const { name, log, opener, to } = this.#options;
    // Nobody reads the copy yet, so it is synced now and then instead of after each append.
    const config = this.#state === 'copying' ? { ...log.config, writeCaching: true } : log.config;
    const partition = { kind: 'log', topic: log.topic, index: log.partition } as const;
    const wanted: LogToOpen = { name, partition, topicId: log.topicId!, config };
    const copy = await opener.openFutureLog(to, this.#folder, wanted);
    if (failed(copy)) return copy;
    this.#copy = copy;
    to.futureLogs.set(name, copy);
    return undefined;
  }

  /** Copies until the log has moved or the copy is stopped. @returns why the move failed */
  run(): Promise<Failure | undefined> {
    this.#running ??= this.#run();
    return this.#running;
  }

  async #run(): Promise<Failure | undefined> {
    let problem: Failure | undefined;
    while (this.#stopped === undefined && this.#state !== 'moved' && problem === undefined) {
      const copied = await this.#steps.run('', () => this.#step());
      if (failed(copied)) problem = copied;
      else await this.#options.turn(copied, () => this.#stopped !== undefined);
    }
    if (this.#state === 'moved') return this.#removeOld();
    await this.#withdraw();
    return problem;
  }

  /**
   * Ends the copy. Resolves when it is closed, or when the log has moved.
   * @param isResumed whether the next process starts the move again
   */
  async stop(options: { readonly isResumed: boolean }): Promise<void> {
    this.#stopped ??= options;
    this.#running ??= this.#withdraw();
    await this.#running;
  }

  /**
   * To be called before the log is truncated. Truncates the copy first, so that it never has records that the log
   * lacks.
   */
  truncateCopy(offset: Offset): Promise<void> {
    return this.#steps.run('', async () => {
      if (this.#state !== 'moved' && offset < this.#copy.endOffset) await this.#copy.truncateTo(offset);
    });
  }

  /** Runs the next step. @returns the bytes that were copied */
  async #step(): Promise<number | Failure> {
    const { log, from, name } = this.#options;
    const copy = this.#copy;
    const failure = log.failure ?? copy.failure ?? lossRefusal(log, name);
    if (failure !== undefined) return failure;
    // The copy is truncated first. It must not follow the log's old offsets again before the log is truncated, too.
    if (log.isTruncating) {
      await this.#pause();
      return 0;
    }
    if (copy.endOffset < log.logStartOffset || copy.endOffset === 0n) {
      this.#cleanedUpTo = from.offsets.cleanedUpTo(name);
    }
    if (copy.endOffset < log.logStartOffset) {
      return (await copy.truncateFullyAndStartAt(log.logStartOffset)) ?? 0;
    }
    if (copy.endOffset < log.localLogStartOffset) return (await this.#startAfterTier()) ?? 0;
    copy.setHighWatermark(log.highWatermark);
    if (copy.logStartOffset < log.logStartOffset) return (await this.#raiseStart()) ?? 0;
    if (copy.endOffset < log.endOffset) return this.#copyPiece();
    if (this.#state === 'copying') return (await this.#takeName()) ?? 0;
    if (!this.#exchange()) await this.#pause();
    return 0;
  }

  #pause(): Promise<void> {
    return wait(this.#options.clock, RETRY_PAUSE_MS);
  }

  async #startAfterTier(): Promise<Failure | undefined> {
    const { localLogStartOffset, logStartOffset, tiering } = this.#options.log;
    const start = await tiering.stateAt(localLogStartOffset);
    return start === undefined || failed(start)
      ? start
      : this.#copy.tiering.startAfter(start, logStartOffset);
  }

  async #raiseStart(): Promise<Failure | undefined> {
    const { log, name, to } = this.#options;
    const copy = this.#copy;
    const failure = copy.incrementLogStartOffset(log.logStartOffset, 'the start of the copied log');
    if (failure !== undefined) return failure;
    return (await to.attempt(() => to.offsets.storeLogStart(name, copy))) ?? undefined;
  }

  async #copyPiece(): Promise<number | Failure> {
    const { log, to } = this.#options;
    const copy = this.#copy;
    const bounds = { maxBytes: PIECE_BYTES, upTo: log.endOffset, minOneBatch: true };
    const { count } = log.expiry;
    log.expiry.noteCopy('move', copy.endOffset, this.#options.clock.monotonicMs());
    const reading = log.read(copy.endOffset, bounds);
    // Records that are cached are copied in this turn of the event loop: nothing can be appended meanwhile.
    const read = reading instanceof Promise ? await reading : reading;
    if (failed(read)) {
      if (read.code !== Errors.REPLICA_NOT_AVAILABLE && read.code !== Errors.OFFSET_OUT_OF_RANGE) return read;
      await this.#pause();
      return 0;
    }
    const leaderEpoch = log.latestLeaderEpoch ?? UNKNOWN_LEADER_EPOCH;
    if (log.expiry.count !== count) return 0;
    const { endOffset } = log.expiry;
    const step = this.#guard.check(copy, { endOffset, count });
    if (step === 'start over') return (await copy.truncateFullyAndStartAt(log.logStartOffset)) ?? 0;
    if (step === 'inherit') return (await copy.inheritExpiry({ endOffset, leaderEpoch })) ?? 0;
    for (const records of read.chunks) {
      const appended = copy.beginsInside(records)
        ? await copy.beginWith(records, { leaderEpoch })
        : copy.appendAsFollower(records, { leaderEpoch, writeKind: 'new' });
      if (failed(appended)) return appended;
    }
    if (this.#state === 'named' && this.#exchange()) return read.sizeBytes;
    if (!hasRoomFor(0, to)) return noRoom(to);
    this.#unsyncedBytes += read.sizeBytes;
    if (this.#unsyncedBytes < SYNC_BYTES) return read.sizeBytes;
    this.#unsyncedBytes = 0;
    return (await copy.awaitSynced()) ?? read.sizeBytes;
  }

  /** The copy has caught up: closes it, gives its directory the log's name, and opens it there. */
  async #takeName(): Promise<Failure | undefined> {
    const { from, name, to } = this.#options;
    const closed = await to.offsets.liftLimitAfter(name, () => this.#copy.close());
    if (failed(closed)) return closed;
    const cleanedUpTo = from.offsets.cleanedUpTo(name);
    const named = await to.attempt(async () => {
      if (this.#cleanedUpTo !== undefined && cleanedUpTo !== undefined) {
        to.offsets.setCleanedUpTo(name, minOffset(this.#cleanedUpTo, cleanedUpTo));
      }
      // Deleted records must not come back with the copy. The other stored offsets may lag behind.
      if (this.#copy.logStartOffset > 0n) await to.offsets.store(OffsetFile.logStarts);
      await to.renameFutureLog(this.#folder, name);
    });
    if (failed(named)) return named;
    this.#folder = name;
    this.#state = 'named';
    return this.#open();
  }

  /** Switches the log to the files of the copy, if the copy has all records. */
  #exchange(): boolean {
    const { log, from, name, to } = this.#options;
    if (!log.exchangeFiles(this.#copy)) return false;
    from.logs.delete(name);
    to.futureLogs.delete(name);
    to.logs.set(name, log);
    to.inventory.changed(name);
    if (from.wholeLogs.has(log)) to.wholeLogs.add(log);
    this.#state = 'moved';
    return true;
  }

  /** Removes the old files once everything in the new ones is on the disk. */
  async #removeOld(): Promise<Failure | undefined> {
    const { log, from, name, random, removal } = this.#options;
    const old = this.#copy;
    // No directory has these files any more, and they are the log if the new ones fail.
    await old.leaveJournal();
    // A truncation interrupts the wait for a sync.
    while ((await log.awaitSynced()) !== undefined) if (log.failure !== undefined) return log.failure;
    // Produce requests that wait for the old files learn that their records are durable.
    await old.awaitDurable(old.endOffset);
    await old.discard();
    return await from.attempt(async () => {
      const deleted = await from.setAside(name, 'delete', randomUuid(random));
      removal.schedule(from, deleted, log.config.fileDeleteDelayMs);
      return undefined;
    });
  }

  async #withdraw(): Promise<undefined> {
    const { name, random, removal, to } = this.#options;
    const copy = this.#copy;
    const isResumed = this.#stopped?.isResumed === true;
    await (isResumed ? copy.close() : copy.discard());
    to.futureLogs.delete(name);
    await to.attempt(async () => {
      const folder =
        this.#state === 'named' ? await to.setAside(name, 'future', randomUuid(random)) : this.#folder;
      if (!isResumed) removal.schedule(to, await to.renameAsDeleted(folder), 0);
    });
  }
}

/** Whether the directory has room for this many more bytes. */
export function hasRoomFor(bytes: number, directory: LogDirectory): boolean {
  return (directory.space()?.usableBytes ?? 0) >= bytes + FREE_BYTES;
}

export function noRoom({ path }: LogDirectory): Failure {
  return new Failure(
    Errors.KAFKA_STORAGE_ERROR,
    `The disk of the log directory ${path} has no room for the log. Free some space, then move the log again.`,
  );
}

/** A copy would have neither the lost records nor their report. */
export function lossRefusal({ damage, partition, topic }: PartitionLog, name: string): Failure | undefined {
  const [loss] = [...damage.losses, ...damage.forks];
  return (
    loss &&
    new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `The log ${name} is not moved while it reports the loss of ${offsetsText(loss)}. Wait for the repair, or run: odradek cluster accept-loss -t ${topic}:${partition}`,
    )
  );
}
