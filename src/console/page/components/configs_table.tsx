import { useState } from 'preact/hooks';
import type { ConfigEntry, Configs, ConfigsChange } from '../../api/common.ts';
import { send } from '../state/api_client.ts';
import type { Resource } from '../state/resource.ts';
import { useWhyNot } from '../state/session.ts';
import { toast } from '../state/toasts.ts';
import { Badge } from './badge.tsx';
import { Button } from './button.tsx';
import { DeletionWarning } from './deletion_warning.tsx';
import { Dialog, FormDialog } from './dialog.tsx';
import { Check, Field, Select, TextInput } from './form.tsx';
import { Name } from './name.tsx';
import { Card, Empty, Loaded } from './states.tsx';
import { type Column, Table } from './table.tsx';

interface ConfigsTableProps {
  /** The resource that the settings belong to: `topic orders`. */
  readonly what: string;
  /** The API path for changes. */
  readonly path: string;
  readonly configs: Resource<Configs>;
  /** Settings from this source can be reset here. */
  readonly ownSource: ConfigEntry['source'];
}

/** All settings of a resource, with their sources. A row opens a dialog to read and change the setting. */
export function ConfigsTable({ what, path, configs, ownSource }: ConfigsTableProps) {
  const [filter, setFilter] = useState('');
  const [isChangedOnly, setChangedOnly] = useState(false);
  const [open, setOpen] = useState<ConfigEntry | undefined>(undefined);
  return (
    <Loaded of={configs} what={`the settings of ${what}`}>
      {data => {
        const shown = data.configs.filter(entry => isShown(entry, filter, isChangedOnly));
        return (
          <>
            <div class="toolbar">
              <div class="grow">
                <TextInput
                  type="search"
                  label="Filter settings"
                  placeholder="Filter by name or description ( / )"
                  isFilter
                  value={filter}
                  onInput={setFilter}
                />
              </div>
              <Check label="Hide defaults" isChecked={isChangedOnly} onCheck={setChangedOnly} />
            </div>
            <Card isFlush>
              {shown.length === 0 ? (
                <Empty title="No setting matches">
                  <p>Change the filter, or show the defaults.</p>
                </Empty>
              ) : (
                <Table
                  label={`Settings of ${what}`}
                  columns={COLUMNS}
                  count={shown.length}
                  row={at => shown[at]}
                  onOpen={entry => setOpen(entry)}
                />
              )}
            </Card>
            {open !== undefined && (
              <ConfigDialog
                what={what}
                path={path}
                entry={open}
                isOwn={open.source === ownSource}
                onClose={() => setOpen(undefined)}
                onChanged={configs.reload}
              />
            )}
          </>
        );
      }}
    </Loaded>
  );
}

function isShown(
  { name, source, documentation }: ConfigEntry,
  filter: string,
  isChangedOnly: boolean,
): boolean {
  if (isChangedOnly && source === 'default') return false;
  const wanted = filter.trim().toLowerCase();
  return name.includes(wanted) || (wanted.length > 2 && (documentation ?? '').toLowerCase().includes(wanted));
}

const COLUMNS: readonly Column<ConfigEntry>[] = [
  {
    key: 'name',
    title: 'Setting',
    least: 330,
    cell: ({ documentation, name }) => (
      <>
        <code>
          <Name text={name} />
        </code>
        {documentation !== null && <div class="muted small">{documentation}</div>}
      </>
    ),
  },
  {
    key: 'value',
    title: 'Value',
    cell: entry => <span class="setting-value">{shownValue(entry)}</span>,
  },
  { key: 'source', title: 'Source', width: '232px', cell: entry => <SourceBadge entry={entry} /> },
];

function shownValue({ value, isSensitive }: ConfigEntry) {
  if (isSensitive) return <span class="muted">hidden</span>;
  if (value === null) return <span class="muted">not set</span>;
  if (value === '') return <span class="muted">empty</span>;
  return value;
}

