import { useState } from 'preact/hooks';
import type { Broker } from '../../../api/cluster.ts';
import type { Moves, MovesRequest, PartitionMove } from '../../../api/moves.ts';
import type { TopicDetails } from '../../../api/topics.ts';
import { FormDialog } from '../../components/dialog.tsx';
import { Check, Field, Select, TextInput } from '../../components/form.tsx';
import { Note } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { counted, formatBytes } from '../../format/numbers.ts';
import { send } from '../../state/api_client.ts';
import { live } from '../../state/live.ts';
import { usePreview } from '../../state/preview.ts';
import { useStore } from '../../state/store.ts';
import { toast } from '../../state/toasts.ts';

interface MoveDialogProps {
  readonly topic: TopicDetails;
  onDone(): void;
  onClose(): void;
}

/** Moves replicas to chosen brokers after a preview of each partition. */
export function MoveDialog({ topic, onDone, onClose }: MoveDialogProps) {
  const brokers = useStore(live).cluster?.brokers ?? [];
  const [choices, setChoices] = useState<ReadonlyMap<number, boolean>>(new Map());
  const isChosen = ({ id, isFenced }: Broker) => choices.get(id) ?? !isFenced;
  const [partition, setPartition] = useState('all');
  const [replicas, setReplicas] = useState(String(topic.replicationFactor));
  const chosen = brokers.filter(isChosen).map(({ id }) => id);
  const factor = /^\d{1,3}$/.test(replicas) ? Number(replicas) : 0;
  const problem =
    factor < 1 || factor > chosen.length
      ? `Write a number from 1 to ${chosen.length}, the number of chosen brokers.`
      : undefined;
  const request: MovesRequest | undefined =
    problem === undefined
      ? {
          brokers: chosen,
          replicationFactor: factor,
          ...(partition !== 'all' && { partitions: [Number(partition)] }),
        }
      : undefined;
  const path = `topics/${encodeURIComponent(topic.name)}/moves`;
  const { preview, problem: refusal } = usePreview<Moves>(path, request);
  const move = async () => {
    const { partitions } = await send<Moves>('POST', path, { ...request, execute: true });
    onDone();
    const failures = partitions.flatMap(({ error }) => error ?? []);
    if (failures.length > 0) throw new Error(failures.join(' '));
    toast('good', `Replicas of ${counted(partitions.length, 'partition')} of ${topic.name} are moving.`);
  };
  return (
    <FormDialog
      title={`Reassign partitions of ${topic.name}`}
      verb="Move the replicas"
      isWide
      isReady={preview !== undefined && preview.partitions.length > 0}
      onSubmit={move}
      onClose={onClose}
    >
      <fieldset class="field">
        <legend class="label">To the brokers</legend>
        <div class="row">
          {brokers.map(broker => (
            <Check
              key={broker.id}
              label={nameOf(broker)}
              isChecked={isChosen(broker)}
              onCheck={isChecked => setChoices(new Map([...choices, [broker.id, isChecked]]))}
            />
          ))}
        </div>
      </fieldset>
      <div class="fields columns">
        <Field label="Partition">
          {attributes => (
            <Select
              {...attributes}
              value={partition}
              choices={[
                ['all', 'all'],
                ...topic.partitionDetails.map(each => [`${each.partition}`, `${each.partition}`] as const),
              ]}
              onChoose={setPartition}
            />
          )}
        </Field>
        <Field label="Replicas of each partition" problem={problem}>
          {attributes => <TextInput {...attributes} isNumber value={replicas} onInput={setReplicas} />}
        </Field>
      </div>
      {refusal !== undefined && <Note tone="bad">{refusal}</Note>}
      {preview !== undefined && <Preview moves={preview.partitions} />}
    </FormDialog>
  );
}

function nameOf({ id, isFenced, machine, rack }: Broker): string {
  const place = `${rack === null ? '' : ` in ${rack}`}${machine === null ? '' : ` on ${machine}`}`;
  return `broker ${id}${place}${isFenced ? ' (not alive)' : ''}`;
}

const COLUMNS: readonly Column<PartitionMove>[] = [
  { key: 'partition', title: 'Partition', width: '100px', isNumber: true, cell: each => each.partition },
  { key: 'before', title: 'Replicas now', cell: ({ before }) => before.join(', ') },
  { key: 'after', title: 'Then', cell: ({ replicas }) => replicas.join(', ') },
  { key: 'bytes', title: 'To copy', width: '110px', isNumber: true, cell: ({ bytes }) => formatBytes(bytes) },
];

function Preview({ moves }: { moves: readonly PartitionMove[] }) {
  if (moves.length === 0) return <p class="muted">The replicas are on these brokers already.</p>;
  const bytes = moves.reduce((sum, each) => sum + Number(each.bytes ?? 0), 0);
  return (
    <section aria-label="Preview">
      <p>
        Moves replicas of {counted(moves.length, 'partition')} and copies {formatBytes(bytes)} between
        brokers. Clients keep working. The old replicas are deleted when the new ones are in sync.
      </p>
      <Table label="Preview" columns={COLUMNS} count={moves.length} row={at => moves[at]} />
    </section>
  );
}
