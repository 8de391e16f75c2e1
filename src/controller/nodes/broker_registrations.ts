import type {
  BrokerRegistrationRequest,
  BrokerRegistrationResponse,
} from '../../messages/62_broker_registration.ts';
import type {
  UnregisterBrokerRequest,
  UnregisterBrokerResponse,
} from '../../messages/64_unregister_broker.ts';
import { hasCapability } from '../../metadata/capabilities.ts';
import {
  KRAFT_VERSION_FEATURE,
  METADATA_VERSION_FEATURE,
  UNSUPPORTED,
  withinBounds,
} from '../../metadata/features.ts';
import {
  type BrokerRegistration,
  brokerToRecord,
  changesFromRecord,
  featuresFromRecord,
} from '../../metadata/image/broker_registration.ts';
import { metadataRecord } from '../../metadata/metadata_record.ts';
import { hasDirectories } from '../../metadata/metadata_version.ts';
import { findMissingCopies } from '../../metadata/missing_copies.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { asBrokerEpoch, asNodeId, type Offset, type Uuid } from '../../model/ids.ts';
import { MAX_ABSENT_DIRECTORIES } from '../../model/limits.ts';
import { isReservedUuid } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { ControllerContext } from '../controller_context.ts';
import { type Decision, separately } from '../decision.ts';
import { noteNewProcess } from '../healing/share_changes.ts';
import { isInSyncOrEligible, PartitionChanger } from '../partitions/partition_changer.ts';
import { checkListeners } from './node_listeners.ts';
import { checkRelease, repeatReleases, shownRelease } from './node_releases.ts';
import { releaseProblem } from './older_brokers.ts';
import { NO_REPLACEMENT, replaceProcess } from './process_replacement.ts';

/**
 * Registers a broker process. The same process may register again to update its registration. Another process can take
 * over the broker id once the session of the first has expired.
 */
export function registerBroker(
  context: ControllerContext,
  request: BrokerRegistrationRequest,
  version: number,
): Decision<MessageInput<typeof BrokerRegistrationResponse>> | Failure {
  const { image, liveness, metadataVersion } = context;
  const id = asNodeId(request.brokerId);
  const existing = image.cluster.brokers.get(id);
  const isAmendment = existing?.incarnationId === request.incarnationId;
  const refused =
    checkIdentity(context, request, isAmendment ? undefined : existing) ??
    checkDirectories(context, request) ??
    checkCopies(context, request) ??
    checkListeners(`Broker ${id}`, request.listeners) ??
    checkRelease(`Broker ${id}`, request.release) ??
    checkFeatures(context, request);
  if (refused !== undefined) return refused;
  const features = featuresFromRecord(request.features);
  const release = shownRelease(request, { features });
  const lacksTransactions = !hasCapability({ features, release }, 'transactions');
  const tooOld = releaseProblem(image, { features, release });
  const staysFenced = tooOld !== undefined;
  // The broker retries forever, and its registration already says why it stays fenced.
  if (staysFenced && isAmendment && existing.fenced && existing.lacksTransactions === lacksTransactions) {
    return invalid(Errors.UNSUPPORTED_VERSION, id, `it runs ${tooOld}`);
  }
  const epoch = isAmendment ? existing.epoch : asBrokerEpoch(context.nextOffset);
  const registration: BrokerRegistration = {
    id,
    epoch,
    incarnationId: request.incarnationId as Uuid,
    listeners: request.listeners,
    features,
    release,
    rack: request.rack,
    machine: request.machine,
    fenced: isAmendment ? existing.fenced : true,
    inControlledShutdown: isAmendment && existing.inControlledShutdown,
    isMigratingZkBroker: false,
    directories: hasDirectories(metadataVersion) ? (request.logDirs as Uuid[]) : [],
    cordonedDirectories: null,
    lastChanges: knownChanges(request, existing),
    lacksTransactions,
    registeredAt: context.nextOffset,
  };
  const { changes, outdated } = isAmendment ? NO_REPLACEMENT : replaceProcess(context, request, version);
  const records = [
    ...changes,
    ...(isAmendment ? [] : noteNewProcess(image, id)),
    brokerToRecord(registration, metadataVersion),
    ...repeatReleases(image.cluster, existing),
  ];
  const response = {
    throttleTimeMs: 0,
    // The broker is registered all the same, so that the metadata shows why it is fenced.
    errorCode: staysFenced ? Errors.UNSUPPORTED_VERSION : Errors.NONE,
    brokerEpoch: epoch,
    outdatedDirectories: [...outdated],
  };
  return {
    ...separately(response, records),
    proposed: () => {
      if (staysFenced) {
        liveness.end(id);
        context.handover.fence([id], 'its release is too old');
      } else liveness.begin(id, epoch);
      if (outdated.size > 0) context.survey.begin();
    },
  };
}

/** Removes a broker that will not come back. */
export function unregisterBroker(
  context: ControllerContext,
  { brokerId }: UnregisterBrokerRequest,
): Decision<MessageInput<typeof UnregisterBrokerResponse>> | Failure {
  const broker = context.image.cluster.brokers.get(asNodeId(brokerId));
  if (broker === undefined) {
    return new Failure(
      Errors.BROKER_ID_NOT_REGISTERED,
      `Cannot unregister broker ${brokerId}: no broker of that id is registered`,
    );
  }
  // A new broker with this id would have no data, so this id must not stay eligible to lead.
  const gone = new Set([broker.id]);
  const changer = new PartitionChanger(context, { removed: gone, suspect: gone });
  const records = [
    ...changer.changeWhere(isInSyncOrEligible(broker.id)),
    metadataRecord('UnregisterBrokerRecord', 0, { brokerId: broker.id, brokerEpoch: broker.epoch }),
  ];
  return {
    ...separately({ throttleTimeMs: 0, errorCode: Errors.NONE, errorMessage: null }, records),
    proposed: () => context.liveness.end(broker.id),
  };
}

