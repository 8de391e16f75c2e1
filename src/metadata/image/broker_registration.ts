import {
  asBrokerEpoch,
  asNodeId,
  asOffset,
  type BrokerEpoch,
  type NodeId,
  type Offset,
  type Uuid,
} from '../../model/ids.ts';
import { LOST_DIRECTORY, MIGRATING_DIRECTORY, UNASSIGNED_DIRECTORY } from '../../model/uuid.ts';
import type { VersionBounds } from '../features.ts';
import { type MetadataRecord, type MetadataRecordValue, metadataRecord } from '../metadata_record.ts';
import { hasCordonedDirectories, hasDirectories, type MetadataVersion } from '../metadata_version.ts';
import { type NodeRelease, releaseFromRecord, releaseToRecord } from './node_release.ts';

/** The address of one of a node's listeners. */
export interface ListenerEndpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** Kafka's number: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
}

/** A broker's registration in the metadata. Immutable: each change creates a new one. */
export interface BrokerRegistration {
  readonly id: NodeId;
  readonly epoch: BrokerEpoch;
  /** Identifies one run of the broker's process. */
  readonly incarnationId: Uuid;
  readonly listeners: readonly ListenerEndpoint[];
  /** The supported levels by feature name. A missing feature is unsupported. */
  readonly features: ReadonlyMap<string, VersionBounds>;
  readonly rack: string | null;
  /** The machine that the broker names; see `machineOf`. */
  readonly machine: string | null;
  /** A fenced broker leads no partition and is hidden from clients. */
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  readonly isMigratingZkBroker: boolean;
  /** The online log directories; empty for a broker from before KIP-858. */
  readonly directories: readonly Uuid[];
  /** Those of {@link directories} that take no new replicas (KIP-1066); null when the broker did not report them. */
  readonly cordonedDirectories: readonly Uuid[] | null;
  /**
   * The metadata offset that the broker had read when records last became durable in each directory, as reported by the
   * broker. A disk with an older offset is stale. Directories that are offline keep their
   * offsets, since they may come back.
   */
  readonly lastChanges: ReadonlyMap<Uuid, Offset>;
  /** Identifies a broker of the first release for nodes that don't know capabilities. Ask `hasCapability` instead. */
  readonly lacksTransactions: boolean;
  /** Null if the node reported none, or an older controller dropped it. */
  readonly release: NodeRelease | null;
  /** The offset of the registration's record; after a snapshot, the snapshot's last offset. */
  readonly registeredAt: Offset;
}

export function brokerFromRecord(
  record: MetadataRecordValue<'RegisterBrokerRecord'>,
  registeredAt: Offset,
): BrokerRegistration {
  return {
    id: asNodeId(record.brokerId),
    epoch: asBrokerEpoch(record.brokerEpoch),
    incarnationId: record.incarnationId as Uuid,
    listeners: record.endPoints.map(endpoint => ({ ...endpoint })),
    features: featuresFromRecord(record.features),
    rack: record.rack,
    machine: record.machine,
    fenced: record.fenced,
    inControlledShutdown: record.inControlledShutdown,
    isMigratingZkBroker: record.isMigratingZkBroker,
    directories: record.logDirs as Uuid[],
    cordonedDirectories: record.cordonedLogDirs as Uuid[] | null,
    lastChanges: changesFromRecord(record.lastChanges),
    lacksTransactions: record.lacksTransactions,
    release: releaseFromRecord(record.release),
    registeredAt,
  };
}

export function brokerToRecord(broker: BrokerRegistration, metadataVersion: MetadataVersion): MetadataRecord {
  return metadataRecord('RegisterBrokerRecord', registerBrokerRecordVersion(metadataVersion), {
    brokerId: broker.id,
    isMigratingZkBroker: broker.isMigratingZkBroker,
    incarnationId: broker.incarnationId,
    brokerEpoch: broker.epoch,
    endPoints: broker.listeners.map(listener => ({ ...listener })),
    features: featuresToRecord(broker.features),
    rack: broker.rack,
    machine: broker.machine,
    fenced: broker.fenced,
    inControlledShutdown: broker.inControlledShutdown,
    logDirs: hasDirectories(metadataVersion) ? [...broker.directories] : [],
    cordonedLogDirs:
      hasCordonedDirectories(metadataVersion) && broker.cordonedDirectories !== null
        ? [...broker.cordonedDirectories]
        : null,
    lastChanges: changesToRecord(broker.lastChanges),
    lacksTransactions: broker.lacksTransactions,
    release: releaseToRecord(broker.release),
  });
}

function registerBrokerRecordVersion(metadataVersion: MetadataVersion): number {
  if (hasCordonedDirectories(metadataVersion)) return 4;
  if (hasDirectories(metadataVersion)) return 3;
  return metadataVersion >= 8 ? 2 : 1;
}

interface DirectoryChange {
  directory: string;
  offset: bigint;
}

export function changesFromRecord(changes: readonly DirectoryChange[]): Map<Uuid, Offset> {
  return new Map(changes.map(({ directory, offset }) => [directory as Uuid, asOffset(offset)]));
}

export function changesToRecord(changes: ReadonlyMap<Uuid, Offset>): DirectoryChange[] {
  return [...changes].map(([directory, offset]) => ({ directory, offset }));
}

interface FeatureRange {
  name: string;
  minSupportedVersion: number;
  maxSupportedVersion: number;
}

export function featuresFromRecord(features: readonly FeatureRange[]): Map<string, VersionBounds> {
  return new Map(
    features.map(feature => [
      feature.name,
      { lowest: feature.minSupportedVersion, highest: feature.maxSupportedVersion },
    ]),
  );
}

export function featuresToRecord(features: ReadonlyMap<string, VersionBounds>): FeatureRange[] {
  return [...features].map(([name, { lowest, highest }]) => ({
    name,
    minSupportedVersion: lowest,
    maxSupportedVersion: highest,
  }));
}

/** Whether the broker may lead and join in-sync replicas. */
export function isActive(broker: BrokerRegistration | undefined): broker is BrokerRegistration {
  return broker !== undefined && !broker.fenced && !broker.inControlledShutdown;
}

/** Whether the directory is online. A broker that reports no directories has all of them online. */
export function hasOnlineDirectory(broker: BrokerRegistration, directory: Uuid): boolean {
  if (directory === UNASSIGNED_DIRECTORY || directory === MIGRATING_DIRECTORY) return true;
  if (directory === LOST_DIRECTORY) return false;
  return broker.directories.length === 0 || broker.directories.includes(directory);
}

/** Whether the broker has a log directory that takes new replicas. */
export function hasUncordonedDirectory(broker: BrokerRegistration): boolean {
  const { directories, cordonedDirectories } = broker;
  if (directories.length === 0 || cordonedDirectories === null) return true;
  return directories.some(directory => !cordonedDirectories.includes(directory));
}

/** The directory of a new replica on the broker: unassigned when the broker has to choose one of several. */
export function defaultDirectory(
  broker: BrokerRegistration | undefined,
  metadataVersion: MetadataVersion,
): Uuid {
  if (!hasDirectories(metadataVersion)) return MIGRATING_DIRECTORY;
  if (broker === undefined) return UNASSIGNED_DIRECTORY;
  const [first] = broker.directories;
  if (first === undefined) return MIGRATING_DIRECTORY;
  return broker.directories.length === 1 ? first : UNASSIGNED_DIRECTORY;
}
