import { failed } from '../../model/failure.ts';
import { asPartitionIndex, asUuid } from '../../model/ids.ts';
import type { Partition } from '../../replica/partition.ts';
import type { SeededRandom } from '../seeded_random.ts';
import { SimulatedFile } from '../simulated_file.ts';
import { SimulatedDirectory } from '../simulated_namespace.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

interface Flip {
  readonly node: WorldNode;
  readonly diskCount: number;
  readonly topicId: string;
  readonly index: number;
  readonly path: string;
  readonly position: number;
  readonly file: SimulatedFile;
  readonly byte: number;
  /** The last offset of the damaged batch. */
  readonly lastOffset: bigint;
}

/**
 * Flips bits of stored records, in one replica of a partition at a time, so that another replica has the right bytes.
 *
 * It only damages records that the disk knows to be committed: after them a recovery can't tell damage from a torn
 * write. If processes crash too, it spares logs with write caching, whose other replicas may lose the records.
 */
export class BitFlips {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #withCrashes: boolean;
  #flips: Flip[] = [];
  /** The files in which a bit stays flipped, because its record was deleted before the repair. */
  readonly unrepairedFiles = new Set<SimulatedFile>();

  constructor(world: World, random: SeededRandom, { withCrashes }: { readonly withCrashes: boolean }) {
    this.#world = world;
    this.#random = random;
    this.#withCrashes = withCrashes;
  }

