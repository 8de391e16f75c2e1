import { type Failure, failed } from '../../model/failure.ts';
import type { PartitionIndex, Uuid } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { RepeatedTask } from '../../model/tasks/repeated_task.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import { storedTopicId } from '../files/partition_metadata.ts';
import type { LogServices } from '../log_types.ts';
import { markIncomplete } from '../recovery/incomplete_mark.ts';
import type { DirectoryRemoval } from './directory_removal.ts';
import type { KeyedTasks } from './keyed_tasks.ts';
import type { LogDirectory } from './log_directory.ts';
import type { LogIdentity } from './log_placement.ts';
import { parsePartitionDirectory } from './partition_name.ts';

/**
 * The state of a partition in the metadata: `replicated` if it has several replicas and all are in sync, `gone` if it
 * does not exist, else `fragile`.
 */
export type PartitionHealth = 'replicated' | 'fragile' | 'gone';

interface StrayLogsOptions {
  readonly settings: { readonly current: BrokerSettings };
  readonly directories: readonly LogDirectory[];
  readonly tasks: KeyedTasks;
  readonly removal: DirectoryRemoval;
}

/**
 * The names of an empty file in the directory of a stray log. Its age is the time since the log was found to be stray.
 * Only the first is written, since the last release knows no other. Builds before it wrote the second.
 */
const STRAY_MARKS = ['.set-stray', '.set-aside'] as const;
/** An empty file that a recovery leaves in logs that its metadata may not know. As strays, these don't expire. */
export const KEEP_MARK = '.keep';
/** Delay before stray logs are first reviewed: other replicas may still be catching up after a restart. */
const FIRST_REVIEW_MS = 30_000;

/**
 * The logs that were set aside because the metadata does not assign them to this broker, or because another directory
 * has a longer log of the partition.
 *
 *     stray → the replica's log    the broker gets a replica of the partition again: it catches up from there
 *           → deleted              all replicas are in sync, or `log.stray.retention.ms` has passed
 */
export class StrayLogs {
  readonly #services: LogServices;
  readonly #options: StrayLogsOptions;
  #reviews: RepeatedTask | undefined;

  constructor(services: LogServices, options: StrayLogsOptions) {
    this.#services = services;
    this.#options = options;
  }

  /** Starts to delete stray logs that are no longer needed. @param healthOf called at each review */
  start(healthOf: (topicId: Uuid, index: PartitionIndex) => PartitionHealth): void {
    this.#reviews ??= new RepeatedTask({
      clock: this.#services.clock,
      delayMs: FIRST_REVIEW_MS,
      intervalMs: () => this.#options.settings.current.logRetentionCheckIntervalMs,
      task: () => this.#review(healthOf),
    });
  }

  async stop(): Promise<void> {
    await this.#reviews?.stop();
  }

  /**
   * Makes a stray log of this partition the replica's log again.
   * @returns its directory; undefined if there is no such log; KAFKA_STORAGE_ERROR if another log has its name
   */
  async reinstate(
    name: string,
    { topic, topicId, index }: LogIdentity,
  ): Promise<LogDirectory | Failure | undefined> {
    const { disk } = this.#services;
    for (const [directory, stray] of this.#strays()) {
      if (!isOf(stray, topic, index)) continue;
      const reinstated = await this.#options.tasks.run(stray, () =>
        directory.attempt(async () => {
          const path = directory.pathOf(stray);
          if (!directory.strayLogs.has(stray) || storedTopicId(disk, path) !== topicId) return false;
          const refused = directory.reserveName(name);
          if (refused !== undefined) return { refused };
          // The log lacks what was written since it was set aside, so it must not count as complete.
          if (directory.incompleteLogs !== undefined) await markIncomplete(disk, path);
          removeStrayMarks(disk, path);
          await directory.offsets.forget(name);
          await directory.reinstateStrayLog(stray, name);
          return true;
        }),
      );
      // An empty log in another directory must not take the place of this one.
      if (typeof reinstated === 'object' && !failed(reinstated)) return reinstated.refused;
      if (reinstated !== true) continue;
      this.#services.logger.info('took a stray log back', { path: directory.pathOf(name) });
      return directory;
    }
    return undefined;
  }

  *#strays(): Iterable<[LogDirectory, string]> {
    for (const directory of this.#options.directories) {
      if (!directory.isOnline) continue;
      for (const name of [...directory.strayLogs]) yield [directory, name];
    }
  }

  async #review(healthOf: (topicId: Uuid, index: PartitionIndex) => PartitionHealth): Promise<void> {
    for (const [directory, name] of this.#strays()) {
      await this.#options.tasks.run(name, () =>
        directory.attempt(async () => {
          if (!directory.strayLogs.has(name) || !this.#canDelete(directory, name, healthOf)) return;
          this.#services.logger.info('deleting a stray log', { path: directory.pathOf(name) });
          this.#options.removal.schedule(directory, await directory.renameAsDeleted(name), 0);
        }),
      );
    }
  }

  /** Whether a stray log can be deleted. @throws {DiskError} */
  #canDelete(
    directory: LogDirectory,
    name: string,
    healthOf: (topicId: Uuid, index: PartitionIndex) => PartitionHealth,
  ): boolean {
    const { disk, clock } = this.#services;
    const path = directory.pathOf(name);
    const topicId = storedTopicId(disk, path);
    const health = topicId === undefined ? 'gone' : healthOf(topicId, parsePartitionDirectory(name)!.index);
    if (health === 'replicated') return true;
    if (disk.exists(`${path}/${KEEP_MARK}`)) return false;
    const mark = STRAY_MARKS.map(each => `${path}/${each}`).find(each => disk.exists(each));
    if (mark === undefined) {
      disk.open(`${path}/${STRAY_MARKS[0]}`, 'create').close();
      return false;
    }
    const { logStrayRetentionMs } = this.#options.settings.current;
    const nowMs = clock.trustedNowMs();
    if (nowMs === undefined) return false;
    return logStrayRetentionMs >= 0 && nowMs - disk.modifiedMs(mark) >= logStrayRetentionMs;
  }
}

/** @throws {DiskError} */
export function removeStrayMarks(disk: Disk, directory: string): void {
  for (const mark of STRAY_MARKS)
    if (disk.exists(`${directory}/${mark}`)) disk.remove(`${directory}/${mark}`);
}

function isOf(stray: string, topic: string, index: PartitionIndex): boolean {
  const parsed = parsePartitionDirectory(stray);
  // The names of stray logs may have only the start of a long topic name, or another letter case. The topic id decides.
  return parsed?.index === index && topic.toLowerCase().startsWith(parsed.topic.toLowerCase());
}
