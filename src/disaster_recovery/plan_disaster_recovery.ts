import { createHash } from 'node:crypto';
import { initialFeatures } from '../controller/bootstrap.ts';
import { hadAuthorizer } from '../controller/security/first_admin.ts';
import { defaultsBySize } from '../controller/topics/topic_defaults.ts';
import { MIN_ISR_CONFIG } from '../controller/topics/topic_policies.ts';
import { partitionName } from '../log/directories/partition_name.ts';
import { DISASTER_RECOVERY_STATE } from '../metadata/disaster_recovery_state.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { encodeMetadataRecord, type MetadataRecord, metadataRecord } from '../metadata/metadata_record.ts';
import { storedRecord } from '../metadata/stored_record.ts';
import type { Failure } from '../model/failure.ts';
import { asLeaderEpoch, asOffset, asProducerId, type NodeId, type Uuid } from '../model/ids.ts';
import { countedProducerId, epochBeyond, metadataOffsetBeyond, producerIdBeyond } from '../model/margins.ts';
import { randomUuid, ZERO_UUID } from '../model/uuid.ts';
import { compareOffsetAndEpoch } from '../raft/offset_and_epoch.ts';
import { SUPPORTED_KRAFT_VERSIONS } from '../raft/quorum_settings.ts';
import { VoterSet } from '../raft/voters/voter_set.ts';
import {
  ALL_OPERATIONS,
  PATTERN_TYPES,
  PERMISSION_TYPES,
  type StoredAcl,
  WILDCARD,
} from '../security/acl/acl.ts';
import { CLUSTER_NAME, RESOURCE_TYPES, type ResourceType } from '../security/operations.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import { WHOLE_CLUSTER } from '../settings/storage.ts';
import { TopicPlan } from './plan_topics.ts';
import { highest } from './read_logs.ts';
import { imageOf } from './read_metadata.ts';
import type { NewStart } from './stopped_node.ts';
import { type DisasterRecoveryInput, refusal, type Survivor } from './survivor.ts';

/** Nodes from before more disaster recoveries than this are refused like those of any other cluster. */
const MAX_FORMER_IDS = 100;
/** The principal of ACLs that exist only to turn `allow.everyone.if.no.acl.found` off for a resource. */
const PLACEHOLDER = 'User:odradek-recovery';

export interface DisasterRecoveryReport {
  readonly formerClusterId: string | null;
  readonly copies: ReturnType<typeof describeCopies>;
  readonly voters: readonly NodeId[];
  readonly lostNodes: readonly NodeId[];
  readonly partitionCount: number;
  readonly partitionsAtRisk: TopicPlan['atRisk'];
  readonly rebuiltTopics: readonly string[];
  readonly loweredTopics: readonly string[];
  /** The principal of the ACLs that close resources whose own may be lost; null if there are none. */
  readonly closingPrincipal: string | null;
  readonly keptLogs: readonly { readonly nodeId: NodeId; readonly name: string }[];
}

interface DisasterRecoveryPlan extends NewStart {
  readonly report: DisasterRecoveryReport;
}

/** The survivor whose metadata has the latest epoch, and in it the highest offset. */
export function bestCopy(survivors: readonly Survivor[]): Survivor | undefined {
  return survivors
    .filter(({ metadata }) => metadata !== undefined)
    .sort(
      (one, other) =>
        compareOffsetAndEpoch(other.metadata!.end, one.metadata!.end) || one.nodeId - other.nodeId,
    )[0];
}

export const clusterIdOf = (survivors: readonly Survivor[]): string | undefined =>
  survivors.find(({ clusterId }) => clusterId !== undefined)?.clusterId;

/** The highest metadata offset at which a survivor has stored records. */
export const lastChangeOf = (survivors: readonly Survivor[]): bigint =>
  highest(survivors.flatMap(({ directories }) => directories.map(({ lastChange }) => lastChange)));

export function describeCopies(survivors: readonly Survivor[]) {
  const best = bestCopy(survivors);
  return survivors.map(survivor => {
    const { logs, metadata, nodeId } = survivor;
    const { acls, scramCredentials, topics } = imageOf(metadata);
    return {
      nodeId,
      isBest: survivor === best,
      epoch: metadata?.end.epoch ?? null,
      endOffset: metadata === undefined ? null : Number(metadata.end.offset),
      lastRecordMs: metadata?.writtenMs ?? null,
      topics: topics.size,
      users: scramCredentials.users.size,
      acls: acls.size,
      logs: logs.length,
      damage: metadata?.damage ?? null,
    };
  });
}