/** The last changes of all directories: as reported now, and as known of absent directories, which may come back. */
function knownChanges(
  { lastChanges }: BrokerRegistrationRequest,
  existing: BrokerRegistration | undefined,
): ReadonlyMap<Uuid, Offset> {
  const reported = [...changesFromRecord(lastChanges)].filter(([, offset]) => offset >= 0n);
  const absent = [...(existing?.lastChanges ?? [])].filter(
    ([directory]) => !lastChanges.some(change => change.directory === directory),
  );
  return new Map([...absent.slice(-MAX_ABSENT_DIRECTORIES), ...reported]);
}

const invalid = (code: ErrorCode, id: number, why: string): Failure =>
  new Failure(code, `Cannot register broker ${id}: ${why}`);

function checkIdentity(
  { clusterId, liveness, ownIncarnationId }: ControllerContext,
  request: BrokerRegistrationRequest,
  other: BrokerRegistration | undefined,
): Failure | undefined {
  const id = request.brokerId;
  if (request.clusterId !== clusterId) {
    const why = `it belongs to cluster ${request.clusterId}, but this is cluster ${clusterId}`;
    return invalid(Errors.INCONSISTENT_CLUSTER_ID, id, why);
  }
  if (id < 0) return invalid(Errors.INVALID_REGISTRATION, id, 'its node.id must be 0 or more');
  if (request.isMigratingZkBroker) {
    return invalid(Errors.BROKER_ID_NOT_REGISTERED, id, 'brokers that use ZooKeeper are not supported');
  }
  // This process has locked the node's log directories. So the previous process has ended, even if its session has not.
  const isOwn = request.incarnationId === ownIncarnationId;
  if (other === undefined || isOwn || !liveness.isAlive(other)) return undefined;
  // The same is true if the previous process closed its connection and the new one has one of its directories.
  const holds = other.directories.some(directory => request.logDirs.includes(directory));
  if (holds && !liveness.isConnected(other)) return undefined;
  const why =
    'another process is registered with its node.id. If this is a restart, registration succeeds as soon as the ' +
    'session of the previous process has expired';
  return invalid(Errors.DUPLICATE_BROKER_REGISTRATION, id, why);
}

function checkDirectories(
  { image, metadataVersion }: ControllerContext,
  { brokerId, logDirs }: BrokerRegistrationRequest,
): Failure | undefined {
  if (!hasDirectories(metadataVersion)) return undefined;
  const refuse = (why: string) => invalid(Errors.INVALID_REGISTRATION, brokerId, why);
  if (logDirs.length === 0) return refuse('it names no log directory');
  const reserved = (logDirs as Uuid[]).find(isReservedUuid);
  if (reserved !== undefined) return refuse(`the id ${reserved} of a log directory is reserved`);
  if (new Set(logDirs).size < logDirs.length) return refuse('it names a log directory twice');
  for (const other of image.cluster.brokers.values()) {
    const shared = other.directories.find(directory => logDirs.includes(directory));
    if (other.id === brokerId || shared === undefined) continue;
    return refuse(`its log directory ${shared} is registered for broker ${other.id}: was it copied?`);
  }
  return undefined;
}

/** A registration would take the eligibility from replicas on a volume that may only be unmounted. */
function checkCopies(
  { image }: ControllerContext,
  { brokerId, logDirs, refusesLoss }: BrokerRegistrationRequest,
): Failure | undefined {
  const [missing] = refusesLoss ? findMissingCopies(image, asNodeId(brokerId), logDirs) : [];
  if (missing === undefined) return undefined;
  const why = `it has lost its log directories, and no other broker has an in-sync replica of ${missing}`;
  return invalid(Errors.REPLICA_NOT_AVAILABLE, brokerId, why);
}

function checkFeatures(
  { image, kraftVersion }: ControllerContext,
  request: BrokerRegistrationRequest,
): Failure | undefined {
  const { brokerId } = request;
  const supported = featuresFromRecord(request.features);
  if (!supported.has(METADATA_VERSION_FEATURE)) {
    return invalid(Errors.INVALID_REGISTRATION, brokerId, `its features lack ${METADATA_VERSION_FEATURE}`);
  }
  for (const [name, { lowest, highest }] of supported) {
    if (lowest < 0 || highest < lowest) {
      const why = `it reports the invalid range ${lowest} to ${highest} for the feature ${name}`;
      return invalid(Errors.INVALID_REGISTRATION, brokerId, why);
    }
  }
  const names = [KRAFT_VERSION_FEATURE, ...image.features.levels.keys(), ...supported.keys()];
  for (const name of new Set(names)) {
    const level = name === KRAFT_VERSION_FEATURE ? kraftVersion : image.features.levelOf(name);
    const bounds = supported.get(name) ?? UNSUPPORTED;
    if (withinBounds(level, bounds)) continue;
    const why =
      `the cluster runs at ${name} ${level}, but the broker supports ${bounds.lowest} to ${bounds.highest}: ` +
      'run a release that supports it, or change the feature';
    return invalid(Errors.UNSUPPORTED_VERSION, brokerId, why);
  }
  return undefined;
}
