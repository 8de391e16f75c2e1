import type { BrokerBackup } from '../../backup/write/broker_backup.ts';
import { counter, gauge, type MetricFamily } from '../metric.ts';

export function* backupMetrics({ keeper, status, uploadedBytes }: BrokerBackup): Iterable<MetricFamily> {
  const [point] = status.points;
  yield gauge(
    {
      name: 'odradek_backup_age_seconds',
      help: 'Time since the newest restore point matched the cluster; without one, since the broker started.',
    },
    keeper.unprotectedMs / 1000,
  );
  yield gauge(
    {
      name: 'odradek_backup_restore_point_timestamp_seconds',
      help: 'Time of the newest restore point; 0 if none is known.',
    },
    (point?.timeMs ?? 0) / 1000,
  );
  yield gauge(
    { name: 'odradek_backup_restore_point_bytes', help: 'Size of the newest restore point.' },
    point?.sizeBytes ?? 0,
  );
  yield gauge(
    {
      name: 'odradek_backup_gaps',
      help: 'Recorded ranges of records that were deleted before their backup.',
    },
    status.gaps.length,
  );
  yield gauge(
    {
      name: 'odradek_backup_proven_timestamp_seconds',
      help: 'Time of the last restore point that the brokers have read back whole; 0 if there is none.',
    },
    status.provenMs / 1000,
  );
  yield gauge(
    {
      name: 'odradek_backup_differences',
      help: 'Partitions whose logs have lost records that the backup has.',
    },
    status.differences.length,
  );
  yield gauge(
    { name: 'odradek_backup_index_usage_ratio', help: "Used part of the limit of the backup's index." },
    status.usedShare,
  );
  yield counter(
    {
      name: 'odradek_backup_uploaded_bytes',
      help: 'Bytes of records that this broker has copied to the backup.',
    },
    uploadedBytes,
  );
}
