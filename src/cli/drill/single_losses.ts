/* Answers for each machine and each rack what would happen if it were lost now. */
import { counted, listed } from '../../model/counted.ts';
import { type BrokerOnMachine, machineOf } from '../../model/machines.ts';

/** A reason names up to this number of partitions. */
const MAX_NAMED = 5;

export interface ClusterLayout {
  readonly brokers: readonly (BrokerOnMachine & { readonly rack: string | null })[];
  readonly voters: readonly { readonly id: number; readonly isUp: boolean }[];
  readonly partitions: readonly {
    readonly name: string;
    readonly replicas: readonly number[];
    readonly isr: readonly number[];
    readonly minIsr: number;
  }[];
}

interface Unit {
  readonly kind: 'machine' | 'rack';
  readonly name: string;
  readonly nodes: number[];
}

export interface SingleLoss extends Unit {
  readonly canBeLost: boolean;
  readonly reasons: readonly string[];
}

export function judgeSingleLosses(layout: ClusterLayout): SingleLoss[] {
  return unitsOf(layout).map(unit => {
    const reasons = [...partitionReasons(layout, unit), ...quorumReasons(layout, unit)];
    return { ...unit, canBeLost: reasons.length === 0, reasons };
  });
}

function unitsOf({ brokers, voters }: ClusterLayout): Unit[] {
  const units = new Map<string, Unit>();
  const add = (key: string, { kind, name }: Omit<Unit, 'nodes'>, id: number) => {
    const unit = units.get(`${kind} ${key}`) ?? { kind, name, nodes: [] };
    units.set(`${kind} ${key}`, unit);
    unit.nodes.push(id);
  };
  const controllers = voters.filter(({ id }) => !brokers.some(broker => broker.id === id));
  const nodes = [...brokers, ...controllers.map(({ id }) => ({ id, machine: null, rack: null }))].sort(
    (a, b) => a.id - b.id,
  );
  for (const node of nodes)
    add(machineOf(node), { kind: 'machine', name: node.machine ?? `node ${node.id}` }, node.id);
  for (const { id, rack } of nodes) if (rack !== null) add(rack, { kind: 'rack', name: rack }, id);
  return [...units.values()];
}

function partitionReasons({ partitions }: ClusterLayout, { nodes }: Unit): string[] {
  const gone: string[] = [];
  const readOnly: string[] = [];
  const offline: string[] = [];
  for (const { name, replicas, isr, minIsr } of partitions) {
    const left = isr.filter(id => !nodes.includes(id)).length;
    if (isr.length === 0 && replicas.some(id => nodes.includes(id))) offline.push(name);
    if (left === isr.length) continue;
    if (left === 0) gone.push(name);
    else if (left < Math.min(minIsr, replicas.length)) readOnly.push(name);
  }
  const reason = (names: readonly string[], what: string) =>
    names.length === 0 ? [] : [`${counted(names.length, 'partition')} ${what}: ${listed(names, MAX_NAMED)}`];
  return [
    ...reason(gone, 'would lose the last in-sync replica'),
    ...reason(offline, 'without a leader would lose a replica that may be the only complete one'),
    ...reason(readOnly, 'would fall below min.insync.replicas and refuse acks=all'),
  ];
}

function quorumReasons({ voters }: ClusterLayout, { nodes }: Unit): string[] {
  const up = voters.filter(({ isUp }) => isUp);
  const left = up.filter(({ id }) => !nodes.includes(id)).length;
  if (left === up.length || left > voters.length / 2) return [];
  return [`the quorum would lose its majority, with ${left} of ${counted(voters.length, 'controller')} left`];
}
