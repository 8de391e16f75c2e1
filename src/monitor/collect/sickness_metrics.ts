import type { BrokerParts } from '../../broker/broker_parts.ts';
import { impairmentsIn, REASONS } from '../../metadata/impairments.ts';
import type { Waits } from '../../model/stalls.ts';
import { gauges, type MetricFamily } from '../metric.ts';

/** Metrics of slow disks and demotions. */
export function* sicknessMetrics({ diskWatch, metadata, nodeId }: BrokerParts): Iterable<MetricFamily> {
  const seconds = (figure: keyof Waits) =>
    diskWatch.directories.map(({ path, waits }) => ({
      labels: { logDirectory: path },
      value: waits[figure] / 1000,
    }));
  yield gauges(
    {
      name: 'odradek_disk_oldest_call_seconds',
      help: 'Age of the oldest open fsync or read of a directory.',
    },
    seconds('oldestMs'),
  );
  yield gauges(
    {
      name: 'odradek_disk_sustained_latency_seconds',
      help: 'Latency that the calls of a directory reached for three quarters of the last ten seconds.',
    },
    seconds('sustainedMs'),
  );
  const own = impairmentsIn(metadata.image).filter(({ brokerId }) => brokerId === nodeId);
  yield gauges(
    {
      name: 'odradek_broker_demoted',
      help: '1 if this broker or one of its directories is demoted for the reason.',
    },
    Object.keys(REASONS).map(reason => ({
      labels: { reason },
      value: Number(own.some(each => each.reason === reason)),
    })),
  );
}
