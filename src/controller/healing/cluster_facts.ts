/* The metadata in the terms of the planner. */
import { BROKER_SHARES } from '../../metadata/broker_shares.ts';
import { hasUncordonedDirectory, isActive } from '../../metadata/image/broker_registration.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import { impairmentsIn } from '../../metadata/impairments.ts';
import type { NodeId } from '../../model/ids.ts';
import type { PartitionPlace } from '../partitions/partition_changer.ts';
import type { BrokerFacts } from '../placement/layout.ts';
import { nameOfLog } from './disk_reports.ts';

export type RegisteredFacts = BrokerFacts & { readonly id: NodeId };

/** The registered brokers, by rising ids. Drained and demoted brokers are reluctant. */
export function brokerFactsOf(image: MetadataImage): RegisteredFacts[] {
  const shares = BROKER_SHARES.read(image.configs);
  const demoted = new Set(impairmentsIn(image).map(({ brokerId }) => brokerId));
  return Array.from(image.cluster.brokers.values(), (broker): RegisteredFacts => {
    const { id, machine, rack } = broker;
    if (!isActive(broker) || !hasUncordonedDirectory(broker)) return { id, machine, rack, stance: 'closed' };
    return {
      id,
      machine,
      rack,
      stance: demoted.has(id) || shares.get(id) === 'drained' ? 'reluctant' : 'open',
    };
  }).sort((one, other) => one.id - other.id);
}

/** The brokers that follow, but are preferred nowhere, as after a drain of their leaderships. A single replica has no choice. */
export function pureFollowersIn({ topics }: MetadataImage): Set<NodeId> {
  const [leaders, followers] = [new Set<NodeId>(), new Set<NodeId>()];
  topics.forEachPartition(({ targetReplicas }) => {
    if (targetReplicas.length === 1) return;
    for (const [position, id] of targetReplicas.entries()) (position === 0 ? leaders : followers).add(id);
  });
  for (const id of leaders) followers.delete(id);
  return followers;
}

/**
 * Whether no replica is being moved, and all are in sync.
 * @param isFull whether a broker's disk is nearly full. Its replicas need not be in sync: they may catch up only after relief
 */
export function isAtRest(
  {
    hasLeader,
    isReassigning,
    isr,
    replicas,
  }: Pick<PartitionRegistration, 'hasLeader' | 'isReassigning' | 'isr' | 'replicas'>,
  isFull: (broker: NodeId) => boolean = () => false,
): boolean {
  if (!hasLeader || isReassigning) return false;
  return isr.length === replicas.length || replicas.every(id => isr.includes(id) || isFull(id));
}

export const nameOf = ({ topic, index }: PartitionPlace): string => nameOfLog(topic.name, index);
