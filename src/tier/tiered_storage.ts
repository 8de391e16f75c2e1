import { DiskThrottle } from '../log/directories/disk_throttle.ts';
import type { Failure } from '../model/failure.ts';
import { Pacer } from '../model/pacer.ts';
import { RepeatedTask } from '../model/tasks/repeated_task.ts';
import { TaskSlots } from '../model/tasks/task_slots.ts';
import { REMOTE_METADATA_TOPIC } from '../model/topic_name.ts';
import type { Partition } from '../replica/partition.ts';
import { checkStore } from '../store/check_store.ts';
import { Catalog } from './catalog/catalog.ts';
import { CatalogTrim } from './catalog/catalog_trim.ts';
import { Downloads } from './objects/downloads.ts';
import { sweepDeletedTopics } from './segment_deletion.ts';
import type { TierParts } from './tier_parts.ts';
import { type ReplicaParts, TieredReplica } from './tiered_replica.ts';

/** The number of replicas whose retention is applied at the same time. */
const REVIEWS_AT_ONCE = 8;
const FIRST_REVIEW_MS = 1_000;
/** The least time between two reviews for a disk that is almost full. */
const URGENT_REVIEW_MS = 5_000;

/** Tiered storage (KIP-405) at one broker. */
export class TieredStorage {
  readonly #shared: ReplicaParts;
  readonly #replicas = new Map<Partition, TieredReplica>();
  /** By this broker's replica of the catalog. */
  readonly #trims = new Map<Partition, CatalogTrim>();
  readonly #tasks: readonly RepeatedTask[];
  /** The check of the store, unless it has failed. */
  #check: Promise<Failure | undefined> | undefined;
  #reviewedMs = -Infinity;
  /** The end of `log.initial.task.delay.ms`, in which an operator can correct a retention. */
  #expiresFromMs: number;

  constructor(parts: TierParts) {
    const { clock, settings } = parts;
    const pacer = new Pacer(clock);
    this.#expiresFromMs = clock.monotonicMs() + settings().logInitialTaskDelayMs;
    this.#shared = {
      parts,
      pacer,
      checkStore: () => this.#checkStore(),
      mayExpire: () => clock.monotonicMs() >= this.#expiresFromMs,
      catalog: new Catalog(parts),
      downloads: new Downloads(parts),
      reviewSlots: new TaskSlots(() => REVIEWS_AT_ONCE),
      confirmSlots: new TaskSlots(() => REVIEWS_AT_ONCE),
      copySlots: new TaskSlots(() => settings().remoteLogManagerCopierThreadPoolSize),
      deleteSlots: new TaskSlots(() => settings().remoteLogManagerExpirationThreadPoolSize),
      throttle: new DiskThrottle(clock, pacer, () => settings().remoteLogManagerCopyMaxBytesPerSecond),
    };
    const intervalMs = () => settings().remoteLogManagerTaskIntervalMs;
    this.#tasks = [() => this.review(), () => this.#sweep(), () => this.#trimCatalog()].map(
      task => new RepeatedTask({ clock, delayMs: FIRST_REVIEW_MS, intervalMs, task }),
    );
  }

  async #checkStore(): Promise<Failure | undefined> {
    const { random, settings, store } = this.#shared.parts;
    this.#check ??= checkStore(store, random, {
      conditionalPut: false,
      keyPrefix: settings().rsmConfigKeyPrefix,
    });
    const failure = await this.#check;
    if (failure !== undefined) this.#check = undefined;
    return failure;
  }

  get cachedBytes(): number {
    return this.#shared.downloads.cachedBytes;
  }

  /** To be called when a replica's log is open, and when its settings change. */
  notice(partition: Partition): void {
    const { config, log } = partition;
    if (log === undefined || partition.isOffline || this.#replicas.has(partition)) return;
    const { pacer, parts } = this.#shared;
    if (partition.topic === REMOTE_METADATA_TOPIC && !this.#trims.has(partition))
      this.#trims.set(partition, new CatalogTrim(parts, pacer, partition));
    if (
      config.remoteStorageEnable ||
      config.remoteLogDeleteOnDisable ||
      log.logStartOffset < log.localLogStartOffset
    )
      this.#replicas.set(partition, new TieredReplica(this.#shared, partition, log));
  }

  /** Applies retention now, because a test has advanced the clock. */
  runDatedTasks(): Promise<void> {
    this.#expiresFromMs = -Infinity;
    return this.review();
  }

  /** Starts the work on all replicas. */
  async review(): Promise<void> {
    const { catalog, pacer, parts } = this.#shared;
    this.#reviewedMs = parts.clock.monotonicMs();
    for (const partition of this.#replicas.keys()) if (partition.isOffline) this.#replicas.delete(partition);
    if (catalog.topic === undefined) {
      if (![...this.#replicas.keys()].some(({ config }) => config.remoteStorageEnable)) return;
      await parts.createCatalogTopic();
    }
    for (const replica of this.#replicas.values()) {
      replica.review();
      if (pacer.step()) await pacer.rest();
    }
  }

  /** Deletes the local copies in a log directory soon, whatever the local retention is. */
  freeSpace(directory: string): void {
    for (const [{ log }, replica] of this.#replicas)
      if (log?.directory.startsWith(`${directory}/`) === true) replica.needsRoom = true;
    if (this.#shared.parts.clock.monotonicMs() - this.#reviewedMs >= URGENT_REVIEW_MS) void this.review();
  }

  async #sweep(): Promise<void> {
    const { isStopped, logger } = this.#shared.parts;
    const failure = await sweepDeletedTopics(this.#shared);
    if (failure !== undefined && !isStopped())
      logger.warn('Cannot delete the remote segments of a deleted topic yet', { error: failure.message });
  }

  /** One partition follows the other, since a trim holds two more copies of its state. */
  async #trimCatalog(): Promise<void> {
    const { catalog, parts } = this.#shared;
    for (const [partition, trim] of this.#trims) {
      if (parts.isStopped()) return;
      if (partition.isOffline) {
        this.#trims.delete(partition);
        continue;
      }
      trim.closeTrimmedFile();
      const shard = catalog.loadedShard(partition);
      if (shard !== undefined) await trim.trimIfDue(shard.segments);
    }
  }

  stop(): void {
    for (const task of this.#tasks) void task.stop();
  }
}
