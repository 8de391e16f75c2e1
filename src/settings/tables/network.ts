/* Listeners, connections and requests. */

import { connectionBounds, listenerAddresses, securityProtocolMap } from '../parsers.ts';
import { custom, int, list, long, oneOf, string, table } from '../setting.ts';
import { NO_BUFFERS, NO_COMMON_TIMEOUT, NO_EARLY, NO_REQUEST_QUEUE, NO_THREADS } from './unused.ts';

export const NETWORK_SETTINGS = table({
  listeners: custom('list', 'PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093', listenerAddresses, {
    importance: 'high',
    update: 'per-broker',
    doc: 'Addresses that this node listens on, as NAME://host:port. An empty host means every interface, port 0 any free port.',
  }),
  'advertised.listeners': custom('list', null, listenerAddresses, {
    importance: 'high',
    doc: 'Addresses that clients and other brokers connect to, if they differ from listeners.',
  }),
  'listener.security.protocol.map': custom(
    'string',
    'SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT',
    securityProtocolMap,
    {
      importance: 'low',
      update: 'per-broker',
      doc: 'Security protocol of each listener name, as NAME:PROTOCOL.',
    },
  ),
  'inter.broker.listener.name': string(null, {
    importance: 'medium',
    doc: 'Listener over which brokers talk to each other. Default: the listener with the name of security.inter.broker.protocol.',
  }),
  'security.inter.broker.protocol': oneOf(['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'], 'PLAINTEXT', {
    importance: 'medium',
    doc: 'Security protocol between brokers, if inter.broker.listener.name is not set.',
  }),
  'early.start.listeners': list(null, {
    importance: 'high',
    unused: NO_EARLY,
    doc: 'Listeners that accept connections before the authorizer has loaded its ACLs.',
  }),
  'socket.send.buffer.bytes': int(102_400, {
    importance: 'high',
    unused: NO_BUFFERS,
    doc: 'Send buffer of a connection (SO_SNDBUF); -1 for the default of the operating system.',
  }),
  'socket.receive.buffer.bytes': int(102_400, {
    importance: 'high',
    unused: NO_BUFFERS,
    doc: 'Receive buffer of a connection (SO_RCVBUF); -1 for the default of the operating system.',
  }),
  'socket.request.max.bytes': int(104_857_600, {
    atLeast: 1,
    importance: 'high',
    doc: 'Maximum size of a request. A larger one closes the connection.',
  }),
  'socket.listen.backlog.size': int(50, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Connections that may wait at a listener while max.connections or max.connection.creation.rate delays them. Further connections are closed.',
  }),
  'socket.connection.setup.timeout.ms': long(10_000, {
    atLeast: 1,
    importance: 'medium',
    unused: NO_COMMON_TIMEOUT,
    doc: 'Time after which an attempt to connect to another node fails.',
  }),
  'socket.connection.setup.timeout.max.ms': long(30_000, {
    atLeast: 1,
    importance: 'medium',
    unused: NO_COMMON_TIMEOUT,
    doc: 'Maximum of socket.connection.setup.timeout.ms, which grows with each failed attempt in a row.',
  }),
  'max.connections.per.ip': int(10_000, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of connections from one address. Further connections are closed at once.',
  }),
  'max.connections.per.ip.overrides': custom('string', '', connectionBounds, {
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Other limits than max.connections.per.ip for single addresses, as address:count.',
  }),
  'max.connections': int(50_000, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of client connections over all listeners. Further connections wait until others are closed. Connections of brokers and controllers do not count. listener.name.<listener>.max.connections limits one listener.',
  }),
  'max.connection.creation.rate': int(2_000, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of new connections a second over all listeners. Further connections wait. listener.name.<listener>.max.connection.creation.rate limits one listener.',
  }),
  'connections.max.idle.ms': long(600_000, {
    importance: 'medium',
    doc: 'Idle time after which a connection is closed; a negative value for never.',
  }),
  'connection.failed.authentication.delay.ms': int(100, {
    atLeast: 0,
    importance: 'low',
    doc: 'Delay before a failed authentication is answered and its connection closed. It slows down guessing.',
  }),
  'queued.max.requests': int(500, {
    atLeast: 1,
    importance: 'high',
    unused: NO_REQUEST_QUEUE,
    doc: 'Requests that may wait in the broker before it stops reading from its connections.',
  }),
  'queued.max.request.bytes': long(-1, {
    importance: 'medium',
    doc: 'Bytes of requests that may wait in the broker before it stops reading from its connections; -1 for a sixteenth of its memory, at most 128 MiB.',
  }),
  'request.timeout.ms': int(30_000, {
    atLeast: 1,
    importance: 'high',
    unused: NO_COMMON_TIMEOUT,
    doc: 'Time after which a request to another node fails.',
  }),
  'num.network.threads': int(3, {
    atLeast: 1,
    importance: 'high',
    update: 'cluster-wide',
    unused: NO_THREADS,
    doc: 'Threads that read requests and write responses.',
  }),
  'num.io.threads': int(8, {
    atLeast: 1,
    importance: 'high',
    update: 'cluster-wide',
    unused: NO_THREADS,
    doc: 'Threads that process requests.',
  }),
  'background.threads': int(10, {
    atLeast: 1,
    importance: 'high',
    update: 'cluster-wide',
    unused: NO_THREADS,
    doc: 'Threads for background work.',
  }),
  'fetch.max.bytes': int(57_671_680, {
    atLeast: 1024,
    importance: 'medium',
    doc: 'Maximum size of a fetch response. A first batch that is larger is returned all the same.',
  }),
  'max.incremental.fetch.session.cache.slots': int(1000, {
    atLeast: 0,
    importance: 'medium',
    doc: 'Maximum number of incremental fetch sessions that the broker keeps.',
  }),
  'max.request.partition.size.limit': int(2000, {
    atLeast: 1,
    importance: 'medium',
    doc: 'Maximum number of partitions in an answer to DescribeTopicPartitions.',
  }),
});
