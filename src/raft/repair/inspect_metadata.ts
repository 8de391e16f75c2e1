import { type CheckedBatch, findHoles } from '../../log/damage/find_holes.ts';
import { readSyncedMark, type SyncedPoint, syncedEpochAt } from '../../log/damage/synced_mark.ts';
import { readCheckpoint } from '../../log/files/checkpoint_file.ts';
import {
  FileState,
  FileSuffix,
  LEADER_EPOCH_FILE,
  logFilePath,
  parseSegmentFileName,
} from '../../log/files/file_names.ts';
import { offsetsText, reframed } from '../../log/files/holes.ts';
import { LogFile, OpenFiles } from '../../log/files/open_files.ts';
import { MAX_RELATIVE_OFFSET } from '../../log/indexes/offset_index.ts';
import { LEADER_EPOCH_FORMAT } from '../../log/leader_epochs.ts';
import { scanBatches } from '../../log/segments/batch_scan.ts';
import { asLeaderEpoch, asOffset, maxOffset, minOffset, type Offset, offsetAfter } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { RecordBatch } from '../../records/record_batch.ts';
import { compareOffsetAndEpoch, type OffsetAndEpoch } from '../offset_and_epoch.ts';
import { readSnapshot } from '../snapshots/snapshot_format.ts';
import { BOOTSTRAP_SNAPSHOT, snapshotName } from '../snapshots/snapshot_store.ts';
import { readBytes } from './install_copy.ts';
import { fileOf, type MetadataRemains, type SnapshotBytes } from './metadata_copy.ts';

export interface MetadataDamage extends MetadataRemains {
  /** The first damage, with its file. */
  readonly problem: string;
  /** Batches that are intact except for their leader epoch, with the epoch that the synced mark has for them. */
  readonly guessed: ReadonlyMap<Offset, RecordBatch>;
}

interface SegmentFile {
  readonly path: string;
  readonly baseOffset: Offset;
  readonly limitOffset: Offset;
}

/**
 * Looks for damage in the latest snapshot and in the synced part of the metadata log. Changes no file.
 * @param directory `__cluster_metadata-0`
 * @param snapshots in rising order
 * @returns undefined if there is none; a torn write at the end is none
 * @throws {DiskError}
 */
export function inspectMetadata(
  disk: Disk,
  directory: string,
  snapshots: readonly OffsetAndEpoch[],
): Promise<MetadataDamage | undefined> {
  return new Inspection(disk, directory).run(snapshots);
}

