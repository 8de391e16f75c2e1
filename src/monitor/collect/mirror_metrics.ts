import { lagOf } from '../../client/admin/mirrors.ts';
import type { PartitionReport } from '../../messages/mirror/mirror_calls.ts';
import type { RunningMirror } from '../../mirror/running_mirror.ts';
import { counters, gauges, type MetricFamily, type Sample } from '../metric.ts';

/** The metrics of the mirrored partitions that this broker leads. */
export function* mirrorMetrics(running: readonly RunningMirror[]): Iterable<MetricFamily> {
  if (running.length === 0) return;
  const reports = running.map(each => each.report());
  function* byPartition(measure: (partition: PartitionReport) => number | null): Iterable<Sample> {
    for (const { name: mirror, topics } of reports) {
      for (const { name: topic, partitions } of topics) {
        for (const partition of partitions) {
          const value = measure(partition);
          if (value !== null) yield { labels: { mirror, topic, partition: String(partition.index) }, value };
        }
      }
    }
  }
  yield gauges(
    {
      name: 'odradek_mirror_lag_records',
      help: 'Offsets that the source has and the mirror lacks. Absent while the source does not answer.',
    },
    byPartition(each => lagOf(each).lagRecords),
  );
  yield gauges(
    { name: 'odradek_mirror_lag_seconds', help: 'Time since the mirror last had all that the source had.' },
    byPartition(each => lagOf(each).lagSeconds),
  );
  yield gauges(
    {
      name: 'odradek_mirror_partition_stopped',
      help: '1 if the source no longer continues the copy, else 0.',
    },
    byPartition(({ stopReason }) => Number(stopReason !== '')),
  );
  yield gauges(
    {
      name: 'odradek_mirror_offsets_age_seconds',
      help: 'Time since the offsets of groups were copied, on the broker that copies them.',
    },
    reports
      .filter(({ offsetsAgeMs }) => offsetsAgeMs >= 0n)
      .map(({ name, offsetsAgeMs }) => ({ labels: { mirror: name }, value: Number(offsetsAgeMs) / 1000 })),
  );
  yield counters(
    { name: 'odradek_mirror_received_bytes', help: 'Bytes of records fetched from the source.' },
    running.map(({ mirror, receivedBytes }) => ({ labels: { mirror: mirror.name }, value: receivedBytes })),
  );
}
