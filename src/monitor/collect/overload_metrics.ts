import { counter, counters, gauge, type MetricFamily } from '../metric.ts';
import type { NodeSource } from '../scrape_source.ts';

/** Metrics of refused batches, of the producer budget, and of clients that had to wait. */
export function* overloadMetrics({ parts }: NodeSource): Iterable<MetricFamily> {
  yield counter(
    {
      name: 'odradek_deferred_requests',
      help: "Clients' requests that waited for a later turn of a busy event loop.",
    },
    parts.listeners.turns.waits,
  );
  yield counters(
    {
      name: 'odradek_refused_batches',
      help: 'Batches that a partition could not take at the time, by reason.',
    },
    Array.from(parts.replicas.admission.counts, ([reason, value]) => ({ labels: { reason }, value })),
  );
  const usage = parts.directories.producerUsage;
  if (usage === undefined) return;
  const name = 'odradek_producer_state';
  yield gauge(
    { name: `${name}_entries`, help: 'Remembered producers, counted once in each partition.' },
    usage.count,
  );
  yield gauge(
    { name: `${name}_max_entries`, help: 'Entries at which new producers are refused.' },
    usage.limit,
  );
  yield counter(
    { name: `${name}_evictions`, help: 'Idle producers that were forgotten early.' },
    usage.evictions,
  );
  yield counter(
    { name: `${name}_refusals`, help: 'Batches of new producers that found no room.' },
    usage.refusals,
  );
}