function SourceBadge({ entry }: { entry: ConfigEntry }) {
  const { source, isReadOnly } = entry;
  return (
    <>
      <Badge isPlain tone={source === 'default' ? undefined : 'accent'}>
        {source}
      </Badge>{' '}
      {isReadOnly && <Badge isPlain>read-only</Badge>}
    </>
  );
}

interface ConfigDialogProps {
  readonly what: string;
  readonly path: string;
  readonly entry: ConfigEntry;
  readonly isOwn: boolean;
  onClose(): void;
  onChanged(): void;
}

function ConfigDialog({ what, path, entry, isOwn, onClose, onChanged }: ConfigDialogProps) {
  const [value, setValue] = useState(entry.value ?? '');
  const refusal = useWhyNot('admin');
  const change = async (request: ConfigsChange, done: string) => {
    await send<Configs>('PATCH', path, request);
    toast('good', done);
    onChanged();
  };
  if (entry.isReadOnly || refusal !== undefined) {
    return (
      <Dialog title={entry.name} onClose={onClose}>
        <ConfigFacts entry={entry} />
        <p>
          {entry.isReadOnly
            ? 'This setting is read-only while the broker runs. Change it in server.properties, and restart the broker.'
            : refusal}
        </p>
      </Dialog>
    );
  }
  const mayDelete = /retention|cleanup/.test(entry.name);
  const unset = async () => {
    await change({ unset: [entry.name] }, `Reset ${entry.name} of ${what}.`);
    onClose();
  };
  return (
    <FormDialog
      title={entry.name}
      verb="Set"
      isReady={value !== (entry.value ?? '') || entry.isSensitive}
      more={isOwn && <UnsetButton onUnset={unset} />}
      onSubmit={() =>
        change(
          { set: { [entry.name]: value } },
          `Set ${entry.name} of ${what}${entry.isSensitive ? '' : ` to ${value}`}.`,
        )
      }
      onClose={onClose}
    >
      <ConfigFacts entry={entry} />
      <Field label={`Value for ${what}`} hint={`Type: ${entry.type}`}>
        {attributes =>
          entry.type === 'boolean' ? (
            <Select
              {...attributes}
              value={value}
              choices={[
                ['true', 'true'],
                ['false', 'false'],
              ]}
              onChoose={setValue}
            />
          ) : (
            <TextInput
              {...attributes}
              type={entry.isSensitive ? 'password' : 'text'}
              isMono
              value={value}
              onInput={setValue}
            />
          )
        }
      </Field>
      {mayDelete && value !== entry.value && (
        <DeletionWarning path={path} change={{ set: { [entry.name]: value } }} subject="This value" />
      )}
      {mayDelete && isOwn && (
        <DeletionWarning path={path} change={{ unset: [entry.name] }} subject="A reset" />
      )}
    </FormDialog>
  );
}

function UnsetButton({ onUnset }: { onUnset(): Promise<void> }) {
  const unset = () => void onUnset().catch((error: Error) => toast('bad', error.message));
  return <Button onClick={unset}>Reset</Button>;
}

function ConfigFacts({ entry }: { entry: ConfigEntry }) {
  return (
    <>
      {entry.documentation !== null && <p>{entry.documentation}</p>}
      <dl class="facts">
        <dt>Current value</dt>
        <dd>
          <code>{shownValue(entry)}</code> <span class="muted">from {entry.source}</span>
        </dd>
        {entry.synonyms.length > 0 && (
          <>
            <dt>Precedence</dt>
            <dd>
              <ol class="plain">
                {entry.synonyms.map(({ name, value, source }) => (
                  <li key={`${source} ${name}`}>
                    <code>
                      {name}={value ?? 'hidden'}
                    </code>{' '}
                    <span class="muted">{source}</span>
                  </li>
                ))}
              </ol>
            </dd>
          </>
        )}
      </dl>
    </>
  );
}
