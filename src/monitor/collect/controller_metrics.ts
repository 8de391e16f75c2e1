import { clusterTally } from '../cluster_tally.ts';
import { counter, gauge, type MetricFamily, NO_LABELS } from '../metric.ts';
import { isActiveController, type NodeSource } from '../scrape_source.ts';

/**
 * Metrics of the controller. Those about the whole cluster are 0 at all nodes but the active controller, so that sums
 * over the nodes are right.
 */
export function* controllerMetrics(source: NodeSource): Iterable<MetricFamily> {
  const { parts, watch, clock } = source;
  const isActive = isActiveController(source);
  const tally = isActive
    ? clusterTally(parts.metadata.image, parts.node.current.minInsyncReplicas)
    : undefined;
  const one = (name: string, help: string, value: number | bigint) =>
    gauge({ name: `kafka_controller_kafkacontroller_${name}`, help }, value);
  yield one('activecontrollercount', '1 at the active controller.', Number(isActive));
  yield one('offlinepartitionscount', 'Partitions without a leader.', tally?.offline ?? 0);
  yield one(
    'preferredreplicaimbalancecount',
    'Partitions that are not led by their preferred replica.',
    tally?.offPreferred ?? 0,
  );
  yield one('globaltopiccount', 'Topics.', tally?.topics ?? 0);
  yield one('globalpartitioncount', 'Partitions.', tally?.partitions ?? 0);
  yield one('activebrokercount', 'Registered brokers that are not fenced.', tally?.activeBrokers ?? 0);
  yield one('fencedbrokercount', 'Registered brokers that are fenced.', tally?.fencedBrokers ?? 0);
  const { status } = parts.quorum;
  const { lastOffset } = parts.metadata.image;
  yield one(
    'lastappliedrecordoffset',
    'Offset of the last metadata record that this node has applied.',
    lastOffset,
  );
  yield one(
    'lastcommittedrecordoffset',
    'Offset of the last metadata record that this node knows to be committed.',
    (status.highWatermark ?? 0n) - 1n,
  );
  const isCurrent = lastOffset + 1n >= (status.highWatermark ?? 0n);
  yield one(
    'lastappliedrecordlagms',
    'How long this node has been behind the committed metadata records that it knows of.',
    isCurrent ? 0 : clock.monotonicMs() - watch.changedMs,
  );
  yield one(
    'timedoutbrokerheartbeatcount',
    'Brokers that were fenced because their heartbeats stopped.',
    watch.timedOutBrokers,
  );
  yield one(
    'metadataerrorcount',
    'Always 0: a node ends at the first metadata record that it cannot apply.',
    0,
  );
  const stats = 'kafka_controller_controllerstats';
  yield counter(
    {
      name: `${stats}_uncleanleaderelections`,
      help: 'Unclean leader elections, in which records may have been lost.',
    },
    watch.uncleanElections,
  );
  yield {
    name: `${stats}_leaderelectionrateandtimems`,
    type: 'summary',
    help: 'Leader elections of partitions.',
    samples: [{ suffix: '_count', labels: NO_LABELS, value: watch.elections }],
  };
}
