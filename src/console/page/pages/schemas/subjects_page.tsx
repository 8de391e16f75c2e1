import type { SubjectRow } from '../../../api/schemas.ts';
import { Badge } from '../../components/badge.tsx';
import { Name } from '../../components/name.tsx';
import { NameFilter } from '../../components/name_filter.tsx';
import { Card, Empty, Note } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { counted } from '../../format/numbers.ts';
import { PageHead } from '../../shell/page_head.tsx';
import { useListChoice } from '../../state/list_choice.ts';
import { usePagedList } from '../../state/paged_list.ts';
import { linkTo, navigate } from '../../state/route.ts';

const COLUMNS: readonly Column<SubjectRow>[] = [
  {
    key: 'name',
    title: 'Subject',
    least: 200,
    isSortable: true,
    cell: ({ name }) => (
      <a href={linkTo(['schemas', name])}>
        <Name text={name} />
      </a>
    ),
  },
  {
    key: 'type',
    title: 'Type',
    width: '130px',
    cell: ({ isDeleted, type }) => (isDeleted ? <Badge tone="warn">soft-deleted</Badge> : type),
  },
  { key: 'version', title: 'Version', width: '100px', isNumber: true, cell: row => row.version },
  { key: 'id', title: 'Id', width: '110px', isNumber: true, isWide: true, cell: row => row.id },
  {
    key: 'compatibility',
    title: 'Compatibility',
    width: '220px',
    isWide: true,
    cell: row => row.compatibility,
  },
];

export function SubjectsPage() {
  const choice = useListChoice();
  const { settledFilter, sort } = choice;
  const subjects = usePagedList<SubjectRow>('schemas', {
    query: { filter: settledFilter, order: sort.order },
    everyMs: 5000,
  });
  const { problem, total } = subjects;
  return (
    <>
      <PageHead
        title="Schemas"
        badges={total !== undefined && <span class="muted">{counted(total, 'subject')}</span>}
      />
      <div class="toolbar">
        <NameFilter things="subjects" choice={choice} />
      </div>
      {problem !== undefined && <Note tone="bad">{problem}</Note>}
      <Card isFlush>
        {total === undefined ? (
          problem === undefined && <p class="loading">Loading the subjects…</p>
        ) : total === 0 ? (
          <Empty title={settledFilter === undefined ? 'No schemas' : 'No subject matches'}>
            <p>
              Serializers register their schemas at the addresses of schema.registry.listeners, and so does
              this command:
            </p>
            <code>odradek schema register SUBJECT FILE</code>
          </Empty>
        ) : (
          <Table
            label="Subjects"
            columns={COLUMNS}
            count={total}
            row={subjects.row}
            sort={sort}
            onSort={choice.setSort}
            onSeen={subjects.seen}
            onOpen={({ name }) => navigate(linkTo(['schemas', name]))}
          />
        )}
      </Card>
    </>
  );
}
