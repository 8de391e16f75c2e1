import {
  LeaderRecoveryState,
  NO_LEADER_CHANGE,
  type PartitionRegistration,
  sameList,
} from '../../metadata/image/partition_registration.ts';
import {
  type MetadataRecord,
  type MetadataRecordValue,
  metadataRecord,
} from '../../metadata/metadata_record.ts';
import {
  hasDirectories,
  hasEligibleLeaderReplicas,
  type MetadataVersion,
  needsLeaderEpochForIsrShrink,
} from '../../metadata/metadata_version.ts';
import { asNodeId, NO_NODE, type NodeId, type PartitionIndex, type Uuid } from '../../model/ids.ts';
import { isOptional, type MoveReason } from '../../model/move_reason.ts';

/*
 * Computes every change of a partition's replicas, in-sync replicas and leader (KIP-455, KIP-704, KIP-966). A pure
 * function: the same input gives the same record. The steps:
 *
 * 1. Complete the reassignment if all added replicas are in sync, and all remaining ones if it removes more than it
 *    adds. The removed replicas then leave the assignment and the ISR.
 * 2. Update the eligible leader replicas (ELR). While the ISR is smaller than min.insync.replicas, replicas that leave
 *    it become eligible, unless they lost records. Otherwise the ELR is empty.
 * 3. Elect a leader. The current one stays if it is available. Otherwise the order is: a replica of the ISR; if the ISR
 *    is empty, one of the ELR; the last known leader; in an unclean election, any available replica. The last two may
 *    lack records, so they recover first. A leader from outside the ISR becomes the only in-sync replica. If one is
 *    enough for min.insync.replicas, the ELR is cleared. Within the ISR or ELR, only the least impaired replicas count.
 *    When a move that improves the layout begins or ends, the first replica is tried before the current leader.
 * 4. Begin a new leader epoch if the leader changes or a replica leaves the assignment.
 *
 * The last known leader is elected only if it is the only replica, or can't report its log. Otherwise the logs are compared
 * (`choose_leader.ts`). A last leader that has lost its disk is forgotten, where Kafka elects it with an empty log.
 */

/**
 * `online` elects a new leader only if the current one is not available. `preferred` elects the first replica, if it is
 * available. `unclean` is like `online`, but elects any available replica if there is no other way.
 */
export type ElectionType = 'online' | 'preferred' | 'unclean';

/**
 * Whether a replica has the records that it has acknowledged (`replica/PROTOCOL.md`). A `suspect` replica may lack some, so it leads only
 * after a comparison. An `empty` replica has lost its log directory.
 */
export type Standing = 'complete' | 'suspect' | 'empty';

/** The wanted state of the partition. Missing fields stay the same. */
export interface PartitionTarget {
  readonly isr?: readonly NodeId[];
  readonly replicas?: readonly NodeId[];
  readonly removingReplicas?: readonly NodeId[];
  readonly addingReplicas?: readonly NodeId[];
  readonly moveReason?: MoveReason | undefined;
  readonly leaderRecoveryState?: LeaderRecoveryState;
  /** A replica to elect for its log, even if it was not in sync. */
  readonly leader?: NodeId;
  /**
   * Begins a new leader epoch in any case. With `kept`, replicas may go on objecting to a leader that lacks their committed
   * records, even after an unclean election. Otherwise they may not. With `emptied` the leader gives up its records too.
   */
  readonly history?: 'kept' | 'forked' | 'emptied';
  /** See `PartitionFields.lostEnd`. */
  readonly lostEnd?: bigint;
  /** Replicas that an unclean election tries before the others. */
  readonly uncleanOrder?: readonly NodeId[];
  /** The new log directory of a replica. */
  readonly directory?: { readonly replica: NodeId; readonly directory: Uuid };
}

