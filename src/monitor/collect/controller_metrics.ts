import { clusterTally } from '../cluster_tally.ts';
import { counter, gauge, type MetricFamily, NO_LABELS } from '../metric.ts';
import { isActiveController, type NodeSource } from '../scrape_source.ts';

/**
 * Metrics of the controller. Those about the whole cluster are 0 at all nodes but the active controller, so that sums
 * over the nodes are right. A node that knows no active controller leaves them out: 0 would claim that all is well.
 */
export function* controllerMetrics(source: NodeSource): Iterable<MetricFamily> {
  const { parts, watch, clock, evidence } = source;
  const isActive = isActiveController(source);
  const tally = isActive
    ? clusterTally(parts.metadata.image, parts.node.current.minInsyncReplicas)
    : undefined;
  const one = (name: string, help: string, value: number | bigint) =>
    gauge({ name: `kafka_controller_kafkacontroller_${name}`, help }, value);
  const ofCluster = (name: string, help: string, value = 0): MetricFamily =>
    evidence.controllerId === undefined ? { ...one(name, help, value), samples: [] } : one(name, help, value);
  yield one('activecontrollercount', '1 at the active controller.', Number(isActive));
  yield ofCluster('offlinepartitionscount', 'Partitions without a leader.', tally?.offline);
  yield ofCluster(
    'preferredreplicaimbalancecount',
    'Partitions that are not led by their preferred replica.',
    tally?.offPreferred,
  );
  yield ofCluster('globaltopiccount', 'Topics.', tally?.topics);
  yield ofCluster('globalpartitioncount', 'Partitions.', tally?.partitions);
  yield ofCluster('activebrokercount', 'Registered brokers that are not fenced.', tally?.activeBrokers);
  yield ofCluster('fencedbrokercount', 'Registered brokers that are fenced.', tally?.fencedBrokers);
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
  const isCurrent = !evidence.isMetadataStale && lastOffset + 1n >= (status.highWatermark ?? 0n);
  yield one(
    'lastappliedrecordlagms',
    'How long this node has been behind the committed metadata records, or out of contact.',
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
