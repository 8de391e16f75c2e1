/* The problems with racks in words, which the health route, the alert and `odradek cluster health` share. */
import { counted, listed } from '../model/counted.ts';
import type { Problem, UnknownRack } from './judge_cluster.ts';
import type { PartitionState } from './partition_health.ts';
import { couldLoseRecords, type Remedy, type SingleLoss } from './single_losses.ts';

const MAX_NAMED = 5;
/** A text gives the reasons of this many racks. */
const MAX_EXPLAINED = 3;

const REMEDIES: Readonly<Record<Remedy, string>> = {
  syncReplicas: 'Start the brokers of the replicas that are out of sync, or wait until they have caught up.',
  startVoters: 'Start the controllers that are down.',
  spread: 'Spread the replicas better with "odradek cluster rebalance --execute".',
  addReplicas: 'Give each topic more replicas than its min.insync.replicas.',
  addRacks:
    'The racks of the brokers in service allow no better spread: start brokers in another rack, or add replicas.',
  moveVoters: 'Place the controllers so that no rack has half of them or more.',
};

export function rackLossText({ remedies, subjects }: Problem<PartitionState, 'RackCannotBeLost'>): string {
  const names = subjects.map(({ name }) => name);
  const racks = `${names.length === 1 ? 'rack' : 'any of the racks'} ${listed(names, MAX_NAMED)}`;
  return [
    `The cluster cannot afford to lose ${racks}.`,
    ...subjects.slice(0, MAX_EXPLAINED).map(effectsOf),
    ...(Object.keys(REMEDIES) as Remedy[]).filter(each => remedies.has(each)).map(each => REMEDIES[each]),
    'docs/deployment/racks.md shows which layouts survive the loss of a rack.',
  ].join(' ');
}

function effectsOf(loss: SingleLoss): string {
  const effects = [
    ...loss.reasons,
    ...(couldLoseRecords(loss) ? ['acknowledged records could be lost'] : []),
  ];
  return `Without ${loss.name} (${named('node', loss.nodes)}), ${effects.join('; ')}.`;
}

export function spreadText({ count, subjects }: Problem<PartitionState, 'ReplicasNotSpread'>): string {
  const names = subjects.slice(0, MAX_NAMED).map(({ index, topic }) => `${topic}-${index}`);
  return `${counted(count, 'partition has', 'partitions have')} replicas that share a rack or a machine, although other brokers would spread them better: ${listed(names, MAX_NAMED, count)}. "odradek cluster rebalance" shows the moves, and "odradek cluster rebalance --execute" makes them now.`;
}

export function unknownRackText(nodes: readonly UnknownRack[]): string {
  const brokers = nodes.filter(({ isBroker }) => isBroker).map(({ id }) => id);
  const controllers = nodes.filter(({ isBroker }) => !isBroker).map(({ id }) => id);
  const unknown = nodes.map(({ id }) => id);
  return [
    `The rack of ${named('node', unknown)} is not known, so health assumes that ${unknown.length === 1 ? 'this node outlasts' : 'these nodes outlast'} the loss of any rack.`,
    ...(brokers.length > 0 ? [`Set broker.rack on ${named('broker', brokers)}.`] : []),
    ...(controllers.length > 0
      ? [
          `Controllers without the broker role report no rack: check yourself that no rack has half of the quorum's voters or more.`,
        ]
      : []),
  ].join(' ');
}

function named(noun: string, ids: readonly number[]): string {
  return `${noun}${ids.length === 1 ? '' : 's'} ${listed(ids.map(String), MAX_NAMED)}`;
}