export interface PartitionChangeInput {
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  readonly partition: PartitionRegistration;
  readonly target: PartitionTarget;
  readonly election: ElectionType;
  /** Whether a replica is available as leader. */
  readonly canLead: (replica: NodeId) => boolean;
  /** Whether a replica's broker reports log ends for a comparison. */
  readonly reportsLogEnd: (replica: NodeId) => boolean;
  /** The severity of a replica's impairment; undefined if no broker has one. */
  readonly severity?: ((replica: NodeId) => number) | undefined;
  /** The directory of a replica that has none yet. */
  readonly defaultDirectory: (replica: NodeId) => Uuid;
  /** `min.insync.replicas` of the topic, at most its number of replicas. */
  readonly minIsr: number;
  readonly elrEnabled: boolean;
  /** The news about a replica's log in this decision; `complete` if there is none. */
  readonly standingOf: (replica: NodeId) => Standing;
  readonly metadataVersion: MetadataVersion;
}

type Change = MetadataRecordValue<'PartitionChangeRecord'>;

interface Elected {
  readonly leader: NodeId;
  readonly isUnclean: boolean;
}

const NOBODY: Elected = { leader: NO_NODE, isUnclean: false };

/** @returns the record of the change; undefined when nothing changes */
export function partitionChange(input: PartitionChangeInput): MetadataRecord | undefined {
  const { partition, metadataVersion } = input;
  const change = unchanged(input);
  const { replicas, removing, adding, isr } = targets(input);
  let targetIsr = isr;
  let elr = eligibleReplicas(input, { isr: targetIsr, replicas });
  const isPlanned = isOptional(
    input.target.moveReason ?? (adding.length === 0 ? partition.moveReason : undefined),
  );
  const elected = elect(
    input,
    { isr: targetIsr, elr, replicas },
    input.election === 'preferred' || isPlanned,
  );
  if (elected.leader !== partition.leader) {
    change.leader = elected.leader;
    if (elected.isUnclean || elr.includes(elected.leader)) targetIsr = [elected.leader];
    elr = elected.isUnclean ? [] : elr.filter(replica => replica !== elected.leader);
    // A leader that may commit alone soon has records that the eligible replicas lack. (Kafka keeps them until the next
    // change.)
    if (targetIsr.length >= input.minIsr) elr = [];
  } else if (replicas !== partition.replicas && partition.replicas.some(each => !replicas.includes(each))) {
    change.leader = partition.leader;
  }
  if (!input.elrEnabled) elr = [];
  if (!sameList(elr, partition.elr)) change.eligibleLeaderReplicas = [...elr];
  // Without ELR, the last in-sync replica has to stay in the ISR. Otherwise no replica could ever be elected.
  const mayChangeIsr = targetIsr.length > 0 || input.elrEnabled;
  if (mayChangeIsr && !sameList(targetIsr, partition.isr)) {
    change.isr = [...targetIsr];
    const shrinks = partition.isr.some(replica => !targetIsr.includes(replica));
    if (shrinks && change.leader === NO_LEADER_CHANGE && needsLeaderEpochForIsrShrink(metadataVersion)) {
      change.leader = partition.leader;
    }
  }
  setHistory(input, change, elected);
  setLastKnownLeader(input, change);
  setAssignment(input, change, { replicas, removing, adding });
  setRecoveryState(input, change, elected);
  return isChange(change)
    ? metadataRecord('PartitionChangeRecord', changeRecordVersion(metadataVersion), change)
    : undefined;
}

function changeRecordVersion(metadataVersion: MetadataVersion): number {
  if (hasEligibleLeaderReplicas(metadataVersion)) return 2;
  return hasDirectories(metadataVersion) ? 1 : 0;
}

/** A change that only raises the partition epoch. */
export function unchanged({ topicId, index }: Pick<PartitionChangeInput, 'topicId' | 'index'>): Change {
  return {
    partitionId: index,
    topicId,
    isr: null,
    leader: NO_LEADER_CHANGE,
    replicas: null,
    removingReplicas: null,
    addingReplicas: null,
    leaderRecoveryState: -1,
    directories: null,
    eligibleLeaderReplicas: null,
    lastKnownElr: null,
    cleanSinceEpoch: -1,
    isForked: false,
    isEmptied: false,
    lostEnd: 0n,
    moveReason: '',
  };
}

