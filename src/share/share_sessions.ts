import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import type { PartitionIndex, Uuid } from '../model/ids.ts';
import { MAX_SHARE_SESSION_PARTITIONS } from '../model/limits.ts';

/*
 * Share sessions (KIP-932). A member lists its partitions once, and then only changes. ShareFetch and ShareAcknowledge
 * count the same epoch:
 *
 *     epoch 0       a new session, which replaces the member's last one
 *     epoch n       the next request of the session; n must be the expected epoch
 *     epoch -1      the session ends, and the member gives back its records
 */

export const FINAL_EPOCH = -1;
export const INITIAL_EPOCH = 0;

export interface SharedPartition {
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
}

/** The member of a share group that sends a request. */
export interface ShareMember {
  readonly groupId: string;
  readonly memberId: string;
  readonly connectionId: string;
}

export interface ShareSession {
  readonly groupId: string;
  readonly memberId: string;
  /** The partitions in the order in which they are read, each with whether the client must be told its next result. */
  readonly partitions: Map<string, SharedPartition & { isNews: boolean }>;
  /** The connection of the last request. The session ends with it. */
  connectionId: string;
  nextEpoch: number;
  isEnded: boolean;
  /** Ends the fetch that is waiting; undefined without one. */
  endWait: (() => void) | undefined;
}

interface ShareSessionsOptions {
  /** `group.share.max.share.sessions` */
  readonly maxSessions: () => number;
  /** The partitions of all sessions together. */
  readonly maxPartitions?: number;
  /** Called when a member is gone from this broker. `isLast` tells that its group has no other here. */
  readonly left: (groupId: string, memberId: string, isLast: boolean) => void;
}

export class ShareSessions {
  readonly #options: ShareSessionsOptions;
  /** By group, then by member. */
  readonly #groups = new Map<string, Map<string, ShareSession>>();
  readonly #connections = new Map<string, Set<ShareSession>>();
  #count = 0;
  /** The partitions of all sessions together: at most {@link #maxPartitions}. */
  #partitionCount = 0;
  readonly #maxPartitions: number;

  constructor(options: ShareSessionsOptions) {
    this.#maxPartitions = options.maxPartitions ?? MAX_SHARE_SESSION_PARTITIONS;
    this.#options = options;
  }

  get count(): number {
    return this.#count;
  }

  get partitionCount(): number {
    return this.#partitionCount;
  }

  /** Begins the member's session. The member keeps the records that it has. */
  begin(member: ShareMember, partitions: readonly SharedPartition[]): ShareSession | Failure {
    const { connectionId, groupId, memberId } = member;
    const before = this.#groups.get(groupId)?.get(memberId);
    const maxSessions = this.#options.maxSessions();
    if (before === undefined && this.#count >= maxSessions) {
      return new Failure(
        Errors.SHARE_SESSION_LIMIT_REACHED,
        `This broker has ${maxSessions} share sessions already: try again, or raise group.share.max.share.sessions`,
      );
    }
    const refused = this.#checkRoom(partitions.length);
    if (refused !== undefined) return refused;
    if (before !== undefined) this.#remove(before);
    const session: ShareSession = {
      groupId,
      memberId,
      partitions: new Map(),
      connectionId,
      nextEpoch: 1,
      isEnded: false,
      endWait: undefined,
    };
    this.#add(session, partitions);
    let members = this.#groups.get(groupId);
    if (members === undefined) {
      members = new Map();
      this.#groups.set(groupId, members);
    }
    members.set(memberId, session);
    this.#count++;
    this.#connect(session, connectionId);
    return session;
  }

