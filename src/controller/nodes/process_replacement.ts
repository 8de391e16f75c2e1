import type { BrokerRegistrationRequest } from '../../messages/62_broker_registration.ts';
import { ELIGIBLE_LEADER_REPLICAS_FEATURE } from '../../metadata/features.ts';
import { type BrokerRegistration, changesFromRecord } from '../../metadata/image/broker_registration.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { asNodeId, type NodeId, type Uuid } from '../../model/ids.ts';
import { isReservedUuid, UNASSIGNED_DIRECTORY } from '../../model/uuid.ts';
import type { ControllerContext } from '../controller_context.ts';
import type { Standing } from '../partitions/partition_change.ts';
import {
  isInSync,
  isInSyncOrEligible,
  PartitionChanger,
  type PartitionPlace,
} from '../partitions/partition_changer.ts';
import { registrationChange } from './broker_transitions.ts';

/** The first request version in which brokers tell whether they stopped cleanly (KIP-966). */
const FIRST_VERSION_WITH_PREVIOUS_EPOCH = 3;

/** The consequences when a new process takes over a broker id. */
interface ProcessReplacement {
  /** Changes of partitions, and of other brokers that are fenced with the previous process. */
  readonly changes: readonly MetadataRecord[];
  /** Log directories that are stale: they have gone back to an earlier state. */
  readonly outdated: ReadonlySet<Uuid>;
}

export const NO_REPLACEMENT: ProcessReplacement = { changes: [], outdated: new Set() };

/**
 * Decides what becomes of a broker's replicas when a new process registers under its id. All of them leave the in-sync
 * replicas. After an unclean stop, only those with complete logs stay eligible to lead.
 */
export function replaceProcess(
  context: ControllerContext,
  request: BrokerRegistrationRequest,
  requestVersion: number,
): ProcessReplacement {
  const id = asNodeId(request.brokerId);
  const existing = context.image.cluster.brokers.get(id);
  if (isCleanStop(request, requestVersion, existing)) {
    const assess: AssessLog = ({ partition }) => assessUnreported(request, existing, partition) ?? 'complete';
    return { changes: changePartitions(context, id, { assess, gone: new Set() }), outdated: new Set() };
  }
  const outdated = findOutdated(request, existing);
  const assess = assessLogs(request, existing, outdated);
  const gone = silentPeersOf(context, id, assess);
  return { changes: changePartitions(context, id, { assess, gone }), outdated };
}

/**
 * Whether the previous process of the broker stopped cleanly: only then does the new process know its epoch. After any
 * other end records may be lost.
 */
function isCleanStop(
  request: BrokerRegistrationRequest,
  requestVersion: number,
  existing: BrokerRegistration | undefined,
): boolean {
  if (requestVersion < FIRST_VERSION_WITH_PREVIOUS_EPOCH || existing === undefined) return false;
  return request.previousBrokerEpoch === existing.epoch;
}

/**
 * The log directories that are stale, for example from a snapshot of the disk: the broker has reported a
 * later change than the disk knows of now. Brokers of older releases, and Kafka's, don't report changes.
 */
function findOutdated(
  { lastChanges }: BrokerRegistrationRequest,
  existing: BrokerRegistration | undefined,
): ReadonlySet<Uuid> {
  const outdated = new Set<Uuid>();
  for (const [directory, offset] of changesFromRecord(lastChanges)) {
    const known = existing?.lastChanges.get(directory);
    if (known !== undefined && offset < known) outdated.add(directory);
  }
  return outdated;
}

type AssessLog = (place: PartitionPlace) => Standing;

/**
 * Checks the logs of a broker after an unclean stop. A log is complete if the broker reports so and the log is in the
 * directory that the metadata names. In any other directory it may be a new, empty log. Kafka's brokers report no complete
 * logs.
 *
 * A partition's only replica is not suspect for a stale disk, because nothing better exists. If some directories are missing and
 * others are there, replicas in the missing ones count as complete: they can't lead now, but may come back with all
 * records.
 */
