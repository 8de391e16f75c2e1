import type { Uuid } from '../../model/ids.ts';
import type { Clock, Disk, Timer } from '../../model/ports.ts';
import { verdictOf, WAIT_TICK_MS, WaitGauge, type Waits } from '../../model/stalls.ts';

/** A large fsync is slow only if the disk writes less than this: 10 MB/s. */
const MIN_BYTES_PER_MS = 10_000;
/** Consumers of old records can keep a healthy disk busy, and would do the same to the next leader's. */
const READ_ALLOWANCE_MS = 2_000;

interface WatchedDirectory {
  readonly path: string;
  readonly id: Uuid | undefined;
  isSlow: boolean;
}

export interface DirectoryWaits extends Pick<WatchedDirectory, 'id' | 'path'> {
  readonly waits: Waits;
}

/** Times the fsyncs and reads of each directory of a node. It makes no disk calls of its own. */
export class DiskWatch {
  readonly #clock: Clock;
  readonly #watched: readonly {
    readonly directory: WatchedDirectory;
    readonly path: string;
    readonly gauge: WaitGauge;
    readonly unwatch: () => void;
  }[];
  #timer: Timer | undefined;
  #ticks = 0;
  #tickedMs: number;

  constructor(
    { clock, disk }: { readonly clock: Clock; readonly disk: Disk },
    directories: readonly WatchedDirectory[],
  ) {
    this.#clock = clock;
    this.#tickedMs = clock.monotonicMs();
    this.#watched = directories.map(directory => {
      const gauge = new WaitGauge(this.runningMs);
      const unwatch = disk.watchDirectory(directory.path, (kind, sizeBytes) => {
        const wait = gauge.begin(kind === 'read' ? READ_ALLOWANCE_MS : sizeBytes / MIN_BYTES_PER_MS);
        return () => gauge.end(wait);
      });
      return { directory, path: disk.absolutePath(directory.path), gauge, unwatch };
    });
  }

  /** A time that stands still while a tick is late. So a busy event loop or a paused process makes no disk look slow. */
  readonly runningMs = (): number =>
    this.#ticks * WAIT_TICK_MS + Math.min(WAIT_TICK_MS, this.#clock.monotonicMs() - this.#tickedMs);

  /** The directories, with absolute paths. */
  get directories(): readonly DirectoryWaits[] {
    return this.#watched.map(({ directory, path, gauge }) => ({
      path,
      id: directory.id,
      waits: gauge.waits,
    }));
  }

  start(ticked: () => void): void {
    this.#timer = this.#clock.startTimer(WAIT_TICK_MS, () => {
      this.#ticks++;
      this.#tickedMs = this.#clock.monotonicMs();
      this.start(ticked);
      for (const { directory, gauge } of this.#watched) {
        gauge.tick();
        directory.isSlow = verdictOf(gauge.waits) !== undefined;
      }
      ticked();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    for (const { unwatch } of this.#watched) unwatch();
  }
}
