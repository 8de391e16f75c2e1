/* Group coordinator and offsets; defaults and limits of the settings of groups. */

import { consumerAssignors } from '../parsers.ts';
import { boolean, className, custom, int, list, long, MAX_INT, oneOf, short, table } from '../setting.ts';
import {
  NO_APPEND_LINGER,
  NO_BUFFER_CACHE,
  NO_OFFLOAD,
  NO_PLUGINS,
  NO_THREADS,
  NO_WARMUPS,
  ONE_STREAMS_ASSIGNOR,
} from './unused.ts';

export const GROUP_COORDINATOR_SETTINGS = table({
  'group.coordinator.rebalance.protocols': list('classic,consumer,streams', {
    of: ['consumer', 'classic', 'share', 'streams'],
    nonEmpty: true,
    importance: 'medium',
    doc: 'Group protocols that the broker serves. classic is always among them.',
  }),
  'group.coordinator.threads': int(4, {
    atLeast: 1,
    importance: 'high',
    unused: NO_THREADS,
    doc: 'Threads of the group coordinator.',
  }),
  'group.coordinator.background.threads': int(2, {
    atLeast: 1,
    importance: 'high',
    unused: NO_THREADS,
    doc: 'Threads for background work of the group coordinator.',
  }),
  'group.coordinator.append.linger.ms': int(-1, {
    atLeast: -1,
    importance: 'medium',
    unused: NO_APPEND_LINGER,
    doc: 'Time that the group coordinator collects records before it writes them; -1 adapts it to the load.',
  }),
  'group.coordinator.cached.buffer.max.bytes': int(1_048_588, {
    atLeast: 524_288,
    importance: 'medium',
    update: 'cluster-wide',
    unused: NO_BUFFER_CACHE,
    doc: 'Maximum size of the buffer that the group coordinator keeps for its next write.',
  }),
  'offsets.commit.timeout.ms': int(5000, {
    atLeast: 1,
    importance: 'high',
    doc: 'Maximum time that an offset commit waits for the in-sync replicas of its partition.',
  }),
  'offsets.load.buffer.size': int(5_242_880, {
    atLeast: 1,
    importance: 'high',
    doc: 'Bytes that a group coordinator reads at a time when it loads its partition.',
  }),
  'offsets.topic.replication.factor': short(3, {
    atLeast: 1,
    importance: 'high',
    doc: 'Replication factor of __consumer_offsets. If there are fewer brokers when the topic is created, it gets a replica on each.',
  }),
  'offsets.topic.num.partitions': int(50, {
    atLeast: 1,
    importance: 'high',
    doc: 'Number of partitions of __consumer_offsets. It must not change once the topic exists.',
  }),
  'offsets.topic.segment.bytes': int(104_857_600, {
    atLeast: 1,
    importance: 'high',
    doc: 'Segment size of __consumer_offsets. Small segments are compacted and loaded sooner.',
  }),
  'offsets.topic.compression.codec': int(0, {
    atLeast: 0,
    atMost: 4,
    importance: 'high',
    doc: 'Compression of __consumer_offsets: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.',
  }),
  'offset.metadata.max.bytes': int(4096, {
    atLeast: 0,
    importance: 'high',
    doc: 'Maximum size of the metadata of an offset commit.',
  }),
  'offsets.retention.minutes': int(10_080, {
    atLeast: 1,
    importance: 'high',
    doc: 'Time after which offsets expire if their group is empty, or no longer subscribes to their topic.',
  }),
  'offsets.retention.check.interval.ms': long(600_000, {
    atLeast: 1,
    importance: 'high',
    doc: 'How often expired offsets are removed.',
  }),
  'group.min.session.timeout.ms': int(6000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Shortest session timeout that a member of a classic group may have.',
  }),
  'group.max.session.timeout.ms': int(1_800_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Longest session timeout that a member of a classic group may have.',
  }),
  'group.initial.rebalance.delay.ms': int(3000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Time that a new classic group waits for more members before its first rebalance.',
  }),
  'group.disconnect.timeout.ms': int(-1, {
    atLeast: -1,
    importance: 'medium',
    update: 'cluster-wide',
    ours: true,
    doc: 'Time after which a member that has closed its connections to the coordinator is removed from its group, unless it returns or is static; -1 waits for the end of its session.',
  }),
  'group.max.size': int(MAX_INT, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Maximum number of members of a classic group.',
  }),
  'group.consumer.session.timeout.ms': int(45_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Time without a heartbeat after which a member of a consumer group is removed.',
  }),
  'group.consumer.min.session.timeout.ms': int(45_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Smallest consumer.session.timeout.ms that a group may set.',
  }),
  'group.consumer.max.session.timeout.ms': int(60_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Largest consumer.session.timeout.ms that a group may set.',
  }),
  'group.consumer.heartbeat.interval.ms': int(5000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Heartbeat interval of the members of consumer groups.',
  }),
  'group.consumer.min.heartbeat.interval.ms': int(5000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Smallest consumer.heartbeat.interval.ms that a group may set.',
  }),
  'group.consumer.max.heartbeat.interval.ms': int(15_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Largest consumer.heartbeat.interval.ms that a group may set.',
  }),
  'group.consumer.max.size': int(MAX_INT, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Maximum number of members of a consumer group.',
  }),
  'group.consumer.assignors': custom('list', 'uniform,range', consumerAssignors, {
    importance: 'medium',
    doc: 'Assignors of consumer groups. The first one is the default.',
  }),
  'group.consumer.migration.policy': oneOf(
    ['disabled', 'downgrade', 'upgrade', 'bidirectional'],
    'bidirectional',
    {
      anyCase: true,
      importance: 'medium',
      doc: 'Whether groups may change between the classic and the consumer protocol, and in which direction.',
    },
  ),
  'group.consumer.assignment.interval.ms': int(1000, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Minimum time between two assignments of a consumer group.',
  }),
  'group.consumer.min.assignment.interval.ms': int(0, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Smallest consumer.assignment.interval.ms that a group may set.',
  }),
  'group.consumer.max.assignment.interval.ms': int(15_000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Largest consumer.assignment.interval.ms that a group may set.',
  }),
  'group.consumer.assignor.offload.enable': boolean(true, {
    importance: 'medium',
    update: 'cluster-wide',
    unused: NO_OFFLOAD,
    hidden: true,
    doc: 'Whether assignments of consumer groups are computed in the background.',
  }),
  'group.consumer.regex.refresh.interval.ms': int(600_000, {
    atLeast: 10_000,
    importance: 'medium',
    hidden: true,
    doc: 'How often a consumer group that subscribes to a pattern looks for new topics.',
  }),
  'group.streams.session.timeout.ms': int(45_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Time without a heartbeat after which a member of a streams group is removed.',
  }),
  'group.streams.min.session.timeout.ms': int(45_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Smallest streams.session.timeout.ms that a group may set.',
  }),
  'group.streams.max.session.timeout.ms': int(60_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Largest streams.session.timeout.ms that a group may set.',
  }),
  'group.streams.heartbeat.interval.ms': int(5000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Heartbeat interval of the members of streams groups.',
  }),
  'group.streams.min.heartbeat.interval.ms': int(5000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Smallest streams.heartbeat.interval.ms that a group may set.',
  }),
  'group.streams.max.heartbeat.interval.ms': int(15_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Largest streams.heartbeat.interval.ms that a group may set.',
  }),
  'group.streams.max.size': int(MAX_INT, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Maximum number of members of a streams group.',
  }),
  'group.streams.num.standby.replicas': int(0, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Number of standby replicas of each stateful task.',
  }),
  'group.streams.max.standby.replicas': int(2, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Largest streams.num.standby.replicas that a group may set.',
  }),
  'group.streams.num.warmup.replicas': int(2, {
    atLeast: 0,
    importance: 'medium',
    unused: NO_WARMUPS,
    hidden: true,
    doc: 'Maximum number of warmup replicas in a group.',
  }),
  'group.streams.max.warmup.replicas': int(20, {
    atLeast: 0,
    importance: 'medium',
    unused: NO_WARMUPS,
    hidden: true,
    doc: 'Largest streams.num.warmup.replicas that a group may set.',
  }),
  'group.streams.task.offset.interval.ms': int(60_000, {
    atLeast: 1,
    importance: 'medium',
    hidden: true,
    doc: 'How often a client reports the offsets of its tasks.',
  }),
  'group.streams.min.task.offset.interval.ms': int(15_000, {
    atLeast: 1,
    importance: 'medium',
    hidden: true,
    doc: 'Smallest streams.task.offset.interval.ms that a group may set.',
  }),
  'group.streams.acceptable.recovery.lag': long(10_000, {
    atLeast: 0,
    importance: 'medium',
    hidden: true,
    doc: 'Maximum lag, in records, with which a client may take over an active task.',
  }),
  'group.streams.rack.aware.assignment.tags': list('', {
    importance: 'low',
    doc: 'Client tags that members should have. The sticky assignor does not use them.',
  }),
  'group.streams.topology.description.plugin.class': className(null, {
    importance: 'medium',
    unused: NO_PLUGINS,
    doc: 'Class that receives descriptions of topologies.',
  }),
  'group.streams.initial.rebalance.delay.ms': int(3000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Time that a new streams group waits for more members.',
  }),
  'group.streams.assignment.interval.ms': int(1000, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Minimum time between two assignments of a streams group.',
  }),
  'group.streams.min.assignment.interval.ms': int(0, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Smallest streams.assignment.interval.ms that a group may set.',
  }),
  'group.streams.max.assignment.interval.ms': int(15_000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Largest streams.assignment.interval.ms that a group may set.',
  }),
  'group.streams.assignor.offload.enable': boolean(true, {
    importance: 'medium',
    update: 'cluster-wide',
    unused: NO_OFFLOAD,
    hidden: true,
    doc: 'Whether assignments of streams groups are computed in the background.',
  }),
  'group.streams.assignors': list('sticky', {
    nonEmpty: true,
    importance: 'medium',
    unused: ONE_STREAMS_ASSIGNOR,
    doc: 'Assignors of streams groups. The first one is the default.',
  }),
});
