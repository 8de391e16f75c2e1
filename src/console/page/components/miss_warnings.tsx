import type { MissWarning } from '../../api/groups.ts';
import { counted } from '../format/numbers.ts';
import { Command } from './button.tsx';
import { Note } from './states.tsx';

const MAX_SHOWN = 5;

/** The groups that miss records, or would. Null says that they are unknown. */
export function MissWarnings({ misses }: { misses: readonly MissWarning[] | null | undefined }) {
  if (misses === null)
    return <Note tone="warn">It is not known whether all groups have read these records.</Note>;
  if (misses === undefined || misses.length === 0) return null;
  return (
    <Note tone="warn">
      <div class="stack">
        {misses.slice(0, MAX_SHOWN).map(({ command, text }) => (
          <p key={text}>
            {text} <Command text={command} />
          </p>
        ))}
        {misses.length > MAX_SHOWN && <p>And {counted(misses.length - MAX_SHOWN, 'smaller case')}.</p>}
      </div>
    </Note>
  );
}
