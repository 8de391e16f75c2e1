import type { Broker, BrokerDetails } from '../../../api/cluster.ts';
import type { History, Series } from '../../../api/history.ts';
import { Badge } from '../../components/badge.tsx';
import { Name } from '../../components/name.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { formatByteRate, formatCount } from '../../format/numbers.ts';
import { formatAgo } from '../../format/times.ts';
import { linkTo, navigate } from '../../state/route.ts';
import { BrokerBadges } from '../overview/replica_map.tsx';

interface Row extends Broker, Pick<BrokerDetails, 'share'> {
  /** Per second; null if unknown. */
  readonly bytesIn: number | null;
  readonly bytesOut: number | null;
}

const COLUMNS: readonly Column<Row>[] = [
  { key: 'id', title: 'Id', width: '56px', cell: ({ id }) => id },
  { key: 'state', title: 'State', least: 200, cell: broker => <State broker={broker} /> },
  { key: 'rack', title: 'Rack', least: 100, cell: ({ rack }) => <Name text={rack ?? '–'} /> },
  {
    key: 'leaders',
    title: 'Leads',
    width: '76px',
    isNumber: true,
    cell: ({ leaders }) => formatCount(leaders),
  },
  {
    key: 'inSync',
    title: 'Replicas in sync',
    width: '150px',
    isNumber: true,
    cell: ({ inSync, replicas }) => (
      <>
        {formatCount(inSync)} <span class="muted">/ {formatCount(replicas)}</span>
      </>
    ),
  },
  { key: 'in', title: 'In', width: '100px', isNumber: true, cell: ({ bytesIn }) => formatByteRate(bytesIn) },
  {
    key: 'out',
    title: 'Out',
    width: '100px',
    isNumber: true,
    cell: ({ bytesOut }) => formatByteRate(bytesOut),
  },
  {
    key: 'address',
    title: 'Address',
    least: 150,
    isWide: true,
    cell: ({ host, port }) => (
      <code>
        <Name text={host === null ? '–' : `${host}:${port}`} />
      </code>
    ),
  },
  {
    key: 'machine',
    title: 'Machine',
    least: 100,
    isWide: true,
    cell: ({ machine }) => <Name text={machine ?? '–'} />,
  },
  {
    key: 'version',
    title: 'Version',
    width: '90px',
    isWide: true,
    cell: ({ version }) => <Name text={version ?? '–'} />,
  },
  {
    key: 'since',
    title: 'Since',
    width: '110px',
    isWide: true,
    cell: ({ sinceMs }) => <span class="muted">{formatAgo(sinceMs, Date.now())}</span>,
  },
];

const WITHOUT_MACHINES = COLUMNS.filter(({ key }) => key !== 'machine');

interface BrokersTableProps {
  readonly brokers: readonly Broker[];
  /** Both are undefined while they load, and if the visitor may not see them. */
  readonly details: readonly BrokerDetails[] | undefined;
  readonly history: History | undefined;
}

export function BrokersTable({ brokers, details, history }: BrokersTableProps) {
  const haveMachines = brokers.some(({ machine }) => machine !== null);
  const rows = brokers.map((broker): Row => {
    const traffic = history?.brokers.find(({ id }) => id === broker.id);
    return {
      ...broker,
      share: details?.find(({ id }) => id === broker.id)?.share ?? null,
      bytesIn: latest(traffic?.bytesIn),
      bytesOut: latest(traffic?.bytesOut),
    };
  });
  return (
    <Table
      label="Brokers"
      columns={haveMachines ? COLUMNS : WITHOUT_MACHINES}
      count={rows.length}
      row={at => rows[at]}
      onOpen={({ id }) => navigate(linkTo(['settings'], { broker: String(id) }))}
    />
  );
}

/** A broker may not have taken the newest sample yet. */
function latest(series: Series | undefined): number | null {
  return series?.at(-1) ?? series?.at(-2) ?? null;
}

function State({ broker }: { broker: Row }) {
  const { isFenced, isInControlledShutdown, isUnknown, share } = broker;
  return (
    <span class="row inline">
      {!isFenced && !isUnknown && !isInControlledShutdown && <Badge tone="good">alive</Badge>}
      <BrokerBadges broker={{ ...broker, rack: null, machine: null }} />
      {share === 'owed' && !isFenced && <Badge tone="info">waits for its share</Badge>}
      {share === 'drained' && <Badge>drained</Badge>}
    </span>
  );
}
