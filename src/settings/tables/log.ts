/* Log directories, and defaults of the settings of topics. */

import { boolean, className, int, list, long, MAX_LONG, oneOf, table } from '../setting.ts';
import {
  NO_DECOMPRESSED_BOUND,
  NO_FAILURE_TIMEOUT,
  NO_LZ4_LEVELS,
  NO_PLUGINS,
  NO_PREALLOCATE,
} from './unused.ts';

export const LOG_SETTINGS = table({
  'log.dirs': list(null, {
    nonEmpty: true,
    importance: 'high',
    doc: 'Log directories.',
  }),
  'log.dir': list('./data', {
    nonEmpty: true,
    importance: 'high',
    doc: 'Log directories, if log.dirs is not set.',
  }),
  'empty.log.dirs': oneOf(['check', 'refuse', 'accept'], 'check', {
    importance: 'medium',
    ours: true,
    doc: 'What a node does if its log directories are empty. check: it starts, unless it had data there before or held partitions that no other broker has in sync, because a volume may not be mounted. refuse: it never starts without data; use this for containers that have data. accept: it starts without the old data. For check, a node that is the only voter keeps a note of where its data is, in $STATE_DIRECTORY, $XDG_STATE_HOME/odradek or ~/.local/state/odradek; ODRADEK_STATE_DIRECTORY names another folder, and none if it is empty.',
  }),
  'cordoned.log.dirs': list('', {
    importance: 'medium',
    update: 'per-broker',
    doc: 'Log directories that get no new replicas; * for all.',
  }),
  'log.recovery.verify.bytes': long(131_072, {
    atLeast: 0,
    ours: true,
    importance: 'low',
    unused: 'all records above the recovery point are verified',
    doc: 'Bytes at the end of each segment whose checksums are verified after a crash of the process.',
  }),
  'log.scrub.interval.ms': long(604_800_000, {
    atLeast: 0,
    ours: true,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'How often each replica is read from disk and checked against its checksums. Damaged batches are replaced by those of another replica. 0 for never.',
  }),
  'log.scrub.max.bytes.per.second': long(8_388_608, {
    atLeast: 1024,
    ours: true,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of bytes a second that the checks of log.scrub.interval.ms read, over all logs.',
  }),
  'log.stray.retention.ms': long(86_400_000, {
    atLeast: -1,
    ours: true,
    importance: 'low',
    doc: 'How long a log that was renamed to -stray is kept if its topic is deleted or no other broker has its records; -1 for ever. Other stray logs are deleted once all replicas of their partition are in sync.',
  }),
  'num.partitions': int(1, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Number of partitions of a new topic, if the request does not name one.',
  }),
  'auto.create.topics.enable': boolean(true, {
    importance: 'high',
    doc: 'Whether a topic is created when a client asks for the metadata of a topic that does not exist.',
  }),
  'delete.topic.enable': boolean(true, {
    importance: 'high',
    doc: 'Whether topics can be deleted.',
  }),
  'message.max.bytes': int(1_048_588, {
    atLeast: 0,
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Maximum size of a record batch, as it is sent (compressed).',
  }),
  'max.decompressed.message.bytes': int(2_147_483_639, {
    atLeast: 1,
    atMost: 2_147_483_639,
    importance: 'medium',
    update: 'cluster-wide',
    unused: NO_DECOMPRESSED_BOUND,
    doc: 'Maximum size of a record after decompression.',
  }),
  'log.write.caching': boolean(false, {
    importance: 'medium',
    update: 'cluster-wide',
    ours: true,
    doc: 'Whether acks=all is answered when the in-sync replicas have the records in the page cache, before they are on disk.',
  }),
  'log.segment.bytes': int(1_073_741_824, {
    atLeast: 1_048_576,
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Size at which a segment is closed and a new one begins.',
  }),
  'log.roll.ms': long(null, {
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Age at which a segment is closed even if it is not full. Default: log.roll.hours.',
  }),
  'log.roll.hours': int(168, {
    atLeast: 1,
    importance: 'high',
    doc: 'The same as log.roll.ms, in hours.',
  }),
  'log.roll.jitter.ms': long(null, {
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Maximum random time by which segments are closed earlier than log.roll.ms, so that they do not all close at once. Default: log.roll.jitter.hours.',
  }),
  'log.roll.jitter.hours': int(0, {
    atLeast: 0,
    importance: 'high',
    doc: 'The same as log.roll.jitter.ms, in hours.',
  }),
  'log.retention.ms': long(null, {
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Age at which closed segments are deleted; -1 for never. Default: log.retention.minutes, then log.retention.hours.',
  }),
  'log.retention.minutes': int(null, {
    importance: 'high',
    doc: 'The same as log.retention.ms, in minutes.',
  }),
  'log.retention.hours': int(168, {
    importance: 'high',
    doc: 'The same as log.retention.ms, in hours.',
  }),
  'log.retention.bytes': long(-1, {
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Size of a partition above which its oldest segments are deleted; -1 for no limit.',
  }),
  'log.retention.check.interval.ms': long(300_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'How often logs are checked for segments to delete.',
  }),
  'log.cleanup.policy': list('delete', {
    of: ['compact', 'delete'],
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'What happens to old records. delete: segments are deleted by age and size. compact: only the last record of each key is kept. An empty list keeps everything.',
  }),
  'log.index.size.max.bytes': int(10_485_760, {
    atLeast: 4,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum size of the index of a segment. A full index closes the segment.',
  }),
  'log.index.interval.bytes': int(4096, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Bytes of records between two entries of an index.',
  }),
  'log.flush.interval.messages': long(MAX_LONG, {
    atLeast: 1,
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Number of records after which a log is synced to disk, even if no producer waits for that.',
  }),
  'log.flush.scheduler.interval.ms': long(MAX_LONG, {
    atLeast: 1,
    importance: 'high',
    doc: 'How often logs are checked for records as old as log.flush.interval.ms. Also the default of that setting.',
  }),
  'log.flush.interval.ms': long(null, {
    atLeast: 0,
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Age of records at which their log is synced to disk, even if no producer waits for that. Default: log.flush.scheduler.interval.ms.',
  }),
  'log.flush.offset.checkpoint.interval.ms': int(60_000, {
    atLeast: 0,
    importance: 'high',
    doc: 'How often recovery points are written to recovery-point-offset-checkpoint; earlier after 512 MB of new records.',
  }),
  'log.flush.start.offset.checkpoint.interval.ms': int(60_000, {
    atLeast: 0,
    importance: 'high',
    doc: 'How often log start offsets are written to log-start-offset-checkpoint.',
  }),
  'log.segment.delete.delay.ms': long(60_000, {
    atLeast: 0,
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Time until the files of a deleted segment are removed from disk.',
  }),
  'log.preallocate': boolean(false, {
    importance: 'medium',
    update: 'cluster-wide',
    unused: NO_PREALLOCATE,
    doc: 'Whether the file of a new segment gets its full size at once.',
  }),
  'log.message.timestamp.type': oneOf(['CreateTime', 'LogAppendTime'], 'CreateTime', {
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Timestamp of records: that of the producer (CreateTime) or that of the broker (LogAppendTime).',
  }),
  'log.message.timestamp.before.max.ms': long(MAX_LONG, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum time by which the timestamp of a record may be behind the clock of the broker.',
  }),
  'log.message.timestamp.after.max.ms': long(3_600_000, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum time by which the timestamp of a record may be ahead of the clock of the broker.',
  }),
  'log.dir.failure.timeout.ms': long(30_000, {
    atLeast: 1,
    importance: 'low',
    unused: NO_FAILURE_TIMEOUT,
    doc: 'Time after which a broker stops that can not tell the controller of a failed log directory.',
  }),
  'log.initial.task.delay.ms': long(30_000, {
    atLeast: 0,
    importance: 'low',
    hidden: true,
    doc: 'Time after the start at which background work on logs begins.',
  }),
  'num.recovery.threads.per.data.dir': int(2, {
    atLeast: 1,
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Number of logs that are loaded at the same time in each log directory at the start.',
  }),
  'compression.type': oneOf(['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'], 'producer', {
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Compression of stored batches; producer keeps them as they were sent.',
  }),
  'compression.gzip.level': int(-1, {
    atLeast: 1,
    atMost: 9,
    also: -1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Level for batches that the broker compresses with gzip; -1 for the default of the library.',
  }),
  'compression.lz4.level': int(9, {
    atLeast: 1,
    atMost: 17,
    importance: 'medium',
    unused: NO_LZ4_LEVELS,
    update: 'cluster-wide',
    doc: 'Level for batches that the broker compresses with lz4.',
  }),
  'compression.zstd.level': int(3, {
    atLeast: -131_072,
    atMost: 22,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Level for batches that the broker compresses with zstd.',
  }),
  'create.topic.policy.class.name': className(null, {
    importance: 'low',
    unused: NO_PLUGINS,
    doc: 'Class that may refuse new topics.',
  }),
  'alter.config.policy.class.name': className(null, {
    importance: 'low',
    unused: NO_PLUGINS,
    doc: 'Class that may refuse changes of settings.',
  }),
});
