import type { BrokerCondition } from '../../messages/63_broker_heartbeat.ts';
import { verdictOf } from '../../model/waits.ts';
import type { NodeMetadata } from './metadata.ts';
import type { NodeReplication } from './replication.ts';
import type { StartContext } from './start_context.ts';
import type { NodeStorage } from './storage.ts';

/** The part of a heartbeat from which the controller decides about demotions. */
export function conditionOf(
  { impairments, node }: Pick<StartContext, 'impairments' | 'node'>,
  { diskWatch, replicas }: Pick<NodeStorage & NodeReplication, 'diskWatch' | 'replicas'>,
): BrokerCondition {
  return {
    declared: [...impairments.declared],
    disks: diskWatch.directories.flatMap(({ id, waits }) =>
      id === undefined ? [] : { directory: id, ...waits },
    ),
    slowFollowers: replicas.followerWaits.slowFollowers,
    hasLagLimit: Object.values(node.layers).some(layer => layer.has('replica.lag.time.max.ms')),
  };
}

/** Reports new symptoms at once. */
export function watchCondition(
  { late }: StartContext,
  { diskWatch, replicas: { followerWaits } }: NodeStorage & NodeMetadata & NodeReplication,
): void {
  let symptoms = 0;
  diskWatch.start(() => {
    followerWaits.tick(diskWatch.runningMs);
    const before = symptoms;
    symptoms =
      diskWatch.directories.filter(({ waits }) => verdictOf(waits)).length +
      followerWaits.slowFollowers.length;
    if (symptoms > before) late.broker.ifSet?.membership.sendHeartbeat();
  });
}
