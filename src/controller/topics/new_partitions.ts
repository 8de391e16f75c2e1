import {
  type BrokerRegistration,
  defaultDirectory,
  hasUncordonedDirectory,
} from '../../metadata/image/broker_registration.ts';
import { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { lastImportOf } from '../../metadata/topic_import.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { asLeaderEpoch, asPartitionIndex, type NodeId, type Uuid } from '../../model/ids.ts';
import type { ControllerContext } from '../controller_context.ts';
import type { BrokerFacts } from '../placement/layout.ts';
import { placeReplicas } from '../placement/new_replicas.ts';
import { activeReplicas } from './manual_assignment.ts';

/** The brokers that can get new replicas. A broker that is down or shuts down can too: it is expected back. */
export function placeableBrokers({ image }: Pick<ControllerContext, 'image'>): BrokerRegistration[] {
  return [...image.cluster.brokers.values()].filter(hasUncordonedDirectory);
}

/**
 * Brokers whose disk usage differs by less than this from the lowest count as equal, so that new topics spread evenly.
 */
const SIMILAR_USAGE = 0.2;

/**
 * Chooses replicas for new partitions, and prefers brokers with emptier disks.
 * @returns INVALID_REPLICATION_FACTOR when there are too few brokers
 */
export function placePartitions(
  context: ControllerContext,
  partitionCount: number,
  replicationFactor: number,
  existing: readonly PartitionRegistration[] = [],
): NodeId[][] | Failure {
  const { random, disks, settings } = context;
  const brokers = placeableBrokers(context);
  const usages = new Map(brokers.map(({ id }) => [id, disks.usageOf(id) ?? 0]));
  const similar = [...usages.values()].reduce((least, usage) => Math.min(least, usage), 1) + SIMILAR_USAGE;
  const fullnessOf = (usage: number) => {
    if (usage >= settings.selfHealingMaxDiskUsage) return 2;
    return usage > similar ? 1 : 0;
  };
  const placeable = brokers.map(
    ({ id, rack, machine, fenced, inControlledShutdown }): BrokerFacts => ({
      id,
      rack,
      machine,
      stance: fenced || inControlledShutdown ? 'reluctant' : 'open',
      fullness: fullnessOf(usages.get(id)!),
    }),
  );
  return placeReplicas(
    {
      brokers: placeable,
      count: partitionCount,
      replicationFactor,
      existing: existing.map(each => each.targetReplicas),
    },
    random,
  );
}

/**
 * The records of new partitions. All active replicas are in sync, and the first of them leads.
 * @param firstIndex the index of the first new partition
 * @returns INVALID_REPLICA_ASSIGNMENT when a partition has no active replica
 */
export function newPartitions(
  { image, metadataVersion }: ControllerContext,
  topicId: Uuid,
  firstIndex: number,
  replicasOf: readonly (readonly NodeId[])[],
): MetadataRecord[] | Failure {
  const { brokers } = image.cluster;
  const name = image.topics.byId(topicId)?.name;
  const imported = name === undefined ? undefined : lastImportOf(image.configs, name);
  // Batches of the epochs up to the end of an import count as another cluster's.
  const leaderEpoch = asLeaderEpoch(imported?.state === 'sealed' ? imported.epoch + 1 : 0);
  const records: MetadataRecord[] = [];
  for (const [position, replicas] of replicasOf.entries()) {
    const index = asPartitionIndex(firstIndex + position);
    const isr = activeReplicas(replicas, brokers);
    const [leader] = isr;
    if (leader === undefined) {
      return new Failure(
        Errors.INVALID_REPLICA_ASSIGNMENT,
        `Cannot create partition ${index}: none of its replicas ${replicas.join(', ')} is on an active broker`,
      );
    }
    const partition = new PartitionRegistration({
      replicas,
      directories: replicas.map(replica => defaultDirectory(brokers.get(replica), metadataVersion)),
      isr,
      elr: [],
      lastKnownElr: [],
      removingReplicas: [],
      addingReplicas: [],
      leader,
      leaderRecoveryState: 0,
      leaderEpoch,
      partitionEpoch: 0,
    });
    records.push(partition.toRecord(topicId, index, metadataVersion));
  }
  return records;
}
