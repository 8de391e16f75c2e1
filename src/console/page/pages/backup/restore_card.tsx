import type { Backup } from '../../../api/backup.ts';
import { Command } from '../../components/button.tsx';
import { Check, Field, TextInput } from '../../components/form.tsx';
import { Card, Note } from '../../components/states.tsx';
import { preferences } from '../../state/preferences.ts';
import { useStore } from '../../state/store.ts';
import { type RestoreChoice, restoreCommand } from './restore_command.ts';

interface RestoreCardProps {
  readonly backup: Backup;
  readonly url: string;
  readonly choice: RestoreChoice;
  onChoose(change: Partial<RestoreChoice>): void;
}

/** A form that writes the command of a restore. The page restores nothing: that needs the store's credentials. */
export function RestoreCard({ backup, choice, onChoose, url }: RestoreCardProps) {
  const { timeZone } = useStore(preferences);
  const { problems, text } = restoreCommand(backup.setup?.url ?? url, choice, timeZone);
  const input = (key: 'time' | 'topic' | 'newName' | 'broker', label: string, placeholder: string) => (
    <Field label={label} problem={key === 'broker' ? undefined : problems[key]}>
      {field => (
        <TextInput
          {...field}
          value={choice[key]}
          placeholder={placeholder}
          onInput={value => onChoose({ [key]: value })}
        />
      )}
    </Field>
  );
  return (
    <Card title="Restore">
      <div class="stack">
        <div class="fields columns">
          {input('time', 'Point in time', 'the newest')}
          {input('topic', 'Only this topic', 'all topics')}
          {input('newName', 'New topic name', 'unchanged')}
          {input('broker', 'Target broker', 'HOST:PORT')}
        </div>
        {(backup.partialRestorePointMs !== null || choice.allowsPartial) && (
          <Check
            label="Allow a partial restore point, in which some partitions are behind"
            isChecked={choice.allowsPartial}
            onCheck={allowsPartial => onChoose({ allowsPartial })}
          />
        )}
        <div>
          {text === undefined ? <p>Correct the fields to get the command.</p> : <Command text={text} />}
        </div>
        {backup.setup === null && url.startsWith('s3:') && (
          <Note tone="warn">
            Add the options of <code>backup.url</code>, such as <code>?endpoint=…</code>, to the URL. This
            page cannot see them.
          </Note>
        )}
        <p class="muted small">
          Run it on a machine that can read the store. It shows its plan and asks; in a script, add{' '}
          <code>--execute</code>. It overwrites nothing. Retention applies to restored records at once, unless
          you add <code>--config retention.ms=-1</code>. A new cluster needs another <code>backup.url</code>.
        </p>
      </div>
    </Card>
  );
}