class Inspection {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #names: readonly string[];
  readonly #segments: readonly SegmentFile[];
  readonly #mark: SyncedPoint;
  /** The end of the records that were synced. A log without a mark has a producer snapshot where it was closed. */
  readonly #writtenOffset: Offset;
  readonly #batches = new Map<Offset, RecordBatch>();
  readonly #guessed = new Map<Offset, RecordBatch>();
  #end = BOOTSTRAP_SNAPSHOT;
  #problem: string | undefined;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#names = disk.list(directory);
    this.#segments = this.#offsetsOf(FileSuffix.log).map((baseOffset, index, bases) => ({
      path: logFilePath(directory, baseOffset),
      baseOffset,
      limitOffset: bases[index + 1] ?? offsetAfter(baseOffset, MAX_RELATIVE_OFFSET + 1),
    }));
    this.#mark = readSyncedMark(disk, directory);
    this.#writtenOffset = this.#offsetsOf(FileSuffix.producerSnapshot).reduce(maxOffset, this.#mark.offset);
  }

  #offsetsOf(suffix: FileSuffix): Offset[] {
    return this.#names.flatMap(name => {
      const file = parseSegmentFileName(name);
      return file?.suffix === suffix && file.state === FileState.live ? [file.offset] : [];
    });
  }

  async run(snapshots: readonly OffsetAndEpoch[]): Promise<MetadataDamage | undefined> {
    const snapshot = await this.#intactSnapshot(snapshots);
    const snapshotEnd = (snapshot?.id ?? BOOTSTRAP_SNAPSHOT).offset;
    let offset = minOffset(this.#segments[0]?.baseOffset ?? snapshotEnd, snapshotEnd);
    if (this.#problem === undefined && (await this.#isLogIntact(offset))) return undefined;
    for (const segment of this.#segments) {
      if (segment.baseOffset > offset) {
        // A power failure can leave a new segment without the end of the one before it.
        if (offset >= this.#writtenOffset && segment !== this.#segments[0]) break;
        this.#missing(offset, segment.baseOffset);
      }
      offset = await this.#readSegment(segment);
    }
    if (offset < this.#mark.offset) this.#missing(offset, this.#mark.offset);
    const problem = this.#problem;
    if (problem === undefined) return undefined;
    return {
      problem,
      snapshot,
      batches: this.#batches,
      guessed: this.#guessed,
      synced: this.#mark,
      end: this.#end,
    };
  }

  async #intactSnapshot(ids: readonly OffsetAndEpoch[]): Promise<SnapshotBytes | undefined> {
    for (const id of ids.toReversed()) {
      this.#reached(id);
      const name = `${this.#directory}/${snapshotName(id)}`;
      const snapshot = { id, bytes: await readBytes(this.#disk, name) };
      const failure = await readSnapshot({ ...fileOf(snapshot), name }, () => undefined);
      if (failure === undefined) return snapshot;
      this.#problem ??= failure.message;
    }
    return undefined;
  }

  /** The quick check of every start, which keeps no batches. */
  async #isLogIntact(startOffset: Offset): Promise<boolean> {
    const files = new OpenFiles(this.#disk);
    let offset = startOffset;
    let epoch = asLeaderEpoch(0);
    let isIntact = true;
    for (const { path, baseOffset, limitOffset } of this.#segments) {
      if (baseOffset !== offset) return false;
      const file = new LogFile(files, path, () => {});
      const range = {
        from: 0,
        to: this.#disk.fileSizeBytes(path),
        minOffset: baseOffset,
        endOffset: limitOffset,
      };
      await scanBatches(file, range, { verify: true }, ({ batch }) => {
        const known = syncedEpochAt(this.#mark, offset) ?? batch.partitionLeaderEpoch;
        isIntact &&= batch.baseOffset === offset && batch.partitionLeaderEpoch === known && known >= epoch;
        offset = batch.nextOffset;
        epoch = known;
      }).finally(() => file.abandon());
    }
    return isIntact && offset >= this.#writtenOffset;
  }

  /** Collects the intact batches of a segment. @returns the offset at which it ends */
  async #readSegment({ path, baseOffset, limitOffset }: SegmentFile): Promise<Offset> {
    const bytes = await readBytes(this.#disk, path);
    let endOffset = baseOffset;
    const visit = (batch: CheckedBatch): void => {
      this.#batches.set(batch.offset, new RecordBatch(bytes.subarray(batch.position, batch.endPosition)));
      this.#reached({ offset: batch.endOffset, epoch: batch.leaderEpoch });
      endOffset = batch.endOffset;
    };
    const holes = await findHoles(
      {
        read: async (position, length) => bytes.subarray(position, position + length),
        sizeBytes: bytes.length,
        baseOffset,
        writtenOffset: minOffset(this.#writtenOffset, limitOffset),
        limitOffset,
        gaps: 'never',
        epochAt: offset => syncedEpochAt(this.#mark, offset),
      },
      visit,
    );
    for (const hole of holes) {
      this.#problem ??= `In ${path}, at byte ${hole.position} (${offsetsText(hole)}), ${hole.problem}`;
      const stored = bytes.subarray(hole.position, hole.endPosition);
      const batch = reframed(Buffer.from(stored), hole);
      const hasOwnEpoch =
        batch !== undefined && new RecordBatch(stored).partitionLeaderEpoch === hole.leaderEpoch;
      if (batch !== undefined) (hasOwnEpoch ? this.#batches : this.#guessed).set(hole.offset, batch);
      if (hole.endOffset > endOffset) this.#reachedUnread(hole.endOffset);
      endOffset = maxOffset(endOffset, hole.endOffset);
    }
    return endOffset;
  }

  #missing(offset: Offset, endOffset: Offset): void {
    this.#problem ??= `In ${this.#directory}, no file has ${offsetsText({ offset, endOffset })}`;
    this.#reachedUnread(endOffset);
  }

  /** Notes that the log reached an offset, although its last batch before it can't be read. */
  #reachedUnread(offset: Offset): void {
    const last = asOffset(offset - 1n);
    const stored = readCheckpoint(this.#disk, `${this.#directory}/${LEADER_EPOCH_FILE}`, LEADER_EPOCH_FORMAT);
    const checkpoint = { offset, epochs: Array.isArray(stored) ? stored : [] };
    const epoch = syncedEpochAt(this.#mark, last) ?? syncedEpochAt(checkpoint, last) ?? this.#end.epoch;
    this.#reached({ offset, epoch });
  }

  #reached(end: OffsetAndEpoch): void {
    if (compareOffsetAndEpoch(end, this.#end) > 0) this.#end = end;
  }
}
