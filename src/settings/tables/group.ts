/* Settings of groups. The broker has their defaults and the limits of most. */

import { offsetReset } from '../parsers.ts';
import { boolean, custom, int, list, long, oneOf, string, table } from '../setting.ts';
import { NO_OFFLOAD, NO_WARMUPS, ONE_STREAMS_ASSIGNOR } from './unused.ts';

export const GROUP_SETTINGS = table({
  'disconnect.timeout.ms': int(-1, {
    atLeast: -1,
    importance: 'medium',
    ours: true,
    doc: 'Time after which a member that has closed its connections to the coordinator is removed, unless it returns or is static; -1 waits for the end of its session.',
  }),
  'consumer.session.timeout.ms': int(45_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Time without a heartbeat after which a member of the group is removed.',
  }),
  'consumer.heartbeat.interval.ms': int(5000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Heartbeat interval of the members.',
  }),
  'consumer.assignment.interval.ms': int(1000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Minimum time between two assignments of the group.',
  }),
  'consumer.assignor.offload.enable': boolean(true, {
    importance: 'medium',
    unused: NO_OFFLOAD,
    hidden: true,
    doc: "Whether the group's assignments are computed in the background.",
  }),
  'share.session.timeout.ms': int(45_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Time without a heartbeat after which a member of the group is removed.',
  }),
  'share.heartbeat.interval.ms': int(5000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Heartbeat interval of the members.',
  }),
  'share.record.lock.duration.ms': int(30_000, {
    atLeast: 1000,
    importance: 'medium',
    doc: 'Time that a consumer has to acknowledge a record.',
  }),
  'share.delivery.count.limit': int(5, {
    atLeast: 2,
    importance: 'medium',
    doc: 'Maximum number of times that a record is delivered.',
  }),
  'share.partition.max.record.locks': int(2000, {
    atLeast: 100,
    importance: 'medium',
    doc: 'Maximum number of records of one partition that are delivered and not acknowledged.',
  }),
  'share.auto.offset.reset': custom('string', 'latest', offsetReset, {
    importance: 'medium',
    doc: 'Where the group begins to read a partition: earliest, latest, or by_duration: with an ISO 8601 duration before now.',
  }),
  'share.isolation.level': oneOf(['read_committed', 'read_uncommitted'], 'read_uncommitted', {
    importance: 'medium',
    doc: 'Whether records of open and aborted transactions are delivered.',
  }),
  'share.renew.acknowledge.enable': boolean(true, {
    importance: 'medium',
    doc: 'Whether a consumer may extend its time for a record.',
  }),
  'share.assignment.interval.ms': int(1000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Minimum time between two assignments of the group.',
  }),
  'share.assignor.offload.enable': boolean(true, {
    importance: 'medium',
    unused: NO_OFFLOAD,
    hidden: true,
    doc: "Whether the group's assignments are computed in the background.",
  }),
  'errors.deadletterqueue.topic.name': string('', {
    importance: 'medium',
    doc: 'Dead-letter topic for records that the group could not process; empty for none. It needs level 2 of the feature share.version.',
  }),
  'errors.deadletterqueue.copy.record.enable': boolean(false, {
    importance: 'medium',
    doc: 'Whether records are copied to the dead-letter topic whole, or only described there.',
  }),
  'streams.session.timeout.ms': int(45_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Time without a heartbeat after which a member of the group is removed.',
  }),
  'streams.heartbeat.interval.ms': int(5000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Heartbeat interval of the members.',
  }),
  'streams.num.standby.replicas': int(0, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Number of standby replicas of each stateful task.',
  }),
  'streams.num.warmup.replicas': int(2, {
    atLeast: 0,
    importance: 'medium',
    unused: NO_WARMUPS,
    hidden: true,
    doc: 'Maximum number of warmup replicas in the group.',
  }),
  'streams.task.offset.interval.ms': int(60_000, {
    atLeast: 1,
    importance: 'medium',
    hidden: true,
    doc: 'How often a client reports the offsets of its tasks.',
  }),
  'streams.acceptable.recovery.lag': long(10_000, {
    atLeast: 0,
    importance: 'medium',
    hidden: true,
    doc: 'Maximum lag, in records, with which a client may take over an active task.',
  }),
  'streams.rack.aware.assignment.tags': list('', {
    importance: 'low',
    doc: 'Client tags that members should have. The sticky assignor does not use them.',
  }),
  'streams.initial.rebalance.delay.ms': int(3000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Time that a new group waits for more members before its first rebalance.',
  }),
  'streams.assignment.interval.ms': int(1000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Minimum time between two assignments of the group.',
  }),
  'streams.assignor.offload.enable': boolean(true, {
    importance: 'medium',
    unused: NO_OFFLOAD,
    hidden: true,
    doc: "Whether the group's assignments are computed in the background.",
  }),
  'streams.assignor.name': string(null, {
    importance: 'medium',
    unused: ONE_STREAMS_ASSIGNOR,
    doc: 'Assignor of the group, one of group.streams.assignors.',
  }),
});
