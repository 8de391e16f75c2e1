import { useState } from 'preact/hooks';
import { GROUP_OFFSETS_TOPIC } from '../../../../model/topic_name.ts';
import type {
  AddPartitionsRequest,
  TopicDetails,
  TrimPreview,
  TrimRequest,
  TrimResult,
} from '../../../api/topics.ts';
import { ConfirmDialog, FormDialog } from '../../components/dialog.tsx';
import { Field, Select, TextInput } from '../../components/form.tsx';
import { MissWarnings } from '../../components/miss_warnings.tsx';
import { Note } from '../../components/states.tsx';
import { counted } from '../../format/numbers.ts';
import { parseTime } from '../../format/times.ts';
import { send } from '../../state/api_client.ts';
import { preferences } from '../../state/preferences.ts';
import { usePreview } from '../../state/preview.ts';
import { linkTo, navigate } from '../../state/route.ts';
import { toast } from '../../state/toasts.ts';
import { UndoPromise } from './trash_card.tsx';

export type TopicAction = 'add partitions' | 'trim' | 'delete';

interface TopicActionProps {
  readonly topic: TopicDetails;
  onDone(): void;
  onClose(): void;
}

export function TopicActionDialog({ action, ...props }: TopicActionProps & { readonly action: TopicAction }) {
  switch (action) {
    case 'add partitions':
      return <AddPartitionsDialog {...props} />;
    case 'trim':
      return <TrimDialog {...props} />;
    case 'delete':
      return <DeleteDialog {...props} />;
  }
}

function AddPartitionsDialog({ topic, onDone, onClose }: TopicActionProps) {
  const [count, setCount] = useState(String(topic.partitions + 1));
  const wanted = Number(count);
  const isMore = Number.isInteger(wanted) && wanted > topic.partitions;
  const add = async () => {
    const request: AddPartitionsRequest = { count: wanted };
    await send('POST', `topics/${encodeURIComponent(topic.name)}/partitions`, request);
    toast('good', `${topic.name} now has ${counted(wanted, 'partition')}.`);
    onDone();
  };
  return (
    <FormDialog
      title={`Add partitions to ${topic.name}`}
      verb="Add"
      isReady={isMore}
      onSubmit={add}
      onClose={onClose}
    >
      <Field
        label="New number of partitions"
        problem={
          isMore
            ? undefined
            : `The topic has ${counted(topic.partitions, 'partition')}: partitions can be added, but not removed.`
        }
      >
        {attributes => <TextInput {...attributes} isNumber value={count} onInput={setCount} />}
      </Field>
      <Note tone="warn">
        New records of a key may go to another partition than its earlier ones, so their order is no longer
        guaranteed.
      </Note>
    </FormDialog>
  );
}

function TrimDialog({ topic, onDone, onClose }: TopicActionProps) {
  const [kind, setKind] = useState<'time' | 'offset' | 'end'>('time');
  const [place, setPlace] = useState('');
  const [partition, setPartition] = useState('all');
  const before = trimPlace(kind, place);
  const path = `topics/${encodeURIComponent(topic.name)}/trim`;
  const request: TrimRequest | undefined = before && {
    before,
    ...(partition !== 'all' && { partitions: [Number(partition)] }),
  };
  const { preview, problem } = usePreview<TrimPreview>(`${path}/preview`, request);
  const trim = async () => {
    const { partitions } = await send<TrimResult>('POST', path, request);
    const failures = partitions.filter(({ error }) => error !== null);
    if (failures.length > 0) {
      throw new Error(failures.map(each => `Partition ${each.partition}: ${each.error}`).join(' '));
    }
    toast('good', `Deleted records of ${topic.name} in ${counted(partitions.length, 'partition')}.`);
    onDone();
  };
  return (
    <FormDialog
      title={`Delete records of ${topic.name}`}
      verb="Delete these records"
      tone="danger primary"
      isReady={before !== undefined}
      onSubmit={trim}
      onClose={onClose}
    >
      <p>
        Deletes all records before a time or an offset.{' '}
        {topic.name.endsWith('-repartition') ? 'This is final.' : <UndoPromise />}
      </p>
      <div class="fields columns">
        <Field label="Partition">
          {attributes => (
            <Select
              {...attributes}
              value={partition}
              choices={[
                ['all', 'all'],
                ...topic.partitionDetails.map(
                  each => [String(each.partition), String(each.partition)] as const,
                ),
              ]}
              onChoose={setPartition}
            />
          )}
        </Field>
        <Field label="Keep records">
          {attributes => (
            <Select
              {...attributes}
              value={kind}
              choices={[
                ['time', 'from a time on'],
                ['offset', 'from an offset on'],
                ['end', 'none: delete all'],
              ]}
              onChoose={chosen => setKind(chosen as typeof kind)}
            />
          )}
        </Field>
      </div>
      {kind !== 'end' && (
        <Field
          label={kind === 'time' ? 'Time' : 'Offset'}
          hint={
            kind === 'time'
              ? `2026-11-30 12:00, ${preferences.value.timeZone === 'utc' ? 'in UTC' : 'in your time zone'}`
              : undefined
          }
          problem={
            place !== '' && before === undefined
              ? kind === 'time'
                ? 'Write a time, such as 2026-11-30 12:00.'
                : 'Write a whole number.'
              : undefined
          }
        >
          {attributes => <TextInput {...attributes} isMono value={place} onInput={setPlace} />}
        </Field>
      )}
      <MissWarnings misses={problem === undefined ? preview?.misses : null} />
    </FormDialog>
  );
}

function trimPlace(kind: 'time' | 'offset' | 'end', place: string): TrimRequest['before'] | undefined {
  if (kind === 'end') return 'end';
  if (kind === 'offset') return /^\d+$/.test(place.trim()) ? { offset: place.trim() } : undefined;
  const timeMs = parseTime(place, preferences.value.timeZone);
  return timeMs === undefined ? undefined : { timeMs };
}

const internalWarning = (name: string): string =>
  name === GROUP_OFFSETS_TOPIC
    ? `All groups lose their offsets. While the trash has the topic, "odradek topic restore ${name}" gives them back.`
    : 'This is final.';

function DeleteDialog({ topic, onClose }: TopicActionProps) {
  const remove = async () => {
    await send('DELETE', `topics/${encodeURIComponent(topic.name)}`);
    toast('good', `Deleted the topic ${topic.name}.`);
    navigate(linkTo(['topics']));
  };
  return (
    <ConfirmDialog
      title={`Delete ${topic.name}`}
      verb="Delete the topic"
      typed={topic.name}
      onConfirm={remove}
      onClose={onClose}
    >
      <p>
        Deletes the topic with {counted(topic.partitions, 'partition')} and all records.{' '}
        {topic.isInternal ? internalWarning(topic.name) : <UndoPromise />}
        {topic.groups.length > 0 &&
          ` Groups with offsets in it: ${topic.groups.slice(0, 5).join(', ')}${topic.groups.length > 5 ? ', …' : ''}.`}
      </p>
    </ConfirmDialog>
  );
}
