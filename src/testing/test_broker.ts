import type * as api from './api.ts';
import { milliseconds } from './duration.ts';
import type { Lifetime } from './helpers/lifetime.ts';
import type { TestNode } from './test_node.ts';

/** The parts of its cluster that a broker uses. */
interface BrokerHost {
  readonly lifetime: Lifetime;
  /** Resolves when the other brokers have noticed that this one is gone. */
  readonly noticed: (id: number) => Promise<void>;
  /** Undefined if the data is in a folder. */
  readonly disk: MemoryDisk | undefined;
}

export interface MemoryDisk {
  fill(isFull: boolean): void;
  slow(delayMs: number): void;
  failSyncs(isFailing: boolean): void;
}

/** The broker as tests see it. */
export class TestBroker implements api.TestBroker {
  readonly node: TestNode;
  readonly #host: BrokerHost;

  constructor(node: TestNode, host: BrokerHost) {
    this.node = node;
    this.#host = host;
  }

  get id(): number {
    return this.node.id;
  }

  get address(): string {
    return `127.0.0.1:${this.node.port}`;
  }

  get isRunning(): boolean {
    return this.node.isRunning;
  }

  async kill(): Promise<void> {
    if (this.#host.lifetime.isOver) return;
    this.node.kill();
    await this.#host.lifetime.run(() => this.#host.noticed(this.id));
  }

  async stop(): Promise<void> {
    if (this.#host.lifetime.isOver) return;
    await this.#host.lifetime.run(() => this.node.stop());
  }

  async start(): Promise<void> {
    await this.#host.lifetime.run(() => this.node.start());
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  pause(): void {
    this.node.pause();
  }

  resume(): void {
    this.node.resume();
  }

  fillDisk(isFull = true): void {
    this.#memoryDisk('fillDisk').fill(isFull);
  }

  failSyncs(isFailing = true): void {
    this.#memoryDisk('failSyncs').failSyncs(isFailing);
  }

  slowDisk(delay: api.Duration): void {
    this.#memoryDisk('slowDisk').slow(milliseconds(delay));
  }

  /** Ends pauses and disk faults. */
  heal(): void {
    this.resume();
    this.#host.disk?.fill(false);
    this.#host.disk?.slow(0);
    this.#host.disk?.failSyncs(false);
  }

  #memoryDisk(what: string): MemoryDisk {
    const { disk } = this.#host;
    if (disk === undefined)
      throw new Error(`${what} needs a cluster in memory: start the cluster without the option data`);
    return disk;
  }
}
