import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import type { Group, OffsetClient, OffsetCommit } from './group.ts';

/* Members of consumer and streams groups commit and fetch offsets with their epoch. */

/** The first version of OffsetCommit that knows member epochs. */
const FIRST_COMMIT_WITH_EPOCHS = 9;
/** The first version of TxnOffsetCommit with errors for member epochs. */
const FIRST_TRANSACTION_WITH_EPOCHS = 6;

interface CommittingMember {
  readonly epoch: number;
  /** Whether the member speaks the classic protocol. */
  readonly isClassic: boolean;
  /** Whether the member got all of these partitions at or before the epoch. */
  hasHeldSince(topic: OffsetCommit['topics'][number], epoch: number): boolean;
}

/**
 * @param member undefined if the group does not have the member that the client names
 * @returns the error if the client may not commit these offsets
 */
export function checkCommitEpoch(
  group: Group,
  commit: OffsetCommit,
  member: CommittingMember | undefined,
): Failure | undefined {
  const { apiVersion, generationIdOrMemberEpoch: epoch, isTransactional, memberId } = commit;
  const isNobody = memberId === '' && commit.groupInstanceId === null;
  if (epoch < 0 && (group.isEmpty || (isTransactional && isNobody))) return undefined;
  const refuse = (code: ErrorCode, why: string) =>
    new Failure(code, `Cannot commit offsets of group ${group.id}: ${why}`);
  if (member === undefined) return refuse(Errors.UNKNOWN_MEMBER_ID, `${memberId} is not a member`);
  const firstVersion = isTransactional ? FIRST_TRANSACTION_WITH_EPOCHS : FIRST_COMMIT_WITH_EPOCHS;
  if (!member.isClassic && !isTransactional && apiVersion < firstVersion) {
    return refuse(Errors.UNSUPPORTED_VERSION, `its members need OffsetCommit ${firstVersion} or newer`);
  }
  if (epoch === member.epoch) return undefined;
  const isOlder = epoch >= 0 && epoch < member.epoch;
  // Partitions that the member has had since then are still its own, although its epoch has risen.
  if (isOlder && commit.topics.every(topic => member.hasHeldSince(topic, epoch))) return undefined;
  const knowsEpochs = apiVersion >= firstVersion && !member.isClassic;
  return refuse(
    knowsEpochs ? Errors.STALE_MEMBER_EPOCH : Errors.ILLEGAL_GENERATION,
    `the epoch of ${memberId} is ${member.epoch}, not ${epoch}`,
  );
}

/**
 * @param memberEpoch undefined if the group does not have the member that the client names
 * @returns the error if the client may not fetch offsets of the group
 */
export function checkFetchEpoch(
  group: Group,
  { generationIdOrMemberEpoch: epoch, memberId }: OffsetClient,
  memberEpoch: number | undefined,
): Failure | undefined {
  if (memberId === '' && epoch < 0) return undefined;
  const refuse = (code: ErrorCode, why: string) =>
    new Failure(code, `Cannot fetch offsets of group ${group.id}: ${why}`);
  if (memberEpoch === undefined) return refuse(Errors.UNKNOWN_MEMBER_ID, `${memberId} is not a member`);
  if (epoch === memberEpoch) return undefined;
  return refuse(Errors.STALE_MEMBER_EPOCH, `the epoch of ${memberId} is ${memberEpoch}, not ${epoch}`);
}
