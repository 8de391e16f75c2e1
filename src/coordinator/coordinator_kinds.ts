import { MAX_SCHEMA_BYTES } from '../model/limits.ts';
import {
  GROUP_OFFSETS_TOPIC,
  REMOTE_METADATA_TOPIC,
  SCHEMAS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from '../model/topic_name.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import { topicSettings } from '../settings/topic_settings.ts';

/** The partitions, replicas and settings that an internal topic is created with. */
export interface InternalTopic {
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
}

/** A kind of coordinator. The leader of a partition of its topic coordinates the keys that hash to the partition. */
export interface CoordinatorKind {
  /** The number of the kind in FindCoordinator requests. */
  readonly keyType: number;
  readonly topic: string;
  readonly layout: (settings: BrokerSettings) => InternalTopic;
  /** The coordinator's name among the services of a broker. */
  readonly service: 'groups' | 'transactions' | 'shareCoordinator';
}

/** All kinds of coordinators. Coordinator look-up, leadership changes and the creation of internal topics read it. */
export const COORDINATOR_KINDS: readonly CoordinatorKind[] = [
  {
    keyType: 0,
    topic: GROUP_OFFSETS_TOPIC,
    layout: settings => ({
      partitions: settings.offsetsTopicNumPartitions,
      replicationFactor: settings.offsetsTopicReplicationFactor,
      configs: {
        'cleanup.policy': 'compact',
        'compression.type': 'producer',
        'segment.bytes': String(settings.offsetsTopicSegmentBytes),
      },
    }),
    service: 'groups',
  },
  {
    keyType: 1,
    topic: TRANSACTION_STATE_TOPIC,
    layout: settings => ({
      partitions: settings.transactionStateLogNumPartitions,
      replicationFactor: settings.transactionStateLogReplicationFactor,
      configs: {
        'cleanup.policy': 'compact',
        'compression.type': 'uncompressed',
        'segment.bytes': String(settings.transactionStateLogSegmentBytes),
        'min.insync.replicas': String(settings.transactionStateLogMinIsr),
        'unclean.leader.election.enable': 'false',
      },
    }),
    service: 'transactions',
  },
  {
    keyType: 2,
    topic: SHARE_STATE_TOPIC,
    layout: settings => ({
      partitions: settings.shareCoordinatorStateTopicNumPartitions,
      replicationFactor: settings.shareCoordinatorStateTopicReplicationFactor,
      configs: {
        // The coordinator itself deletes what is not needed. Compaction would lose updates.
        'cleanup.policy': 'delete',
        'compression.type': 'producer',
        'segment.bytes': String(settings.shareCoordinatorStateTopicSegmentBytes),
        'min.insync.replicas': String(settings.shareCoordinatorStateTopicMinIsr),
        'retention.ms': '-1',
      },
    }),
    service: 'shareCoordinator',
  },
];

export function coordinatorKindOf(topic: string): CoordinatorKind | undefined {
  return COORDINATOR_KINDS.find(kind => kind.topic === topic);
}

/** @returns undefined for a topic that brokers keep no state in */
export function internalTopic(name: string, settings: BrokerSettings): InternalTopic | undefined {
  const durable = topicSettings(settings, new Map()).writeCaching && { 'write.caching': 'false' };
  if (name === SCHEMAS_TOPIC) {
    const configs = {
      'cleanup.policy': 'compact',
      // Escapes make the record of a schema longer than its text.
      'max.message.bytes': String(4 * MAX_SCHEMA_BYTES),
      'unclean.leader.election.enable': 'false',
      ...durable,
    };
    return { partitions: 1, replicationFactor: settings.offsetsTopicReplicationFactor, configs };
  }
  if (name !== REMOTE_METADATA_TOPIC) return coordinatorKindOf(name)?.layout(settings);
  return {
    partitions: settings.rlmmConfigRemoteLogMetadataTopicNumPartitions,
    replicationFactor: settings.rlmmConfigRemoteLogMetadataTopicReplicationFactor,
    configs: {
      'cleanup.policy': 'delete',
      'min.insync.replicas': String(settings.rlmmConfigRemoteLogMetadataTopicMinIsr),
      'retention.bytes': '-1',
      'retention.ms': '-1',
      'unclean.leader.election.enable': 'false',
      // A wrong clock must not stop uploads, and a power cut must not take a listed segment back.
      'message.timestamp.type': 'LogAppendTime',
      ...durable,
    },
  };
}
