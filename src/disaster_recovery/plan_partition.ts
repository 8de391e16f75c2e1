import { bestLogFirst } from '../log/log_comparison.ts';
import { ELIGIBLE_LEADER_REPLICAS_FEATURE } from '../metadata/features.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { LeaderRecoveryState, PartitionRegistration } from '../metadata/image/partition_registration.ts';
import { asLeaderEpoch, NO_NODE, type NodeId, type Uuid } from '../model/ids.ts';
import { epochBeyond } from '../model/margins.ts';
import { isReservedUuid } from '../model/uuid.ts';
import type { SurvivingLog, Survivor } from './survivor.ts';

/** The reasons why a partition may lack acknowledged records. */
export const RISKS = {
  'not-in-sync': 'no survivor was in sync',
  'incomplete-log': "the survivor's log is damaged, missing or restored from an older state",
  'write-caching': 'write.caching was on, and the survivor did not stop cleanly',
  'old-metadata': 'the metadata is too old to tell who was in sync',
  unknown: 'no metadata tells who was in sync',
  offline: 'no replica survives: stays offline',
  emptied: 'no replica survives: starts empty',
} as const;
export type Risk = keyof typeof RISKS;

export interface Replica {
  readonly node: Survivor;
  readonly log: SurvivingLog;
}

export interface PartitionFacts {
  readonly image: MetadataImage;
  /** The surviving brokers. Never empty. */
  readonly brokers: readonly Survivor[];
  readonly isMetadataOld: boolean;
  readonly emptiesLost: boolean;
  readonly hasWriteCaching: boolean;
  readonly index: number;
  /** Undefined if the metadata does not have the partition. */
  readonly before: PartitionRegistration | undefined;
  readonly found: readonly Replica[];
}

interface Choice {
  /** Undefined if the partition stays offline. */
  readonly leader: { readonly id: NodeId; readonly directory: Uuid } | undefined;
  readonly risk: Risk | undefined;
}

/**
 * Chooses the one replica that may lead a partition after the disaster recovery. It is elected when its broker
 * registers. The lost replicas stay assigned, so that health shows them as missing and new machines take their places.
 */
export function planPartition(facts: PartitionFacts): {
  after: PartitionRegistration;
  risk: Risk | undefined;
} {
  const { before, brokers, found, image } = facts;
  const { leader, risk } = chooseLog(facts) ?? chooseWithoutLog(facts);
  const directories = assign(facts, leader);
  const hasElr = image.features.levelOf(ELIGIBLE_LEADER_REPLICAS_FEATURE) > 0;
  // An offline partition waits for a node that had all its records.
  const awaited = (before === undefined ? [] : completeIn(before)).filter(
    id => !hasElr || !brokers.some(({ nodeId }) => nodeId === id),
  );
  const eligible = leader === undefined ? awaited : [leader.id];
  const lastEpoch = Math.max(before?.leaderEpoch ?? 0, ...found.map(({ log }) => log.highestEpoch));
  const after = new PartitionRegistration({
    replicas: [...directories.keys()],
    directories: [...directories.values()],
    isr: hasElr ? [] : eligible,
    elr: hasElr ? eligible : [],
    lastKnownElr: hasElr && leader !== undefined ? eligible : [],
    removingReplicas: [],
    addingReplicas: [],
    leader: NO_NODE,
    leaderRecoveryState: LeaderRecoveryState.recovered,
    leaderEpoch: asLeaderEpoch(epochBeyond(lastEpoch)),
    partitionEpoch: epochBeyond(before?.partitionEpoch ?? 0),
  });
  return { after, risk };
}

/** The replicas that have all committed records. */
const completeIn = ({ isr, elr }: PartitionRegistration): NodeId[] => [...isr, ...elr];

/** Prefers a log that is known to be complete; then the best one. */
function chooseLog(facts: PartitionFacts): Choice | undefined {
  const ranked = bestLogFirst(facts.found, ({ log }) => ({
    ...log.committed,
    leaderEpoch: log.end.epoch,
    endOffset: log.end.offset,
  }));
  const best = ranked.find(replica => riskOf(facts, replica) === undefined) ?? ranked[0];
  return (
    best && { leader: { id: best.node.nodeId, directory: best.log.directoryId }, risk: riskOf(facts, best) }
  );
}

function riskOf(facts: PartitionFacts, { log, node }: Replica): Risk | undefined {
  const { before, found, image } = facts;
  if (before === undefined) return 'unknown';
  if (facts.isMetadataOld || found.some(each => each.log.highestEpoch > before.leaderEpoch))
    return 'old-metadata';
  if (!completeIn(before).includes(node.nodeId)) return 'not-in-sync';
  const directory = node.directories.find(({ id }) => id === log.directoryId)!;
  const reported = image.cluster.brokers.get(node.nodeId)?.lastChanges.get(directory.id);
  const isStale = reported !== undefined && directory.lastChange < reported;
  if (log.isIncomplete || isStale || !hasDiskOf(node, before)) return 'incomplete-log';
  return (facts.hasWriteCaching || log.wasCaching) && !directory.wasCleanShutdown
    ? 'write-caching'
    : undefined;
}

/** Whether the node has the log directory that the metadata names for its replica. */
function hasDiskOf({ directories, nodeId }: Survivor, partition: PartitionRegistration): boolean {
  const named = partition.directoryOf(nodeId);
  return named !== undefined && (isReservedUuid(named) || directories.some(({ id }) => id === named));
}

function chooseWithoutLog({ before, brokers, emptiesLost, index }: PartitionFacts): Choice {
  const on = ({ directories, nodeId }: Survivor) => ({
    id: nodeId,
    directory: directories.find(({ isForLogs }) => isForLogs)!.id,
  });
  // The folder of a log that never had a record may not survive a power failure.
  const inSync =
    before && brokers.find(node => completeIn(before).includes(node.nodeId) && hasDiskOf(node, before));
  if (inSync !== undefined) return { leader: on(inSync), risk: 'incomplete-log' };
  if (before !== undefined && !emptiesLost) return { leader: undefined, risk: 'offline' };
  return { leader: on(brokers[index % brokers.length]!), risk: 'emptied' };
}

/** The replicas in their order, with their directories. A reassignment ends, with as many replicas as it was to leave. */
function assign({ before, brokers, found }: PartitionFacts, leader: Choice['leader']): Map<NodeId, Uuid> {
  const directories = new Map(before?.replicas.map(id => [id, before.directoryOf(id)!]));
  if (leader === undefined) return directories;
  for (const { log, node } of found) {
    if (before === undefined || directories.has(node.nodeId)) directories.set(node.nodeId, log.directoryId);
  }
  directories.set(leader.id, leader.directory);
  if (before === undefined) return directories;
  const worth = (id: NodeId) => (id === leader.id ? 2 : Number(brokers.some(({ nodeId }) => nodeId === id)));
  const ranked = [...directories.keys()].sort((one, other) => worth(other) - worth(one));
  for (const id of ranked.slice(before.replicas.length - before.removingReplicas.length))
    directories.delete(id);
  return directories;
}
