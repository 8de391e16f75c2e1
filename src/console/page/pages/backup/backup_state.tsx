import type { Backup } from '../../../api/backup.ts';
import { Figure } from '../../components/states.tsx';
import { formatCount } from '../../format/numbers.ts';
import { formatAgo, formatDuration } from '../../format/times.ts';

/** The location of a backup, its problems and its main figures. */
export function BackupState({ backup }: { readonly backup: Backup }) {
  const { ageMs, gaps, oldestRestorePointMs, partialRestorePointMs, problems, provenRestorePointMs } = backup;
  const nowMs = Date.now();
  return (
    <div class="stack">
      <p class="muted small mono breaks">{backup.url}</p>
      {problems.map(text => (
        <p key={text} class="reason">
          {text}
        </p>
      ))}
      <dl class="figures">
        <Figure name="Behind the cluster">
          {ageMs === null ? 'no restore point' : formatDuration(ageMs)}
        </Figure>
        <Figure name="Oldest restore point">{formatAgo(oldestRestorePointMs, nowMs)}</Figure>
        <Figure name="Proven restorable">
          {provenRestorePointMs === null ? 'not yet' : formatAgo(provenRestorePointMs, nowMs)}
        </Figure>
        {partialRestorePointMs !== null && (
          <Figure name="Partial restore point">{formatAgo(partialRestorePointMs, nowMs)}</Figure>
        )}
        <Figure name="Gaps">{formatCount(gaps.length)}</Figure>
      </dl>
    </div>
  );
}
