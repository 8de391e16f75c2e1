import { useEffect, useState } from 'preact/hooks';
import type { Message, MessageQuery, Payload, Produced, ReproduceRequest } from '../../../api/messages.ts';
import { Action, Button, CopyButton, Segments } from '../../components/button.tsx';
import { Dialog, FormDialog } from '../../components/dialog.tsx';
import { Field, TextInput } from '../../components/form.tsx';
import { Loaded } from '../../components/states.tsx';
import { formatBytes } from '../../format/numbers.ts';
import { formatTime } from '../../format/times.ts';
import { apiUrl, get, problemOf, send } from '../../state/api_client.ts';
import { preferences } from '../../state/preferences.ts';
import { useResource } from '../../state/resource.ts';
import { useStore } from '../../state/store.ts';
import { toast } from '../../state/toasts.ts';
import { PayloadView } from './payload_view.tsx';
import type { ProduceStart } from './produce_dialog.tsx';

type View = 'auto' | 'json' | 'text' | 'hex' | 'base64';

const VIEWS: readonly { readonly value: View; readonly text: string }[] = [
  { value: 'auto', text: 'Automatic' },
  { value: 'json', text: 'JSON' },
  { value: 'text', text: 'Text' },
  { value: 'hex', text: 'Hex' },
  { value: 'base64', text: 'Base64' },
];

interface MessageDialogProps {
  readonly topic: string;
  readonly message: Message;
  /** The search that found the record. It has the schema for Avro and Protobuf values. */
  readonly query: MessageQuery;
  /** The places of the record and of its neighbours in the list. */
  readonly steps: MessageSteps;
  onProduceAgain(start: ProduceStart): void;
  onClose(): void;
}

export interface MessageSteps {
  /** `3 of 50` */
  readonly place: string;
  /** Opens the record before this one in the list; undefined if there is none. */
  readonly previous: (() => void) | undefined;
  readonly next: (() => void) | undefined;
}

/** A complete record. Users choose the format of its key and value, and go on to the next one. */
export function MessageDialog(props: MessageDialogProps) {
  const { topic, message, query, steps, onProduceAgain, onClose } = props;
  const { timeZone } = useStore(preferences);
  const [view, setView] = useState<View>('auto');
  const [isCopying, setCopying] = useState(false);
  const { partition, offset } = message;
  const path = pathOf(topic, message);
  const { keyForm = 'auto', valueForm = 'auto', valueSchema } = query;
  const forms = view === 'auto' ? { keyForm, valueForm } : { keyForm: view, valueForm: view };
  // The record in the table may be truncated.
  const whole = useResource<Message>(path, {
    query: forms,
    ...(view === 'auto' && valueSchema !== undefined && { body: { ...forms, valueSchema } }),
  });
  const shown = { ...whole, data: whole.data ?? (view === 'auto' ? message : undefined) };
  useStepKeys(isCopying ? undefined : steps);

  const again = async () => {
    try {
      onProduceAgain(await startFrom(path, message));
      onClose();
    } catch (error) {
      toast('bad', `Could not read the whole record: ${problemOf(error)}`);
    }
  };
  return (
    <>
      <Dialog
        title={`${topic}-${partition} at offset ${offset}`}
        isWide
        onClose={onClose}
        foot={
          <>
            <span class="row" style={{ marginRight: 'auto' }}>
              <Button
                isDisabled={steps.previous === undefined}
                title="← or k"
                onClick={() => steps.previous?.()}
              >
                Previous
              </Button>
              <Button isDisabled={steps.next === undefined} title="→ or j" onClick={() => steps.next?.()}>
                Next
              </Button>
              <span class="muted small" role="status">
                {steps.place}
              </span>
            </span>
            <Action needs="operator" onClick={() => setCopying(true)}>
              Copy to a topic
            </Action>
            <Action needs="operator" tone="primary" onClick={() => void again()}>
              Produce again
            </Action>
          </>
        }
      >
        <dl class="facts">
          <dt>Time</dt>
          <dd>
            {formatTime(message.timestampMs, { timeZone, hasMilliseconds: true })}{' '}
            <span class="muted">set by the {message.timestampType === 'create' ? 'producer' : 'broker'}</span>
          </dd>
          <dt>Size</dt>
          <dd>
            {formatBytes(message.sizeBytes)} <span class="muted">leader epoch {message.leaderEpoch}</span>
          </dd>
        </dl>
        <Segments label="Show as" value={view} choices={VIEWS} onChoose={chosen => setView(chosen)} />
        <Loaded of={shown} what="the record">
          {record => <MessageParts topic={topic} message={record} />}
        </Loaded>
      </Dialog>
      {isCopying && <CopyDialog topic={topic} message={message} onClose={() => setCopying(false)} />}
    </>
  );
}

