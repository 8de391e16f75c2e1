import { FileSuffix } from '../log/files/file_names.ts';
import { isPlausibleHeaderAt } from '../log/segments/batch_headers.ts';
import { MetadataImage } from '../metadata/image/metadata_image.ts';
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
} from '../metadata/metadata_record.ts';
import { assert } from '../model/assert.ts';
import { Errors } from '../model/error_codes.ts';
import { type Failure, failed } from '../model/failure.ts';
import { asOffset } from '../model/ids.ts';
import type { Disk } from '../model/ports.ts';
import { compareOffsetAndEpoch } from '../raft/offset_and_epoch.ts';
import { batchValues, readSnapshot } from '../raft/snapshot_format.ts';
import { BOOTSTRAP_SNAPSHOT, snapshotIdOf, snapshotName } from '../raft/snapshot_store.ts';
import { VoterHistory } from '../raft/voter_history.ts';
import type { VoterSet } from '../raft/voter_set.ts';
import { BATCH_OVERHEAD_BYTES, RecordBatch } from '../records/record_batch.ts';
import { batchAt } from '../records/split_batches.ts';
import { filesOf, readBytes } from './read_logs.ts';
import type { MetadataCopy } from './survivor.ts';

/**
 * Reads a node's copy of the metadata without changing it: the newest intact snapshot, and the log up to its first
 * damage. Records count even if the node did not know them to be committed, since they may have been.
 * @returns undefined if nothing can be read; a failure if a newer release wrote the records
 * @throws {DiskError}
 */
export async function readMetadata(
  disk: Disk,
  folder: string,
  staticVoters: VoterSet,
): Promise<MetadataCopy | Failure | undefined> {
  if (!disk.exists(folder)) return undefined;
  const snapshots = disk.list(folder).flatMap(name => snapshotIdOf(name) ?? []);
  let replay = new Replay(staticVoters);
  let damage: string | undefined;
  for (const id of snapshots.sort(compareOffsetAndEpoch).reverse()) {
    const bytes = readBytes(disk, `${folder}/${snapshotName(id)}`);
    const read = async (from: number, length: number) => bytes.subarray(from, from + length);
    const tried = new Replay(staticVoters, id);
    const file = { name: snapshotName(id), sizeBytes: bytes.length, read };
    const failure = await readSnapshot(file, batch => tried.apply(batch));
    if (failure === undefined) {
      replay = tried;
      break;
    }
    if (failure.code === Errors.UNSUPPORTED_VERSION) return failure;
    damage ??= failure.message;
  }
  const stop = await replayLog(disk, folder, replay);
  if (failed(stop)) return stop;
  const { end, history, image, writtenMs } = replay;
  if (image.metadataVersion === undefined) return undefined;
  return {
    end,
    writtenMs,
    voters: history.voters.voters,
    records: Array.from(image.records(), record => encodeMetadataRecord(record).toString('base64')),
    damage: damage ?? stop?.damage,
    isCutShort: stop?.hasMore === true || snapshots.some(({ offset }) => offset > end.offset),
  };
}

/** @returns the damage at which the replay stopped, and whether intact records follow it */
async function replayLog(
  disk: Disk,
  folder: string,
  replay: Replay,
): Promise<{ readonly damage: string; readonly hasMore: boolean } | Failure | undefined> {
  const segments = filesOf(disk, folder, FileSuffix.log);
  const first = Math.max(
    0,
    segments.findLastIndex(({ offset }) => offset <= replay.end.offset),
  );
  let damage: string | undefined;
  for (const { path } of segments.slice(first)) {
    for (const batch of batchesIn(readBytes(disk, path))) {
      const { epoch, offset } = replay.end;
      if (batch === 'damage') damage ??= `${path} has bytes that are no intact batch`;
      // A crash may leave the end of a diverged log behind a fetched snapshot.
      else if (batch.nextOffset <= offset || batch.partitionLeaderEpoch < epoch) continue;
      else if (batch.baseOffset !== offset) {
        return { damage: `${path} lacks the records from offset ${offset} on`, hasMore: true };
      } else {
        const failure = replay.apply(batch);
        if (failure !== undefined) return failure;
        replay.end = { offset: batch.nextOffset, epoch: batch.partitionLeaderEpoch };
      }
    }
  }
  return damage === undefined ? undefined : { damage, hasMore: false };
}

/** The intact batches of a segment, also those after damage: a snapshot may cover the damaged part. */
function* batchesIn(bytes: Buffer): Iterable<RecordBatch | 'damage'> {
  let isInDamage = false;
  for (let at = 0; at < bytes.length; ) {
    const hasHeader = at + BATCH_OVERHEAD_BYTES <= bytes.length && isPlausibleHeaderAt(bytes, at);
    const batch = hasHeader ? batchAt(bytes, at) : undefined;
    const isIntact = batch instanceof RecordBatch && batch.isCrcValid();
    if (isIntact) yield batch;
    else if (!isInDamage) yield 'damage';
    isInDamage = !isIntact;
    at += isIntact ? batch.sizeBytes : 1;
  }
}

class Replay {
  readonly image = new MetadataImage();
  readonly history: VoterHistory;
  end: MetadataCopy['end'];
  writtenMs = 0;
  /** The records of an open transaction. */
  #held: MetadataRecord[] | undefined;

  constructor(staticVoters: VoterSet, start = BOOTSTRAP_SNAPSHOT) {
    this.history = new VoterHistory(staticVoters);
    this.end = start;
  }

  apply(batch: RecordBatch): Failure | undefined {
    const values = this.history.follow(batch, this.end.offset) ?? batchValues(batch);
    if (failed(values)) return values;
    this.writtenMs = Number(batch.maxTimestamp);
    // The first leader repeats the records of a bootstrap snapshot in the log, which is harmless.
    for (const value of values) {
      const record = decodeMetadataRecord(value);
      if (failed(record)) return record;
      for (const due of this.#release(record)) this.image.replay(due, this.end.offset);
    }
    return undefined;
  }

  /** The records that take effect with this one. */
  #release(record: MetadataRecord): readonly MetadataRecord[] {
    const held = this.#held;
    if (record.type === 'BeginTransactionRecord') this.#held = [];
    else if (record.type === 'AbortTransactionRecord') this.#held = undefined;
    else if (held === undefined) return [record];
    else if (record.type !== 'EndTransactionRecord') held.push(record);
    else {
      this.#held = undefined;
      return held;
    }
    return [];
  }
}

/** A new image with the content of a copy; an empty one without a copy. */
export function imageOf(copy: MetadataCopy | undefined): MetadataImage {
  const image = new MetadataImage();
  for (const text of copy?.records ?? []) {
    const record = decodeMetadataRecord(Buffer.from(text, 'base64'));
    assert(!failed(record), 'a release can decode the records that it has encoded');
    image.replay(record, asOffset(0n));
  }
  return image;
}
