import { useState } from 'preact/hooks';
import { GROUP_OFFSETS_TOPIC } from '../../../../model/topic_name.ts';
import type { RestoreRequest, RestoreResult, Trash, TrashItem } from '../../../api/trash.ts';
import { Badge } from '../../components/badge.tsx';
import { Action } from '../../components/button.tsx';
import { ConfirmDialog, FormDialog } from '../../components/dialog.tsx';
import { Check, Field, TextInput } from '../../components/form.tsx';
import { Name } from '../../components/name.tsx';
import { Card } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { counted, formatBytes, formatCount } from '../../format/numbers.ts';
import { formatAgo, formatDuration } from '../../format/times.ts';
import { send } from '../../state/api_client.ts';
import { useResource } from '../../state/resource.ts';
import { linkTo, navigate } from '../../state/route.ts';
import { toast } from '../../state/toasts.ts';

const COLUMNS: readonly Column<TrashItem>[] = [
  {
    key: 'topic',
    title: 'Deleted',
    least: 260,
    cell: ({ kind, missingPartitions, topic }) => (
      <>
        {kind === 'records' && 'Records of '}
        <Name text={topic} />{' '}
        {missingPartitions > 0 && (
          <Badge tone="warn">{counted(missingPartitions, 'partition')} missing</Badge>
        )}
      </>
    ),
  },
  {
    key: 'records',
    title: 'Records',
    width: '110px',
    isNumber: true,
    cell: item => formatCount(item.offsets),
  },
  { key: 'size', title: 'Size', width: '100px', isNumber: true, cell: item => formatBytes(item.sizeBytes) },
  { key: 'when', title: 'When', width: '140px', cell: item => formatAgo(item.deletedMs, Date.now()) },
  {
    key: 'expires',
    title: 'Expires in',
    width: '140px',
    isExtra: true,
    cell: item => formatDuration(Math.max(0, item.expiresMs - Date.now())),
  },
];

/** The deleted topics and records that can be undeleted; nothing if there are none. */
export function TrashCard() {
  const trash = useResource<Trash>('trash', { everyMs: 30_000, on: ['topics'] });
  const [undeleted, setUndeleted] = useState<TrashItem | undefined>(undefined);
  const [purged, setPurged] = useState<TrashItem | undefined>(undefined);
  const items = trash.data?.items ?? [];
  const actions: Column<TrashItem> = {
    key: 'actions',
    title: 'Actions',
    isUntitled: true,
    width: '170px',
    cell: item => (
      <>
        <Action needs="admin" isSmall onClick={() => setUndeleted(item)}>
          Undo
        </Action>{' '}
        <Action needs="admin" isSmall tone="danger" onClick={() => setPurged(item)}>
          Purge
        </Action>
      </>
    ),
  };
  const purge = async ({ id, topic }: TrashItem) => {
    await send('DELETE', `trash/${topic}/${id}`);
    trash.reload();
  };
  return (
    <>
      {items.length > 0 && (
        <Card title="Trash" isFlush>
          <Table label="Trash" columns={[...COLUMNS, actions]} count={items.length} row={at => items[at]} />
        </Card>
      )}
      {undeleted !== undefined && <UndeleteDialog item={undeleted} onClose={() => setUndeleted(undefined)} />}
      {purged !== undefined && (
        <ConfirmDialog
          title={`Purge ${purged.topic}`}
          verb="Erase for good"
          onConfirm={() => purge(purged)}
          onClose={() => setPurged(undefined)}
        >
          <p>Erases {counted(purged.offsets, 'deleted record')} from the trash. This cannot be undone.</p>
        </ConfirmDialog>
      )}
    </>
  );
}

function UndeleteDialog({ item, onClose }: { readonly item: TrashItem; onClose(): void }) {
  const [as, setAs] = useState(item.kind === 'topic' ? item.topic : `${item.topic}-restored`);
  const [allowIncomplete, setAllowIncomplete] = useState(false);
  const undelete = async () => {
    const request: RestoreRequest = { as, allowIncomplete };
    const { partitions, topic } = await send<RestoreResult>(
      'POST',
      `trash/${item.topic}/${item.id}/restore`,
      request,
    );
    const problems = partitions.flatMap(each =>
      each.problem === null ? [] : `Partition ${each.partition}: ${each.problem}.`,
    );
    if (problems.length === 0) toast('good', `Restored ${topic}.`);
    else
      toast(
        'bad',
        `Restored ${topic} with ${counted(problems.length, 'incomplete partition')}. ${problems.slice(0, 3).join(' ')}`,
      );
    if (partitions.some(each => each.abortedTransactions > 0))
      toast('warn', 'Transactions that were still open are aborted.');
    navigate(linkTo(['topics', topic]));
  };
  return (
    <FormDialog
      title={`Restore ${item.topic}`}
      verb="Restore"
      isReady={as !== ''}
      onSubmit={undelete}
      onClose={onClose}
    >
      <p>
        {item.topic === GROUP_OFFSETS_TOPIC
          ? `To give groups their offsets back, run "odradek topic restore ${item.topic}". This only makes an ordinary topic of the records, under another name.`
          : item.kind === 'topic'
            ? 'Brings the topic back with its records, its settings and the offsets of its groups.'
            : 'Copies the deleted records to a new topic, at their offsets. That topic has no retention limit.'}
      </p>
      <Field label="Name of the restored topic">
        {attributes => <TextInput {...attributes} isMono value={as} onInput={setAs} />}
      </Field>
      <Check
        label="Restore what is left if records are missing"
        isChecked={allowIncomplete}
        onCheck={setAllowIncomplete}
      />
    </FormDialog>
  );
}

/** A sentence that says whether a deletion can be undone. */
export function UndoPromise() {
  const { data, problem } = useResource<Trash>('trash');
  if (data === undefined) return <>{problem !== undefined && 'This may be final.'}</>;
  if (data.retentionMs === 0) return <>This cannot be undone.</>;
  return <>You can undo this in the trash, below the topics, for up to {formatDuration(data.retentionMs)}.</>;
}
