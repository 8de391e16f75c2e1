import { ignoringDiskErrors } from '../../log/files/durable_file.ts';
import { PARTITION_METADATA_FILE } from '../../log/files/file_names.ts';
import { storedTopicId } from '../../log/files/partition_metadata.ts';
import type { LogConfig } from '../../log/log_config.ts';
import type { LogOwner, LogRead, LogServices } from '../../log/log_types.ts';
import { PartitionLog } from '../../log/partition_log.ts';
import { type Failure, failed } from '../../model/failure.ts';
import {
  asOffset,
  asPartitionIndex,
  asUuid,
  type LeaderEpoch,
  minOffset,
  type Offset,
} from '../../model/ids.ts';
import { MAX_QUORUM_BATCH_BYTES } from '../../model/limits.ts';
import type { Disk } from '../../model/ports.ts';
import type { OffsetAndEpoch } from '../offset_and_epoch.ts';
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID } from '../quorum_settings.ts';
import { damagedMetadata, metadataBatches } from './metadata_batches.ts';
import type { MetadataLog } from './metadata_log.ts';

const ZERO = asOffset(0n);
const NO_LIMIT = -1;
const MAX_INT = 0x7fffffff;

interface MetadataLogSettings {
  /** `metadata.log.segment.bytes` */
  readonly segmentBytes: number;
  /** `metadata.log.segment.ms` */
  readonly segmentMs: number;
}

export type MetadataLogOwner = Pick<LogOwner, 'diskFailed' | 'fileDamaged'>;

/** The metadata log in Kafka's file format, in the directory `__cluster_metadata-0`. */
export class PartitionMetadataLog implements MetadataLog {
  readonly #log: PartitionLog;

  private constructor(log: PartitionLog) {
    this.#log = log;
  }

  /**
   * Opens the log, or creates it. No recovery point is stored for it, so the whole log is checked.
   * @param directory the metadata log directory, which contains `__cluster_metadata-0`
   * @returns as {@link PartitionLog.open}
   */
  static async open(
    services: LogServices,
    {
      directory,
      settings,
      owner,
    }: { directory: string; settings: MetadataLogSettings; owner: MetadataLogOwner },
  ): Promise<PartitionMetadataLog | Failure> {
    ignoringDiskErrors(() => removeWrongTopicId(services.disk, metadataLogDirectory(directory), owner));
    const log = await PartitionLog.open(services, {
      directory: metadataLogDirectory(directory),
      topic: METADATA_TOPIC,
      partition: asPartitionIndex(METADATA_PARTITION),
      topicId: asUuid(METADATA_TOPIC_ID),
      config: configOf(settings),
      isClean: false,
      marksEachSync: true,
      recoveryPoint: ZERO,
      logStartOffset: ZERO,
      highWatermark: ZERO,
      producerIdExpirationMs: () => MAX_INT,
      owner: { diskFailed: error => owner.diskFailed(error), lowerRecoveryPoint: () => Promise.resolve() },
    });
    if (failed(log)) return log;
    const [place] = log.damage.places;
    if (place === undefined) return new PartitionMetadataLog(log);
    await log.discard();
    return damagedMetadata(`In ${place.segment.file.path}, ${place.hole.problem}`);
  }

  get startOffset(): Offset {
    return this.#log.logStartOffset;
  }

  get endOffset(): Offset {
    return this.#log.endOffset;
  }

  get sizeBytes(): number {
    return this.#log.sizeBytes;
  }

  get lastEpoch(): LeaderEpoch | undefined {
    return this.#log.latestLeaderEpoch;
  }

  append(records: Buffer, leaderEpoch: LeaderEpoch): Failure | undefined {
    const appended = this.#log.appendAsFollower(records, { leaderEpoch });
    return failed(appended) ? appended : undefined;
  }

  sync(): Promise<Failure | undefined> {
    return this.#log.awaitDurable(this.#log.endOffset);
  }

