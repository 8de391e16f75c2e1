/* Replication, leader elections and self-healing. */

import { replicaSelector } from '../parsers.ts';
import { boolean, custom, double, int, list, long, MAX_LONG, password, string, table } from '../setting.ts';
import { NO_BUFFERS, NO_PURGATORY } from './unused.ts';

export const REPLICATION_SETTINGS = table({
  'broker.rack': string(null, {
    importance: 'medium',
    doc: 'Rack or zone of this broker. Replicas are spread over racks, and consumers may read from a replica in their own rack.',
  }),
  'mirror.definition': password({
    importance: 'low',
    ours: true,
    hidden: true,
    doc: 'Written by the controller: a mirror, with the credentials for its source.',
  }),
  'mirror.large.definition': password({
    importance: 'low',
    ours: true,
    hidden: true,
    doc: 'Written by the controller: a part of a mirror with a large trust store.',
  }),
  'mirror.progress': string('', {
    importance: 'low',
    ours: true,
    hidden: true,
    doc: 'Written by the controller: the times at which the topics of a mirror had last caught up with their source.',
  }),
  'mirror.topic': string('', {
    importance: 'low',
    ours: true,
    hidden: true,
    doc: 'Written by the controller: a topic of a mirror.',
  }),
  'broker.machine': string(null, {
    nonEmpty: true,
    importance: 'medium',
    ours: true,
    doc: 'Machine of this broker, if others run there too. The replicas of a partition are on different machines as long as there are enough, and in different racks. Default: the brokers that one command starts (num.brokers) share a machine, and any other broker has one of its own.',
  }),
  'default.replication.factor': int(1, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Replication factor of a new topic, if the request does not name one. If this is not set, a topic gets as many replicas as there are machines with brokers, at most 3; topics with 3 replicas get min.insync.replicas=2. In clusters that Kafka created, it gets 1.',
  }),
  'topic.defaults.by.size': list('', {
    importance: 'low',
    update: 'cluster-wide',
    ours: true,
    hidden: true,
    doc: 'Written by the controller: the defaults of topics that depend on the size of the cluster.',
  }),
  'broker.demotion.enable': boolean(true, {
    importance: 'medium',
    update: 'cluster-wide',
    ours: true,
    doc: 'Whether the controller moves leaderships away from a broker with a stalled, slow or full disk, a slow link or a wrong clock.',
  }),
  'broker.impairments': list('', {
    importance: 'low',
    update: 'cluster-wide',
    ours: true,
    hidden: true,
    doc: 'Written by the controller: the brokers and log directories that are demoted.',
  }),
  'min.insync.replicas': int(1, {
    atLeast: 1,
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Number of in-sync replicas that a partition needs before it accepts records with acks=all. If this is not set, __consumer_offsets gets 2 when it has three replicas.',
  }),
  'replica.lag.time.max.ms': long(30_000, {
    atLeast: 1,
    importance: 'high',
    doc: 'Time after which a follower that has not caught up leaves the in-sync replicas. Unless this is set, a follower with a slow disk or link leaves sooner.',
  }),
  'replica.socket.timeout.ms': int(30_000, {
    atLeast: 1,
    importance: 'high',
    doc: 'Time after which a fetch of a follower fails.',
  }),
  'replica.socket.receive.buffer.bytes': int(65_536, {
    importance: 'high',
    unused: NO_BUFFERS,
    doc: 'Receive buffer of the connections on which followers fetch.',
  }),
  'replica.fetch.max.bytes': int(1_048_576, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Bytes that a follower fetches from a partition at a time. A first batch that is larger is returned all the same.',
  }),
  'replica.fetch.wait.max.ms': int(500, {
    atLeast: 0,
    importance: 'high',
    doc: 'Maximum time that a leader waits for new records before it answers a follower.',
  }),
  'replica.fetch.backoff.ms': int(1000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Pause of a follower after a failed fetch.',
  }),
  'replica.fetch.min.bytes': int(1, {
    atLeast: 0,
    importance: 'high',
    doc: 'Bytes that a leader waits for before it answers a follower, for at most replica.fetch.wait.max.ms.',
  }),
  'replica.fetch.response.max.bytes': int(10_485_760, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Bytes that a follower fetches from all partitions of a leader at a time.',
  }),
  'num.replica.fetchers': int(1, {
    atLeast: 1,
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Number of connections on which a broker fetches from each leader, with one request at a time on each.',
  }),
  'num.replica.alter.log.dirs.threads': int(null, {
    importance: 'high',
    doc: 'Number of replicas that move between log directories at the same time. Default: the number of log directories.',
  }),
  'replica.high.watermark.checkpoint.interval.ms': long(5000, {
    atLeast: 1,
    importance: 'high',
    doc: 'How often high watermarks are written to replication-offset-checkpoint.',
  }),
  'replica.selector.class': custom('string', null, replicaSelector, {
    importance: 'medium',
    doc: 'Class that chooses the replica from which a consumer reads. Only org.apache.kafka.common.replica.RackAwareReplicaSelector is available.',
  }),
  'replica.page.cache.bytes': long(4_194_304, {
    atLeast: -1,
    ours: true,
    importance: 'low',
    update: 'cluster-wide',
    doc: "Bytes at the end of a follower's log that stay in the page cache of Linux; -1 for all. The rest is left to leaders, whose records consumers read. No effect on compacted topics, with write.caching, or with replica.selector.class.",
  }),
  'fetch.purgatory.purge.interval.requests': int(1000, {
    importance: 'medium',
    unused: NO_PURGATORY,
    doc: 'Number of completed fetches after which the list of waiting ones is cleaned up.',
  }),
  'producer.purgatory.purge.interval.requests': int(1000, {
    importance: 'medium',
    unused: NO_PURGATORY,
    doc: 'Number of completed produce requests after which the list of waiting ones is cleaned up.',
  }),
  'delete.records.purgatory.purge.interval.requests': int(1, {
    importance: 'medium',
    unused: NO_PURGATORY,
    doc: 'Number of completed DeleteRecords requests after which the list of waiting ones is cleaned up.',
  }),
  'auto.leader.rebalance.enable': boolean(true, {
    importance: 'high',
    doc: 'Whether the controller returns partitions to their preferred leaders by itself.',
  }),
  'leader.imbalance.check.interval.seconds': long(300, {
    atLeast: 1,
    importance: 'high',
    doc: 'How often the controller looks for partitions that their preferred leader does not lead.',
  }),
  'unclean.leader.election.interval.ms': long(300_000, {
    atLeast: 1,
    importance: 'medium',
    hidden: true,
    doc: 'How often the controller looks for partitions that need an unclean election and allow it.',
  }),
  'unclean.leader.election.enable': boolean(false, {
    importance: 'high',
    update: 'cluster-wide',
    doc: 'Whether a replica that is not in sync may become leader if there is no other. Acknowledged records may be lost.',
  }),
  'controlled.shutdown.enable': boolean(true, {
    importance: 'medium',
    doc: 'Whether a broker hands its partitions over to other leaders before it stops.',
  }),
  'controlled.shutdown.linger.ms': int(6000, {
    atLeast: 0,
    atMost: 8000,
    importance: 'low',
    update: 'cluster-wide',
    ours: true,
    doc: 'Maximum time for which a broker that shuts down goes on answering, so that connected consumers learn their new leaders and coordinators from it.',
  }),
  'follower.fetch.last.tiered.offset.enable': boolean(false, {
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Whether an empty follower starts at the last offset of tiered storage.',
  }),
  'leader.replication.throttled.rate': long(MAX_LONG, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    hidden: true,
    doc: 'Maximum number of bytes a second that this broker, as leader, sends to throttled replicas. It is set at run time.',
  }),
  'follower.replication.throttled.rate': long(MAX_LONG, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    hidden: true,
    doc: 'Maximum number of bytes a second that this broker, as follower, fetches for throttled replicas. It is set at run time.',
  }),
  'replication.throttled.before': string('', {
    importance: 'low',
    update: 'cluster-wide',
    ours: true,
    hidden: true,
    doc: 'Written by commands that throttle a reassignment: the previous throttles.',
  }),
  'replica.alter.log.dirs.io.max.bytes.per.second': long(MAX_LONG, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    hidden: true,
    doc: 'Maximum number of bytes a second at which this broker moves replicas between its log directories. It is set at run time.',
  }),
  'self.healing.enable': boolean(true, {
    importance: 'medium',
    update: 'cluster-wide',
    ours: true,
    doc: 'Whether the controller rebuilds the replicas of dead brokers on other brokers, and makes the moves of `self.healing.fill.enable`. Such moves are listed, and can be cancelled, like any reassignment.',
  }),
  'self.healing.dead.ms': long(600_000, {
    atLeast: 1000,
    importance: 'medium',
    update: 'cluster-wide',
    ours: true,
    doc: 'Time after which a broker that is fenced counts as dead, and its replicas are rebuilt. A broker must also be back for this long before it gets replicas.',
  }),
  'self.healing.fill.enable': boolean(true, {
    importance: 'low',
    update: 'cluster-wide',
    ours: true,
    doc: 'Whether self-healing also spreads replicas over racks and machines, relieves nearly full disks, and gives a new or returned broker its share of the replicas and leaders.',
  }),
  'self.healing.balance.bytes.per.second': long(16 * 1024 * 1024, {
    atLeast: 1024,
    importance: 'medium',
    update: 'cluster-wide',
    ours: true,
    doc: 'Maximum rate at which a broker copies old records in moves that only balance the cluster, including those of `odradek cluster rebalance`. Records that arrive meanwhile do not count, so a copy always catches up.',
  }),
  'self.healing.shares': list('', {
    importance: 'low',
    update: 'cluster-wide',
    ours: true,
    hidden: true,
    doc: 'Written by the controller: the brokers that wait for their share of the replicas, and those that were drained.',
  }),
  'self.healing.concurrent.moves': int(10, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    ours: true,
    doc: 'Maximum number of partitions that are moved at the same time. Reassignments by administrators count: while there are this many, self-healing starts none.',
  }),
  'self.healing.max.disk.usage': double(0.85, {
    atLeast: 0,
    atMost: 1,
    importance: 'medium',
    update: 'cluster-wide',
    ours: true,
    doc: 'Self-healing starts no copy that would fill a disk above this part of its size, from 0 to 1. Copies in progress count. If a broker has several disks, the fullest one decides. A broker whose disk usage is unknown gets no copy. A disk that is a third of the way from this value to full is relieved down to this value. 1 turns both off.',
  }),
  'self.healing.interval.ms': long(5000, {
    atLeast: 100,
    importance: 'low',
    update: 'cluster-wide',
    ours: true,
    doc: 'How often the active controller checks whether replicas should move.',
  }),
});
