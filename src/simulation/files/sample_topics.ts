import {
  GROUP_OFFSETS_TOPIC,
  REMOTE_METADATA_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from '../../model/topic_name.ts';

export const DAY_MS = 86_400_000;
/** Retention, compaction and the tier have each run at least once in a process that has served for this time. */
export const MAINTENANCE_MS = 1_000;

/** About four batches in a segment, and an index entry for each but the first. */
export const SMALL_SEGMENTS = { 'internal.segment.bytes': '700', 'index.interval.bytes': '1' };
/** No such segment has more records. */
export const SEGMENT_RECORDS = 12;

const CONFIGS = {
  /** DeleteRecords has ended inside of a batch of the second segment. */
  plain: {},
  /** The first segment has records on both sides of the default retention, and an older one was deleted. */
  aging: { 'segment.ms': `${30 * DAY_MS}` },
  /** Keys are overwritten and deleted. Early tombstones have expired. */
  table: { 'cleanup.policy': 'compact' },
  /** Every second transaction is aborted, and one is always open. */
  payments: {},
  tiered: { 'remote.storage.enable': 'true', 'local.retention.bytes': '1800' },
};

/** A topic of the sweep. It has one partition. */
export interface SampleTopic {
  readonly name: string;
  readonly kind: keyof typeof CONFIGS;
  readonly configs: Readonly<Record<string, string>>;
}

/** Each kind with `min.insync.replicas` 1 and, if there are enough brokers, 2. The value ends the name. */
export function sampleTopics(brokerCount: number): SampleTopic[] {
  return (brokerCount > 1 ? [1, 2] : [1]).flatMap(minIsr =>
    Object.entries(CONFIGS).map(([kind, configs]) => ({
      name: `${kind}${minIsr}`,
      kind: kind as SampleTopic['kind'],
      configs: { ...SMALL_SEGMENTS, ...configs, 'min.insync.replicas': String(minIsr) },
    })),
  );
}

export const INTERNAL_TOPICS = [GROUP_OFFSETS_TOPIC, TRANSACTION_STATE_TOPIC, REMOTE_METADATA_TOPIC];

/** These settings make the data small, and let background work run within {@link MAINTENANCE_MS}. All others are defaults. */
export const SAMPLE_PROPERTIES = [
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
  'rlmm.config.remote.log.metadata.topic.num.partitions=1',
  'internal.metadata.log.segment.bytes=4000',
  'metadata.log.max.record.bytes.between.snapshots=5000',
  'remote.log.storage.system.enable=true',
  'remote.log.storage.url=s3://tier',
  'log.initial.task.delay.ms=200',
  'log.retention.check.interval.ms=700',
  'log.cleaner.backoff.ms=700',
  'remote.log.manager.task.interval.ms=700',
];
