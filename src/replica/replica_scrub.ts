import { DiskError, type Timer } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import type { Partition } from './partition.ts';
import { ReplicaRepair, type ReplicaRepairOptions } from './repair/replica_repair.ts';

interface ReplicaScrubOptions extends ReplicaRepairOptions {
  readonly partitions: () => Iterable<Partition>;
}

/** The longest and the shortest time between two checks for a replica that is due. */
const MAX_CHECK_MS = 60_000;
const MIN_CHECK_MS = 1_000;

/**
 * Reads all replicas of this broker from disk, one after another and slowly, to find records that the disk has
 * corrupted without an error.
 */
export class ReplicaScrub {
  /** Repairs the damage that the scrub, a start or a reader finds. */
  readonly repair: ReplicaRepair;
  readonly #options: ReplicaScrubOptions;
  /**
   * The monotonic time of each replica's last complete read. Those without one count as read when this process started.
   */
  readonly #lastMs = new WeakMap<Partition, number>();
  readonly #startedMs: number;
  /** The partitions that are being read. */
  readonly #reading = new Set<Partition>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: ReplicaScrubOptions) {
    this.#options = options;
    this.repair = new ReplicaRepair(options);
    this.#startedMs = options.clock.monotonicMs();
  }

  start(): void {
    this.repair.start();
    this.#schedule();
  }

  stop(): void {
    this.repair.stop();
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#isStopped) return;
    const { logScrubIntervalMs } = this.#options.settings();
    const checkMs = Math.min(MAX_CHECK_MS, Math.max(MIN_CHECK_MS, logScrubIntervalMs / 10));
    this.#timer = this.#options.clock.startTimer(
      checkMs,
      () => void this.#scrubDue().then(() => this.#schedule()),
    );
  }

  async #scrubDue(): Promise<void> {
    for (const partition of [...this.#options.partitions()]) {
      const { logScrubIntervalMs } = this.#options.settings();
      if (this.#isStopped || logScrubIntervalMs === 0) return;
      const nowMs = this.#options.clock.monotonicMs();
      const lastMs = this.#lastMs.get(partition) ?? this.#startedMs;
      if (partition.log === undefined || nowMs - lastMs < logScrubIntervalMs) continue;
      this.#lastMs.set(partition, nowMs);
      await this.scrub(partition);
    }
  }

  /** Reads one replica completely, unless that is running already. */
  async scrub(partition: Partition): Promise<void> {
    const { log } = partition;
    if (log === undefined || log.failure !== undefined || this.#reading.has(partition)) return;
    this.#reading.add(partition);
    try {
      const { damage, segments } = log;
      for (const segment of [...segments]) await damage.inspect(segment, bytes => this.#wait(bytes));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      log.diskFailed(error);
    } finally {
      this.#reading.delete(partition);
    }
  }

  #wait(bytes: number): Promise<void> {
    const { clock, settings } = this.#options;
    return wait(clock, (1_000 * bytes) / settings().logScrubMaxBytesPerSecond);
  }
}