  /** Finds the session of a request with an epoch other than {@link INITIAL_EPOCH}, and counts the request. */
  next(member: ShareMember, epoch: number): ShareSession | Failure {
    const { connectionId, groupId, memberId } = member;
    const session = this.#groups.get(groupId)?.get(memberId);
    if (session === undefined) {
      return new Failure(
        Errors.SHARE_SESSION_NOT_FOUND,
        `Member ${memberId} of ${groupId} has no share session here: start one with epoch 0`,
      );
    }
    if (epoch !== FINAL_EPOCH && epoch !== session.nextEpoch) {
      return new Failure(
        Errors.INVALID_SHARE_SESSION_EPOCH,
        `The share session of member ${memberId} expects epoch ${session.nextEpoch}, not ${epoch}`,
      );
    }
    session.nextEpoch = session.nextEpoch === 0x7fffffff ? 1 : session.nextEpoch + 1;
    if (session.connectionId !== connectionId) {
      this.#disconnect(session);
      this.#connect(session, connectionId);
    }
    return session;
  }

  #checkRoom(partitionCount: number): Failure | undefined {
    if (this.#partitionCount + partitionCount <= this.#maxPartitions) return undefined;
    return new Failure(
      Errors.SHARE_SESSION_LIMIT_REACHED,
      `The share sessions of this broker have ${this.#partitionCount} partitions, and ${partitionCount} more are too many`,
    );
  }

  /** Adds partitions to a session, and removes others. */
  update(
    session: ShareSession,
    added: readonly SharedPartition[],
    forgotten: readonly SharedPartition[],
  ): Failure | undefined {
    const refused = this.#checkRoom(added.length);
    if (refused !== undefined) return refused;
    this.#add(session, added);
    for (const each of forgotten) if (session.partitions.delete(keyOf(each))) this.#partitionCount--;
    return undefined;
  }

  #add({ partitions }: ShareSession, added: readonly SharedPartition[]): void {
    for (const { topicId, index } of added) {
      const key = keyOf({ topicId, index });
      if (partitions.has(key)) continue;
      partitions.set(key, { topicId, index, isNews: true });
      this.#partitionCount++;
    }
  }

  /** Ends the session, and takes the member's records from it. */
  end(session: ShareSession): void {
    if (session.isEnded) return;
    this.#remove(session);
    const { groupId, memberId } = session;
    this.#options.left(groupId, memberId, !this.#groups.has(groupId));
  }

  /** A connection is closed: ends the sessions whose last request came from it. */
  connectionClosed(connectionId: string): void {
    for (const session of [...(this.#connections.get(connectionId) ?? [])]) this.end(session);
  }

  #remove(session: ShareSession): void {
    session.isEnded = true;
    const members = this.#groups.get(session.groupId)!;
    members.delete(session.memberId);
    if (members.size === 0) this.#groups.delete(session.groupId);
    this.#count--;
    this.#partitionCount -= session.partitions.size;
    this.#disconnect(session);
    session.endWait?.();
  }

  #connect(session: ShareSession, connectionId: string): void {
    session.connectionId = connectionId;
    const sessions = this.#connections.get(connectionId);
    if (sessions === undefined) this.#connections.set(connectionId, new Set([session]));
    else sessions.add(session);
  }

  #disconnect(session: ShareSession): void {
    const sessions = this.#connections.get(session.connectionId);
    sessions?.delete(session);
    if (sessions?.size === 0) this.#connections.delete(session.connectionId);
  }
}

/**
 * Notes the result of a partition, which goes to the end of the order if the member got records of it.
 * @returns whether the response has to contain it
 */
export function noteResult(
  { partitions }: ShareSession,
  partition: SharedPartition,
  { hasFailed, hasRecords }: { readonly hasFailed: boolean; readonly hasRecords: boolean },
): boolean {
  const key = keyOf(partition);
  const known = partitions.get(key);
  if (known === undefined) return true;
  const isTold = hasFailed || hasRecords || known.isNews;
  // After an error, the client learns when it is over.
  known.isNews = hasFailed;
  if (hasRecords) {
    partitions.delete(key);
    partitions.set(key, known);
  }
  return isTold;
}

export function keyOf({ topicId, index }: SharedPartition): string {
  return `${topicId}:${index}`;
}