/**
 * Computes the metadata with which the survivors continue. The result depends on the input alone, so survivors on
 * several machines, and a repeated run, get the same. The new cluster id is a hash of it: nodes with different plans
 * never mix.
 */
export function planDisasterRecovery(input: DisasterRecoveryInput): DisasterRecoveryPlan | Failure {
  const survivors = input.survivors.toSorted((one, other) => one.nodeId - other.nodeId);
  const unfit = checkSurvivors(survivors);
  if (unfit !== undefined) return unfit;
  const brokers = survivors.filter(({ isBroker }) => isBroker);
  const { defaults } = brokers[0]!;
  const copy = bestCopy(survivors)?.metadata;
  const image = imageOf(copy);
  const apply = (records: readonly MetadataRecord[]) => {
    for (const record of records) image.replay(record, asOffset(0n));
  };
  if (copy === undefined) apply(firstRecords(defaults));
  const idFor = (purpose: string | Buffer) => hashedId(survivors, purpose);
  const lastChange = lastChangeOf(survivors);
  const isMetadataOld = copy === undefined || copy.damage !== undefined || lastChange >= copy.end.offset;
  const topics = new TopicPlan({
    image,
    brokers,
    defaults,
    idFor,
    isMetadataOld,
    emptiesLost: input.emptiesLost,
  });
  const isOpen = survivors.some(each => each.defaults.allowsUncovered === true);
  const mayLackAnyAcl = copy === undefined || copy.damage !== undefined;
  const closing = isOpen ? placeholderAcls(mayLackAnyAcl ? 'all' : topics.rebuilt, idFor) : [];
  for (const acl of closing) if (!image.acls.has(acl)) image.acls.add(acl);
  const kept = [...topics.unused, ...unlistedTrash(brokers, image)];
  const usedIds = survivors.flatMap(({ logs }) => logs.map(log => countedProducerId(log.highestProducerId)));
  // Without chance, since all survivors must make the same plan.
  image.nextProducerId = asProducerId(producerIdBeyond(highest([image.nextProducerId, ...usedIds]), 0));
  const formerVoters = copy?.voters.map(({ key }) => key.id) ?? [];
  const nodes = new Set([...image.cluster.brokers.keys(), ...formerVoters]);
  const lostNodes = [...nodes]
    .filter(id => !survivors.some(({ nodeId }) => nodeId === id))
    .sort((one, other) => one - other);
  apply([
    stateRecord(image, { survivors, lostNodes, voterCount: formerVoters.length || defaults.voterCount }),
  ]);
  // Survivors register again. A lost node's registration would make its empty successor wait for the old disk.
  const values = [...image.records()]
    .filter(({ type }) => type !== 'RegisterBrokerRecord' && type !== 'RegisterControllerRecord')
    .map(encodeMetadataRecord);
  const id = {
    offset: asOffset(metadataOffsetBeyond(highest([lastChange, copy?.end.offset ?? 0n]))),
    epoch: asLeaderEpoch(epochBeyond(copy?.end.epoch ?? 0)),
  };
  const voters = votersAmong(survivors);
  return {
    clusterId: idFor(Buffer.concat(values)),
    snapshot: { id, voters, values },
    kept: new Set(kept.map(({ log }) => log)),
    report: {
      formerClusterId: clusterIdOf(survivors) ?? null,
      copies: describeCopies(survivors),
      voters: voters.voters.map(({ key }) => key.id),
      lostNodes,
      partitionCount: image.topics.partitionCount,
      partitionsAtRisk: topics.atRisk,
      rebuiltTopics: topics.rebuilt,
      loweredTopics: topics.lowered,
      closingPrincipal: closing[0]?.principal ?? null,
      keptLogs: kept.map(({ log, node }) => ({
        nodeId: node.nodeId,
        name: partitionName(log.topic, log.index),
      })),
    },
  };
}

/** The logs in the trash whose deletion the metadata does not know. */
function unlistedTrash(brokers: readonly Survivor[], { configs }: MetadataImage) {
  return brokers.flatMap(node =>
    node.trashed.filter(log => !configs.trash.hasDeletionOf(log.topicId)).map(log => ({ node, log })),
  );
}

