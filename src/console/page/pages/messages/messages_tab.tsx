import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Message } from '../../../api/messages.ts';
import type { TopicDetails } from '../../../api/topics.ts';
import { Action, Button } from '../../components/button.tsx';
import { ProgressBar } from '../../components/progress_bar.tsx';
import { Card, Empty, Note } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { counted, formatBytes, groupDigits } from '../../format/numbers.ts';
import { formatTime } from '../../format/times.ts';
import { preferences } from '../../state/preferences.ts';
import { replaceQuery, route } from '../../state/route.ts';
import { useStore } from '../../state/store.ts';
import { ExportButtons } from './export_buttons.tsx';
import { MessageDialog } from './message_dialog.tsx';
import {
  EMPTY_FORM,
  hasFilter,
  MAX_LIMIT,
  type MessageForm,
  type Search,
  searchOfForm,
} from './message_form.ts';
import { PayloadLine } from './payload_view.tsx';
import { ProduceDialog, type ProduceStart } from './produce_dialog.tsx';
import { QueryForm } from './query_form.tsx';
import { useOpenMessage } from './use_open_message.ts';
import { type Scanner, useScan } from './use_scan.ts';

/** Form fields that are part of the address, so that users can share a search. */
const KEPT = [
  'place',
  'at',
  'partition',
  'limit',
  'key',
  'keyFilter',
  'valueFilter',
  'headerFilter',
  'jsonFilter',
] as const;

export function MessagesTab({ topic }: { topic: TopicDetails }) {
  const { timeZone } = useStore(preferences);
  const [form, setForm] = useState<MessageForm>(formOfAddress);
  const [asked, setAsked] = useState<Asked>({ form, query: {}, aim: { wanted: 0, keepsLast: true } });
  const [producing, setProducing] = useState<ProduceStart | undefined>(undefined);
  const scanner = useScan(topic.name);
  const isNewestFirst = asked.aim.keepsLast || scanner.state === 'live';
  const { messages } = scanner;
  const shown = useMemo(
    () => (isNewestFirst ? [...messages].reverse() : messages),
    [messages, isNewestFirst],
  );

  const search = () => {
    const found = searchOfForm(form, { partitions: topic.partitions, timeZone });
    setAsked({ ...found, form });
    replaceQuery(
      Object.fromEntries(KEPT.map(name => [name, form[name] === EMPTY_FORM[name] ? undefined : form[name]])),
    );
    scanner.search(found);
  };
  const follow = () => {
    const found = searchOfForm({ ...form, place: 'newest' }, { partitions: topic.partitions, timeZone });
    // An export then uses the same query.
    setAsked({ ...found, form });
    scanner.follow(found.query);
  };
  const more = moreOf(scanner, asked, () => {
    const limit = String(Math.min(MAX_LIMIT, 2 * asked.aim.wanted));
    const found = searchOfForm({ ...asked.form, limit }, { partitions: topic.partitions, timeZone });
    setAsked({ ...found, form: asked.form });
    scanner.search(found, { keepsShown: true });
  });
  const { open, setOpen, steps } = useOpenMessage(shown, { more, isReading: scanner.state === 'scanning' });
  const undecoded = messages.find(({ value }) => value?.problem !== undefined)?.value?.problem;
  useEffect(search, [topic.name]);
  const produced = () => {
    if (scanner.state !== 'live') search();
  };
  return (
    <div class="stack">
      <QueryForm
        form={form}
        partitions={topic.partitions}
        timeZone={timeZone}
        state={scanner.state}
        onChange={change => setForm(before => ({ ...before, ...change }))}
        onSearch={search}
        onFollow={follow}
        onStop={scanner.stop}
      />
      <div class="row">
        <Progress scanner={scanner} />
        <span class="row" style={{ marginLeft: 'auto' }}>
          <ExportButtons topic={topic.name} query={asked.query} />
          <Action needs="operator" icon="plus" onClick={() => setProducing({})}>
            Produce
          </Action>
        </span>
      </div>
      {scanner.problem !== undefined && <Note tone="bad">{scanner.problem}</Note>}
      {undecoded !== undefined && <Note tone="warn">Some values could not be decoded. {undecoded}</Note>}
      <Card isFlush>
        <Results
          scanner={scanner}
          messages={shown}
          more={more}
          isFiltered={hasFilter(form)}
          onOpen={setOpen}
        />
      </Card>
      {open !== undefined && (
        <MessageDialog
          topic={topic.name}
          message={open}
          query={asked.query}
          steps={steps}
          onProduceAgain={setProducing}
          onClose={() => setOpen(undefined)}
        />
      )}
      {producing !== undefined && (
        <ProduceDialog
          topic={topic.name}
          partitions={topic.partitions}
          start={producing}
          onProduced={produced}
          onClose={() => setProducing(undefined)}
        />
      )}
    </div>
  );
}

