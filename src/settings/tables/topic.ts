/* Settings of topics. The broker has their defaults (`synonyms.ts`). */

import { throttledReplicas } from '../parsers.ts';
import { boolean, custom, double, int, list, long, MAX_LONG, oneOf, string, table } from '../setting.ts';
import { NO_DECOMPRESSED_BOUND, NO_LZ4_LEVELS, NO_PREALLOCATE } from './unused.ts';

const STRATEGIES = ['TopicName', 'RecordName', 'TopicRecordName'].map(
  name => `io.confluent.kafka.serializers.subject.${name}Strategy`,
);

const validation = (part: string) =>
  boolean(false, {
    importance: 'medium',
    ours: true,
    hidden: true,
    doc: `Whether the leader refuses records whose ${part} lacks the id of a schema that the cluster's registry has under the topic's subject. A null ${part} is accepted.`,
  });

const strategy = (part: string) =>
  oneOf(STRATEGIES, STRATEGIES[0]!, {
    importance: 'low',
    ours: true,
    hidden: true,
    doc: `The subject for the validation of each ${part}: TOPIC-${part}, the full name of the record, or TOPIC- and that name.`,
  });

export const TOPIC_SETTINGS = table({
  'write.caching': boolean(false, {
    importance: 'medium',
    ours: true,
    doc: 'Whether acks=all is answered when the in-sync replicas have the records in the page cache, before they are on disk. This is faster, but records are lost if all in-sync replicas lose power at once.',
  }),
  'segment.bytes': int(1_073_741_824, {
    atLeast: 1_048_576,
    importance: 'medium',
    doc: 'Size at which a segment is closed and a new one begins.',
  }),
  'segment.ms': long(604_800_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Age at which a segment is closed even if it is not full.',
  }),
  'segment.jitter.ms': long(0, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Maximum random time by which segments are closed earlier than segment.ms, so that they do not all close at once.',
  }),
  'segment.index.bytes': int(10_485_760, {
    atLeast: 4,
    importance: 'medium',
    doc: 'Maximum size of the index of a segment. A full index closes the segment.',
  }),
  'index.interval.bytes': int(4096, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Bytes of records between two entries of an index.',
  }),
  'internal.segment.bytes': int(null, {
    importance: 'medium',
    hidden: true,
    doc: 'For tests: segment.bytes without its minimum.',
  }),
  'recovery.min.insync.replicas': int(0, {
    atLeast: 0,
    importance: 'low',
    ours: true,
    hidden: true,
    doc: 'Written by "odradek cluster recover": the min.insync.replicas that returns when enough replicas are in sync; 0 for the default.',
  }),
  'recovery.replicas': int(0, {
    atLeast: 0,
    importance: 'low',
    ours: true,
    hidden: true,
    doc: 'Written by "odradek cluster recover": the number of replicas to which a rebuilt topic grows.',
  }),
  'flush.messages': long(MAX_LONG, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Number of records after which a log is synced to disk, even if no producer waits for that.',
  }),
  'flush.ms': long(MAX_LONG, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Age of records at which their log is synced to disk, even if no producer waits for that.',
  }),
  'retention.bytes': long(-1, {
    importance: 'medium',
    doc: 'Size of a partition above which its oldest segments are deleted; -1 for no limit.',
  }),
  'retention.ms': long(604_800_000, {
    atLeast: -1,
    importance: 'medium',
    doc: 'Age at which closed segments are deleted; -1 for never.',
  }),
  'max.message.bytes': int(1_048_588, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Maximum size of a record batch, as it is sent (compressed).',
  }),
  'max.decompressed.message.bytes': int(2_147_483_639, {
    atLeast: 1,
    atMost: 2_147_483_639,
    importance: 'medium',
    unused: NO_DECOMPRESSED_BOUND,
    doc: 'Maximum size of a record after decompression.',
  }),
  'delete.retention.ms': long(86_400_000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'How long tombstones are kept after compaction.',
  }),
  'min.compaction.lag.ms': long(0, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Age that a record must have before it is compacted.',
  }),
  'max.compaction.lag.ms': long(MAX_LONG, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Age at which a record must be compacted.',
  }),
  'file.delete.delay.ms': long(60_000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Time until the files of a deleted segment are removed from disk.',
  }),
  'min.cleanable.dirty.ratio': double(0.5, {
    atLeast: 0,
    atMost: 1,
    importance: 'medium',
    doc: 'Part of a log, from 0 to 1, that must be new since the last compaction before the log is compacted again.',
  }),
  'cleanup.policy': list('delete', {
    of: ['compact', 'delete'],
    importance: 'medium',
    doc: 'What happens to old records. delete: segments are deleted by age and size. compact: only the last record of each key is kept. An empty list keeps everything.',
  }),
  'unclean.leader.election.enable': boolean(false, {
    importance: 'medium',
    doc: 'Whether a replica that is not in sync may become leader if there is no other. Acknowledged records may be lost.',
  }),
  'min.insync.replicas': int(1, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Number of in-sync replicas that a partition needs before it accepts records with acks=all. A topic with fewer replicas needs all of them.',
  }),
  'compression.type': oneOf(['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'], 'producer', {
    importance: 'medium',
    doc: 'Compression of stored batches; producer keeps them as they were sent.',
  }),
  'compression.gzip.level': int(-1, {
    atLeast: 1,
    atMost: 9,
    also: -1,
    importance: 'medium',
    doc: 'Level for batches that the broker compresses with gzip; -1 for the default of the library.',
  }),
  'compression.lz4.level': int(9, {
    atLeast: 1,
    atMost: 17,
    importance: 'medium',
    unused: NO_LZ4_LEVELS,
    doc: 'Level for batches that the broker compresses with lz4.',
  }),
  'compression.zstd.level': int(3, {
    atLeast: -131_072,
    atMost: 22,
    importance: 'medium',
    doc: 'Level for batches that the broker compresses with zstd.',
  }),
  preallocate: boolean(false, {
    importance: 'medium',
    unused: NO_PREALLOCATE,
    doc: 'Whether the file of a new segment gets its full size at once.',
  }),
  'message.timestamp.type': oneOf(['CreateTime', 'LogAppendTime'], 'CreateTime', {
    importance: 'medium',
    doc: 'Timestamp of records: that of the producer (CreateTime) or that of the broker (LogAppendTime).',
  }),
  'message.timestamp.before.max.ms': long(MAX_LONG, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Maximum time by which the timestamp of a record may be behind the clock of the broker.',
  }),
  'message.timestamp.after.max.ms': long(3_600_000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Maximum time by which the timestamp of a record may be ahead of the clock of the broker.',
  }),
  'leader.replication.throttled.replicas': custom('list', '', throttledReplicas, {
    importance: 'medium',
    doc: 'Replicas to which leaders send at leader.replication.throttled.rate, as partition:broker, or * for all.',
  }),
  'follower.replication.throttled.replicas': custom('list', '', throttledReplicas, {
    importance: 'medium',
    doc: 'Replicas that fetch at follower.replication.throttled.rate, as partition:broker, or * for all.',
  }),
  'remote.storage.enable': boolean(false, {
    importance: 'medium',
    doc: 'Whether closed segments are copied to remote storage.',
  }),
  'local.retention.ms': long(-2, {
    atLeast: -2,
    importance: 'medium',
    doc: 'Age at which segments that were copied are deleted locally; -2 for retention.ms.',
  }),
  'local.retention.bytes': long(-2, {
    atLeast: -2,
    importance: 'medium',
    doc: 'Size above which segments that were copied are deleted locally; -2 for retention.bytes.',
  }),
  'remote.copy.lag.ms': long(0, {
    atLeast: -1,
    importance: 'medium',
    doc: 'Age at which a closed segment is copied to remote storage; -1 for local.retention.ms.',
  }),
  'remote.copy.lag.bytes': long(-1, {
    atLeast: -1,
    importance: 'medium',
    doc: 'Bytes of newer data after which a closed segment is copied to remote storage; -1 for local.retention.bytes.',
  }),
  'remote.log.copy.disable': boolean(false, {
    importance: 'medium',
    doc: 'Whether copying to remote storage is stopped.',
  }),
  'remote.log.delete.on.disable': boolean(false, {
    importance: 'medium',
    doc: 'Whether segments in remote storage are deleted when remote storage is turned off.',
  }),
  'errors.deadletterqueue.group.enable': boolean(false, {
    importance: 'medium',
    doc: 'Whether share groups may use this as their dead-letter topic.',
  }),
  'confluent.key.schema.validation': validation('key'),
  'confluent.value.schema.validation': validation('value'),
  'confluent.key.subject.name.strategy': strategy('key'),
  'confluent.value.subject.name.strategy': strategy('value'),
  'confluent.schema.validation.context.name': string('default', {
    importance: 'low',
    ours: true,
    hidden: true,
    doc: 'The context of the schema registry in which records are validated.',
  }),
});
