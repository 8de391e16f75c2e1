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

/** Whether all replicas are in sync, and none is being moved. */
export function isAtRest({ hasLeader, isReassigning, isr, replicas }: PartitionRegistration): boolean {
  return hasLeader && !isReassigning && isr.length === replicas.length;
}

export const nameOf = ({ topic, index }: PartitionPlace): string => nameOfLog(topic.name, index);
