/* The quantities that must level off, and how they are measured. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeProcess } from '../../harness/node_process.ts';
import type { Allowance } from './levelling.ts';
import type { SoakCluster, SoakPlace } from './soak_cluster.ts';

const KB = 1_000;
const MB = 1_000_000;

/** The allowances cover the noise of the shortest run. A leak passes them sooner the longer the run is. */
export const ALLOWANCES = {
  'heap bytes': { amount: MB, share: 0.02 },
  'compiled code bytes': { amount: 2 * MB, share: 0.1 },
  'buffer bytes': { amount: 2 * MB, share: 0.1 },
  'resident bytes': { amount: 20 * MB, share: 0.1 },
  descriptors: { amount: 10, share: 0.1 },
  'metadata snapshot bytes': { amount: 5 * KB, share: 0.2 },
  'metadata log bytes': { amount: 100 * KB, share: 0.2 },
  'data files': { amount: 50, share: 0.2 },
  'data bytes': { amount: 2 * MB, share: 0.2 },
  'store objects': { amount: 20, share: 0.2 },
  'store bytes': { amount: 2 * MB, share: 0.2 },
} as const satisfies Record<string, Allowance>;

export type Quantity = keyof typeof ALLOWANCES;
export type Sample = Readonly<Record<Quantity, number>>;

interface File {
  readonly path: string;
  readonly bytes: number;
}

/** The files below a folder, whose owner may delete some of them meanwhile. */
function filesIn(folder: string): File[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).flatMap(entry => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return filesIn(path);
      return [{ path, bytes: statSync(path, { throwIfNoEntry: false })?.size ?? 0 }];
    });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

const bytesOf = (files: readonly File[]): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

/** Measures one node, and the object store. */
export async function takeSample(cluster: SoakCluster, node: NodeProcess<SoakPlace>): Promise<Sample> {
  const { arrayBuffers, code, heapUsed, rss } = await cluster.memoryOf(node.id);
  // The reserve has a fixed size, beside which all growth would look small.
  const data = filesIn(node.dataFolder).filter(({ path }) => !path.endsWith('.reserve'));
  const metadata = data.filter(({ path }) => path.includes('__cluster_metadata-0'));
  const snapshots = metadata
    .filter(({ path }) => path.endsWith('.checkpoint'))
    .sort((one, other) => one.path.localeCompare(other.path));
  const store = filesIn(cluster.storeFolder);
  return {
    'heap bytes': heapUsed - code,
    'compiled code bytes': code,
    'buffer bytes': arrayBuffers,
    'resident bytes': rss,
    descriptors: readdirSync(`/proc/${node.pid}/fd`).length,
    'metadata snapshot bytes': bytesOf(snapshots.slice(-1)),
    'metadata log bytes': bytesOf(metadata),
    'data files': data.length,
    'data bytes': bytesOf(data),
    'store objects': store.length,
    'store bytes': bytesOf(store),
  };
}
