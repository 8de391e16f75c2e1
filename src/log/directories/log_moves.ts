import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { MAX_PLANNED_LOGS } from '../../model/limits.ts';
import type { Pacer } from '../../model/pacer.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import { storedTopicId } from '../files/partition_metadata.ts';
import type { LogServices } from '../log_types.ts';
import type { PartitionLog } from '../partition_log.ts';
import type { DirectoryRemoval } from './directory_removal.ts';
import { DiskThrottle } from './disk_throttle.ts';
import type { KeyedTasks } from './keyed_tasks.ts';
import type { LogDirectory } from './log_directory.ts';
import { hasRoomFor, LogMove, lossRefusal, noRoom } from './log_move.ts';
import type { LogOpener } from './log_opener.ts';
import { parsePartitionDirectory, partitionName } from './partition_name.ts';

interface LogMovesOptions {
  readonly settings: { readonly current: BrokerSettings };
  readonly directories: readonly LogDirectory[];
  readonly pacer: Pacer;
  readonly opener: LogOpener;
  readonly removal: DirectoryRemoval;
  /** Runs the tasks on logs of the same name one after the other. */
  readonly tasks: KeyedTasks;
  /** Called when a log has moved to another log directory. */
  readonly moved: (log: PartitionLog) => void;
}

/** Moves logs from one log directory to another, a few at a time (KIP-113). */
export class LogMoves {
  readonly #services: LogServices;
  readonly #options: LogMovesOptions;
  readonly #slots: TaskSlots;
  readonly #throttle: DiskThrottle;
  /** Moves that are under way, or wait for a slot. */
  readonly #moves = new Map<string, LogMove>();
  /** Requested directories for logs that this broker does not have yet. */
  readonly #planned = new Map<string, LogDirectory>();
  #isStopped = false;

  constructor(services: LogServices, options: LogMovesOptions) {
    const { directories, pacer, settings } = options;
    this.#services = services;
    this.#options = options;
    this.#slots = new TaskSlots(() =>
      Math.max(1, settings.current.numReplicaAlterLogDirsThreads ?? directories.length),
    );
    this.#throttle = new DiskThrottle(
      services.clock,
      pacer,
      () => settings.current.replicaAlterLogDirsIoMaxBytesPerSecond,
    );
  }

  /**
   * Starts to move a log. This ends a move of the log to another directory. A log that is in `to` already stays there.
   * @returns REPLICA_NOT_AVAILABLE if there is no such log yet: it will be created in `to`; KAFKA_STORAGE_ERROR
   */
  move(name: string, to: LogDirectory): Promise<Failure | undefined> {
    return this.#options.tasks.run(name, async () => {
      if (this.#moves.get(name)?.to === to) return undefined;
      await this.cancel(name);
      const from = this.#options.directories.find(each => each.isOnline && each.logs.has(name));
      if (from === to) return undefined;
      if (from !== undefined) {
        return hasRoomFor(from.logs.get(name)!.sizeBytes, to) ? this.#begin(name, from, to) : noRoom(to);
      }
      if (this.#planned.size < MAX_PLANNED_LOGS) this.#planned.set(name, to);
      return new Failure(
        Errors.REPLICA_NOT_AVAILABLE,
        `This broker has no log of ${name} yet: it will be created in ${to.path}`,
      );
    });
  }

  /** The directory that was requested for a new log. It is returned only once. */
  takePlanned(name: string): LogDirectory | undefined {
    const planned = this.#planned.get(name);
    this.#planned.delete(name);
    return planned?.isOnline === true ? planned : undefined;
  }

  async #begin(name: string, from: LogDirectory, to: LogDirectory): Promise<Failure | undefined> {
    const { clock, random, logger } = this.#services;
    if (this.#isStopped) return new Failure(Errors.KAFKA_STORAGE_ERROR, 'The broker is shutting down');
    const { opener, removal } = this.#options;
    const log = from.logs.get(name)!;
    const refusal = lossRefusal(log, name);
    if (refusal !== undefined) return refusal;
    const turn = (bytes: number, isStopping: () => boolean) => this.#throttle.turn(bytes, isStopping);
    const move = new LogMove({ clock, random, opener, removal, name, log, from, to, turn });
    const failure = to.reserveName(name) ?? (await move.createCopy());
    if (failure !== undefined) return failure;
    this.#moves.set(name, move);
    logger.info('moving a log to another log directory', { log: name, from: from.path, to: to.path });
    void this.#run(name, move, log);
    return undefined;
  }

  async #run(name: string, move: LogMove, log: PartitionLog): Promise<void> {
    const { logger } = this.#services;
    const problem = await this.#slots.run(() => move.run());
    if (this.#moves.get(name) === move) this.#moves.delete(name);
    const fields = { log: name, from: move.from.path, to: move.to.path };
    if (move.isMoved) {
      logger.info('moved a log to another log directory', fields);
      this.#options.moved(log);
    }
    if (problem !== undefined) {
      logger.error('a move to another log directory failed', { ...fields, error: problem.message });
    }
  }

  /** Ends the move of a log. Resolves when only one directory has the log. */
  async cancel(name: string): Promise<void> {
    const move = this.#moves.get(name);
    await move?.stop({ isResumed: false });
    if (this.#moves.get(name) === move) this.#moves.delete(name);
  }

  /** To be called before a log of the directory is truncated. Resolves when its copy is truncated. */
  async beforeTruncation(directory: LogDirectory, name: string, offset: Offset): Promise<void> {
    const move = this.#moves.get(name);
    if (move?.from === directory) await move.truncateCopy(offset);
  }

  /** Starts the moves again that an earlier process did not finish. To be called when the logs are open. */
  async resume(): Promise<void> {
    for (const to of this.#options.directories) {
      for (const folder of [...to.unfinishedMoves]) {
        const { topic, index } = parsePartitionDirectory(folder)!;
        const name = partitionName(topic, index);
        await this.#options.tasks.run(name, () => this.#resume(name, to, folder));
      }
    }
  }

  async #resume(name: string, to: LogDirectory, folder: string): Promise<void> {
    const { directories, removal } = this.#options;
    const from = directories.find(each => each.isOnline && each.logs.has(name));
    const topicId = await to.attempt(() => storedTopicId(this.#services.disk, to.pathOf(folder)));
    if (failed(topicId) || this.#isStopped) return;
    const isWanted = from !== undefined && from !== to && from.logs.get(name)?.topicId === topicId;
    if (isWanted && !this.#moves.has(name)) await this.#begin(name, from, to);
    // The old copy is deleted: the log may have changed since, in ways that can't be seen in the copy.
    await to.attempt(async () => removal.schedule(to, await to.renameAsDeleted(folder), 0));
  }

  /** Ends all moves. The next process starts them again. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(Array.from(this.#moves.values(), move => move.stop({ isResumed: true })));
  }
}
