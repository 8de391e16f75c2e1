import { FileSuffix } from '../log/files/file_names.ts';
import { MetadataImage } from '../metadata/image/metadata_image.ts';
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
} from '../metadata/metadata_record.ts';
import { assert } from '../model/assert.ts';
import { type Failure, failed } from '../model/failure.ts';
import { asOffset, type Offset } from '../model/ids.ts';
import type { Disk } from '../model/ports.ts';
import { compareOffsetAndEpoch, type OffsetAndEpoch } from '../raft/offset_and_epoch.ts';
import { inspectMetadata } from '../raft/repair/inspect_metadata.ts';
import { readBytes } from '../raft/repair/install_copy.ts';
import { fileOf, type MetadataRemains, repairedAlone } from '../raft/repair/metadata_copy.ts';
import { batchValues, readSnapshot } from '../raft/snapshots/snapshot_format.ts';
import { BOOTSTRAP_SNAPSHOT, snapshotIdOf, snapshotName } from '../raft/snapshots/snapshot_store.ts';
import { VoterHistory } from '../raft/voters/voter_history.ts';
import type { VoterSet } from '../raft/voters/voter_set.ts';
import { RecordBatch } from '../records/record_batch.ts';
import { filesOf, scanSegment, syncSegments } from './read_logs.ts';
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
  await syncSegments(disk, folder, filesOf(disk, folder, FileSuffix.log));
  const snapshots = disk
    .list(folder)
    .flatMap(name => snapshotIdOf(name) ?? [])
    .sort(compareOffsetAndEpoch);
  const damage = await inspectMetadata(disk, folder, snapshots);
  const { batches, snapshot } = damage ?? (await readUndamaged(disk, folder, snapshots.at(-1)));
  const replay = new Replay(staticVoters, snapshot?.id);
  const failure =
    (snapshot && (await readSnapshot(fileOf(snapshot), batch => replay.apply(batch)))) ??
    replay.follow(batches);
  if (failure !== undefined) return failure;
  const { end, history, image, writtenMs } = replay;
  if (image.metadataVersion === undefined) return undefined;
  return {
    end,
    writtenMs,
    voters: history.voters.voters,
    records: Array.from(image.records(), record => encodeMetadataRecord(record).toString('base64')),
    damage: damage !== undefined && repairedAlone(damage) === undefined ? damage.problem : undefined,
  };
}

async function readUndamaged(
  disk: Disk,
  folder: string,
  id: OffsetAndEpoch | undefined,
): Promise<Pick<MetadataRemains, 'batches' | 'snapshot'>> {
  const batches = new Map<Offset, RecordBatch>();
  for (const segment of filesOf(disk, folder, FileSuffix.log)) {
    await scanSegment(disk, segment, ({ baseOffset, buffer }) => {
      if (baseOffset >= (id?.offset ?? 0n)) batches.set(baseOffset, new RecordBatch(Buffer.from(buffer)));
    });
  }
  return { batches, snapshot: id && { id, bytes: await readBytes(disk, `${folder}/${snapshotName(id)}`) } };
}

class Replay {
  readonly image = new MetadataImage();
  readonly history: VoterHistory;
  end: OffsetAndEpoch;
  writtenMs = 0;
  /** The records of an open transaction. */
  #held: MetadataRecord[] | undefined;

  constructor(staticVoters: VoterSet, start = BOOTSTRAP_SNAPSHOT) {
    this.history = new VoterHistory(staticVoters);
    this.end = start;
  }

  /** Applies the batches that continue the log. A crash may leave those of a diverged log behind a fetched snapshot. */
  follow(batches: MetadataRemains['batches']): Failure | undefined {
    for (;;) {
      const batch = batches.get(this.end.offset);
      if (batch === undefined || batch.partitionLeaderEpoch < this.end.epoch) return undefined;
      const failure = this.apply(batch);
      if (failure !== undefined) return failure;
      this.end = { offset: batch.nextOffset, epoch: batch.partitionLeaderEpoch };
    }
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
