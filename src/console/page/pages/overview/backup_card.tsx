import type { Backup, RestorePoint } from '../../../api/backup.ts';
import { Card, Figure } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { formatBytes, formatCount } from '../../format/numbers.ts';
import { formatAgo, formatDuration, formatTime } from '../../format/times.ts';
import { preferences } from '../../state/preferences.ts';
import { useResource } from '../../state/resource.ts';
import { useStore } from '../../state/store.ts';

/** The state of the backup and its newest restore points; nothing without a backup. */
export function BackupCard() {
  const { data } = useResource<Backup>('backup', { everyMs: 10_000 });
  const { timeZone } = useStore(preferences);
  if (data === undefined || data.url === null) return null;
  const { ageMs, gaps, oldestRestorePointMs, problems, restorePoints, url } = data;
  const columns: readonly Column<RestorePoint>[] = [
    {
      key: 'time',
      title: 'Restore point',
      least: 200,
      cell: point => formatTime(point.timeMs, { timeZone, hasMilliseconds: true }),
    },
    {
      key: 'topics',
      title: 'Topics',
      width: '90px',
      isNumber: true,
      cell: point => formatCount(point.topicCount),
    },
    {
      key: 'size',
      title: 'Size',
      width: '100px',
      isNumber: true,
      cell: point => formatBytes(point.sizeBytes),
    },
  ];
  return (
    <Card title="Backup">
      <div class="stack">
        <p class="muted small mono">{url}</p>
        {problems.map(text => (
          <p key={text} class="reason">
            {text}
          </p>
        ))}
        <dl class="figures">
          <Figure name="Behind the cluster">
            {ageMs === null ? 'no restore point' : formatDuration(ageMs)}
          </Figure>
          <Figure name="Oldest restore point">{formatAgo(oldestRestorePointMs, Date.now())}</Figure>
          <Figure name="Proven restorable">
            {data.provenRestorePointMs === null
              ? 'not yet'
              : formatAgo(data.provenRestorePointMs, Date.now())}
          </Figure>
          {data.partialRestorePointMs !== null && (
            <Figure name="Partial restore point">{formatAgo(data.partialRestorePointMs, Date.now())}</Figure>
          )}
          <Figure name="Gaps">{formatCount(gaps.length)}</Figure>
        </dl>
        {restorePoints.length > 0 && (
          <Table
            label="Newest restore points"
            columns={columns}
            count={restorePoints.length}
            row={at => restorePoints[at]}
          />
        )}
      </div>
    </Card>
  );
}