function isChange(change: Change): boolean {
  return (
    change.leader !== NO_LEADER_CHANGE ||
    change.leaderRecoveryState !== -1 ||
    change.isr !== null ||
    change.replicas !== null ||
    change.removingReplicas !== null ||
    change.addingReplicas !== null ||
    change.directories !== null ||
    change.eligibleLeaderReplicas !== null ||
    change.lastKnownElr !== null
  );
}

interface Assignment {
  readonly replicas: readonly NodeId[];
  readonly removing: readonly NodeId[];
  readonly adding: readonly NodeId[];
}

/** The wanted assignment and ISR. If they complete a reassignment, its removed replicas are gone. */
function targets({ partition, target }: PartitionChangeInput): Assignment & { isr: readonly NodeId[] } {
  const wanted = {
    isr: target.isr ?? partition.isr,
    replicas: target.replicas ?? partition.replicas,
    removing: target.removingReplicas ?? partition.removingReplicas,
    adding: target.addingReplicas ?? partition.addingReplicas,
  };
  if (wanted.removing.length === 0 && wanted.adding.length === 0) return wanted;
  const stays = (replica: NodeId) => !wanted.removing.includes(replica);
  const replicas = wanted.replicas.filter(stays);
  const isr = wanted.isr.filter(stays);
  const isInSync = (replica: NodeId) => isr.includes(replica);
  // A replica that an earlier reassignment was adding, and that this one removes, need not catch up. (Kafka waits for
  // it forever.)
  const adding = wanted.adding.filter(stays);
  // If fewer replicas remain than before, all of them have to be in sync, to be safe against failures.
  const isEnough = adding.length >= wanted.removing.length || replicas.every(isInSync);
  const isComplete = isr.length > 0 && replicas.length > 0 && adding.every(isInSync) && isEnough;
  return isComplete ? { isr, replicas, removing: [], adding: [] } : wanted;
}

function eligibleReplicas(
  input: PartitionChangeInput,
  { isr, replicas }: Pick<Electorate, 'isr' | 'replicas'>,
): readonly NodeId[] {
  const { partition, standingOf, minIsr, elrEnabled } = input;
  if (!elrEnabled) return partition.elr;
  if (isr.length >= minIsr) return [];
  const candidates = new Set([...partition.elr, ...partition.isr]);
  // A replica that leaves the assignment deletes its log. It must not be eligible when it is assigned again. (Kafka
  // keeps it.)
  return [...candidates]
    .filter(replica => replicas.includes(replica))
    .filter(replica => !isr.includes(replica) && standingOf(replica) === 'complete')
    .sort((left, right) => left - right);
}

interface Electorate {
  readonly isr: readonly NodeId[];
  readonly elr: readonly NodeId[];
  readonly replicas: readonly NodeId[];
}

function elect(
  input: PartitionChangeInput,
  { isr, elr, replicas }: Electorate,
  triesFirst: boolean,
): Elected {
  const { partition, election, canLead, severity, target } = input;
  const eligible = isr.length > 0 ? isr : elr;
  const lowest = severity && Math.min(...eligible.filter(canLead).map(severity));
  const mayLead = (replica: NodeId) =>
    eligible.includes(replica) && canLead(replica) && severity?.(replica) === lowest;
  const clean = (leader: NodeId): Elected => ({ leader, isUnclean: false });
  if (target.leader !== undefined && canLead(target.leader)) {
    return { leader: target.leader, isUnclean: true };
  }
  const preferred = replicas[0] ?? NO_NODE;
  if (triesFirst && mayLead(preferred)) return clean(preferred);
  if (mayLead(partition.leader)) return clean(partition.leader);
  const next = replicas.find(mayLead);
  if (next !== undefined) return clean(next);
  const lastLeader = lastKnownLeader(input, isr.length + elr.length);
  if (lastLeader !== undefined && replicas.includes(lastLeader))
    return { leader: lastLeader, isUnclean: true };
  if (election !== 'unclean') return NOBODY;
  const any = target.uncleanOrder?.find(id => replicas.includes(id) && canLead(id)) ?? replicas.find(canLead);
  return any === undefined ? NOBODY : { leader: any, isUnclean: true };
}

