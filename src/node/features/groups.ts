import type { CoreParts } from '../../broker/start/services.ts';
import type { StartContext } from '../../broker/start/start_context.ts';
import { GroupCoordinator } from '../../group/group_coordinator.ts';
import { endOffsets } from '../../group/share/end_offsets.ts';
import { serve } from '../../handlers/api_handler.ts';
import { handleOffsetCommit, refuseOffsetCommit } from '../../handlers/groups/08_offset_commit.ts';
import { handleOffsetFetch } from '../../handlers/groups/09_offset_fetch.ts';
import { handleJoinGroup, joinLoadWaitMs, refuseJoin } from '../../handlers/groups/11_join_group.ts';
import { handleHeartbeat } from '../../handlers/groups/12_heartbeat.ts';
import { handleLeaveGroup } from '../../handlers/groups/13_leave_group.ts';
import { handleSyncGroup } from '../../handlers/groups/14_sync_group.ts';
import { handleDescribeGroups } from '../../handlers/groups/15_describe_groups.ts';
import { handleListGroups } from '../../handlers/groups/16_list_groups.ts';
import { handleDeleteGroups } from '../../handlers/groups/42_delete_groups.ts';
import { handleOffsetDelete } from '../../handlers/groups/47_offset_delete.ts';
import { handleConsumerGroupHeartbeat } from '../../handlers/groups/68_consumer_group_heartbeat.ts';
import { handleConsumerGroupDescribe } from '../../handlers/groups/69_consumer_group_describe.ts';
import { ofMember } from '../../handlers/groups/of_member.ts';
import { handleShareGroupHeartbeat } from '../../handlers/share/76_share_group_heartbeat.ts';
import { handleShareGroupDescribe } from '../../handlers/share/77_share_group_describe.ts';
import { handleDescribeShareGroupOffsets } from '../../handlers/share/90_describe_share_group_offsets.ts';
import { handleAlterShareGroupOffsets } from '../../handlers/share/91_alter_share_group_offsets.ts';
import { handleDeleteShareGroupOffsets } from '../../handlers/share/92_delete_share_group_offsets.ts';
import { handleStreamsGroupHeartbeat } from '../../handlers/streams/88_streams_group_heartbeat.ts';
import { handleStreamsGroupDescribe } from '../../handlers/streams/89_streams_group_describe.ts';
import { StreamsTopics } from '../../handlers/streams/streams_topics.ts';
import { OffsetCommit } from '../../messages/08_offset_commit.ts';
import { OffsetFetch } from '../../messages/09_offset_fetch.ts';
import { JoinGroup } from '../../messages/11_join_group.ts';
import { Heartbeat } from '../../messages/12_heartbeat.ts';
import { LeaveGroup } from '../../messages/13_leave_group.ts';
import { SyncGroup } from '../../messages/14_sync_group.ts';
import { DescribeGroups } from '../../messages/15_describe_groups.ts';
import { ListGroups } from '../../messages/16_list_groups.ts';
import { DeleteGroups } from '../../messages/42_delete_groups.ts';
import { OffsetDelete } from '../../messages/47_offset_delete.ts';
import { ConsumerGroupHeartbeat } from '../../messages/68_consumer_group_heartbeat.ts';
import { ConsumerGroupDescribe } from '../../messages/69_consumer_group_describe.ts';
import { ShareGroupHeartbeat } from '../../messages/76_share_group_heartbeat.ts';
import { ShareGroupDescribe } from '../../messages/77_share_group_describe.ts';
import { StreamsGroupHeartbeat } from '../../messages/88_streams_group_heartbeat.ts';
import { StreamsGroupDescribe } from '../../messages/89_streams_group_describe.ts';
import { DescribeShareGroupOffsets } from '../../messages/90_describe_share_group_offsets.ts';
import { AlterShareGroupOffsets } from '../../messages/91_alter_share_group_offsets.ts';
import { DeleteShareGroupOffsets } from '../../messages/92_delete_share_group_offsets.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex, NO_NODE } from '../../model/ids.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import { groupMetrics } from '../../monitor/collect/group_metrics.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { groupSettings } from '../../settings/group_settings.ts';
import type { ShareStates } from '../../share/share_states.ts';
import { deletedTopicsIn } from '../../trash/deleted_topics.ts';
import { DESCRIBE_TOPICS, READ_GROUP } from './api_options.ts';
import { coordinatorLog } from './coordinator_log.ts';
import type { Feature } from './feature.ts';

