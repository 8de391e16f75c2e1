import type { ClusterEvidence } from '../evidence/cluster_evidence.ts';
import type { ClusterHealth } from '../health.ts';
import { gauge, gauges, type MetricFamily, NO_LABELS, type Sample } from '../metric.ts';

const LEVELS = { green: 0, yellow: 1, red: 2 } as const;

/** @param judge visits every partition, so it is called only if its samples are read */
export function* healthMetrics(
  evidence: ClusterEvidence,
  judge: () => ClusterHealth,
): Iterable<MetricFamily> {
  let health: ClusterHealth | undefined;
  const status = function* (): Iterable<Sample> {
    health ??= judge();
    yield { labels: NO_LABELS, value: LEVELS[health.status] };
  };
  const reasons = function* (): Iterable<Sample> {
    health ??= judge();
    const levels = new Map<string, number>();
    for (const { status, what } of health.reasons)
      levels.set(what, Math.max(levels.get(what) ?? 0, LEVELS[status]));
    for (const [what, value] of levels) yield { labels: { what }, value };
  };
  yield gauges(
    { name: 'odradek_health_status', help: 'Health of the cluster: 0 green, 1 yellow, 2 red.' },
    status(),
  );
  yield gauges(
    { name: 'odradek_health_reason', help: 'The status of each current reason of the health.' },
    reasons(),
  );
  yield gauge(
    {
      name: 'odradek_metadata_age_seconds',
      help: "Time since the quorum's leader confirmed this node's metadata.",
    },
    (evidence.metadataAgeMs ?? Infinity) / 1000,
  );
  yield gauges(
    { name: 'odradek_node_report_age_seconds', help: "Age of each node's last report about itself." },
    evidence.nodes
      .filter(({ ageMs, isUnknown }) => ageMs !== undefined || isUnknown)
      .map(({ ageMs = Infinity, id }) => ({ labels: { node: String(id) }, value: ageMs / 1000 })),
  );
}