/** A search, with the form that it comes from. */
interface Asked extends Search {
  readonly form: MessageForm;
}

/**
 * Shows more records than now; undefined if there are none. A search for the newest records has no place to continue
 * from, and is repeated for more of them.
 */
function moreOf(scanner: Scanner, { aim }: Asked, repeat: () => void): (() => void) | undefined {
  const { messages, scan, state } = scanner;
  if (state !== 'idle' || scan === undefined) return undefined;
  if (scan.cursor !== null) return scanner.more;
  const hasOlder = aim.keepsLast && messages.length >= aim.wanted;
  return hasOlder && aim.wanted < MAX_LIMIT ? repeat : undefined;
}

function formOfAddress(): MessageForm {
  const given = KEPT.map(name => [name, route.value.query.get(name)] as const).filter(
    ([, value]) => value !== null,
  );
  return { ...EMPTY_FORM, ...Object.fromEntries(given) };
}

function Progress({ scanner }: { scanner: Scanner }) {
  const { state, messages, scan, scannedRecords, droppedRecords } = scanner;
  const found = counted(messages.length, 'record');
  if (state === 'live') {
    return (
      <span role="status">
        <strong>Live.</strong> {found}
        {droppedRecords > 0 && `; ${counted(droppedRecords, 'more record')} arrived too fast to be shown`}
      </span>
    );
  }
  if (scan === undefined) return <span role="status">{state === 'scanning' ? 'Reading…' : ''}</span>;
  const remaining = Number(scan.remainingRecords);
  const part = scannedRecords / Math.max(1, scannedRecords + remaining);
  return (
    <span role="status" class="row">
      <span>
        {found} found, {groupDigits(String(scannedRecords))} read
        {remaining > 0 && <span class="muted">, {groupDigits(scan.remainingRecords)} remaining</span>}
      </span>
      {state === 'scanning' && <ProgressBar done={part} total={1} width="160px" />}
    </span>
  );
}

interface ResultsProps {
  readonly scanner: Scanner;
  /** The records in the order of the rows. */
  readonly messages: readonly Message[];
  readonly more: (() => void) | undefined;
  readonly isFiltered: boolean;
  onOpen(message: Message): void;
}

function Results({ scanner, messages, more, isFiltered, onOpen }: ResultsProps) {
  const { timeZone } = useStore(preferences);
  if (messages.length === 0) return <NoMessages scanner={scanner} isFiltered={isFiltered} />;
  return (
    <>
      <Table
        label="Records"
        columns={columnsFor(timeZone)}
        count={messages.length}
        row={at => messages[at]}
        onOpen={onOpen}
      />
      {more !== undefined && (
        <p class="table-note">
          <Button isSmall onClick={more}>
            Show more
          </Button>
        </p>
      )}
    </>
  );
}

function NoMessages({ scanner, isFiltered }: { scanner: Scanner; isFiltered: boolean }) {
  const { state, problem } = scanner;
  if (problem !== undefined) return <Empty title="No records were read" />;
  if (state === 'live') {
    return (
      <Empty title="Waiting for the next record">
        <p>New records appear here as they are produced.</p>
      </Empty>
    );
  }
  if (state === 'scanning') return <p class="loading">Reading…</p>;
  return isFiltered ? (
    <Empty title="No record matches">
      <p>Change the filters, or start at an earlier record.</p>
    </Empty>
  ) : (
    <Empty title="There are no records here">
      <p>Produce one with the button above, or choose Live to wait for new records.</p>
    </Empty>
  );
}

function columnsFor(timeZone: 'local' | 'utc'): readonly Column<Message>[] {
  return [
    {
      key: 'offset',
      title: 'Offset and time',
      width: timeZone === 'utc' ? '226px' : '198px',
      cell: ({ offset, timestampMs }) => (
        <>
          <code>{offset}</code>
          <div class="muted small">{formatTime(timestampMs, { timeZone, hasMilliseconds: true })}</div>
        </>
      ),
    },
    {
      key: 'partition',
      title: 'Partition',
      width: '92px',
      isNumber: true,
      cell: ({ partition }) => partition,
    },
    { key: 'key', title: 'Key', least: 110, cell: ({ key }) => <PayloadLine payload={key} /> },
    {
      key: 'value',
      title: 'Value',
      least: 300,
      cell: ({ value }) =>
        value === null ? <span class="muted">null (tombstone)</span> : <PayloadLine payload={value} />,
    },
    {
      key: 'size',
      title: 'Size',
      width: '92px',
      isNumber: true,
      isWide: true,
      cell: each => formatBytes(each.sizeBytes),
    },
  ];
}
