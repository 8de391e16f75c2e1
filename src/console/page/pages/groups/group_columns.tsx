import type { Group } from '../../../api/groups.ts';
import { Badge, GroupStatusBadge } from '../../components/badge.tsx';
import { Name } from '../../components/name.tsx';
import type { Column } from '../../components/table.tsx';
import { formatCount, groupDigits } from '../../format/numbers.ts';
import { linkTo } from '../../state/route.ts';

const IDENTITY: readonly Column<Group>[] = [
  {
    key: 'name',
    title: 'Group',
    least: 240,
    isSortable: true,
    cell: ({ id }) => (
      <a href={linkTo(['groups', id])} tabIndex={-1} title={id}>
        <Name text={id} />
      </a>
    ),
  },
  { key: 'status', title: 'Lag status', width: '126px', cell: group => <GroupStatusBadge of={group} /> },
  {
    key: 'state',
    title: 'State',
    width: '170px',
    isSortable: true,
    cell: group => <StateBadge group={group} />,
  },
  { key: 'type', title: 'Type', width: '100px', isWide: true, cell: ({ type }) => type },
  {
    key: 'members',
    title: 'Members',
    width: '96px',
    isNumber: true,
    isSortable: true,
    cell: ({ members }) => formatCount(members),
  },
];

/** The columns of the list of all groups. */
export const GROUP_COLUMNS: readonly Column<Group>[] = [
  ...IDENTITY,
  {
    key: 'topics',
    title: 'Topics',
    least: 200,
    isWide: true,
    cell: ({ topics }) => <Name text={topics.join(', ') || '–'} />,
  },
  {
    key: 'lag',
    title: 'Lag',
    width: '110px',
    isNumber: true,
    isSortable: true,
    cell: group => lagText(group),
  },
];

/** The columns of the groups that read a topic. */
export const TOPIC_GROUP_COLUMNS: readonly Column<Group>[] = [
  ...IDENTITY,
  {
    key: 'topicLag',
    title: 'Lag here',
    width: '110px',
    isNumber: true,
    isSortable: true,
    cell: group => lagText(group, group.topicLag),
  },
];

export function lagText(group: Group, lag = group.lag): string {
  if (!group.isLagUnknown) return groupDigits(lag);
  return lag === '0' ? 'unknown' : `≥ ${groupDigits(lag)}`;
}

export function StateBadge({ group }: { group: Group }) {
  const { state } = group;
  const tone = state === 'Stable' ? 'good' : state === 'Empty' || state === 'Dead' ? undefined : 'info';
  return <Badge tone={tone}>{state}</Badge>;
}
