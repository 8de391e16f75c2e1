/* Tiered storage (KIP-405). */

import { boolean, double, int, long, MAX_LONG, password, short, string, table } from '../setting.ts';
import { BUILT_IN_TIER, NO_THREADS } from './unused.ts';

const ONE_CACHE = 'indexes share remote.log.cache.bytes with records';
const NEXT_INTERVAL = 'failed work is tried again after remote.log.manager.task.interval.ms';
const EVEN_RATE = 'the rate is kept evenly, without samples';

export const TIERING_SETTINGS = table({
  'remote.log.storage.system.enable': boolean(false, {
    importance: 'medium',
    doc: 'Whether tiered storage is on for the cluster.',
  }),
  'remote.log.storage.url': string(null, {
    nonEmpty: true,
    importance: 'medium',
    ours: true,
    doc: 'Object store of tiered storage: s3://BUCKET/PREFIX, or file:///FOLDER that all brokers share.',
  }),
  'remote.log.cache.bytes': long(134_217_728, {
    atLeast: 16_777_216,
    update: 'cluster-wide',
    importance: 'medium',
    ours: true,
    doc: 'Maximum memory for records and indexes that were downloaded from tiered storage.',
  }),
  'rsm.config.key.prefix': string('', {
    importance: 'medium',
    ours: true,
    doc: 'Text before the key of each object of tiered storage.',
  }),
  'rsm.config.encryption.enabled': boolean(false, {
    importance: 'medium',
    ours: true,
    doc: 'Encryption by the plugin for Kafka. It is not supported: if true, tiered storage stays off.',
  }),
  'rsm.config.storage.root': string(null, {
    importance: 'medium',
    ours: true,
    doc: 'Folder of tiered storage, unless a URL or a bucket is set.',
  }),
  'rsm.config.storage.s3.bucket.name': string(null, {
    importance: 'medium',
    ours: true,
    doc: 'Bucket of tiered storage, unless remote.log.storage.url is set.',
  }),
  'rsm.config.storage.s3.endpoint.url': string(null, {
    importance: 'medium',
    ours: true,
    doc: 'S3 server of tiered storage, if it is not at AWS.',
  }),
  'rsm.config.storage.s3.region': string(null, {
    importance: 'medium',
    ours: true,
    doc: 'Region of the bucket of tiered storage.',
  }),
  'rsm.config.storage.s3.path.style.access.enabled': string(null, {
    importance: 'medium',
    ours: true,
    doc: 'Whether the bucket of tiered storage is in the path instead of the host name: true or false.',
  }),
  'rsm.config.storage.aws.access.key.id': password({
    importance: 'medium',
    ours: true,
    doc: 'Access key of tiered storage. Without it, the AWS SDK looks in its usual places.',
  }),
  'rsm.config.storage.aws.secret.access.key': password({
    importance: 'medium',
    ours: true,
    doc: 'Secret key of tiered storage.',
  }),
  'rlmm.config.remote.log.metadata.topic.num.partitions': int(50, {
    atLeast: 1,
    importance: 'medium',
    ours: true,
    doc: 'Number of partitions with which __remote_log_metadata is created.',
  }),
  'rlmm.config.remote.log.metadata.topic.replication.factor': short(3, {
    atLeast: 1,
    importance: 'medium',
    ours: true,
    doc: 'Replication factor of __remote_log_metadata.',
  }),
  'rlmm.config.remote.log.metadata.topic.min.isr': int(2, {
    atLeast: 1,
    importance: 'medium',
    ours: true,
    doc: 'Value of min.insync.replicas with which __remote_log_metadata is created.',
  }),
  'internal.remote.log.metadata.spare.records': int(null, {
    atLeast: 1,
    importance: 'low',
    ours: true,
    hidden: true,
    doc: 'For tests: records that a partition of __remote_log_metadata may have beyond its snapshot.',
  }),
  'remote.log.storage.manager.impl.prefix': string('rsm.config.', {
    nonEmpty: true,
    importance: 'medium',
    unused: BUILT_IN_TIER,
    doc: 'Prefix of the settings of the storage plugin.',
  }),
  'remote.log.metadata.manager.impl.prefix': string('rlmm.config.', {
    nonEmpty: true,
    importance: 'medium',
    unused: BUILT_IN_TIER,
    doc: 'Prefix of the settings of the metadata plugin.',
  }),
  'remote.log.storage.manager.class.name': string(null, {
    nonEmpty: true,
    importance: 'medium',
    unused: BUILT_IN_TIER,
    doc: 'Class of the storage plugin.',
  }),
  'remote.log.storage.manager.class.path': string(null, {
    importance: 'medium',
    unused: BUILT_IN_TIER,
    doc: 'Class path of the storage plugin.',
  }),
  'remote.log.metadata.manager.class.name': string(
    'org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager',
    {
      nonEmpty: true,
      importance: 'medium',
      unused: BUILT_IN_TIER,
      doc: 'Class of the metadata plugin.',
    },
  ),
  'remote.log.metadata.manager.class.path': string(null, {
    importance: 'medium',
    unused: BUILT_IN_TIER,
    doc: 'Class path of the metadata plugin.',
  }),
  'remote.log.metadata.manager.listener.name': string(null, {
    nonEmpty: true,
    importance: 'medium',
    unused: BUILT_IN_TIER,
    doc: 'Listener over which the metadata plugin talks to brokers.',
  }),
  'remote.log.metadata.custom.metadata.max.bytes': int(128, {
    atLeast: 0,
    importance: 'low',
    unused: BUILT_IN_TIER,
    doc: 'Maximum size of the metadata that the storage plugin adds to a segment.',
  }),
  'remote.log.index.file.cache.total.size.bytes': long(1_073_741_824, {
    atLeast: 1,
    importance: 'low',
    update: 'cluster-wide',
    unused: ONE_CACHE,
    doc: 'Maximum size of the local cache for indexes of remote segments.',
  }),
  'remote.log.index.file.cache.ttl.ms': long(900_000, {
    atLeast: -1,
    importance: 'low',
    unused: ONE_CACHE,
    hidden: true,
    doc: 'Time after which an index of a remote segment leaves the local cache.',
  }),
  'remote.log.manager.thread.pool.size': int(2, {
    atLeast: 1,
    importance: 'medium',
    unused: NO_THREADS,
    doc: 'Threads that copy and delete segments, if the more specific settings are not set.',
  }),
  'remote.log.manager.copier.thread.pool.size': int(10, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of segments that are copied at the same time.',
  }),
  'remote.log.manager.expiration.thread.pool.size': int(10, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of partitions whose remote segments are deleted at the same time.',
  }),
  'remote.log.manager.follower.thread.pool.size': int(2, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    unused: NO_THREADS,
    doc: 'Threads that follow the remote logs of leaders.',
  }),
  'remote.log.manager.task.interval.ms': long(30_000, {
    atLeast: 1,
    importance: 'low',
    doc: 'How often remote logs are checked for work.',
  }),
  'remote.log.manager.task.retry.backoff.ms': long(500, {
    atLeast: 1,
    importance: 'low',
    unused: NEXT_INTERVAL,
    hidden: true,
    doc: 'Pause before failed work on a remote log is tried again.',
  }),
  'remote.log.manager.task.retry.backoff.max.ms': long(30_000, {
    atLeast: 1,
    importance: 'low',
    unused: NEXT_INTERVAL,
    hidden: true,
    doc: 'Maximum pause before failed work on a remote log is tried again.',
  }),
  'remote.log.manager.task.retry.jitter': double(0.2, {
    atLeast: 0,
    atMost: 0.5,
    importance: 'low',
    unused: NEXT_INTERVAL,
    hidden: true,
    doc: 'Random part of the pause before failed work on a remote log is tried again.',
  }),
  'remote.log.reader.threads': int(10, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of downloads at the same time.',
  }),
  'remote.log.reader.max.pending.tasks': int(100, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Maximum number of waiting reads of remote segments.',
  }),
  'log.local.retention.ms': long(-2, {
    atLeast: -2,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Age at which segments that were copied are deleted locally; -2 for log.retention.ms.',
  }),
  'log.local.retention.bytes': long(-2, {
    atLeast: -2,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Size above which segments that were copied are deleted locally; -2 for log.retention.bytes.',
  }),
  'log.remote.copy.lag.ms': long(0, {
    atLeast: -1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Age at which a closed segment is copied to remote storage; -1 for log.local.retention.ms.',
  }),
  'log.remote.copy.lag.bytes': long(-1, {
    atLeast: -1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Bytes of newer data after which a closed segment is copied to remote storage; -1 for log.local.retention.bytes.',
  }),
  'remote.log.manager.copy.max.bytes.per.second': long(MAX_LONG, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of bytes a second that are copied to remote storage.',
  }),
  'remote.log.manager.copy.quota.window.num': int(11, {
    atLeast: 1,
    importance: 'medium',
    unused: EVEN_RATE,
    doc: 'Number of samples from which the rate of copying to remote storage is computed.',
  }),
  'remote.log.manager.copy.quota.window.size.seconds': int(1, {
    atLeast: 1,
    importance: 'medium',
    unused: EVEN_RATE,
    doc: 'Length of each sample of the rate of copying to remote storage.',
  }),
  'remote.log.manager.fetch.max.bytes.per.second': long(MAX_LONG, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of bytes a second that are read from remote storage.',
  }),
  'remote.log.manager.fetch.quota.window.num': int(11, {
    atLeast: 1,
    importance: 'medium',
    unused: EVEN_RATE,
    doc: 'Number of samples from which the rate of reading from remote storage is computed.',
  }),
  'remote.log.manager.fetch.quota.window.size.seconds': int(1, {
    atLeast: 1,
    importance: 'medium',
    unused: EVEN_RATE,
    doc: 'Length of each sample of the rate of reading from remote storage.',
  }),
  'remote.fetch.max.wait.ms': int(500, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum time that a fetch waits for remote storage.',
  }),
  'remote.list.offsets.request.timeout.ms': long(30_000, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum time that ListOffsets waits for remote storage, unless the request has its own timeout.',
  }),
});
