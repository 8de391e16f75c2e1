import { type HealthStatus, worstStatus } from './judge_cluster.ts';

/* Tells causes from their effects among the reasons of a cluster's health. */

/** A reason, with the nodes that have the problem or that its partitions lack. */
export interface Attributed {
  readonly what: string;
  readonly status: HealthStatus;
  readonly nodes?: readonly number[];
}

const OF_REPLICAS = [
  'OfflinePartitions',
  'UnderMinIsr',
  'UnderReplicatedPartitions',
  'PreferredReplicaImbalance',
  'QuorumVoterLagging',
];
const OF_DEATH = [...OF_REPLICAS, 'NodeStateUnknown'];
const OF_DEMOTION = [...OF_REPLICAS, 'WritesStalled', 'BrokerUnreachable'];
const OF_DISK = [...OF_DEMOTION, 'BrokerDemoted', 'ProbeFailing'];

/** The effects that a problem of a node has. An earlier cause takes an effect before a later one. */
const EFFECTS: ReadonlyMap<string, readonly string[]> = new Map([
  ['BrokersDown', OF_DEATH],
  ['BrokerDown', OF_DEATH],
  ['BrokerTooOld', OF_DEATH],
  ['OfflineLogDirectory', OF_DISK],
  ['DiskFull', OF_DISK],
  ['DiskStalled', OF_DISK],
  ['DiskSlow', OF_DISK],
  ['BrokerDemoted', OF_DEMOTION],
  ['ClockInDoubt', ['PreferredReplicaImbalance']],
]);

/** Without a quorum, nobody finds out which nodes are at fault. */
const NO_QUORUM = 'NoActiveController';
const OF_NO_QUORUM = ['MetadataStale', 'NodeStateUnknown', 'BrokerUnreachable', 'WritesStalled'];

export type Explained<Reason> = Omit<Reason, 'nodes'> & {
  /** The `what` of the reason above that explains this one. */
  readonly causedBy?: string;
};

/** Puts each cause before its effects, and the worst first. */
export function causesFirst<Reason extends Attributed>(reasons: readonly Reason[]): Explained<Reason>[] {
  const groups = new Map<string, { causes: Explained<Reason>[]; effects: Explained<Reason>[] }>();
  for (const reason of reasons) {
    const { nodes: _, ...shown } = reason;
    const causedBy = rootOf(reason, reasons);
    const group = groups.get(causedBy ?? reason.what) ?? { causes: [], effects: [] };
    groups.set(causedBy ?? reason.what, group);
    if (causedBy === undefined) group.causes.push(shown);
    else group.effects.push({ ...shown, causedBy });
  }
  const ordered = Array.from(groups.values(), ({ causes, effects }) => [...causes, ...effects]);
  return (['red', 'yellow', 'green'] as const).flatMap(status =>
    ordered.filter(group => worstStatus(group.map(each => each.status)) === status).flat(),
  );
}

function rootOf({ nodes = [], what }: Attributed, reasons: readonly Attributed[]): string | undefined {
  const causes = [...EFFECTS].flatMap(([name, effects]) =>
    effects.includes(what) ? reasons.filter(each => each.what === name) : [],
  );
  const found = nodes.map(id => causes.find(cause => cause.nodes?.includes(id)));
  const [first] = found;
  if (first !== undefined && !found.includes(undefined)) return rootOf(first, reasons) ?? first.what;
  return OF_NO_QUORUM.includes(what) && reasons.some(each => each.what === NO_QUORUM) ? NO_QUORUM : undefined;
}