function assessLogs(
  request: BrokerRegistrationRequest,
  existing: BrokerRegistration | undefined,
  outdated: ReadonlySet<Uuid>,
): AssessLog {
  const whole = new Map(request.wholeLogs.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
  const hasAllDirectories =
    existing?.directories.every(directory => request.logDirs.includes(directory)) === true;
  const hasSomeDirectory =
    existing?.directories.some(directory => request.logDirs.includes(directory)) === true;
  return ({ topic, index, partition }) => {
    const directory = partition.directoryOf(asNodeId(request.brokerId));
    const isUnassigned = directory === UNASSIGNED_DIRECTORY;
    const isOutdated = isUnassigned ? outdated.size > 0 : directory !== undefined && outdated.has(directory);
    if (isOutdated && partition.replicas.length > 1) return 'suspect';
    const unreported = assessUnreported(request, existing, partition);
    if (unreported !== undefined) return unreported;
    if (hasSomeDirectory && directory !== undefined && !isReservedUuid(directory)) {
      if (!request.logDirs.includes(directory)) return 'complete';
    }
    const isInPlace = isUnassigned
      ? hasAllDirectories
      : directory !== undefined && request.logDirs.includes(directory);
    return isInPlace && whole.get(topic.id)?.has(index) === true ? 'complete' : 'suspect';
  };
}

/**
 * Checks a log whose directory the broker had not reported yet, if a directory is gone. A new log shows in the report of
 * its directory, but only if the old directory is known.
 */
function assessUnreported(
  { brokerId, logDirs }: BrokerRegistrationRequest,
  existing: BrokerRegistration | undefined,
  partition: PartitionRegistration,
): 'suspect' | 'empty' | undefined {
  if (existing === undefined || partition.replicas.length === 1) return undefined;
  if (partition.directoryOf(asNodeId(brokerId)) !== UNASSIGNED_DIRECTORY) return undefined;
  const left = existing.directories.filter(directory => logDirs.includes(directory));
  if (left.length === existing.directories.length) return undefined;
  return left.length > 0 ? 'suspect' : 'empty';
}

/**
 * The silent brokers that would be the only in-sync replicas left after another broker has crashed. They may have
 * crashed as well, or lost their disks. Fencing all of them together keeps all eligible to lead. If one is alive after
 * all, its next heartbeat unfences it.
 */
function silentPeersOf(context: ControllerContext, id: NodeId, assess: AssessLog): ReadonlySet<NodeId> {
  const { image, liveness, ownIncarnationId } = context;
  const silent = new Set<NodeId>();
  for (const broker of image.cluster.brokers.values()) {
    if (broker.id === id || broker.fenced || broker.incarnationId === ownIncarnationId) continue;
    if (liveness.isSilent(broker)) silent.add(broker.id);
  }
  const gone = new Set<NodeId>();
  if (silent.size === 0) return gone;
  image.topics.forEachPartition((partition, index, topic) => {
    const others = partition.isr.filter(replica => replica !== id);
    if (others.length === partition.isr.length || assess({ topic, index, partition }) !== 'complete') return;
    if (others.every(replica => silent.has(replica))) for (const replica of others) gone.add(replica);
  });
  return gone;
}

/**
 * The broker and those in `gone` leave the in-sync replicas. A replica that may have lost records can't be elected either, until it has caught up (KIP-966).
 */
function changePartitions(
  context: ControllerContext,
  id: NodeId,
  { assess, gone }: { readonly assess: AssessLog; readonly gone: ReadonlySet<NodeId> },
): MetadataRecord[] {
  const brokers = new Set([id]);
  const { cluster, features } = context.image;
  if (features.levelOf(ELIGIBLE_LEADER_REPLICAS_FEATURE) === 0) {
    return new PartitionChanger(context, { removed: brokers }).changeWhere(isInSync(id));
  }
  const stopped = new PartitionChanger(context, { removed: new Set([id, ...gone]) });
  const suspect = new PartitionChanger(context, { removed: gone, suspect: brokers });
  const empty = new PartitionChanger(context, { removed: gone, empty: brokers });
  const hasGone = ({ isr }: PartitionRegistration) => isr.some(replica => gone.has(replica));
  const mayLeadLast = (partition: PartitionRegistration) =>
    isInSyncOrEligible(id)(partition) || hasGone(partition) || partition.lastKnownElr.includes(id);
  return [
    ...stopped.changeWhere(
      (partition, place) => (isInSync(id)(partition) || hasGone(partition)) && assess(place) === 'complete',
    ),
    ...suspect.changeWhere((partition, place) => mayLeadLast(partition) && assess(place) === 'suspect'),
    ...empty.changeWhere((partition, place) => mayLeadLast(partition) && assess(place) === 'empty'),
    ...[...gone].map(each => registrationChange(cluster.brokers.get(each)!, { fenced: 1 })),
  ];
}