/** The group coordinator: members of classic, consumer, share and streams groups, and their offsets. */
export const GROUPS: Feature<'groups' | 'streamsTopics', 'shareStates'> = {
  start(context, parts) {
    const { clock } = context.ports;
    const groups = makeGroups(context, parts, parts.shareStates);
    return {
      services: { groups, streamsTopics: new StreamsTopics(clock) },
      metrics: () => groupMetrics(groups, clock),
      topicsChanged: () => groups.topicsChanged(),
      topicsDeleted: topics => groups.topicsDeleted(topics),
      connectionClosed: (connectionId, isByClient) => groups.connectionClosed(connectionId, isByClient),
      runDatedTasks: () => groups.expireOffsets(),
    };
  },
  apis: [
    serve(OffsetCommit, '2-10', ofMember(handleOffsetCommit), {
      rights: [{ right: 'READ Group' }, { right: 'READ Topic', each: true }],
      refuse: refuseOffsetCommit,
    }),
    serve(OffsetFetch, '1-10', handleOffsetFetch, {
      rights: [{ right: 'DESCRIBE Group', each: true }, ...DESCRIBE_TOPICS],
    }),
    serve(JoinGroup, '0-9', ofMember(handleJoinGroup, joinLoadWaitMs), {
      rights: READ_GROUP,
      refuse: refuseJoin,
    }),
    serve(Heartbeat, '0-4', ofMember(handleHeartbeat), { rights: READ_GROUP }),
    serve(LeaveGroup, '0-5', handleLeaveGroup, { rights: READ_GROUP }),
    serve(SyncGroup, '0-5', ofMember(handleSyncGroup), { rights: READ_GROUP }),
    serve(DescribeGroups, '0-6', handleDescribeGroups, { rights: [{ right: 'DESCRIBE Group', each: true }] }),
    serve(ListGroups, '0-5', handleListGroups, {
      rights: [{ right: 'DESCRIBE Group', or: 'DESCRIBE Cluster', each: true, denied: 'left out' }],
    }),
    serve(DeleteGroups, '0-3', handleDeleteGroups, { rights: [{ right: 'DELETE Group', each: true }] }),
    serve(OffsetDelete, '0', handleOffsetDelete, {
      rights: [{ right: 'DELETE Group' }, { right: 'READ Topic', each: true }],
    }),
    serve(ConsumerGroupHeartbeat, '0-1', ofMember(handleConsumerGroupHeartbeat), {
      rights: [{ right: 'READ Group' }, { right: 'DESCRIBE Topic', each: true }],
    }),
    serve(ConsumerGroupDescribe, '0-1', handleConsumerGroupDescribe, {
      rights: [
        { right: 'DESCRIBE Group', each: true },
        { right: 'DESCRIBE Topic', for: 'the topics of a group', each: true },
      ],
    }),
    serve(ShareGroupHeartbeat, '1', ofMember(handleShareGroupHeartbeat), {
      rights: [{ right: 'READ Group' }, { right: 'DESCRIBE Topic', each: true }],
    }),
    serve(ShareGroupDescribe, '1', handleShareGroupDescribe, {
      rights: [
        { right: 'DESCRIBE Group', each: true },
        { right: 'DESCRIBE Topic', for: 'the topics of a group', each: true },
      ],
    }),
    serve(StreamsGroupHeartbeat, '0-1', ofMember(handleStreamsGroupHeartbeat), {
      rights: [
        { right: 'READ Group' },
        { right: 'DESCRIBE Topic', for: 'the topics of a joining member', each: true },
        {
          right: 'CREATE Topic',
          or: 'CREATE Cluster',
          for: 'internal topics that are missing',
          each: true,
          denied: 'left out',
        },
      ],
    }),
    serve(StreamsGroupDescribe, '0-1', handleStreamsGroupDescribe, {
      rights: [
        { right: 'DESCRIBE Group', each: true },
        { right: 'DESCRIBE Topic', for: 'the topics of a group', each: true },
      ],
    }),
    serve(DescribeShareGroupOffsets, '0-1', handleDescribeShareGroupOffsets, {
      rights: [{ right: 'DESCRIBE Group', each: true }, ...DESCRIBE_TOPICS],
    }),
    serve(AlterShareGroupOffsets, '0', handleAlterShareGroupOffsets, {
      rights: [{ right: 'READ Group' }, { right: 'READ Topic', each: true }],
    }),
    serve(DeleteShareGroupOffsets, '0', handleDeleteShareGroupOffsets, {
      rights: [{ right: 'DELETE Group' }, { right: 'READ Topic', each: true }],
    }),
  ],
};

function makeGroups(
  { loggers, node, ports }: StartContext,
  parts: CoreParts,
  shareStates: ShareStates,
): GroupCoordinator {
  const { clock, random } = ports;
  const { cluster, peers } = parts;
  const topics = () => parts.metadata.image.topics;
  const leader = (topic: string, partition: number) => {
    const id = topics().byName(topic)?.partitions[partition]?.leader ?? NO_NODE;
    const endpoint = id === NO_NODE ? undefined : cluster.endpoint(id);
    return endpoint && { id, endpoint };
  };
  const own = async (topic: string, index: number) => {
    const partition = parts.replicas.partition(topic, asPartitionIndex(index));
    if (failed(partition)) return undefined;
    await partition.awaitAcknowledged();
    const log = partition.leaderLog();
    return failed(log) ? undefined : log.highWatermark;
  };
  return new GroupCoordinator({
    log: coordinatorLog(GROUP_OFFSETS_TOPIC, parts, node.current.offsetsLoadBufferSize),
    clock,
    random,
    logger: loggers.of('group'),
    settings: () => node.current,
    partitionCount: () => topics().byName(GROUP_OFFSETS_TOPIC)?.partitions.length ?? 0,
    settingsOf: name => {
      const own = parts.metadata.image.configs.of({ type: ConfigResourceType.GROUP, name });
      return groupSettings(node.current, own);
    },
    topics,
    shareStates,
    deletedTopics: deletedTopicsIn(() => parts.metadata.image),
    endOffsets: asked => endOffsets(asked, { leader, own, peers }),
  });
}
