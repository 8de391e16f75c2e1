import type { Brokers, Cluster } from '../../../api/cluster.ts';
import type { History } from '../../../api/history.ts';
import { Card, Empty, Loaded } from '../../components/states.tsx';
import { PageHead } from '../../shell/page_head.tsx';
import { live } from '../../state/live.ts';
import { useResource } from '../../state/resource.ts';
import { useStore } from '../../state/store.ts';
import { ElectLeaders } from '../cluster/elect_leaders.tsx';
import { UnregisterBroker } from '../cluster/remove_nodes.tsx';
import { BrokersTable } from './brokers_table.tsx';
import { DisksCard } from './disks_card.tsx';
import { MovesCard } from './moves_card.tsx';
import { PlanCard } from './plan_card.tsx';

/** The load and disks of each broker, the running moves, and the plan of a rebalance. */
export function BrokersPage() {
  const state = useStore(live);
  const asked = useResource<Cluster>(state.cluster === undefined ? 'cluster' : undefined);
  const details = useResource<Brokers>('brokers', { everyMs: 5_000, on: ['broker'] });
  const history = useResource<History>('history', { everyMs: 10_000 });
  return (
    <>
      <PageHead title="Brokers" />
      <Loaded of={{ ...asked, data: state.cluster ?? asked.data }} what="the brokers">
        {({ brokers, counts }) =>
          brokers.length === 0 ? (
            <Empty title="No broker has registered">
              <p>Start a node that has the role broker.</p>
            </Empty>
          ) : (
            <div class="stack">
              <Card
                title="State and load"
                isFlush
                actions={
                  <>
                    {brokers.map(broker => (
                      <UnregisterBroker key={broker.id} broker={broker} />
                    ))}
                    <ElectLeaders count={counts.offPreferred} />
                  </>
                }
              >
                <BrokersTable brokers={brokers} details={details.data?.brokers} history={history.data} />
                <p class="table-note">{trafficNote(history.data, history.problem)}</p>
              </Card>
              <DisksCard details={details} />
              <MovesCard />
              <PlanCard />
            </div>
          )
        }
      </Loaded>
    </>
  );
}

function trafficNote(history: History | undefined, problem: string | undefined): string {
  if (problem !== undefined) return `Cannot refresh the traffic. ${problem}`;
  const unreached = history?.nodes.filter(node => node.problem !== null) ?? [];
  if (unreached.length === 0) return 'In and out: the traffic of clients, measured every 10 seconds.';
  return `No traffic is known of ${unreached.map(({ id }) => `node ${id}`).join(' and ')}: ${unreached[0]!.problem}`;
}
