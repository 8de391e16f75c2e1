import type { CoordinatorRecord } from '../coordinator/coordinator_shard.ts';
import type { Failure } from '../model/failure.ts';
import type { StoredOffset } from './offsets/stored_offset.ts';

/** The kinds of groups, with their names in ListGroups. */
export type GroupType = 'classic' | 'consumer' | 'share' | 'streams';

/** The member for which a client commits or fetches offsets. */
export interface OffsetClient {
  /** Empty if the client is not a member. */
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  /** The generation of a classic member, or the epoch of another one; negative if the client is not a member. */
  readonly generationIdOrMemberEpoch: number;
}

/** The offsets that a client wants to commit. */
export interface OffsetCommit extends OffsetClient {
  readonly apiVersion: number;
  /** Whether the offsets belong to a producer's transaction. */
  readonly isTransactional: boolean;
  readonly topics: readonly {
    readonly name: string;
    readonly topicId: string;
    readonly partitions: readonly { readonly partitionIndex: number }[];
  }[];
}

/** A group of any kind. */
export interface Group {
  readonly id: string;
  readonly type: GroupType;
  /** The protocol type in ListGroups; undefined if the group only stores offsets. */
  readonly protocolType: string | undefined;
  /** The name of the state in ListGroups and in descriptions. */
  readonly state: string;
  readonly isEmpty: boolean;
  readonly memberCount: number;
  /** `group.instance.id` of a member; null if it is not static, and undefined if the group does not have it. */
  instanceIdOf(memberId: string): string | null | undefined;
  /** Whether a member subscribes to the topic; true if the subscriptions are unknown. */
  isSubscribedTo(topic: string): boolean;
  /** @returns the error if the client may not commit these offsets */
  checkCommit(commit: OffsetCommit): Failure | undefined;
  /** @returns the error if the client may not fetch offsets of the group */
  checkFetch(client: OffsetClient): Failure | undefined;
  /** @returns the error if no offsets of the group may be deleted */
  checkOffsetDelete(): Failure | undefined;
  /**
   * The start of the retention time of an offset whose topic nobody subscribes to, in wall-clock milliseconds. Undefined
   * if the offset can't expire now.
   */
  retainedSinceMs(stored: StoredOffset): number | undefined;
  /** Whether the group is deleted when it is empty and its last offset has expired. */
  readonly isDeletedWithoutOffsets: boolean;
  /** The records that delete the group, without those of its offsets. */
  tombstones(): CoordinatorRecord[];
}
