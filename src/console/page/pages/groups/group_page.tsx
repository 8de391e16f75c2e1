import { useState } from 'preact/hooks';
import type { GroupDetails } from '../../../api/groups.ts';
import type { History } from '../../../api/history.ts';
import { GroupStatusBadge } from '../../components/badge.tsx';
import { Action } from '../../components/button.tsx';
import { Chart } from '../../components/chart.tsx';
import { MissWarnings } from '../../components/miss_warnings.tsx';
import { Card, Empty, Figure, Loaded } from '../../components/states.tsx';
import { counted, formatCount } from '../../format/numbers.ts';
import { PageHead } from '../../shell/page_head.tsx';
import { useResource } from '../../state/resource.ts';
import { linkTo } from '../../state/route.ts';
import { type GroupAction, GroupActionDialog } from './group_actions.tsx';
import { lagText, StateBadge } from './group_columns.tsx';
import { MembersTable } from './members_table.tsx';
import { OffsetsTable } from './offsets_table.tsx';
import { StuckRecords } from './stuck_records.tsx';
import { TopologyTable } from './topology_table.tsx';

/** The number of colours for lines. */
const MAX_LINES = 6;

export function GroupPage({ id }: { id: string }) {
  const [action, setAction] = useState<GroupAction | undefined>(undefined);
  const group = useResource<GroupDetails>(`groups/${encodeURIComponent(id)}`, { everyMs: 2500 });
  return (
    <>
      <PageHead
        title={id}
        crumbs={<a href={linkTo(['groups'])}>Groups</a>}
        badges={
          group.data !== undefined && (
            <>
              <StateBadge group={group.data} />
              <GroupStatusBadge of={group.data} />
            </>
          )
        }
        actions={
          group.data !== undefined && (
            <>
              <Action needs="operator" onClick={() => setAction({ kind: 'reset' })}>
                Reset offsets
              </Action>
              <Action needs="operator" onClick={() => setAction({ kind: 'delete offsets' })}>
                Delete offsets
              </Action>
              <Action
                needs="operator"
                tone="danger"
                icon="trash"
                onClick={() => setAction({ kind: 'delete' })}
              >
                Delete
              </Action>
            </>
          )
        }
      />
      {group.status === 404 ? (
        <Empty title={`There is no group ${id}`}>
          <p>
            It may have been deleted, or its offsets have expired.{' '}
            <a href={linkTo(['groups'])}>See all groups</a>.
          </p>
        </Empty>
      ) : (
        <Loaded of={group} what={`the group ${id}`}>
          {data => (
            <>
              <GroupView group={data} onAction={setAction} />
              {action !== undefined && (
                <GroupActionDialog
                  action={action}
                  group={data}
                  onDone={group.reload}
                  onClose={() => setAction(undefined)}
                />
              )}
            </>
          )}
        </Loaded>
      )}
    </>
  );
}

function GroupView({ group, onAction }: { group: GroupDetails; onAction(action: GroupAction): void }) {
  return (
    <div class="stack">
      <div class="grid">
        <Card title="Summary" size="third">
          <dl class="figures">
            <Figure name="Lag">{lagText(group)}</Figure>
            <Figure name="Members">{formatCount(group.members)}</Figure>
            <Figure name="Coordinator">broker {group.coordinator}</Figure>
            <Figure name="Type">
              <small>
                {group.type}
                {group.assignor !== '' && `, ${group.assignor}`}
              </small>
            </Figure>
            {group.epoch !== null && (
              <Figure name="Epoch">
                {group.epoch}
                {group.assignmentEpoch !== group.epoch && (
                  <small> assigned for {group.assignmentEpoch}</small>
                )}
              </Figure>
            )}
          </dl>
        </Card>
        <Card title="Lag over the last hour" size="two-thirds">
          <LagChart id={group.id} />
        </Card>
      </div>
      <MissWarnings misses={group.misses} />
      <StuckRecords group={group} />
      <Card title={counted(group.partitions.length, 'partition')} isFlush>
        {group.partitions.length === 0 ? (
          <Empty title="No committed offsets">
            <p>Offsets appear here after the first commit.</p>
          </Empty>
        ) : (
          <OffsetsTable
            group={group}
            onEdit={(topic, partition) => onAction({ kind: 'reset', topic, partition })}
          />
        )}
      </Card>
      <Card title={counted(group.memberDetails.length, 'member')} isFlush>
        {group.memberDetails.length === 0 ? (
          <Empty title="No members">
            <p>The offsets can be reset now. Consumers that join continue from them.</p>
          </Empty>
        ) : (
          <MembersTable group={group} />
        )}
      </Card>
      {group.topology !== null && (
        <Card title="Topology" isFlush>
          <TopologyTable topology={group.topology} />
        </Card>
      )}
    </div>
  );
}

function LagChart({ id }: { id: string }) {
  const history = useResource<History>('history', { query: { group: id }, everyMs: 10_000 });
  return (
    <Loaded of={history} what="the lag of the last hour">
      {data => {
        const series = data.groups.find(each => each.id === id);
        if (series === undefined) {
          return <p class="muted">The chart starts after about 20 seconds.</p>;
        }
        const lastOf = (values: readonly (number | null)[]) => values.findLast(value => value !== null) ?? 0;
        const worst = [...series.partitions].sort((one, other) => lastOf(other.lag) - lastOf(one.lag));
        const lines = worst.slice(0, MAX_LINES - 1);
        return (
          <Chart
            label="Lag in records"
            timesMs={data.timesMs}
            series={[
              { label: 'total', values: series.lag },
              ...lines.map(({ topic, partition, lag }) => ({ label: `${topic}-${partition}`, values: lag })),
            ]}
            format={formatCount}
          />
        );
      }}
    </Loaded>
  );
}
