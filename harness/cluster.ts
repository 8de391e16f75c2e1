/* A cluster of real processes, with its files in one folder. Suites and benchmarks add their settings and faults. */
import { mkdirSync, rmSync } from 'node:fs';
import type { Admin } from './engines.ts';
import { type NodeOptions, NodeProcess } from './node_process.ts';
import { type Place, placeSettings } from './place.ts';

interface ClusterOptions<P extends Place> extends NodeOptions<P> {
  readonly places: readonly P[];
  /** Lines of `key=value`. They replace those of {@link placeSettings} that have the same keys. */
  readonly settings: (place: P) => readonly string[];
}

export class Cluster<P extends Place = Place> {
  readonly folder: string;
  readonly nodes: readonly NodeProcess<P>[];
  /** Where clients reach the brokers. */
  readonly bootstrap: readonly { readonly host: string; readonly port: number }[];

  /** Makes the folder, and starts nothing. */
  constructor({ places, settings, ...options }: ClusterOptions<P>) {
    this.folder = options.folder;
    mkdirSync(this.folder, { recursive: true });
    this.nodes = places.map(place => new NodeProcess(place, options));
    for (const node of this.nodes)
      node.configure([...placeSettings(node.place, places), ...settings(node.place)]);
    this.bootstrap = places
      .filter(({ role }) => role !== 'controller')
      .map(({ host, port }) => ({ host, port }));
  }

  /** {@link bootstrap} as clients take it. */
  get address(): string {
    return this.bootstrap.map(({ host, port }) => `${host}:${port}`).join();
  }

  /** The exits that nobody asked for. */
  get surprises(): string[] {
    return this.nodes.flatMap(node => node.surprises);
  }

  /** Formats one node after the other, if their engine needs that. */
  async format(admin?: Admin): Promise<void> {
    for (const node of this.nodes) await node.format(admin);
  }

  /** Starts the nodes that are down, and waits until all say that they are ready. */
  async start(): Promise<void> {
    await Promise.all(this.nodes.map(node => node.start()));
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    await Promise.all(this.nodes.map(node => node.end(signal)));
  }

  /** Frees the disk after {@link stop}. The nodes' own logs stay, since they may explain a failure. */
  removeData(): void {
    for (const { dataFolder } of this.nodes) rmSync(dataFolder, { recursive: true, force: true });
  }
}
