import { METADATA_DIRECTORY } from '../invariants/damage_invariants.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { SimulatedFile } from '../simulated_file.ts';
import { SimulatedDirectory } from '../simulated_namespace.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { batchesBelow, drawPosition, fileAt, writeBackSyncedMark } from './bit_flips.ts';

interface MetadataFlip {
  readonly node: WorldNode;
  readonly path: string;
  readonly position: number;
  readonly file: SimulatedFile;
  /** The value before the flip. */
  readonly byte: number;
}

/**
 * Flips bits in the synced metadata log and in the latest snapshot, on one node at a time. It damages only what all
 * controllers have received, so any one of them can repair it.
 */
export class MetadataFlips {
  readonly #world: World;
  readonly #random: SeededRandom;
  #last: MetadataFlip | undefined;

  constructor(world: World, random: SeededRandom) {
    this.#world = world;
    this.#random = random;
  }

  /** The node that still has a damaged file in use. */
  get damagedNode(): WorldNode | undefined {
    const last = this.#last;
    if (last === undefined || fileAt(last.node, last.path) !== last.file) return undefined;
    // A power cut undoes a flip in a page that was not synced.
    if (last.position < last.file.sizeBytes && last.file.read(last.position, 1)[0] === last.byte)
      return undefined;
    return filesInUse(last.node).includes(last.path) ? last.node : undefined;
  }

  flip(node: WorldNode): MetadataFlip | undefined {
    const { controllers } = this.#world;
    if (this.damagedNode !== undefined || !node.isServing || controllers.length < 2) return undefined;
    const sharedEnd = [node, ...controllers]
      .map(({ services }) => (services?.metadata.image.lastOffset ?? -1n) + 1n)
      .reduce((least, end) => (end < least ? end : least), writeBackSyncedMark(node, METADATA_DIRECTORY));
    const paths = filesInUse(node).filter(path => BigInt(/\d{20}/.exec(path)![0]) < sharedEnd);
    const path = paths[this.#random.below(Math.max(1, paths.length))];
    if (path === undefined) return undefined;
    const file = fileAt(node, path)!;
    const isLog = path.endsWith('.log');
    const batches = [...batchesBelow(file, isLog ? sharedEnd : BigInt(file.sizeBytes))];
    if (batches.length === 0) return undefined;
    // The offsets and epochs of a snapshot's batches mean nothing.
    const position = drawPosition(batches, this.#random, { withOffsetAndEpoch: isLog });
    this.#last = { node, path, position, file, byte: file.read(position, 1)[0]! };
    file.flipBit(position, this.#random.below(8));
    return this.#last;
  }
}

/** The segments and the latest snapshot. */
function filesInUse({ disk }: WorldNode): string[] {
  const directory = disk.namespace.find(METADATA_DIRECTORY);
  const names = directory instanceof SimulatedDirectory ? [...directory.entries.keys()].sort() : [];
  const snapshot = names.findLast(name => /^\d+-\d+\.checkpoint$/.test(name));
  return names
    .filter(name => name === snapshot || name.endsWith('.log'))
    .map(name => `${METADATA_DIRECTORY}/${name}`);
}
