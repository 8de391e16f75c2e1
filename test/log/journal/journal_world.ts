import type { LogConfig } from '../../../src/log/log_config.ts';
import type { PartitionLog } from '../../../src/log/partition_log.ts';
import { DirectoriesWorld } from '../../support/directories_world.ts';
import { append, batchOf, ok, shown, type WorldOptions } from '../../support/log_world.ts';

export const JOURNAL = ['/data/.journal-0', '/data/.journal-1'];

/** A registered broker's logs, which have joined the journal. */
export class JournalWorld extends DirectoriesWorld {
  opened: PartitionLog[] = [];
  #config: Partial<LogConfig> = {};
  #count = 0;

  static async start(
    count: number,
    {
      config = {},
      settings = {},
      ...options
    }: WorldOptions & { config?: Partial<LogConfig>; settings?: Record<string, string> } = {},
  ): Promise<JournalWorld> {
    const world = new JournalWorld(settings, options);
    world.#config = config;
    await world.startWith(count);
    await world.register();
    await world.writeAll();
    // A few logs join at a time.
    for (let joined = 0; joined < count; joined += 4) {
      await world.writeAll();
      await world.time.advance(100);
    }
    return world;
  }

  async startWith(count = this.opened.length): Promise<void> {
    await this.start();
    this.opened = await this.logs(count, this.#config);
  }

  appendTo(log: PartitionLog, valueBytes = 100): void {
    append(log, batchOf(`value${this.#count++}`, { valueBytes }));
  }

  /** Appends to each log, and waits until that is durable. */
  async writeAll(valueBytes = 100): Promise<void> {
    for (const log of this.opened) this.appendTo(log, valueBytes);
    for (const result of await this.run(Promise.all(this.opened.map(log => log.awaitDurable(log.endOffset)))))
      ok(result);
  }

  async contents(): Promise<string[][]> {
    const contents: string[][] = [];
    for (const log of this.opened) contents.push(shown(await this.batches(log)));
    return contents;
  }

  get wholeCount(): number {
    return [...this.directories.wholeLogs()].length;
  }

  /** The paths that are synced during a task. */
  async syncsDuring(task: () => Promise<void>): Promise<string[]> {
    const paths: string[] = [];
    this.device.faults = ({ kind, path }) => void (kind === 'sync' && paths.push(path));
    await task();
    this.device.faults = undefined;
    return paths;
  }

  get journalBytes(): number {
    return JOURNAL.reduce((sum, path) => sum + this.disk.fileSizeBytes(path), 0);
  }
}
