import type { BrokerParts } from '../../broker/broker_parts.ts';
import type { LogDirectoryDescription } from '../../log/directories/log_directories.ts';
import { counter, counters, gauge, gauges, type Labels, type MetricFamily, type Sample } from '../metric.ts';
import type { NodeSource } from '../scrape_source.ts';
import { sicknessMetrics } from './sickness_metrics.ts';

/** Kafka's numbers for the states of a broker. */
const BROKER_STATES = {
  notRunning: 0,
  starting: 1,
  recovery: 2,
  running: 3,
  pendingControlledShutdown: 6,
  shuttingDown: 7,
} as const;

/** Metrics of the broker's state, its listeners and its log directories. */
export function* serverMetrics(source: NodeSource): Iterable<MetricFamily> {
  const { parts } = source;
  yield brokerState(brokerStateOf(parts));
  yield* connectionMetrics(parts);
  yield counter(
    {
      name: 'odradek_event_loop_holds',
      help: 'Times that the event loop was blocked for more than 200 ms.',
    },
    parts.loop.holds,
  );
  yield counter(
    {
      name: 'odradek_event_loop_held_seconds',
      help: 'Total time that the event loop was blocked in this way.',
    },
    parts.loop.heldMs / 1000,
  );
  yield* directoryMetrics(parts.directories.describe());
  yield* sicknessMetrics(parts);
  const { image } = parts.metadata;
  yield gauge(
    {
      name: 'kafka_server_brokermetadatametrics_last_applied_record_offset',
      help: 'Offset of the last metadata record that this node has applied.',
    },
    image.lastOffset,
  );
}

export function brokerState(state: number = BROKER_STATES.starting): MetricFamily {
  const help =
    '1 starting, 2 in recovery, 3 running, 6 moving leaders away before a shutdown, 7 shutting down.';
  return gauge({ name: 'kafka_server_kafkaserver_brokerstate', help }, state);
}

function brokerStateOf({ state, membership }: BrokerParts): number {
  if (membership?.state === 'draining') return BROKER_STATES.pendingControlledShutdown;
  if (state === 'stopping') return BROKER_STATES.shuttingDown;
  if (state === 'starting' || membership?.state === 'registering') return BROKER_STATES.starting;
  return membership?.state === 'fenced' ? BROKER_STATES.recovery : BROKER_STATES.running;
}

function* connectionMetrics({ listeners }: BrokerParts): Iterable<MetricFamily> {
  const prefix = 'kafka_server_socket_server_metrics';
  const traffic = [...listeners.traffic];
  const of = (pick: (each: (typeof traffic)[number]) => number): Sample[] =>
    traffic.map(each => ({ labels: listenerLabels(each.listenerName), value: pick(each) }));
  yield gauges(
    { name: `${prefix}_connection_count`, help: 'Open connections.' },
    of(each => each.accepted - each.closed),
  );
  yield counters(
    { name: `${prefix}_connection_creation`, help: 'Accepted connections.' },
    of(each => each.accepted),
  );
  yield counters(
    { name: `${prefix}_connection_close`, help: 'Closed connections.' },
    of(each => each.closed),
  );
  yield counters(
    { name: `${prefix}_connection_refused`, help: 'Connections that were refused because of a limit.' },
    of(each => each.refused),
  );
  yield counters(
    { name: `${prefix}_incoming_byte`, help: 'Bytes of requests.' },
    of(each => each.incomingBytes),
  );
  yield counters(
    { name: `${prefix}_outgoing_byte`, help: 'Bytes of responses.' },
    of(each => each.outgoingBytes),
  );
  for (const [kind, what] of [
    ['authentication', 'Logins with SASL'],
    ['reauthentication', 'Repeated logins on the same connection'],
  ] as const) {
    const countsOf = (each: (typeof traffic)[number]) =>
      kind === 'authentication' ? each.logins : each.renewals;
    yield counters(
      { name: `${prefix}_successful_${kind}`, help: `${what} that succeeded.` },
      of(each => countsOf(each).successful),
    );
    yield counters(
      { name: `${prefix}_failed_${kind}`, help: `${what} that were refused.` },
      of(each => countsOf(each).failed),
    );
  }
  yield counters(
    {
      name: `${prefix}_expired_connections_killed`,
      help: 'Connections that were closed because their clients did not log in again in time.',
    },
    of(each => each.expired),
  );
  yield gauges(
    { name: `${prefix}_connections_software`, help: 'Open connections by client software and version.' },
    softwareSamples(listeners),
  );
}

/** Clients choose their names and versions: beyond this number they are counted together as `other`. */
const MAX_SOFTWARE = 100;

function softwareSamples(listeners: BrokerParts['listeners']): Sample[] {
  const counts = new Map<string, { readonly labels: Labels; value: number }>();
  for (const { softwareName, softwareVersion, listenerName } of listeners.clients()) {
    const name = `${softwareName} ${softwareVersion} ${listenerName}`;
    const isKept = counts.has(name) || counts.size < MAX_SOFTWARE;
    const key = isKept ? name : `other ${listenerName}`;
    const found = counts.get(key);
    if (found !== undefined) {
      found.value++;
      continue;
    }
    const labels = {
      clientSoftwareName: isKept ? softwareName : 'other',
      clientSoftwareVersion: isKept ? softwareVersion : 'other',
      ...listenerLabels(listenerName),
    };
    counts.set(key, { labels, value: 1 });
  }
  return [...counts.values()];
}

function listenerLabels(listener: string): Labels {
  return { listener, networkProcessor: '0' };
}

function* directoryMetrics(directories: readonly LogDirectoryDescription[]): Iterable<MetricFamily> {
  yield gauge(
    { name: 'kafka_log_logmanager_offlinelogdirectorycount', help: 'Number of offline log directories.' },
    directories.filter(({ failure }) => failure !== undefined).length,
  );
  yield gauges(
    { name: 'kafka_log_logmanager_logdirectoryoffline', help: '1 if the log directory is offline.' },
    directories.map(({ path, failure }) => ({
      labels: { logDirectory: path },
      value: Number(failure !== undefined),
    })),
  );
  const spaces = directories.flatMap(({ path, space }) => (space === undefined ? [] : [{ path, space }]));
  yield gauges(
    { name: 'odradek_log_directory_total_bytes', help: 'Size of the file system with the log directory.' },
    spaces.map(({ path, space }) => ({ labels: { logDirectory: path }, value: space.totalBytes })),
  );
  yield gauges(
    { name: 'odradek_log_directory_usable_bytes', help: 'Free space in the log directory.' },
    spaces.map(({ path, space }) => ({ labels: { logDirectory: path }, value: space.usableBytes })),
  );
}
