import { type Clock, type Disk, DiskError, type DiskFile } from '../../model/ports.ts';

const PROBE_FILE = '.probe';
const INTERVAL_MS = 10_000;
const OVERDUE_MS = 5_000;
/** Errors that say nothing about the disk's health. Full disks have alerts of their own. */
const IGNORED: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT', 'EMFILE', 'ENFILE']);

/** Writes, fsyncs and reads a few bytes in a log directory, so that a broken disk is found while no client uses it. */
export class DirectoryProbe {
  readonly #path: string;
  readonly #ports: { readonly clock: Clock; readonly disk: Disk };
  #startedMs: number;
  /** At most one probe runs, so a hung disk holds at most one thread. */
  #isRunning = false;
  #problem: string | undefined;

  constructor(directory: string, ports: { readonly clock: Clock; readonly disk: Disk }) {
    this.#path = `${directory}/${PROBE_FILE}`;
    this.#ports = ports;
    this.#startedMs = ports.clock.monotonicMs();
  }

  /** Starts a probe if one is due. @returns the problem of the directory, as a clause */
  check(): string | undefined {
    const ageMs = this.#ports.clock.monotonicMs() - this.#startedMs;
    if (this.#isRunning && ageMs > OVERDUE_MS)
      this.#problem = `a test write takes more than ${OVERDUE_MS / 1000} s`;
    if (!this.#isRunning && ageMs >= INTERVAL_MS) void this.#run();
    return this.#problem;
  }

  async #run(): Promise<void> {
    const { clock, disk } = this.#ports;
    this.#isRunning = true;
    this.#startedMs = clock.monotonicMs();
    const bytes = Buffer.from(`${clock.nowMs()}\n`);
    let file: DiskFile | undefined;
    try {
      file = disk.open(this.#path, 'create');
      file.write(0, [bytes]);
      await file.sync();
      const read = await file.read(0, bytes.length);
      if (!read.equals(bytes)) this.#problem = 'a test write was read back with different content';
      else if (clock.monotonicMs() - this.#startedMs <= OVERDUE_MS) this.#problem = undefined;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#problem = IGNORED.has(error.code) ? undefined : `a test write failed with ${error.code}`;
    } finally {
      file?.close();
      this.#isRunning = false;
    }
  }
}
