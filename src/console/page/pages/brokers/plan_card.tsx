import { useState } from 'preact/hooks';
import type { PlannedBroker, PlannedLoad, RebalancePreview, ReplicaChange } from '../../../api/moves.ts';
import { Button, Command } from '../../components/button.tsx';
import { Name } from '../../components/name.tsx';
import { Card, Note } from '../../components/states.tsx';
import { type Column, Table } from '../../components/table.tsx';
import { counted, formatByteRate, formatBytes, formatCount } from '../../format/numbers.ts';
import { formatTime } from '../../format/times.ts';
import { problemOf, send } from '../../state/api_client.ts';
import { preferences } from '../../state/preferences.ts';
import { useStore } from '../../state/store.ts';
import { MovesTable } from './moves_table.tsx';

type Planning =
  | { readonly state: 'unasked' | 'running' }
  | { readonly state: 'failed'; readonly problem: string }
  | { readonly state: 'done'; readonly plan: RebalancePreview; readonly atMs: number };

const BROKER_COLUMNS: readonly Column<PlannedBroker>[] = [
  { key: 'id', title: 'Broker', width: '76px', cell: ({ id }) => id },
  { key: 'rack', title: 'Rack', least: 100, cell: ({ rack }) => <Name text={rack ?? '–'} /> },
  changeColumn('Replicas', ({ replicas }) => formatCount(replicas)),
  changeColumn('Preferred leaders', ({ leaders }) => formatCount(leaders)),
  { ...changeColumn('Size', ({ sizeBytes }) => formatBytes(sizeBytes)), least: 180 },
  { ...changeColumn('Traffic', ({ bytesPerSecond }) => formatByteRate(bytesPerSecond)), least: 210 },
];

const COPY: Column<ReplicaChange> = {
  key: 'bytes',
  title: 'To copy',
  width: '100px',
  isNumber: true,
  cell: ({ bytes }) => formatBytes(bytes),
};

function changeColumn(title: string, format: (load: PlannedLoad) => string): Column<PlannedBroker> {
  return {
    key: title,
    title,
    least: 140,
    isNumber: true,
    cell: ({ after, before }) => [...new Set([format(before), format(after)])].join(' → '),
  };
}

/** The plan of `odradek cluster rebalance`. It is made only on request, since it takes seconds and asks all brokers. */
export function PlanCard() {
  const [planning, setPlanning] = useState<Planning>({ state: 'unasked' });
  const { timeZone } = useStore(preferences);
  const ask = async () => {
    // The button is not disabled meanwhile, because it would lose the focus.
    if (planning.state === 'running') return;
    setPlanning({ state: 'running' });
    try {
      const plan = await send<RebalancePreview>('POST', 'rebalance/preview', {});
      setPlanning({ state: 'done', plan, atMs: Date.now() });
    } catch (error) {
      setPlanning({ state: 'failed', problem: problemOf(error) });
    }
  };
  return (
    <Card
      title="Rebalance"
      actions={
        <Button isSmall onClick={() => void ask()}>
          {planning.state === 'done' ? 'Plan again' : 'Show the plan'}
        </Button>
      }
    >
      <div class="stack">
        <div role="status">
          {planning.state === 'unasked' && (
            <p class="muted">
              The plan shows which moves would even out replicas, leaders, bytes and traffic. It changes
              nothing.
            </p>
          )}
          {planning.state === 'running' && <p class="muted">Measuring the traffic for a few seconds…</p>}
          {planning.state === 'failed' && (
            <Note tone="bad">
              <strong>Cannot make the plan. </strong>
              {planning.problem}
            </Note>
          )}
          {planning.state === 'done' && (
            <p>
              {summaryOf(planning.plan)}{' '}
              <span class="muted">Planned at {formatTime(planning.atMs, { timeZone })}.</span>
            </p>
          )}
        </div>
        {planning.state === 'done' && <Plan plan={planning.plan} />}
      </div>
    </Card>
  );
}

function summaryOf({ bytes, total }: RebalancePreview): string {
  if (total === 0) return 'No move would improve the layout.';
  return `The plan changes ${counted(total, 'partition')}, and copies ${formatBytes(bytes)}.`;
}

function Plan({ plan: { brokers, moves, remarks, total } }: { plan: RebalancePreview }) {
  return (
    <>
      {remarks.length > 0 && (
        <Note tone="warn">
          {remarks.map(remark => (
            <p key={remark}>{remark}</p>
          ))}
        </Note>
      )}
      {total > 0 && (
        <div class="row">
          <Command text="odradek cluster rebalance --execute" />
          <span class="muted small">This command measures and plans again, and then makes the moves.</span>
        </div>
      )}
      <Table
        label="Brokers before and after"
        columns={BROKER_COLUMNS}
        count={brokers.length}
        row={at => brokers[at]}
      />
      {total > moves.length && (
        <p class="muted small">
          {counted(total - moves.length, 'move is', 'moves are')} not listed: you may not describe the topics,
          or the list is too long.
        </p>
      )}
      {moves.length > 0 && <MovesTable label="Planned moves" moves={moves} bytes={COPY} />}
    </>
  );
}
