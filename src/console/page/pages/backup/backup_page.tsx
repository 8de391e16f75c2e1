import { useState } from 'preact/hooks';
import type { Backup, BackupSetup, RestorePoint } from '../../../api/backup.ts';
import { Command } from '../../components/button.tsx';
import { Name } from '../../components/name.tsx';
import { Card, Empty, Figure, Loaded, Note } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { counted, formatByteRate, formatBytes, formatCount, groupDigits } from '../../format/numbers.ts';
import { formatDuration, formatTime } from '../../format/times.ts';
import { PageHead } from '../../shell/page_head.tsx';
import { preferences } from '../../state/preferences.ts';
import { useResource } from '../../state/resource.ts';
import { useStore } from '../../state/store.ts';
import { toast } from '../../state/toasts.ts';
import { BackupState } from './backup_state.tsx';
import { RestoreCard } from './restore_card.tsx';
import { NO_CHOICE, type RestoreChoice } from './restore_command.ts';

export function BackupPage() {
  const backup = useResource<Backup>('backup', { everyMs: 5000 });
  return (
    <>
      <PageHead title="Backup" />
      <Loaded of={backup} what="the backup">
        {data => (data.url === null ? <NoBackup /> : <BackupView backup={data} url={data.url} />)}
      </Loaded>
    </>
  );
}

function NoBackup() {
  return (
    <Card>
      <Empty title="No backup">
        <p>
          The broker that answered has no <code>backup.url</code>. Give all brokers the same one and restart
          them, and they copy their records to it continuously.
        </p>
        <code>backup.url=s3://BUCKET/PREFIX</code>
        <p>To restore the backup of another cluster into this one:</p>
        <Command text="odradek backup restore URL -B HOST:PORT" />
      </Empty>
    </Card>
  );
}

function BackupView({ backup, url }: { readonly backup: Backup; readonly url: string }) {
  const [choice, setChoice] = useState(NO_CHOICE);
  const choose = (change: Partial<RestoreChoice>) => setChoice(before => ({ ...before, ...change }));
  const { gaps, partialRestorePointMs, restorePoints, setup } = backup;
  return (
    <div class="grid">
      <Card title="State">
        <BackupState backup={backup} />
      </Card>
      {(restorePoints.length > 0 || partialRestorePointMs !== null) && (
        <RestoreCard backup={backup} url={url} choice={choice} onChoose={choose} />
      )}
      <Card title="What is covered" size="half">
        {setup === null ? (
          <p>
            The backup's settings are shown at a broker with this <code>backup.url</code>, to users with
            DESCRIBE_CONFIGS on the cluster.
          </p>
        ) : (
          <Coverage setup={setup} />
        )}
      </Card>
      <Rehearsal backup={backup} />
      <RestorePoints points={restorePoints} onChoose={time => choose({ time })} />
      {gaps.length > 0 && <Gaps gaps={gaps} />}
    </div>
  );
}

function Coverage({ setup }: { readonly setup: BackupSetup }) {
  const { includedCount, leftOut, leftOutCount } = setup;
  const more = leftOutCount > leftOut.length ? ` and ${formatCount(leftOutCount - leftOut.length)} more` : '';
  return (
    <div class="stack">
      <dl class="figures">
        <Figure name="Topics">
          {formatCount(includedCount)} <small>of {formatCount(includedCount + leftOutCount)}</small>
        </Figure>
        <Figure name="Interval">{formatDuration(setup.intervalMs)}</Figure>
        <Figure name="Retention">{formatDuration(setup.retentionMs)}</Figure>
      </dl>
      <p class="breaks">
        <code>backup.topics={setup.topicPatterns.join(',')}</code>
      </p>
      {leftOutCount > 0 && (
        <Note>
          Left out: {leftOut.join(', ')}
          {more}
        </Note>
      )}
      <p class="muted small">
        A restore point also has the offsets of groups, dynamic settings, users, ACLs and quotas. It lacks
        server.properties, certificates, passwords in settings, delegation tokens and the trash.
      </p>
    </div>
  );
}

function Rehearsal({ backup: { provenRestorePointMs, setup } }: { readonly backup: Backup }) {
  const { timeZone } = useStore(preferences);
  return (
    <Card title="Rehearsal" size="half">
      <div class="stack">
        <p>
          {provenRestorePointMs === null
            ? 'No restore point has been read back whole yet.'
            : `The restore point of ${formatTime(provenRestorePointMs, { timeZone })} was read back whole.`}
        </p>
        {setup?.rehearsalBytesPerSecond === 0 ? (
          <Note tone="warn">
            <span>
              The rehearsal is off, so damage in the store may show only in a restore. Raise{' '}
              <code>backup.rehearsal.bytes.per.second</code> to turn it on.
            </span>
          </Note>
        ) : (
          <p class="muted small">
            In a rehearsal, a broker reads the newest restore point with the code of a restore, and checks
            every batch
            {setup === null ? '' : `, at up to ${formatByteRate(setup.rehearsalBytesPerSecond)}`}.
          </p>
        )}
      </div>
    </Card>
  );
}

function RestorePoints({
  onChoose,
  points,
}: {
  readonly points: readonly RestorePoint[];
  onChoose(time: string): void;
}) {
  const { timeZone } = useStore(preferences);
  const columns: readonly Column<RestorePoint>[] = [
    {
      key: 'time',
      title: 'Time',
      least: 200,
      cell: point => formatTime(point.timeMs, { timeZone, hasMilliseconds: true }),
    },
    { key: 'number', title: 'Number', width: '110px', isNumber: true, cell: point => point.sequence },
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
  const open = ({ sequence, timeMs }: RestorePoint) => {
    // The zone is a part of the text, so the time stays the same when the user switches zones.
    onChoose(formatTime(timeMs, { timeZone: 'utc', hasMilliseconds: true }));
    toast('info', `The command has the time of restore point ${sequence}.`);
  };
  return (
    <Card title="Newest restore points" isFlush>
      {points.length === 0 ? (
        <Empty title="No complete restore point is known">
          <p>The first one comes when all existing records are copied.</p>
        </Empty>
      ) : (
        <Table
          label="Restore points"
          columns={columns}
          count={points.length}
          row={at => points[at]}
          onOpen={open}
        />
      )}
    </Card>
  );
}

function Gaps({ gaps }: Pick<Backup, 'gaps'>) {
  const { timeZone } = useStore(preferences);
  const columns: readonly Column<Backup['gaps'][number]>[] = [
    {
      key: 'partition',
      title: 'Partition',
      least: 200,
      cell: gap => <Name text={`${gap.topic}-${gap.partition}`} />,
    },
    {
      key: 'offsets',
      title: 'Offsets',
      least: 160,
      cell: gap => `${groupDigits(gap.startOffset)} to ${groupDigits(String(BigInt(gap.endOffset) - 1n))}`,
    },
    { key: 'noticed', title: 'Noticed', least: 180, cell: gap => formatTime(gap.timeMs, { timeZone }) },
  ];
  return (
    <Card title={`${counted(gaps.length, 'gap')}: records that were deleted before their backup`} isFlush>
      <Table label="Gaps" columns={columns} count={gaps.length} row={at => gaps[at]} />
    </Card>
  );
}