/** The arrow keys and, as in other tools, j and k open the neighbours. */
function useStepKeys(steps: MessageSteps | undefined): void {
  useEffect(() => {
    if (steps === undefined) return;
    const onKey = (event: KeyboardEvent) => {
      if (event.ctrlKey || event.metaKey || event.altKey || event.shiftKey) return;
      const isArrow = event.key === 'ArrowLeft' || event.key === 'ArrowRight';
      if (isArrow && scrollsSideways(event.target)) return;
      const isNext = event.key === 'ArrowRight' || event.key === 'j';
      if (!isNext && event.key !== 'ArrowLeft' && event.key !== 'k') return;
      event.preventDefault();
      (isNext ? steps.next : steps.previous)?.();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  });
}

function scrollsSideways(target: EventTarget | null): boolean {
  return target instanceof HTMLElement && target.scrollWidth > target.clientWidth;
}

function pathOf(topic: string, { partition, offset }: Message): string {
  return `topics/${encodeURIComponent(topic)}/messages/${partition}/${offset}`;
}

/** The key, value and headers of a record. */
export function MessageParts({ topic, message }: { topic: string; message: Message }) {
  const path = pathOf(topic, message);
  return (
    <>
      <Part name="Key" payload={message.key} download={apiUrl(`${path}/key`)} none="none" />
      <Part
        name="Value"
        payload={message.value}
        download={apiUrl(`${path}/value`)}
        none="null: a tombstone, which makes compaction delete earlier records with this key"
      />
      <Headers message={message} />
    </>
  );
}

interface PartProps {
  readonly name: string;
  readonly payload: Payload | null;
  readonly download: string;
  /** The text for a null payload. */
  readonly none: string;
}

function Part({ name, payload, download, none }: PartProps) {
  return (
    <section aria-label={name}>
      <div class="row">
        <h3>{name}</h3>
        {payload !== null && (
          <>
            <span class="muted small">
              {payload.form}, {payload.schema !== undefined && `schema ${payload.schema}, `}
              {formatBytes(payload.sizeBytes)}
            </span>
            <CopyButton text={payload.text} what={`the ${name.toLowerCase()}`} />
            <a class="small" href={download} download>
              Download the bytes
            </a>
          </>
        )}
      </div>
      {payload === null ? <p class="muted">{none}</p> : <PayloadView payload={payload} label={name} />}
    </section>
  );
}

function Headers({ message }: { message: Message }) {
  if (message.headers.length === 0) return null;
  return (
    <section aria-label="Headers">
      <h3>Headers</h3>
      <dl class="facts">
        {message.headers.map(({ name, value }, at) => (
          <HeaderLine key={at} name={name} value={value} />
        ))}
      </dl>
    </section>
  );
}

function HeaderLine({ name, value }: { name: string; value: Payload | null }) {
  return (
    <>
      <dt>
        <code>{name}</code>
      </dt>
      <dd>{value === null ? <span class="muted">null</span> : <code>{value.text}</code>}</dd>
    </>
  );
}

/** Copies the record into the dialog that produces records. Binary payloads and those with a schema become hex. */
async function startFrom(path: string, message: Message): Promise<ProduceStart> {
  const shown = await get<Message>(path);
  const form = (payload: Payload | null) => (payload?.schema === undefined ? 'auto' : 'hex');
  const forms = { keyForm: form(shown.key), valueForm: form(shown.value) };
  const whole = Object.values(forms).includes('hex') ? await get<Message>(path, forms) : shown;
  if (whole.value?.isCut === true || whole.key?.isCut === true) {
    throw new Error('it is too large to edit here. Copy it to a topic instead, which keeps its bytes.');
  }
  const isBinary = (payload: Payload | null) => payload?.form === 'hex';
  const headers = whole.headers
    .filter(({ value }) => value !== null)
    .map(({ name, value }) => `${name}: ${value!.text}`);
  return {
    partition: String(message.partition),
    key: whole.key?.text ?? '',
    keyEncoding: whole.key === null ? 'none' : isBinary(whole.key) ? 'hex' : 'text',
    value: whole.value?.text ?? '',
    valueEncoding: whole.value === null ? 'none' : isBinary(whole.value) ? 'hex' : 'text',
    headers: headers.join('\n'),
  };
}

function CopyDialog({ topic, message, onClose }: { topic: string; message: Message; onClose(): void }) {
  const [toTopic, setToTopic] = useState(topic);
  const copy = async () => {
    const request: ReproduceRequest = { partition: message.partition, offset: message.offset, toTopic };
    const path = `topics/${encodeURIComponent(topic)}/messages/reproduce`;
    const produced = await send<Produced>('POST', path, request);
    toast('good', `Copied to ${produced.topic}-${produced.partition} at offset ${produced.offset}.`);
  };
  return (
    <FormDialog
      title="Copy the record"
      verb="Copy"
      isReady={toTopic !== ''}
      onSubmit={copy}
      onClose={onClose}
    >
      <p>Produces a record with the same key, value and headers. The key determines the partition.</p>
      <Field label="To the topic">
        {attributes => <TextInput {...attributes} isMono value={toTopic} onInput={setToTopic} />}
      </Field>
    </FormDialog>
  );
}
