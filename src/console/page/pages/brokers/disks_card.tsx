import type { BrokerDetails, Brokers, LogDir } from '../../../api/cluster.ts';
import { Name } from '../../components/name.tsx';
import { ProgressBar } from '../../components/progress_bar.tsx';
import { Card, Loaded } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { formatBytes, formatCount } from '../../format/numbers.ts';
import type { Resource } from '../../state/resource.ts';

interface Row {
  readonly broker: number;
  /** Undefined if the broker does not answer. */
  readonly dir: LogDir | undefined;
}

const COLUMNS: readonly Column<Row>[] = [
  { key: 'broker', title: 'Broker', width: '76px', cell: ({ broker }) => broker },
  {
    key: 'path',
    title: 'Log directory',
    least: 220,
    cell: ({ dir }) =>
      dir === undefined ? (
        <span class="muted">The broker does not answer.</span>
      ) : (
        <code>
          <Name text={dir.path} />
        </code>
      ),
  },
  {
    key: 'replicas',
    title: 'Replicas',
    width: '90px',
    isNumber: true,
    cell: ({ dir }) => formatCount(dir?.partitions),
  },
  {
    key: 'size',
    title: 'Size',
    width: '100px',
    isNumber: true,
    cell: ({ dir }) => formatBytes(dir?.sizeBytes),
  },
  {
    key: 'disk',
    title: 'Disk',
    least: 200,
    cell: ({ dir }) => (dir === undefined ? '–' : <Usage dir={dir} />),
  },
];

export function DisksCard({ details }: { details: Resource<Brokers> }) {
  return (
    <Card title="Disks" isFlush={details.data !== undefined}>
      <Loaded of={details} what="the disks">
        {({ brokers }) => {
          const rows = brokers.flatMap(rowsOf);
          return <Table label="Log directories" columns={COLUMNS} count={rows.length} row={at => rows[at]} />;
        }}
      </Loaded>
    </Card>
  );
}

function rowsOf({ id, logDirs }: BrokerDetails): Row[] {
  return (logDirs ?? [undefined]).map(dir => ({ broker: id, dir }));
}

function Usage({ dir: { error, totalBytes, usableBytes } }: { dir: LogDir }) {
  if (error !== null)
    return (
      <strong>
        Failed: <Name text={error} />
      </strong>
    );
  if (totalBytes === null || usableBytes === null) return <>–</>;
  return (
    <span class="row inline">
      <ProgressBar done={Number(totalBytes) - Number(usableBytes)} total={Number(totalBytes)} width="80px" />
      <span>
        {formatBytes(usableBytes)} of {formatBytes(totalBytes)} free
      </span>
    </span>
  );
}
