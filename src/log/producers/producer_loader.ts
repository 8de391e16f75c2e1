import { asOffset, type Offset } from '../../model/ids.ts';
import type { Clock, Disk } from '../../model/ports.ts';
import { storedExpiryEnd } from '../compaction/deletion_expiry.ts';
import { openIfThere } from '../files/durable_file.ts';
import { FileSuffix, segmentFileName } from '../files/file_names.ts';
import type { LeaderEpochs } from '../leader_epochs.ts';
import { scanBatches } from '../segments/batch_scan.ts';
import type { Segment } from '../segments/segment.ts';
import type { SegmentEnvironment } from '../segments/segment_environment.ts';
import { applyToProducers } from './batch_effects.ts';
import { type ImportBoundary, isForeign } from './imported_producers.ts';
import { isExpired, type ProducerEntry } from './producer_entry.ts';
import { decodeProducerSnapshot } from './producer_snapshot.ts';
import { ProducerState } from './producer_state.ts';

interface ProducerLoadOptions {
  readonly clock: Clock;
  readonly config: ImportBoundary;
  readonly epochs: LeaderEpochs;
  /** The segments of the log in order, up to the one that contains {@link endOffset} or ends there. */
  readonly segments: readonly Segment[];
  /** Offsets of the snapshots on the disk, in rising order. Corrupt snapshots are removed from the list. */
  readonly snapshots: Offset[];
  /** The offset for which the producer state is wanted. */
  readonly endOffset: Offset;
  /** Position of {@link endOffset} in the last segment; by default the end of that segment. */
  readonly endPosition?: number;
  readonly producerIdExpirationMs: number;
}

export function snapshotPath(environment: SegmentEnvironment, offset: Offset): string {
  return `${environment.directory}/${segmentFileName(offset, FileSuffix.producerSnapshot)}`;
}

/**
 * Loads the producer state at an offset, from the newest valid snapshot before it and the batches in between.
 * @throws {DiskError}
 */
export async function loadProducers(
  environment: SegmentEnvironment,
  options: ProducerLoadOptions,
): Promise<ProducerState> {
  const { segments, endOffset } = options;
  const state =
    (await fromSnapshot(environment, options)) ?? new ProducerState(segments[0]?.baseOffset ?? endOffset);
  if (state.endOffset >= endOffset) return state;
  const startOffset = state.endOffset;
  for (const segment of segments) {
    if (segment.endOffset <= startOffset || segment.baseOffset >= endOffset) continue;
    const to = segment === segments.at(-1) ? (options.endPosition ?? segment.sizeBytes) : segment.sizeBytes;
    const index = await segment.offsetIndex();
    const range = {
      from: index.lookup(startOffset),
      to,
      minOffset: segment.baseOffset,
      endOffset: segment.endOffset,
    };
    await scanBatches(segment.file, range, { verify: false }, ({ batch }) => {
      if (batch.baseOffset >= startOffset && batch.baseOffset < endOffset) {
        applyToProducers(batch, state, options.config, () => {});
      }
    });
  }
  state.endOffset = endOffset;
  return state;
}

/**
 * Loads the newest valid snapshot that is not above the wanted offset, nor below the first segment: the batches after
 * such an old snapshot are no longer known. Corrupt snapshots are removed.
 */
async function fromSnapshot(
  environment: SegmentEnvironment,
  { clock, config, epochs, snapshots, segments, endOffset, producerIdExpirationMs }: ProducerLoadOptions,
): Promise<ProducerState | undefined> {
  const { disk, logger } = environment;
  const firstOffset = segments[0]?.baseOffset ?? endOffset;
  for (const offset of snapshots.filter(each => each >= firstOffset && each <= endOffset).reverse()) {
    const path = snapshotPath(environment, offset);
    const entries = readSnapshot(disk, path);
    if (typeof entries !== 'string') {
      const open = entries.filter(({ transactionFirstOffset }) => transactionFirstOffset !== undefined);
      if (open.length > 0 && offset < storedExpiryEnd({ environment, epochs }))
        await endCompacted(open, segments);
      const state = new ProducerState(offset);
      const nowMs = clock.trustedNowMs();
      state.load(
        entries.filter(entry => nowMs === undefined || !isExpired(entry, nowMs, producerIdExpirationMs)),
      );
      // Earlier releases keep the source's producers, and so does a replica that learns of an import late.
      if (isForeign(epochs.epochAt(asOffset(offset - 1n)), config)) state.forgetIdle();
      return state;
    }
    logger.warn('removed a corrupt producer snapshot', { path, problem: entries });
    disk.remove(path);
    snapshots.splice(snapshots.indexOf(offset), 1);
  }
  return undefined;
}

/**
 * Ends the transactions of a snapshot that compaction has reached since. Their markers may have expired, so that a replay
 * would leave them open for ever. A transaction that is still open has its first batch.
 * @throws {DiskError}
 */
async function endCompacted(open: readonly ProducerEntry[], segments: readonly Segment[]): Promise<void> {
  const ended = new Set(open);
  for (const { baseOffset, endOffset, file, sizeBytes } of segments) {
    const begun = open.filter(
      ({ transactionFirstOffset: first }) => baseOffset <= first! && first! < endOffset,
    );
    if (begun.length === 0) continue;
    const range = { from: 0, to: sizeBytes, minOffset: baseOffset, endOffset };
    await scanBatches(file, range, { verify: false }, ({ batch }) => {
      for (const entry of begun) {
        const first = entry.transactionFirstOffset!;
        if (batch.baseOffset <= first && first <= batch.lastOffset) ended.delete(entry);
      }
    });
  }
  for (const entry of ended) entry.transactionFirstOffset = undefined;
}

/**
 * Removes the snapshots above the end of the log, durably: when the log has grown again, they would describe records
 * that it does not have. Also removes the snapshots that do not belong to the start of a segment, except the newest
 * one, which belongs to the last checkpoint.
 * @throws {DiskError}
 */
export async function removeStaleSnapshots(
  { disk, directory }: SegmentEnvironment,
  snapshots: Offset[],
  segments: readonly Segment[],
): Promise<void> {
  const endOffset = segments.at(-1)?.endOffset ?? asOffset(0n);
  const firstOffset = segments[0]?.baseOffset ?? endOffset;
  const bases = new Set(segments.map(segment => segment.baseOffset));
  const newest = snapshots.findLast(offset => offset >= firstOffset && offset <= endOffset);
  let isMisleading = false;
  for (const offset of [...snapshots]) {
    if (offset <= endOffset && (offset === newest || bases.has(offset))) continue;
    disk.remove(`${directory}/${segmentFileName(offset, FileSuffix.producerSnapshot)}`);
    snapshots.splice(snapshots.indexOf(offset), 1);
    if (offset > endOffset) isMisleading = true;
  }
  if (isMisleading) await disk.syncDirectory(directory);
}

/** @returns what is wrong if the file can't be used @throws {DiskError} */
function readSnapshot(disk: Disk, path: string): ReturnType<typeof decodeProducerSnapshot> {
  const file = openIfThere(disk, path);
  if (file === undefined) return 'it is missing';
  try {
    return decodeProducerSnapshot(file.readNow(0, file.sizeBytes));
  } finally {
    file.close();
  }
}
