/* Roles of nodes, the quorum of controllers, and the metadata log. */

import { clusterId } from '../container/cluster_id.ts';
import { hostPorts, listenerNames, quorumVoters } from '../parsers.ts';
import { boolean, custom, int, list, long, MAX_LONG, string, table } from '../setting.ts';
import {
  FIXED_FOR_METADATA,
  NO_APPEND_LINGER,
  NO_REGISTRATION_TIMEOUT,
  NO_SAMPLING,
  NO_START_LIMIT,
  NO_UNSTABLE,
} from './unused.ts';

export const QUORUM_SETTINGS = table({
  'process.roles': list('broker,controller', {
    of: ['broker', 'controller'],
    nonEmpty: true,
    importance: 'high',
    doc: 'Roles of this node: broker, controller or both.',
  }),
  'node.id': int(1, {
    atLeast: 0,
    importance: 'high',
    doc: 'Id of this node in the cluster.',
  }),
  'initial.cluster.id': custom('string', null, clusterId, {
    importance: 'low',
    ours: true,
    doc: 'Id of a new cluster; random if this is not set. The environment variables CLUSTER_ID, KAFKA_CLUSTER_ID and KAFKA_KRAFT_CLUSTER_ID also set it. A node with data keeps its id, with a warning. A node without data refuses to join a cluster with another id, unless that had this id before a recovery. Never use an id twice: nodes tell clusters apart by it.',
  }),
  'num.brokers': int(1, {
    atLeast: 1,
    atMost: 50,
    importance: 'high',
    ours: true,
    doc: 'Number of brokers that "odradek serve" starts with these settings, each in a process of its own. A broker uses one to two cores. The first is the node of this file. The id and the ports of each further one are 1000 higher than those of the one before, and its data is below log.dirs, in brokers/ID. Only the first is a controller.',
  }),
  'broker.id': int(-1, {
    importance: 'high',
    doc: 'Older name of node.id. If both are set, they must be equal.',
  }),
  'controller.listener.names': custom('list', 'CONTROLLER', listenerNames, {
    importance: 'high',
    doc: "Names of the controllers' listeners. Brokers use the first one.",
  }),
  'controller.quorum.voters': custom('list', '', quorumVoters, {
    importance: 'high',
    doc: 'The first voters of a new quorum, or the voters of a static quorum that Apache Kafka has created, as id@host:port. A node on which neither this, nor controller.quorum.bootstrap.servers, nor process.roles is set is the only voter of its own quorum.',
  }),
  'controller.quorum.bootstrap.servers': custom('list', '', hostPorts, {
    importance: 'high',
    doc: 'Controllers of a dynamic quorum (KIP-853), as host:port; they know the current voters. Controllers without data that name each other here form a new cluster, if controller.quorum.voters is not set. A controller that names only itself forms one alone.',
  }),
  'controller.quorum.auto.join.enable': boolean(false, {
    importance: 'low',
    doc: 'Whether a controller that is not a voter adds itself to the voters.',
  }),
  'controller.quorum.election.timeout.ms': int(1000, {
    atLeast: 1,
    importance: 'high',
    doc: 'Time that a candidate waits for votes before it starts another election.',
  }),
  'controller.quorum.fetch.timeout.ms': int(1000, {
    atLeast: 1,
    importance: 'high',
    doc: 'Time without an answer from the leader after which a voter becomes a candidate. A leader from which a majority has not fetched for this long resigns.',
  }),
  'controller.quorum.election.backoff.max.ms': int(1000, {
    atLeast: 0,
    importance: 'high',
    doc: 'Maximum of the random time that a candidate waits before it starts another election.',
  }),
  'controller.quorum.append.linger.ms': int(25, {
    atLeast: 0,
    importance: 'medium',
    unused: NO_APPEND_LINGER,
    doc: 'Time that the leader collects metadata records before it writes them.',
  }),
  'controller.quorum.request.timeout.ms': int(2000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Time after which a request of the quorum fails.',
  }),
  'controller.quorum.retry.backoff.ms': int(20, {
    atLeast: 0,
    importance: 'low',
    doc: 'Pause before a failed request of the quorum is sent again.',
  }),
  'controller.quorum.fetch.max.bytes': int(1_048_576, {
    atLeast: 1,
    importance: 'low',
    doc: 'Maximum size of a fetch of metadata records.',
  }),
  'controller.quorum.fetch.snapshot.max.bytes': int(1_048_576, {
    atLeast: 1,
    importance: 'low',
    doc: 'Maximum size of a fetch of a metadata snapshot.',
  }),
  'controller.socket.timeout.ms': int(30_000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Time after which a request from a broker to the controller fails.',
  }),
  'controller.performance.sample.period.ms': long(60_000, {
    atLeast: 100,
    importance: 'medium',
    unused: NO_SAMPLING,
    hidden: true,
    doc: "Period of the controller's log of slow events.",
  }),
  'controller.performance.always.log.threshold.ms': long(2000, {
    atLeast: 0,
    importance: 'medium',
    unused: NO_SAMPLING,
    hidden: true,
    doc: 'Duration above which the controller logs an event.',
  }),
  'initial.broker.registration.timeout.ms': int(60_000, {
    atLeast: 0,
    importance: 'medium',
    unused: NO_REGISTRATION_TIMEOUT,
    doc: 'Time after which a broker that can not register with the controller stops.',
  }),
  'broker.heartbeat.interval.ms': int(400, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Time between two heartbeats from a broker to the controller.',
  }),
  'broker.session.timeout.ms': int(2000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Time without a heartbeat after which the controller fences a broker. It notices sooner that a process has ended.',
  }),
  'server.max.startup.time.ms': long(MAX_LONG, {
    atLeast: 0,
    importance: 'medium',
    unused: NO_START_LIMIT,
    hidden: true,
    doc: 'Maximum time that the start may take.',
  }),
  'metadata.log.dir': string(null, {
    importance: 'high',
    doc: 'Directory of the metadata log. Default: the first log directory.',
  }),
  'metadata.log.max.record.bytes.between.snapshots': long(20_971_520, {
    atLeast: 1,
    importance: 'high',
    doc: 'Size of new metadata records after which a node writes a snapshot.',
  }),
  'metadata.log.max.snapshot.interval.ms': long(3_600_000, {
    atLeast: 0,
    importance: 'high',
    doc: 'Time after which a node writes a snapshot if there are new metadata records; 0 for never.',
  }),
  'metadata.log.segment.bytes': int(1_073_741_824, {
    atLeast: 8_388_608,
    importance: 'high',
    doc: 'Size at which a segment of the metadata log is closed.',
  }),
  'metadata.log.segment.ms': long(604_800_000, {
    atLeast: 1,
    importance: 'high',
    doc: 'Age at which a segment of the metadata log is closed.',
  }),
  'metadata.max.retention.bytes': long(104_857_600, {
    atLeast: -1,
    importance: 'high',
    doc: 'Total size of the metadata log and its snapshots above which the oldest are deleted.',
  }),
  'metadata.max.retention.ms': long(604_800_000, {
    atLeast: -1,
    importance: 'high',
    doc: 'Age at which segments and snapshots of the metadata log are deleted.',
  }),
  'metadata.max.idle.interval.ms': int(500, {
    atLeast: 0,
    importance: 'low',
    doc: 'Time without new metadata records after which the active controller writes an empty one; 0 for never.',
  }),
  'internal.metadata.log.segment.bytes': int(null, {
    atLeast: 1,
    importance: 'low',
    hidden: true,
    doc: 'For tests: metadata.log.segment.bytes without its minimum.',
  }),
  'internal.metadata.max.batch.size.in.bytes': int(8_388_608, {
    atLeast: 1,
    importance: 'low',
    hidden: true,
    unused: FIXED_FOR_METADATA,
    doc: 'Maximum size of a batch of metadata records.',
  }),
  'internal.metadata.delete.delay.millis': long(60_000, {
    atLeast: 0,
    importance: 'low',
    hidden: true,
    unused: FIXED_FOR_METADATA,
    doc: 'Time until deleted files of the metadata log are removed.',
  }),
  'unstable.api.versions.enable': boolean(false, {
    importance: 'high',
    unused: NO_UNSTABLE,
    hidden: true,
    doc: 'Whether versions of APIs that may still change are offered.',
  }),
  'unstable.feature.versions.enable': boolean(false, {
    importance: 'high',
    unused: NO_UNSTABLE,
    hidden: true,
    doc: 'Whether versions of features that may still change are offered.',
  }),
});