/** The last leader, if no replica is known to be complete and there are no logs to compare. */
function lastKnownLeader(input: PartitionChangeInput, eligibleCount: number): NodeId | undefined {
  const { partition, elrEnabled, canLead } = input;
  if (!elrEnabled || eligibleCount > 0) return undefined;
  const [last, ...others] = lastLeaders(input, partition.lastKnownElr);
  return last !== undefined && others.length === 0 && canLead(last) ? last : undefined;
}

/**
 * The replicas that may have the most records, if none is known to have all. If the last leader or an eligible replica is
 * suspect, that may be any of them: their logs are compared. The last leader stays first, since the comparison waits for it.
 */
function lastLeaders(input: PartitionChangeInput, known: readonly NodeId[]): readonly NodeId[] {
  const { partition, reportsLogEnd, standingOf } = input;
  const [last] = known;
  if (last === undefined || standingOf(last) === 'empty') return [];
  const isCompared = reportsLogEnd(last) && [last, ...partition.elr].some(id => standingOf(id) === 'suspect');
  return isCompared ? [...new Set([last, ...partition.replicas])] : known;
}

function setHistory(
  { election, partition, target }: PartitionChangeInput,
  change: Change,
  elected: Elected,
): void {
  if (target.history !== undefined) change.leader = elected.leader;
  // Nobody has chosen to give records up when the only replica leads again.
  const isChosen = elected.isUnclean && (partition.replicas.length > 1 || election === 'unclean');
  const isKept = target.history === undefined ? !isChosen : target.history === 'kept';
  if (change.leader !== NO_LEADER_CHANGE && isKept) change.cleanSinceEpoch = partition.cleanSinceEpoch;
  change.isForked = target.history === 'forked';
  change.isEmptied = target.history === 'emptied';
  change.lostEnd = target.lostEnd ?? 0n;
}

function setLastKnownLeader(input: PartitionChangeInput, change: Change): void {
  const { partition, elrEnabled } = input;
  if (!elrEnabled) return;
  const before = partition.lastKnownElr;
  let after = before;
  if (change.leader === NO_NODE && partition.hasLeader && before.length === 0) after = [partition.leader];
  else if (change.leader >= 0) after = [];
  after = lastLeaders(input, after);
  if (!sameList(after, before)) change.lastKnownElr = [...after];
}

function setAssignment(input: PartitionChangeInput, change: Change, assignment: Assignment): void {
  const { partition, target, metadataVersion, defaultDirectory } = input;
  const { replicas, removing, adding } = assignment;
  // Fast path: most changes keep the assignment, and the loss of a broker brings thousands of them.
  const isUntouched = replicas === partition.replicas && target.directory === undefined;
  if (!isUntouched && hasDirectories(metadataVersion)) {
    const directories = replicas.map(replica => {
      if (target.directory?.replica === replica) return target.directory.directory;
      return partition.directoryOf(replica) ?? defaultDirectory(replica);
    });
    if (!sameList(directories, partition.directories)) change.directories = directories;
  }
  if (!sameList(replicas, partition.replicas)) change.replicas = [...replicas];
  if (!sameList(removing, partition.removingReplicas)) change.removingReplicas = [...removing];
  if (!sameList(adding, partition.addingReplicas)) change.addingReplicas = [...adding];
  if (change.addingReplicas !== null && adding.length > 0) change.moveReason = target.moveReason ?? '';
}

function setRecoveryState(
  { partition, target }: PartitionChangeInput,
  change: Change,
  elected: Elected,
): void {
  const before = partition.leaderRecoveryState;
  const isNewUncleanLeader = elected.isUnclean && elected.leader !== partition.leader;
  const asked = target.leaderRecoveryState ?? before;
  const after = asked === before && isNewUncleanLeader ? LeaderRecoveryState.recovering : asked;
  if (after !== before) change.leaderRecoveryState = after;
}

/** Converts the plain numbers of a request to node ids. */
export const asNodes = (ids: readonly number[]): NodeId[] => ids.map(asNodeId);
