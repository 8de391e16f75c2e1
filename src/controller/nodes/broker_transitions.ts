import { type BrokerRegistration, changesToRecord } from '../../metadata/image/broker_registration.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { type NodeRelease, releaseToRecord } from '../../metadata/image/node_release.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { assert } from '../../model/assert.ts';
import { NO_NODE, type NodeId, type Offset, type PartitionIndex, type Uuid } from '../../model/ids.ts';
import type { MetadataView } from '../metadata_view.ts';
import { PartitionChanger } from '../partitions/partition_changer.ts';

/*
 * The records that change the state of a broker, and with it the leaders and in-sync replicas of its partitions.
 */

interface RegistrationChange {
  /** 1 fences the broker, -1 unfences it. */
  readonly fenced?: 1 | -1;
  readonly inControlledShutdown?: 1;
  readonly directories?: readonly Uuid[];
  readonly cordonedDirectories?: readonly Uuid[];
  readonly lastChanges?: ReadonlyMap<Uuid, Offset>;
  readonly machine?: string;
  readonly release?: NodeRelease;
}

export function registrationChange(broker: BrokerRegistration, change: RegistrationChange): MetadataRecord {
  // Use the lowest version that has the changed field, as Kafka does. Then the metadata.version need not be checked.
  let version = 0;
  if (change.inControlledShutdown !== undefined) version = 1;
  if (change.directories !== undefined) version = 2;
  if (change.cordonedDirectories !== undefined) version = 3;
  return metadataRecord('BrokerRegistrationChangeRecord', version, {
    brokerId: broker.id,
    brokerEpoch: broker.epoch,
    fenced: change.fenced ?? 0,
    inControlledShutdown: change.inControlledShutdown ?? 0,
    logDirs: [...(change.directories ?? [])],
    cordonedLogDirs: change.cordonedDirectories === undefined ? null : [...change.cordonedDirectories],
    lastChanges: changesToRecord(change.lastChanges ?? new Map()),
    machine: change.machine ?? null,
    release: releaseToRecord(change.release ?? null),
  });
}

/** Brokers that go or return. Their partitions need other leaders, or can have one again. */
export interface Departures {
  /** Brokers that leave the in-sync replicas and stop leading. */
  readonly gone: ReadonlySet<NodeId>;
  /** Whether a broker is back that may lead partitions without a leader. */
  readonly isOneBack: boolean;
}

const concerns =
  ({ gone, isOneBack }: Departures) =>
  ({ hasLeader, isr }: PartitionRegistration): boolean =>
    (isOneBack && !hasLeader) || isr.some(replica => gone.has(replica));

interface PartitionKey {
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
}

/** The partitions that {@link handOver} may change. `urgent` ones need a leader. */
export function partitionsToHandOver(
  { topics }: MetadataImage,
  departures: Departures,
): { readonly urgent: readonly PartitionKey[]; readonly others: readonly PartitionKey[] } {
  const isConcerned = concerns(departures);
  const urgent: PartitionKey[] = [];
  const others: PartitionKey[] = [];
  topics.forEachPartition((partition, index, { id }) => {
    if (!isConcerned(partition)) return;
    const needsLeader = !partition.hasLeader || departures.gone.has(partition.leader);
    (needsLeader ? urgent : others).push({ topicId: id, index });
  });
  return { urgent, others };
}

/**
 * Changes the in-sync replicas of some partitions, and elects leaders where these are missing.
 * @param added a broker that the same decision unfences
 */
export function handOver(
  context: MetadataView,
  departures: Departures,
  keys: readonly PartitionKey[],
  added: NodeId = NO_NODE,
): MetadataRecord[] {
  const changer = new PartitionChanger(context, { removed: departures.gone, added });
  const isConcerned = concerns(departures);
  const records: MetadataRecord[] = [];
  for (const { topicId, index } of keys) {
    const topic = context.image.topics.byId(topicId);
    const partition = topic?.partitions[index];
    if (topic === undefined || partition === undefined || !isConcerned(partition)) continue;
    const record = changer.leave({ topic, index, partition });
    if (record !== undefined) records.push(record);
  }
  return records;
}

/**
 * Fences brokers and elects new leaders for the partitions that they still have. Several must be fenced together: one
 * by one, a partition could move from one dead broker to the next.
 */
export function fenceBrokers(context: MetadataView, ids: ReadonlySet<NodeId>): MetadataRecord[] {
  const changer = new PartitionChanger(context, { removed: ids });
  const changes = changer.changeWhere(concerns({ gone: ids, isOneBack: false }));
  for (const id of ids) {
    const broker = context.image.cluster.brokers.get(id);
    assert(broker !== undefined, `cannot fence broker ${id}, which is not registered`);
    if (!broker.fenced) changes.push(registrationChange(broker, { fenced: 1 }));
  }
  return changes;
}

/** Handles failed log directories: their replicas stop leading and leave the in-sync replicas. */
export function loseDirectories(
  context: MetadataView,
  broker: BrokerRegistration,
  offline: readonly Uuid[],
): MetadataRecord[] {
  const lost = new Set(broker.directories.filter(directory => offline.includes(directory)));
  if (lost.size === 0) return [];
  const changer = new PartitionChanger(context, { removed: new Set([broker.id]) });
  const changes = changer.changeWhere(partition => {
    const directory = partition.directoryOf(broker.id);
    return directory !== undefined && lost.has(directory) && partition.isr.includes(broker.id);
  });
  const directories = broker.directories.filter(directory => !lost.has(directory));
  // A broker without directories stops by itself, and the record can't express an empty list.
  return directories.length === 0 ? changes : [...changes, registrationChange(broker, { directories })];
}
