import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import type { Group, GroupType } from './group.ts';

export function groupNotFound(groupId: string): Failure {
  return new Failure(Errors.GROUP_ID_NOT_FOUND, `Group ${groupId} does not exist`);
}

/**
 * The error for a member whose group has expired, was deleted, or is of another type by now. The member joins again, whereas
 * clients take GROUP_ID_NOT_FOUND as final.
 */
export function groupGone(groupId: string, memberId: string): Failure {
  return new Failure(
    Errors.UNKNOWN_MEMBER_ID,
    `${memberId} is not a member of group ${groupId}: join it again`,
  );
}

/** The error if a request is for groups of another type. Kafka's tools then ask for a description of the other type. */
export function otherType({ id, type }: Group, wanted: GroupType): Failure {
  return new Failure(Errors.GROUP_ID_NOT_FOUND, `Group ${id} is a ${type} group, not a ${wanted} group`);
}

export function nonEmpty({ id, memberCount }: Group): Failure {
  return new Failure(
    Errors.NON_EMPTY_GROUP,
    `Group ${id} has ${memberCount} members: stop its consumers first`,
  );
}

/** The error if a request is for committed offsets, which share groups do not have. */
export function noOffsets({ id }: Group): Failure {
  return new Failure(
    Errors.GROUP_ID_NOT_FOUND,
    `Group ${id} is a share group: it has start offsets of partitions, and no committed offsets`,
  );
}

/** The error if another member would be one too many. */
export function groupFull({ id, memberCount }: Group, setting: string): Failure {
  return new Failure(
    Errors.GROUP_MAX_SIZE_REACHED,
    `Group ${id} has ${memberCount} members, and ${setting} allows no more`,
  );
}
