import type { BrokerReport, TrashAnswer, TrashRequest } from '../../messages/trash/trash_calls.ts';
import type { TrashPartition } from '../../messages/trash/trash_entry.ts';
import { DISASTER_RECOVERY_STATE, WANTED_REPLICAS } from '../../metadata/disaster_recovery_state.ts';
import { defaultDirectory, hasOnlineDirectory, isActive } from '../../metadata/image/broker_registration.ts';
import { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import { configsOf, partitionOf, type TrashEntry } from '../../metadata/image/trash_image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { hasDirectories } from '../../metadata/metadata_version.ts';
import { inheritTier } from '../../metadata/tiered_topics.ts';
import { findBrokerWithoutTrash } from '../../metadata/trash_rules.ts';
import { assert } from '../../model/assert.ts';
import { listed } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { asLeaderEpoch, asNodeId, asPartitionIndex, asUuid, type NodeId } from '../../model/ids.ts';
import { machineOf } from '../../model/machines.ts';
import { GROUP_OFFSETS_TOPIC, isInternalTopic } from '../../model/topic_name.ts';
import { randomUuid, ZERO_UUID } from '../../model/uuid.ts';
import {
  encodeImportStatus,
  IMPORT_STATUS_KEY,
  importStatusIn,
  isHalfRestored,
} from '../../settings/import_status.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision } from '../decision.ts';
import { checkNewName, configRecords } from '../topics/topic_creation.ts';
import { type Choice, chooseLog, chooseRange, type HeldCopy } from './choose_copies.ts';
import { NO_OFFSETS, TrashChanges } from './trash_changes.ts';

/*
 * The controller's part of an undelete, which has two phases. After `beginUndelete` the brokers check their copies and
 * hold them durably, until their metadata shows that this attempt is over. So the copies that `commitUndelete` chooses
 * exist when the new topic does, whatever crashes or fills up in between.
 */

/** Undeleted records must not be deleted again by the settings that deleted them. */
const KEEP_EVERYTHING = [
  ['cleanup.policy', 'delete'],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
] as const;
/** The number of partitions that a refusal names. */
const MAX_NAMED = 5;

type Result = Decision<TrashAnswer> | Failure;

interface PlannedPartition extends Choice {
  readonly partition: TrashPartition;
}

const tooLarge = () =>
  new Failure(Errors.POLICY_VIOLATION, 'The topic has too many partitions to be restored');

const halfRestored = () =>
  new Failure(
    Errors.NOT_ENOUGH_REPLICAS,
    'The topic is incomplete, because it was deleted during its restore from a backup. "odradek backup restore URL" brings back all of it',
  );

export function beginUndelete(context: ControllerContext, entry: TrashEntry, target: string): Result {
  if (entry.state !== 'kept' && entry.target === target) return atomically({ targetId: entry.targetId });
  const refused = checkTarget(context, target);
  if (refused !== undefined) return refused;
  if (entry.state === 'restoring') {
    return new Failure(
      Errors.POLICY_VIOLATION,
      `A restore as ${entry.target} is under way. If its command was interrupted, repeat that, or wait a minute.`,
    );
  }
  const targetId = randomUuid(context.random);
  const records = context.image.configs.trash.recordsToStore({
    ...entry,
    state: 'restoring',
    target,
    targetId,
  });
  return records === undefined ? tooLarge() : atomically({ targetId }, records);
}

/** The records that end an attempt, and leave the entry in the trash. */
export function cancelUndelete({ image }: ControllerContext, entry: TrashEntry): MetadataRecord[] {
  return image.configs.trash.recordsToStore({ ...entry, state: 'kept', target: '', targetId: ZERO_UUID })!;
}

function checkTarget(context: ControllerContext, target: string): Failure | undefined {
  const tooOld = findBrokerWithoutTrash(context.image);
  if (tooOld !== undefined) return new Failure(Errors.UNSUPPORTED_VERSION, tooOld);
  if (!isInternalTopic(target)) return checkNewName(context, target);
  const advice =
    target === GROUP_OFFSETS_TOPIC
      ? `. "odradek topic restore ${target}" gives groups their deleted offsets`
      : '';
  return new Failure(Errors.INVALID_TOPIC_EXCEPTION, `${target} is the name of an internal topic${advice}`);
}

/** Creates the new topic on the best copies. */
export function commitUndelete(
  context: ControllerContext,
  entry: TrashEntry,
  { allowsIncomplete, reports }: TrashRequest,
): Result {
  assert(entry.state === 'restoring', 'a restore is committed before the brokers hold their copies');
  const { image, nowMs } = context;
  const current = reports.filter(report => isCurrent(context, report));
  const plan = planPartitions(entry, current);
  const isPart = entry.kind === 'topic' && isHalfRestored(configsOf(entry));
  const refused =
    checkTarget(context, entry.target) ??
    (isPart && !allowsIncomplete ? halfRestored() : undefined) ??
    checkComplete(context, plan, { allowsIncomplete, reports: current });
  if (refused !== undefined) return refused;
  const active = [...image.cluster.brokers.values()].filter(isActive).map(({ id }) => id);
  if (active.length === 0) return new Failure(Errors.BROKER_NOT_AVAILABLE, 'No broker is available');
  // The epoch in between belongs to the markers that abort open transactions.
  const leaderEpoch =
    current
      .flatMap(({ copies }) => copies)
      .reduce((most, copy) => Math.max(most, copy.leaderEpoch), entry.leaderEpoch) + 2;
  const partitions = plan.map(({ partition, best, problem }) => ({
    ...partition,
    inSync: best.map(({ brokerId }) => brokerId),
    startOffset: best[0]?.startOffset ?? 0n,
    endOffset: best[0]?.endOffset ?? 0n,
    abortedTransactions: best[0]?.openTransactions ?? 0,
    problem: problem || (isPart ? 'its restore from a backup was unfinished' : ''),
  }));
  const stored = image.configs.trash.recordsToStore({
    ...entry,
    state: 'restored',
    changedMs: BigInt(nowMs),
    leaderEpoch,
    partitions,
  });
  if (stored === undefined) return tooLarge();
  const topicId = asUuid(entry.targetId);
  const configs = new Map([...configsOf(entry), ...(entry.kind === 'records' ? KEEP_EVERYTHING : [])]);
  const status = importStatusIn(configs);
  // The markers that abort open transactions take the source's offsets, so an import can't go on.
  if (status !== undefined && (status.state !== 'sealed' || entry.kind === 'records'))
    configs.set(
      IMPORT_STATUS_KEY,
      encodeImportStatus({ state: 'sealing', epoch: status.epoch, owner: 'trash' }),
    );
  inheritTier(configs, entry);
  const registrations = plan.map(planned => registrationOf(context, planned, { active, leaderEpoch }));
  const wanted = partitions.reduce((least, { replicas }) => Math.min(least, replicas.length), Infinity);
  const hadDisaster = DISASTER_RECOVERY_STATE.read(image.configs).formerIds.length > 0;
  if (
    hadDisaster &&
    !configs.has(WANTED_REPLICAS) &&
    registrations.some(({ replicas }) => replicas.length < wanted)
  )
    configs.set(WANTED_REPLICAS, String(wanted));
  return atomically({ undeleted: [{ partitions }] }, [
    ...stored,
    ...new TrashChanges(context).noteUndeleted({ id: topicId, name: entry.target }, configs),
    metadataRecord('TopicRecord', 0, { name: entry.target, topicId }),
    ...configRecords(entry.target, configs),
    ...registrations.map((each, index) =>
      each.toRecord(topicId, asPartitionIndex(index), context.metadataVersion),
    ),
  ]);
}

/** Whether the process that made the report still serves, with the same disks. */
function isCurrent({ image }: ControllerContext, { brokerId, incarnationId, copies }: BrokerReport): boolean {
  const broker = image.cluster.brokers.get(asNodeId(brokerId));
  if (!isActive(broker) || broker.incarnationId !== incarnationId) return false;
  return copies.every(({ directoryId }) => hasOnlineDirectory(broker, asUuid(directoryId)));
}

function planPartitions(entry: TrashEntry, reports: readonly BrokerReport[]): PlannedPartition[] {
  const held = reports.flatMap(({ brokerId, copies }) =>
    copies.map((copy): HeldCopy => ({ brokerId: asNodeId(brokerId), ...copy })),
  );
  const byIndex = groupBy(held, copy => copy.index);
  const choose = entry.kind === 'topic' ? chooseLog : chooseRange;
  return Array.from({ length: entry.partitionCount }, (_, index) => {
    const partition = partitionOf(entry, index);
    if (partition !== undefined) {
      const copies = (byIndex.get(index) ?? []).filter(({ brokerId }) =>
        partition.replicas.includes(brokerId),
      );
      return { partition, ...choose(partition, copies) };
    }
    // Nothing was deleted from this partition.
    const { replicas } = entry.partitions[index % entry.partitions.length]!;
    return { partition: { index, replicas, inSync: [], ...NO_OFFSETS }, best: [], problem: '' };
  });
}

/** Refuses an incomplete undelete while a better copy may exist, and otherwise unless the user accepts it. */
function checkComplete(
  { image }: ControllerContext,
  plan: readonly PlannedPartition[],
  { allowsIncomplete, reports }: Pick<TrashRequest, 'allowsIncomplete' | 'reports'>,
): Failure | undefined {
  const incomplete = plan.filter(({ problem }) => problem !== '');
  if (incomplete.length === 0) return undefined;
  const known = new Set(reports.filter(each => !each.hasOfflineDirectory).map(({ brokerId }) => brokerId));
  const isAway = (id: number) => !known.has(id) && image.cluster.brokers.has(asNodeId(id));
  const waiting = incomplete.find(({ partition }) => partition.replicas.some(isAway))?.partition;
  if (waiting !== undefined) {
    const id = waiting.inSync.find(isAway) ?? waiting.replicas.find(isAway);
    return new Failure(
      Errors.REPLICA_NOT_AVAILABLE,
      `Broker ${id} may have the only complete copy of partition ${waiting.index}, but the broker or one of its disks is down. Bring it back, or unregister it if it is gone for good.`,
    );
  }
  if (allowsIncomplete) return undefined;
  const problems = incomplete.map(({ partition, problem }) => `partition ${partition.index} (${problem})`);
  return new Failure(
    Errors.NOT_ENOUGH_REPLICAS,
    `The trash no longer has all records of ${listed(problems, MAX_NAMED)}`,
  );
}

function registrationOf(
  context: ControllerContext,
  { partition, best }: PlannedPartition,
  { active, leaderEpoch }: { readonly active: readonly NodeId[]; readonly leaderEpoch: number },
): PartitionRegistration {
  const { image, metadataVersion } = context;
  const replicas = replicasOf(context, partition, active);
  const copyAt = (id: NodeId) => best.find(({ brokerId }) => brokerId === id);
  const isr = replicas.filter(id => (best.length === 0 ? active.includes(id) : copyAt(id) !== undefined));
  assert(
    best.every(({ brokerId }) => isr.includes(brokerId)),
    'a best copy of a restored partition is not in sync',
  );
  const directoryOf = (id: NodeId) => {
    const copy = hasDirectories(metadataVersion) ? copyAt(id) : undefined;
    return copy === undefined
      ? defaultDirectory(image.cluster.brokers.get(id), metadataVersion)
      : asUuid(copy.directoryId);
  };
  return new PartitionRegistration({
    replicas,
    directories: replicas.map(directoryOf),
    isr,
    elr: [],
    lastKnownElr: [],
    removingReplicas: [],
    addingReplicas: [],
    leader: isr[0]!,
    leaderRecoveryState: 0,
    leaderEpoch: asLeaderEpoch(leaderEpoch),
    partitionEpoch: 0,
  });
}

/** The former replicas, of which at least one is active. Brokers on other machines replace unregistered ones. */
function replicasOf(
  { image }: ControllerContext,
  partition: TrashPartition,
  active: readonly NodeId[],
): NodeId[] {
  const { brokers } = image.cluster;
  const former = partition.replicas.map(asNodeId).filter(id => brokers.has(id));
  const replicas = former.some(id => active.includes(id)) ? former : [];
  const machine = (id: NodeId) => machineOf(brokers.get(id)!);
  for (let step = 0; step < active.length && replicas.length < partition.replicas.length; step++) {
    const id = active[(partition.index + step) % active.length]!;
    if (replicas.every(other => machine(other) !== machine(id))) replicas.push(id);
  }
  return replicas;
}
