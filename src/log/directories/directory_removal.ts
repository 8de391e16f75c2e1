import { MAX_TIMER_MS } from '../../model/limits.ts';
import type { Pacer } from '../../model/pacer.ts';
import { type Clock, type Disk, DiskError, type Logger, type Timer } from '../../model/ports.ts';
import type { LogDirectory } from './log_directory.ts';

interface RemovalServices {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Removes the directories of deleted logs, one file at a time, so that other work does not wait. */
export class DirectoryRemoval {
  readonly #services: RemovalServices;
  readonly #pacer: Pacer;
  readonly #timers = new Map<Timer, { readonly directory: LogDirectory; readonly name: string }>();
  #isStopped = false;
  /** Settles when all removals so far are done: they run one after the other. */
  #removing: Promise<void> = Promise.resolve();

  constructor(services: RemovalServices, pacer: Pacer) {
    this.#services = services;
    this.#pacer = pacer;
  }

  /** Removes the directory of a deleted log after `delayMs`. If the process ends earlier, the next start removes it. */
  schedule(directory: LogDirectory, name: string, delayMs: number): void {
    if (this.#isStopped) return;
    const timer: Timer = this.#services.clock.startTimer(Math.min(delayMs, MAX_TIMER_MS), () =>
      this.#begin(timer),
    );
    this.#timers.set(timer, { directory, name });
  }

  /** Ends the delays in a directory. Resolves when the files are removed. */
  hurry(directory: LogDirectory): Promise<void> {
    for (const [timer, waiting] of this.#timers) if (waiting.directory === directory) this.#begin(timer);
    return this.#removing;
  }

  #begin(timer: Timer): void {
    const { directory, name } = this.#timers.get(timer)!;
    timer.cancel();
    this.#timers.delete(timer);
    this.#removing = this.#removing.then(() => this.#remove(directory, name));
  }

  async #remove(directory: LogDirectory, name: string): Promise<void> {
    const { disk, logger } = this.#services;
    const path = directory.pathOf(name);
    try {
      for (const file of disk.list(path)) {
        await this.#pacer.turn();
        if (this.#isStopped || !directory.isOnline) return;
        if (!disk.isDirectory(`${path}/${file}`)) disk.remove(`${path}/${file}`);
      }
      disk.removeDirectory(path);
      directory.deletedLogs.delete(name);
      logger.info('removed the files of a deleted log', { path });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.error('cannot remove the files of a deleted log', { path, error: error.message });
    }
  }

  /** Resolves when no removal is running. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#timers.keys()) timer.cancel();
    await this.#removing;
  }
}