  /**
   * Flips a bit in a replica of the node whose other replicas are in sync and undamaged; undefined if there is none.
   */
  flip(node: WorldNode, { inLastHeader = false } = {}): Flip | undefined {
    const candidates = [...(node.services?.replicas.partitions() ?? [])].filter(
      partition =>
        partition.log !== undefined &&
        partition.isr.length > 1 &&
        partition.isr.length === partition.replicas.length &&
        (!this.#withCrashes || !partition.config.writeCaching) &&
        this.#isWhole(partition.topicId, partition.index),
    );
    const partition = candidates[this.#random.below(Math.max(1, candidates.length))];
    if (partition === undefined) return undefined;
    // The records that were committed some time ago. Later ones may have no other copy.
    const committed = storedHighWatermark(node, partition);
    const synced = this.#withCrashes ? writeBackSyncedMark(node, partition.log!.directory) : committed;
    const endOffset = synced < committed ? synced : committed;
    const segments = partition.log!.segments.filter(segment => segment.baseOffset < endOffset);
    const segment = inLastHeader
      ? segments.at(-1)
      : segments[this.#random.below(Math.max(1, segments.length))];
    if (segment === undefined || segment.sizeBytes === 0) return undefined;
    const file = fileAt(node, segment.file.path);
    if (file === undefined) return undefined;
    const batches = [...batchesBelow(file, endOffset)];
    if (batches.length === 0) return undefined;
    const position = inLastHeader
      ? batches.at(-1)!.start + this.#random.below(MAGIC_AT)
      : drawPosition(batches, this.#random, { withOffsetAndEpoch: true });
    const flip: Flip = {
      node,
      diskCount: node.diskCount,
      topicId: partition.topicId,
      index: partition.index,
      path: segment.file.path,
      position,
      file,
      byte: file.read(position, 1)[0]!,
      lastOffset: batches.find(({ end }) => position < end)!.lastOffset,
    };
    file.flipBit(position, this.#random.below(8));
    this.#flips.push(flip);
    this.#world.flips.push({ topicId: flip.topicId, remains: () => remains(flip) });
    return flip;
  }

  /** The nodes that have a flipped bit on their disk. */
  get damagedNodes(): ReadonlySet<WorldNode> {
    this.#review();
    return new Set(this.#flips.map(({ node }) => node));
  }

  #review(): void {
    this.#flips = this.#flips.filter(flip => !isRepaired(flip));
    for (const { file } of this.#flips.filter(isDeleted)) this.unrepairedFiles.add(file);
    this.#flips = this.#flips.filter(flip => !isDeleted(flip));
  }

  #isWhole(topicId: string, index: number): boolean {
    this.#review();
    const isServing = this.#world.brokers.every(({ isServing }) => isServing);
    return isServing && this.#flips.every(flip => flip.topicId !== topicId || flip.index !== index);
  }
}

function isRepaired(flip: Flip): boolean {
  return fileAt(flip.node, flip.path) !== flip.file || !remains(flip);
}

/** Whether the bit is still flipped, under whatever name its file has now. */
function remains({ node, diskCount, position, file, byte }: Flip): boolean {
  if (node.diskCount !== diskCount || file.references === 0) return false;
  return position < file.sizeBytes && file.read(position, 1)[0] !== byte;
}

/** Records below the log start stay in their segment for a while, but nobody reads them, and no replica has to have them. */
function isDeleted({ index, lastOffset, node, topicId }: Flip): boolean {
  const topic = node.services?.metadata.image.topics.byId(asUuid(topicId));
  const replica = topic && node.services!.replicas.partition(topic.name, asPartitionIndex(index));
  return replica !== undefined && !failed(replica) && lastOffset < (replica.log?.logStartOffset ?? 0n);
}

export function fileAt(node: WorldNode, path: string): SimulatedFile | undefined {
  const entry = node.disk.namespace.find(path);
  return entry instanceof SimulatedFile ? entry : undefined;
}

/**
 * Puts the `.synced` file of a log on the disk, as the system does within half a minute.
 * @returns its offset
 */
export function writeBackSyncedMark(node: WorldNode, directory: string): bigint {
  const file = fileAt(node, `${directory}/.synced`);
  const folder = node.disk.namespace.find(directory);
  if (file === undefined || file.sizeBytes < SYNCED_MARK_BYTES || !(folder instanceof SimulatedDirectory))
    return 0n;
  file.completeSync(file.beginSync());
  node.disk.namespace.completeSync(folder, node.disk.namespace.beginSync(folder));
  return file.read(SYNCED_OFFSET_AT, 8).readBigInt64BE();
}

/** The high watermark of the partition that is stored on the node's disk. */
function storedHighWatermark(node: WorldNode, { log, name }: Partition): bigint {
  const { directory } = log!;
  const path = `${directory.slice(0, directory.lastIndexOf('/'))}/replication-offset-checkpoint`;
  const file = fileAt(node, path);
  if (file === undefined) return 0n;
  const line = name.replace(/-(\d+)$/, ' $1 ');
  const lines = file.read(0, file.sizeBytes).toString('utf8').split('\n');
  return BigInt(lines.find(each => each.startsWith(line))?.slice(line.length) ?? 0);
}

const SYNCED_MARK_BYTES = 512;
const SYNCED_OFFSET_AT = 4;
const LENGTH_AT = 8;
const MAGIC_AT = 16;
const LAST_OFFSET_DELTA_AT = 23;
const OVERHEAD_BYTES = 12;

/** A position in one of the batches. The fields that no checksum covers are short, so they get a third of the draws. */
export function drawPosition(
  batches: readonly { readonly start: number; readonly end: number }[],
  random: SeededRandom,
  { withOffsetAndEpoch }: { readonly withOffsetAndEpoch: boolean },
): number {
  const { start, end } = batches[random.below(batches.length)]!;
  if (withOffsetAndEpoch && random.chance(1 / 3)) return start + random.below(MAGIC_AT);
  return start + MAGIC_AT + random.below(end - start - MAGIC_AT);
}

/** The positions of the batches at the start of the file that are completely below the offset. */
export function* batchesBelow(
  file: SimulatedFile,
  endOffset: bigint,
): Iterable<{ readonly start: number; readonly end: number; readonly lastOffset: bigint }> {
  const bytes = file.read(0, file.sizeBytes);
  for (let start = 0; start + LAST_OFFSET_DELTA_AT + 4 <= bytes.length; ) {
    const lastOffset = bytes.readBigInt64BE(start) + BigInt(bytes.readInt32BE(start + LAST_OFFSET_DELTA_AT));
    const end = start + OVERHEAD_BYTES + bytes.readInt32BE(start + LENGTH_AT);
    if (lastOffset >= endOffset || end > bytes.length) return;
    yield { start, end, lastOffset };
    start = end;
  }
}
