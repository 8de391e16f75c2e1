import type { Sink } from '../../../api/alerts.ts';
import { Badge } from '../../components/badge.tsx';
import { Card, Empty } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { formatCount } from '../../format/numbers.ts';

const COLUMNS: readonly Column<Sink>[] = [
  { key: 'name', title: 'Receiver', cell: ({ name }) => name },
  {
    key: 'state',
    title: 'State',
    width: '110px',
    cell: ({ failure }) => (
      <Badge tone={failure === null ? 'good' : 'bad'}>{failure === null ? 'working' : 'failing'}</Badge>
    ),
  },
  { key: 'sent', title: 'Sent', width: '80px', isNumber: true, cell: ({ sent }) => formatCount(sent) },
  {
    key: 'failed',
    title: 'Failed',
    width: '80px',
    isNumber: true,
    cell: ({ failed }) => formatCount(failed),
  },
  {
    key: 'dropped',
    title: 'Dropped',
    width: '90px',
    isWide: true,
    isNumber: true,
    cell: ({ dropped }) => formatCount(dropped),
  },
  {
    key: 'waiting',
    title: 'Waiting',
    width: '90px',
    isWide: true,
    isNumber: true,
    cell: ({ waiting }) => formatCount(waiting),
  },
  {
    key: 'failure',
    title: 'Last error',
    cell: ({ failure }) => failure ?? '–',
  },
];

export function SinksTab({ sinks }: { sinks: readonly Sink[] }) {
  return (
    <Card isFlush>
      {sinks.length === 0 ? (
        <Empty title="No receivers">
          <p>
            Set <code>alerts.webhook.urls</code> to send alerts to a webhook. docs/operations/alerts.md lists
            the other receivers.
          </p>
        </Empty>
      ) : (
        <Table label="Receivers" columns={COLUMNS} count={sinks.length} row={at => sinks[at]} />
      )}
    </Card>
  );
}
