import { MOVE_REASONS } from '../../../../model/move_reason.ts';
import type { ReplicaChange } from '../../../api/moves.ts';
import { Name } from '../../components/name.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { linkTo, navigate } from '../../state/route.ts';

const COLUMNS: readonly Column<ReplicaChange>[] = [
  {
    key: 'partition',
    title: 'Partition',
    least: 170,
    cell: ({ partition, topic }) => <Name text={`${topic}-${partition}`} />,
  },
  { key: 'before', title: 'From', least: 80, cell: ({ before }) => before.join(', ') },
  { key: 'replicas', title: 'To', least: 80, cell: ({ replicas }) => replicas.join(', ') },
  {
    key: 'reason',
    title: 'Reason',
    least: 170,
    cell: ({ reason }) => (reason === null ? 'an operator asked for it' : MOVE_REASONS[reason].text),
  },
];

interface MovesTableProps<Move> {
  readonly label: string;
  readonly moves: readonly Move[];
  /** The last column. */
  readonly bytes: Column<Move>;
}

/** Running or planned moves. A row opens its topic. */
export function MovesTable<Move extends ReplicaChange>({ label, moves, bytes }: MovesTableProps<Move>) {
  return (
    <Table<Move>
      label={label}
      columns={[...COLUMNS, bytes]}
      count={moves.length}
      row={at => moves[at]}
      onOpen={({ topic }) => navigate(linkTo(['topics', topic]))}
    />
  );
}
