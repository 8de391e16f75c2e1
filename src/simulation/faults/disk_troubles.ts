import type { DiskFault, DiskOperation } from '../disk_faults.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { SECOND_DIRECTORY, type World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import type { FaultKind } from './fault_kinds.ts';

const CRAWLING_SYNC_MS = [800, 3_000];
const ERROR = { code: 'EIO' };

interface Trouble {
  /** Whether it only delays, so that the node has no reason to give anything up. */
  readonly onlyDelays?: boolean;
  /** @returns what has to be done at its end, besides resetting the disk */
  begin(disk: SimulatedDisk, random: SeededRandom): (() => void) | undefined;
}

const isSync = ({ kind }: DiskOperation) => kind === 'sync' || kind === 'sync-directory';

/** A trouble that changes the disk's state. */
function setting(state: (disk: SimulatedDisk, random: SeededRandom) => Partial<SimulatedDisk>): Trouble {
  return { begin: (disk, random) => void Object.assign(disk, state(disk, random)) };
}

function failing(isAffected: (operation: DiskOperation) => boolean): Trouble {
  return setting((_, random) => {
    const probability = random.fraction() ** 2;
    return { faults: operation => (isAffected(operation) && random.chance(probability) ? ERROR : undefined) };
  });
}

export function delayedSyncs(delayMs: number): (operation: DiskOperation) => DiskFault | undefined {
  return operation => (isSync(operation) ? { delayMs } : undefined);
}

const TROUBLES = {
  'slow disk': {
    ...setting((_, random) => ({
      faults: operation =>
        isSync(operation) || operation.kind === 'read' ? { delayMs: 300 * random.fraction() } : undefined,
    })),
    onlyDelays: true,
  },
  'crawling disk': {
    ...setting((_, random) => ({ faults: delayedSyncs(random.pick(CRAWLING_SYNC_MS)) })),
    onlyDelays: true,
  },
  'hung disk': {
    begin(disk) {
      const held: (() => void)[] = [];
      disk.faults = operation => (isSync(operation) ? { hold: release => held.push(release) } : undefined);
      return () => {
        for (const release of held) release();
      };
    },
    onlyDelays: true,
  },
  'disk errors': failing(({ kind }) => kind === 'read' || kind === 'write' || kind === 'truncate'),
  'failed syncs': failing(isSync),
  'failed directory': setting(() => ({ failedPath: SECOND_DIRECTORY })),
  'full disk': setting((disk, random) => ({ capacityBytes: disk.usedBytes + random.below(100_000) })),
  'starved disk': setting(() => ({ isStarved: true })),
  'no inodes': setting((disk, random) => ({ maxInodes: disk.usedInodes + random.below(20) })),
} satisfies Partial<Record<FaultKind, Trouble>>;

export type DiskTrouble = keyof typeof TROUBLES;

export const isDiskTrouble = (kind: string): kind is DiskTrouble => Object.hasOwn(TROUBLES, kind);

/** The faults of disks that end with a repair. A disk has one at a time. */
export class DiskTroubles {
  readonly #world: World;
  /** By node: ends the fault of its disk. */
  readonly #ends = new Map<WorldNode, () => void>();

  constructor(world: World) {
    this.#world = world;
  }

  /** @returns whether the fault was possible */
  begin(kind: DiskTrouble, node: WorldNode, random: SeededRandom): boolean {
    const { time, trace } = this.#world;
    if (!node.isUp || this.#ends.has(node)) return false;
    if (kind === 'failed directory' && !this.#world.hasSecondDirectory(node.id)) return false;
    trace.note('world', kind, { node: node.id });
    const { disk } = node;
    const { capacityBytes } = disk;
    const { begin, onlyDelays = false }: Trouble = TROUBLES[kind];
    const end = begin(disk, random.fork());
    if (!onlyDelays) node.diskTroubleEndMs = Infinity;
    this.#ends.set(node, () => {
      trace.note('world', 'disk mended', { node: node.id });
      Object.assign(disk, {
        capacityBytes,
        faults: undefined,
        failedPath: undefined,
        isStarved: false,
        maxInodes: Infinity,
      });
      if (!onlyDelays) node.diskTroubleEndMs = time.nowMs;
      end?.();
    });
    return true;
  }

  end(node: WorldNode): void {
    this.#ends.get(node)?.();
    this.#ends.delete(node);
  }
}

/** Whether a log directory of the running node is offline. Only a restart brings it back. */
export function needsRestart({ services }: WorldNode): boolean {
  return services?.directories.describe().some(({ failure }) => failure !== undefined) === true;
}
