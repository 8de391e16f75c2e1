import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { OffsetCommit } from '../group.ts';
import { groupGone } from '../group_failures.ts';
import type { StoredOffset } from '../offsets/stored_offset.ts';
import type { ClassicState } from './classic_state.ts';

/** The facts of a classic group that decide about its offsets. */
interface GroupFacts {
  readonly id: string;
  readonly state: ClassicState;
  readonly generation: number;
  readonly isEmpty: boolean;
  readonly stateTimestampMs: number | undefined;
  readonly knowsSubscriptions: boolean;
  checkMember(memberId: string, instanceId: string | null): ErrorCode;
}

/** The first versions that know member epochs (KIP-848). Kafka answers GROUP_ID_NOT_FOUND from them on. */
const FIRST_COMMIT_WITH_GROUP_ERRORS = 9;
const FIRST_TRANSACTION_WITH_GROUP_ERRORS = 6;

/** Checks a commit for a group that does not exist. */
export function checkCommitWithoutGroup(groupId: string, commit: OffsetCommit): Failure | undefined {
  const { apiVersion, generationIdOrMemberEpoch: generation, isTransactional } = commit;
  // A consumer that assigns its partitions itself. It may still name the instance that is configured.
  if (generation < 0) return undefined;
  const firstVersion = isTransactional ? FIRST_TRANSACTION_WITH_GROUP_ERRORS : FIRST_COMMIT_WITH_GROUP_ERRORS;
  if (apiVersion >= firstVersion) return groupGone(groupId, commit.memberId);
  return refuse(groupId, Errors.ILLEGAL_GENERATION, 'the group does not exist');
}

/** Checks that a commit is from a member of the present generation, or that the group has no members. */
export function checkClassicCommit(group: GroupFacts, commit: OffsetCommit): Failure | undefined {
  const { generationIdOrMemberEpoch: generation, groupInstanceId, isTransactional, memberId } = commit;
  if (generation < 0) {
    if (group.isEmpty) return undefined;
    if (!hasMember(commit)) {
      // Clients before KIP-447 send no member in transactions.
      if (isTransactional) return undefined;
      return refuse(
        group.id,
        Errors.UNKNOWN_MEMBER_ID,
        'the group has members, and the request has no member id',
      );
    }
  }
  const problem = group.checkMember(memberId, groupInstanceId);
  if (problem !== Errors.NONE) return refuse(group.id, problem, `${memberId} is not a member`);
  if (generation !== group.generation) {
    const why = `its generation is ${group.generation}, not ${generation}`;
    return refuse(group.id, Errors.ILLEGAL_GENERATION, why);
  }
  if (!isTransactional && group.state === 'CompletingRebalance') {
    return refuse(group.id, Errors.REBALANCE_IN_PROGRESS, 'its members are waiting for their assignment');
  }
  return undefined;
}

const hasMember = ({ groupInstanceId, memberId }: OffsetCommit) =>
  memberId !== '' || groupInstanceId !== null;

const refuse = (groupId: string, code: ErrorCode, why: string) =>
  new Failure(code, `Cannot commit offsets of group ${groupId}: ${why}`);

/**
 * The start of an offset's retention time. It is the time when the group became empty, or that of a later commit. In a
 * stable group that does not subscribe to the topic, it is the time of the commit. Undefined if the offset can't expire now.
 */
export function retainedSinceMs(group: GroupFacts, { commitTimestampMs }: StoredOffset): number | undefined {
  if (group.isEmpty) return Math.max(group.stateTimestampMs ?? 0, commitTimestampMs);
  return group.state === 'Stable' && group.knowsSubscriptions ? commitTimestampMs : undefined;
}
