import { counted } from '../model/counted.ts';
import type { RebalancedBroker, RebalancePlan } from './plan_rebalance.ts';

const HINDRANCES: Readonly<Record<NonNullable<RebalancedBroker['hindrance']>, string>> = {
  down: 'is down',
  cordoned: 'has only cordoned log directories',
  demoted: 'is demoted',
  drained: 'was drained: name it in --include to fill it again',
  silent: 'has not reported its disks, which needs the permission DESCRIBE on the cluster',
};

/** Sentences about the brokers and partitions that the plan has to leave out. */
export function remarksOn({ belowMinIsr, brokers, unsettled }: RebalancePlan): string[] {
  const remarks = brokers.flatMap(({ hindrance, id, isCramped }) => {
    if (hindrance !== null) return `Broker ${id} gets nothing, because it ${HINDRANCES[hindrance]}.`;
    return isCramped ? `Broker ${id} has no room for some copies (self.healing.max.disk.usage).` : [];
  });
  if (unsettled > 0)
    remarks.push(
      `${counted(unsettled, 'partition')} cannot move now: replicas are out of sync, moving or of unknown size.`,
    );
  if (belowMinIsr > 0)
    remarks.push(
      `${counted(belowMinIsr, 'partition')} with fewer replicas than min.insync.replicas cannot move, since writes would fail meanwhile. Lower that setting for the topic first.`,
    );
  return remarks;
}
