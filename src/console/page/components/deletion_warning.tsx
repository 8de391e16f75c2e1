import type { ConfigsChange } from '../../api/common.ts';
import type { DeletionPreview } from '../../api/trash.ts';
import { counted, formatBytes, formatCount } from '../format/numbers.ts';
import { usePreview } from '../state/preview.ts';
import { MissWarnings } from './miss_warnings.tsx';
import { Note } from './states.tsx';

interface DeletionWarningProps {
  /** The API path of the settings. */
  readonly path: string;
  readonly change: ConfigsChange;
  /** The start of the sentence: `This value`. */
  readonly subject: string;
}

/** Says how many records a change of settings deletes, if any. */
export function DeletionWarning({ path, change, subject }: DeletionWarningProps) {
  const { preview, problem } = usePreview<DeletionPreview>(`${path}/preview`, change);
  if (problem !== undefined) return <Note tone="warn">{`${subject} may delete records. ${problem}`}</Note>;
  const topics =
    preview?.topics.filter(each => each.records > 0 || (each.startsCompaction && each.totalRecords > 0)) ??
    [];
  if (topics.length === 0) return null;
  const sum = (key: 'records' | 'sizeBytes' | 'totalRecords') =>
    topics.reduce((total, each) => total + (each[key] ?? 0), 0);
  const all = `the ${counted(sum('totalRecords'), 'record')} of ${topics.length === 1 ? topics[0]!.topic : counted(topics.length, 'topic')}`;
  const size = sum('sizeBytes') > 0 ? ` (about ${formatBytes(sum('sizeBytes'))})` : '';
  return (
    <>
      <Note tone="warn">
        {sum('records') > 0 && `${subject} deletes up to ${formatCount(sum('records'))} of ${all}${size}. `}
        {topics.some(each => each.startsCompaction) &&
          `${subject} deletes all but the last of each key from ${all}. That cannot be undone.`}
      </Note>
      <MissWarnings misses={preview?.misses} />
    </>
  );
}
