import type { ScrubFile } from '../log/damage/scrub_file.ts';
import type { Segment } from '../log/segments/segment.ts';
import type { ScrubPosition } from '../messages/storage/scrub_position.ts';
import { Pacer } from '../model/pacer.ts';
import { DiskError, type Timer } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import type { Partition } from './partition.ts';
import { ReplicaRepair, type ReplicaRepairOptions } from './repair/replica_repair.ts';

interface ReplicaScrubOptions extends ReplicaRepairOptions {
  readonly partitions: () => Iterable<Partition>;
  readonly file: Pick<ScrubFile, 'read' | 'write'>;
}

/** The longest and the shortest time between two checks whether a round is due. */
const MAX_CHECK_MS = 60_000;
const MIN_CHECK_MS = 1_000;

/** The position is stored at most this often during a round. */
const STORE_INTERVAL_MS = 1_000;

/**
 * Reads all replicas of this broker from disk, one after another and slowly, to find records that the disk has
 * corrupted without an error. A round begins once in `log.scrub.interval.ms`, and a restart goes on with it.
 */
export class ReplicaScrub {
  /** Repairs the damage that the scrub, a start or a reader finds. */
  readonly repair: ReplicaRepair;
  readonly #options: ReplicaScrubOptions;
  #position: ScrubPosition = { startedMs: 0n, log: '', offset: 0n };
  /** The monotonic times at which the last round began, and the position was last stored. */
  #startedMs = 0;
  #storedMs = -Infinity;
  /** The partitions that are being read. */
  readonly #reading = new Set<Partition>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: ReplicaScrubOptions) {
    this.#options = options;
    this.repair = new ReplicaRepair(options);
  }

  start(): void {
    const { clock, file } = this.#options;
    const stored = file.read();
    // A time in the future is that of a wrong clock.
    const ageMs = Math.max(0, clock.nowMs() - Number(stored?.startedMs ?? clock.nowMs()));
    this.#startedMs = clock.monotonicMs() - ageMs;
    this.#moveTo({ ...(stored ?? this.#position), startedMs: BigInt(Math.floor(clock.nowMs() - ageMs)) });
    this.repair.start();
    this.#schedule();
  }

  stop(): void {
    this.repair.stop();
    this.#isStopped = true;
    if (this.#position.log !== '') this.#options.file.write(this.#position);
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
    const { clock, partitions, settings } = this.#options;
    const isOn = () => !this.#isStopped && settings().logScrubIntervalMs !== 0;
    const { log: firstName, offset: firstOffset } = this.#position;
    if (
      !isOn() ||
      (firstName === '' && clock.monotonicMs() - this.#startedMs < settings().logScrubIntervalMs)
    )
      return;
    if (firstName === '') this.#startedMs = clock.monotonicMs();
    const startedMs = firstName === '' ? BigInt(Math.floor(clock.nowMs())) : this.#position.startedMs;
    const left = [...partitions()]
      .map(partition => ({ partition, name: partition.name }))
      .filter(({ name }) => name >= firstName);
    const pacer = new Pacer(clock);
    for (const { partition, name } of left.sort((one, other) => (one.name < other.name ? -1 : 1))) {
      await this.scrub(partition, ({ baseOffset: offset, endOffset }) => {
        const isDue = isOn() && (name !== firstName || endOffset > firstOffset);
        if (isDue) this.#moveTo({ startedMs, log: name, offset });
        return isDue;
      });
      if (pacer.step()) await pacer.rest();
      if (!isOn()) return;
    }
    this.#moveTo({ startedMs, log: '', offset: 0n });
  }

  #moveTo(position: ScrubPosition): void {
    const { clock, file } = this.#options;
    this.#position = position;
    if (position.log !== '' && clock.monotonicMs() - this.#storedMs < STORE_INTERVAL_MS) return;
    this.#storedMs = clock.monotonicMs();
    file.write(position);
  }

  /** Reads one replica, unless that is running already. @param isDue asked before each segment */
  async scrub(partition: Partition, isDue: (segment: Segment) => boolean = () => true): Promise<void> {
    const { log } = partition;
    if (log === undefined || log.failure !== undefined || this.#reading.has(partition)) return;
    this.#reading.add(partition);
    try {
      const { damage, segments } = log;
      for (const segment of [...segments])
        if (isDue(segment)) await damage.inspect(segment, bytes => this.#wait(bytes));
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
