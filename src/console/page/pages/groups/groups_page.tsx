import type { Group, GroupPage } from '../../../api/groups.ts';
import { NameFilter } from '../../components/name_filter.tsx';
import { Card, Empty, Note } from '../../components/states.tsx';
import { Table } from '../../components/table.tsx';
import { counted } from '../../format/numbers.ts';
import { PageHead } from '../../shell/page_head.tsx';
import { useListChoice } from '../../state/list_choice.ts';
import { usePagedList } from '../../state/paged_list.ts';
import { useResource } from '../../state/resource.ts';
import { linkTo, navigate } from '../../state/route.ts';
import { GROUP_COLUMNS } from './group_columns.tsx';

export function GroupsPage() {
  const choice = useListChoice();
  const { settledFilter, sort } = choice;
  const groups = usePagedList<Group>('groups', {
    query: { filter: settledFilter, sort: sort.key, order: sort.order },
    everyMs: 5000,
  });
  const unlisted = useResource<GroupPage>('groups', { query: { limit: 1 }, everyMs: 30_000 }).data?.unlisted;
  return (
    <>
      <PageHead
        title="Groups"
        badges={groups.total !== undefined && <span class="muted">{counted(groups.total, 'group')}</span>}
      />
      <div class="toolbar">
        <NameFilter things="groups" choice={choice} />
      </div>
      {groups.problem !== undefined && <Note tone="bad">{groups.problem}</Note>}
      {unlisted !== undefined && (
        <Note tone="warn">
          This list leaves out {counted(unlisted, 'group')}, those without members first.{' '}
          <code>odradek group list</code> shows all.
        </Note>
      )}
      <Card isFlush>
        {groups.total === undefined ? (
          groups.problem === undefined && <p class="loading">Loading the groups…</p>
        ) : groups.total === 0 ? (
          <NoGroups isFiltered={settledFilter !== undefined} />
        ) : (
          <Table
            label="Groups"
            columns={GROUP_COLUMNS}
            count={groups.total}
            row={groups.row}
            sort={sort}
            onSort={choice.setSort}
            onSeen={groups.seen}
            onOpen={({ id }) => navigate(linkTo(['groups', id]))}
          />
        )}
      </Card>
    </>
  );
}

function NoGroups({ isFiltered }: { isFiltered: boolean }) {
  return isFiltered ? (
    <Empty title="No group matches">
      <p>Change the filter.</p>
    </Empty>
  ) : (
    <Empty title="There are no groups yet">
      <p>
        A consumer with a group.id appears here as soon as it joins;{' '}
        <code>odradek consume TOPIC --group NAME</code> is one.
      </p>
    </Empty>
  );
}