function checkSurvivors(survivors: readonly Survivor[]): Failure | undefined {
  const clusterId = clusterIdOf(survivors);
  const foreign = survivors.find(each => (each.clusterId ?? clusterId) !== clusterId);
  const howToAdd =
    'Name the other survivors with -c, or with --save and --with if they are on other machines';
  if (foreign !== undefined) {
    return refusal(
      `Node ${foreign.nodeId} belongs to the cluster ${foreign.clusterId}, and others to ${clusterId}: name only nodes of one cluster`,
    );
  }
  const [first, ...others] = survivors.filter(({ foundingId }) => foundingId !== undefined);
  const namesake = others.find(({ foundingId }) => foundingId !== first?.foundingId);
  if (namesake !== undefined) {
    return refusal(
      `Nodes ${first?.nodeId} and ${namesake.nodeId} belong to different clusters with the id ${clusterId}. A controller that started on an empty disk has created a new one: move its directories aside first`,
    );
  }
  if (survivors.every(({ logs, metadata }) => logs.length === 0 && metadata === undefined)) {
    const paths = survivors.flatMap(({ directories }) => directories.map(({ path }) => path));
    return refusal(
      `There are neither metadata nor logs in ${paths.join(', ')}. Check log.dirs, and that the disks are mounted`,
    );
  }
  if (votersAmong(survivors).size === 0) {
    return refusal(
      `No survivor is a controller. ${howToAdd}. A new controller with an empty directory will do`,
    );
  }
  if (!survivors.some(({ isBroker }) => isBroker)) {
    return refusal(`No survivor is a broker, so all records would be lost. ${howToAdd}`);
  }
  return undefined;
}

function votersAmong(survivors: readonly Survivor[]): VoterSet {
  return new VoterSet(
    survivors
      .filter(({ endpoints }) => endpoints.length > 0)
      .map(({ directories, endpoints, nodeId }) => ({
        key: { id: nodeId, directoryId: directories[0]!.id },
        endpoints,
        supportedVersions: SUPPORTED_KRAFT_VERSIONS,
      })),
  );
}

function stateRecord(
  { configs }: MetadataImage,
  now: {
    readonly survivors: readonly Survivor[];
    readonly lostNodes: readonly NodeId[];
    readonly voterCount: number;
  },
): MetadataRecord {
  const before = DISASTER_RECOVERY_STATE.read(configs);
  return storedRecord(DISASTER_RECOVERY_STATE, {
    formerIds: [...before.formerIds, clusterIdOf(now.survivors) ?? ZERO_UUID].slice(-MAX_FORMER_IDS),
    voterCount: Math.max(before.voterCount, now.voterCount),
    lostBrokers: [...new Set([...before.lostBrokers, ...now.lostNodes])],
  });
}

/** The records of a cluster without metadata. It has had no user, so `first.admin` takes effect again. */
function firstRecords({ allowsUncovered, minInsyncReplicas }: Survivor['defaults']): MetadataRecord[] {
  const ofCluster = { resourceType: ConfigResourceType.BROKER, resourceName: WHOLE_CLUSTER };
  return [
    ...initialFeatures(),
    metadataRecord('ConfigRecord', 0, {
      ...ofCluster,
      name: MIN_ISR_CONFIG,
      value: String(minInsyncReplicas),
    }),
    defaultsBySize({ hasMinIsr: minInsyncReplicas > 1 }),
    ...(allowsUncovered === undefined ? [] : [hadAuthorizer()]),
  ];
}

/** ACLs that close these topics, or all resources, to everyone whom no other ACL allows. */
function placeholderAcls(topics: readonly string[] | 'all', idFor: (purpose: string) => Uuid): StoredAcl[] {
  const resources: (readonly [ResourceType, string])[] =
    topics === 'all'
      ? (Object.keys(RESOURCE_TYPES) as ResourceType[]).map(type => [
          type,
          type === 'Cluster' ? CLUSTER_NAME : WILDCARD,
        ])
      : topics.map(name => ['Topic', name]);
  return resources.map(([type, resourceName]) => ({
    id: idFor(`acl ${type} ${resourceName}`),
    resourceType: RESOURCE_TYPES[type],
    resourceName,
    patternType: PATTERN_TYPES.LITERAL,
    principal: PLACEHOLDER,
    host: WILDCARD,
    operation: ALL_OPERATIONS,
    permissionType: PERMISSION_TYPES.DENY,
  }));
}

function hashedId(survivors: readonly Survivor[], purpose: string | Buffer): Uuid {
  const hash = createHash('sha256')
    .update(survivors.map(({ nonce }) => nonce).join())
    .update(purpose);
  return randomUuid({ bytes: () => hash.update('next').copy().digest() });
}
