import type { BrokerCondition } from '../../messages/63_broker_heartbeat.ts';
import { impairmentsIn } from '../../metadata/impairments.ts';
import { verdictOf, WAIT_TICK_MS } from '../../model/stalls.ts';
import type { NodeMetadata } from './metadata.ts';
import type { NodeReplication } from './replication.ts';
import type { StartContext } from './start_context.ts';
import type { NodeStorage } from './storage.ts';

/** An impaired node keeps the quorum's lead for this long: other nodes may be about to report the same. */
const STEP_DOWN_TICKS = 2_000 / WAIT_TICK_MS;
const LEADER_CHECK_TICKS = 2_000 / WAIT_TICK_MS;

/** The part of a heartbeat from which the controller decides about demotions. */
export function conditionOf(
  { impairments, node }: Pick<StartContext, 'impairments' | 'node'>,
  {
    diskWatch,
    neighbours,
    replicas,
  }: Pick<NodeStorage & NodeReplication, 'diskWatch' | 'neighbours' | 'replicas'>,
): BrokerCondition {
  return {
    declared: [...impairments.declared],
    disks: diskWatch.directories.flatMap(({ id, waits }) =>
      id === undefined ? [] : { directory: id, ...waits },
    ),
    slowFollowers: replicas.followerWaits.slowFollowers,
    silentBrokers: [...new Set([...replicas.fetchers.silentLeaders, ...neighbours.silentBrokers])],
    hasLagLimit: Object.values(node.layers).some(layer => layer.has('replica.lag.time.max.ms')),
  };
}

/** Reports new symptoms at once, and gives up the quorum's lead while this node as a whole is the only impaired one. */
export function watchCondition(
  { late, node }: StartContext,
  {
    diskWatch,
    lease,
    metadata,
    neighbours,
    quorum,
    replicas: { fetchers, followerWaits },
  }: NodeStorage & NodeMetadata & NodeReplication,
): void {
  let ticks = 0;
  let symptoms = 0;
  let impairedTicks = 0;
  diskWatch.start(() => {
    followerWaits.tick(diskWatch.runningMs);
    fetchers.tick();
    lease.review();
    const before = symptoms;
    symptoms =
      diskWatch.directories.filter(({ waits }) => verdictOf(waits)).length +
      followerWaits.slowFollowers.length +
      fetchers.silentLeaders.length;
    if (symptoms > before) late.broker.ifSet?.membership.sendHeartbeat();
    // A leader may have only one follower, and a demotion takes two witnesses.
    if (++ticks % LEADER_CHECK_TICKS === 0) neighbours.checkLeaders();
    const impairments = impairmentsIn(metadata.image);
    const isWorst =
      impairments.some(({ directory }) => directory === null) &&
      impairments.every(({ brokerId }) => brokerId === node.current.nodeId);
    impairedTicks = isWorst ? impairedTicks + 1 : 0;
    if (isWorst && impairedTicks % STEP_DOWN_TICKS === 0) quorum.stepDown();
  });
}
