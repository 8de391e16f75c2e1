/**
 * The topic settings that a log needs, with the names and values of settings/. Times are in milliseconds, sizes in
 * bytes. -1 means no limit, where Kafka has it so.
 */
export interface LogConfig {
  /** `segment.bytes`: the largest size of a segment. */
  readonly segmentBytes: number;
  /**
   * `segment.ms`: a segment is closed when its records span more time, or when it is older and they have no timestamps.
   */
  readonly segmentMs: number;
  /**
   * `segment.jitter.ms`: a segment is closed earlier by a random time up to this one, so that not all logs do it at
   * once.
   */
  readonly segmentJitterMs: number;
  /** `segment.index.bytes`: a segment is closed when its index would become larger. */
  readonly segmentIndexBytes: number;
  /** `index.interval.bytes`: bytes of the log between two index entries. */
  readonly indexIntervalBytes: number;
  /** `retention.ms`: segments whose latest record is older are deleted; -1 for never. */
  readonly retentionMs: number;
  /** `retention.bytes`: the oldest segments are deleted while the others have at least this size; -1 for no limit. */
  readonly retentionBytes: number;
  /** `remote.storage.enable`: tiered storage applies retention, since only it knows the whole log. */
  readonly remoteStorageEnable?: boolean;
  /** Set while a mirror copies the log. Its start then follows the source's, instead of retention. */
  readonly isMirrored?: boolean;
  /** Set while the log gets the batches of another cluster. */
  readonly importStatus?: object;
  /** Set once it no longer does. Later leader epochs are this cluster's own. */
  readonly lastImportedEpoch?: number;
  readonly cleanupPolicy: { readonly delete: boolean; readonly compact: boolean };
  /** `min.cleanable.dirty.ratio`: a log is compacted if a larger part of it was never compacted, 0 to 1. */
  readonly minCleanableDirtyRatio: number;
  /** `min.compaction.lag.ms`: younger records are not compacted. */
  readonly minCompactionLagMs: number;
  /** `max.compaction.lag.ms`: a log with an older record is compacted, whatever its dirty ratio. */
  readonly maxCompactionLagMs: number;
  /** `delete.retention.ms`: how long tombstones stay after their log was compacted. */
  readonly deleteRetentionMs: number;
  /** `file.delete.delay.ms`: how long the files of a deleted segment stay, for reads that are under way. */
  readonly fileDeleteDelayMs: number;
  /** `max.message.bytes`: the largest size of a batch. */
  readonly maxMessageBytes: number;
  /** `compression.type`: how batches are stored; `producer` keeps them as they were sent. */
  readonly compressionType: 'producer' | 'uncompressed' | 'gzip' | 'snappy' | 'lz4' | 'zstd';
  /** `compression.gzip.level`: 1 to 9, or -1 for the default. */
  readonly compressionGzipLevel: number;
  /** `compression.zstd.level`. */
  readonly compressionZstdLevel: number;
  /** `message.timestamp.type`: whether a record has the producer's timestamp, or the time of the append. */
  readonly messageTimestampType: 'CreateTime' | 'LogAppendTime';
  /** `message.timestamp.before.max.ms`: how far a producer's timestamp may be behind the broker's clock. */
  readonly messageTimestampBeforeMaxMs: number;
  /** `message.timestamp.after.max.ms`: how far a producer's timestamp may be ahead of the broker's clock. */
  readonly messageTimestampAfterMaxMs: number;
  /** `write.caching`: appends are acknowledged once they are in the page cache, without waiting for the disk. */
  readonly writeCaching: boolean;
  /** `flush.messages`: with write caching, appends wait for a sync when this many records are not synced. */
  readonly flushMessages: number;
  /** `flush.ms`: with write caching, records are synced after this time at the latest. */
  readonly flushMs: number;
}
