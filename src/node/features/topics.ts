import { serve } from '../../handlers/api_handler.ts';
import { handleDescribeConfigs } from '../../handlers/configs/32_describe_configs.ts';
import { handleAlterConfigs } from '../../handlers/configs/33_alter_configs.ts';
import { handleIncrementalAlterConfigs } from '../../handlers/configs/44_incremental_alter_configs.ts';
import { handleListConfigResources } from '../../handlers/configs/74_list_config_resources.ts';
import { handleMetadata } from '../../handlers/topics/03_metadata.ts';
import { handleCreateTopics } from '../../handlers/topics/19_create_topics.ts';
import { handleDeleteTopics } from '../../handlers/topics/20_delete_topics.ts';
import { handleCreatePartitions } from '../../handlers/topics/37_create_partitions.ts';
import { handleElectLeaders } from '../../handlers/topics/43_elect_leaders.ts';
import { handleAlterPartitionReassignments } from '../../handlers/topics/45_alter_partition_reassignments.ts';
import { handleListPartitionReassignments } from '../../handlers/topics/46_list_partition_reassignments.ts';
import { handleDescribeTopicPartitions } from '../../handlers/topics/75_describe_topic_partitions.ts';
import { AutoTopics } from '../../handlers/topics/auto_topics.ts';
import { Metadata } from '../../messages/03_metadata.ts';
import { CreateTopics } from '../../messages/19_create_topics.ts';
import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { DescribeConfigs } from '../../messages/32_describe_configs.ts';
import { AlterConfigs } from '../../messages/33_alter_configs.ts';
import { CreatePartitions } from '../../messages/37_create_partitions.ts';
import { ElectLeaders } from '../../messages/43_elect_leaders.ts';
import { IncrementalAlterConfigs } from '../../messages/44_incremental_alter_configs.ts';
import { AlterPartitionReassignments } from '../../messages/45_alter_partition_reassignments.ts';
import { ListPartitionReassignments } from '../../messages/46_list_partition_reassignments.ts';
import { ListConfigResources } from '../../messages/74_list_config_resources.ts';
import { DescribeTopicPartitions } from '../../messages/75_describe_topic_partitions.ts';
import { countMachines } from '../../model/machines.ts';
import {
  ALTER_CLUSTER,
  ALTER_CONFIGS,
  CLUSTER_OPERATIONS,
  DESCRIBE_CLUSTER,
  DESCRIBE_TOPICS,
  FORWARDED,
} from './api_options.ts';
import type { Feature } from './feature.ts';

/** Topics, their partitions and leaders, and settings. */
export const TOPICS: Feature<'autoTopics'> = {
  start({ node }, { channel: controller, metadata, replicas }) {
    const autoTopics = new AutoTopics({
      controller,
      node,
      machineCount: () => countMachines(metadata.image.cluster.brokers.values()),
      settled: () => controller.caughtUp().then(() => replicas.settled()),
      isKnown: topic => metadata.image.topics.byName(topic) !== undefined,
    });
    return { services: { autoTopics } };
  },
  apis: [
    serve(Metadata, '0-13', handleMetadata, {
      rights: [
        ...DESCRIBE_TOPICS,
        { right: 'CREATE Topic', or: 'CREATE Cluster', for: 'topics that the request creates', each: true },
        CLUSTER_OPERATIONS,
      ],
    }),
    serve(CreateTopics, '2-7', handleCreateTopics, {
      rights: [
        { right: 'CREATE Topic', or: 'CREATE Cluster', each: true },
        { right: 'DESCRIBE_CONFIGS Topic', for: 'the settings in the response', each: true },
      ],
      ...FORWARDED,
    }),
    serve(DeleteTopics, '1-6', handleDeleteTopics, {
      rights: [
        { right: 'DELETE Topic', or: 'DELETE Cluster', each: true },
        { right: 'DESCRIBE Topic', for: 'topics that the request names by name', each: true },
      ],
      ...FORWARDED,
    }),
    serve(DescribeConfigs, '1-4', handleDescribeConfigs, {
      rights: [
        { right: 'DESCRIBE_CONFIGS Topic', for: 'topics', each: true },
        { right: 'DESCRIBE_CONFIGS Group', for: 'groups', each: true },
        { right: 'DESCRIBE_CONFIGS Cluster', for: 'brokers, loggers and client metrics', each: true },
      ],
    }),
    serve(AlterConfigs, '0-2', handleAlterConfigs, { rights: ALTER_CONFIGS, ...FORWARDED }),
    serve(CreatePartitions, '0-3', handleCreatePartitions, {
      rights: [{ right: 'ALTER Topic', each: true }],
      ...FORWARDED,
    }),
    serve(ElectLeaders, '0-2', handleElectLeaders, { rights: ALTER_CLUSTER, ...FORWARDED }),
    serve(IncrementalAlterConfigs, '0-1', handleIncrementalAlterConfigs, {
      rights: ALTER_CONFIGS,
      ...FORWARDED,
    }),
    serve(AlterPartitionReassignments, '0-1', handleAlterPartitionReassignments, {
      rights: ALTER_CLUSTER,
      ...FORWARDED,
    }),
    serve(ListPartitionReassignments, '0', handleListPartitionReassignments, {
      rights: DESCRIBE_CLUSTER,
      ...FORWARDED,
    }),
    serve(ListConfigResources, '0-1', handleListConfigResources, {
      rights: [{ right: 'DESCRIBE_CONFIGS Cluster' }],
    }),
    serve(DescribeTopicPartitions, '0', handleDescribeTopicPartitions, { rights: DESCRIBE_TOPICS }),
  ],
};