  read(offset: Offset, maxBytes: number) {
    const found = this.#log.read(offset, {
      maxBytes,
      upTo: this.#log.endOffset,
      minOneBatch: true,
      isUrgent: true,
    });
    if (found instanceof Promise) return found.then(read => this.#checked(offset, read));
    return failed(found) ? this.#checked(offset, found) : found.chunks;
  }

  /** Checks what came from the disk, so that no follower copies a wrong leader epoch or waits for intact records. */
  #checked(offset: Offset, read: LogRead | Failure): readonly Buffer[] | Failure {
    const place = this.#log.damage.placeFrom(offset);
    if (place !== undefined) return damagedMetadata(`In ${place.segment.file.path}, ${place.hole.problem}`);
    if (failed(read)) return read;
    const batches = metadataBatches(read.chunks);
    if (failed(batches)) return batches;
    let next = minOffset(offset, batches[0]?.baseOffset ?? offset);
    for (const { baseOffset, nextOffset, partitionLeaderEpoch: epoch } of batches) {
      if (baseOffset !== next || (this.epochAt(baseOffset) ?? epoch) !== epoch) break;
      next = nextOffset;
    }
    const isIntact = batches.length === 0 ? offset >= this.endOffset : next === read.nextOffset;
    return isIntact
      ? read.chunks
      : damagedMetadata(`The batch at offset ${next} has a wrong offset or leader epoch`);
  }

  endOfEpoch(epoch: LeaderEpoch): OffsetAndEpoch | undefined {
    const end = this.#log.endOffsetForEpoch(epoch);
    return end.leaderEpoch < 0 ? undefined : { epoch: end.leaderEpoch, offset: end.endOffset };
  }

  epochAt(offset: Offset): LeaderEpoch | undefined {
    return this.#log.leaderEpochAt(offset);
  }

  truncateTo(offset: Offset): Promise<Failure | undefined> {
    return this.#log.truncateTo(offset);
  }

  restartAt(offset: Offset): Promise<Failure | undefined> {
    return this.#log.truncateFullyAndStartAt(offset);
  }

  deleteBefore(offset: Offset): Failure | undefined {
    this.#log.setHighWatermark(offset);
    const failure = this.#log.incrementLogStartOffset(offset, 'a snapshot');
    if (failure === undefined) void this.#log.deleteOldSegments();
    return failure;
  }

  async close(): Promise<void> {
    await this.#log.close();
  }
}

/** The topic id is the same in all clusters, so another one is damage. The log writes the file again. @throws {DiskError} */
function removeWrongTopicId(disk: Disk, directory: string, owner: MetadataLogOwner): void {
  if ((storedTopicId(disk, directory) ?? METADATA_TOPIC_ID) === METADATA_TOPIC_ID) return;
  const path = `${directory}/${PARTITION_METADATA_FILE}`;
  owner.fileDamaged?.(path, `it does not have the topic id ${METADATA_TOPIC_ID}`);
  disk.remove(path);
}

/** The log's own directory, which also has `quorum-state` and the snapshots. */
export function metadataLogDirectory(directory: string): string {
  return `${directory}/${METADATA_TOPIC}-${METADATA_PARTITION}`;
}

/** The log has no retention by size or age: snapshots decide which part of it is no longer needed. */
function configOf({ segmentBytes, segmentMs }: MetadataLogSettings): LogConfig {
  return {
    segmentBytes,
    segmentMs,
    segmentJitterMs: 0,
    segmentIndexBytes: 10 * 1024 * 1024,
    indexIntervalBytes: 4096,
    retentionMs: NO_LIMIT,
    retentionBytes: NO_LIMIT,
    cleanupPolicy: { delete: true, compact: false },
    minCleanableDirtyRatio: 1,
    minCompactionLagMs: 0,
    maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
    deleteRetentionMs: 0,
    fileDeleteDelayMs: 60_000,
    maxMessageBytes: MAX_QUORUM_BATCH_BYTES,
    compressionType: 'producer',
    compressionGzipLevel: -1,
    compressionZstdLevel: 3,
    messageTimestampType: 'CreateTime',
    messageTimestampBeforeMaxMs: Number.MAX_SAFE_INTEGER,
    messageTimestampAfterMaxMs: Number.MAX_SAFE_INTEGER,
    writeCaching: false,
    flushMessages: Number.MAX_SAFE_INTEGER,
    flushMs: Number.MAX_SAFE_INTEGER,
  };
}
