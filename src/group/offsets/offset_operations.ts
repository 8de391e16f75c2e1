import type {
  CoordinatorRecord,
  CoordinatorResult,
  TransactionOrigin,
} from '../../coordinator/coordinator_shard.ts';
import type { OffsetCommitRequest, OffsetCommitResponse } from '../../messages/08_offset_commit.ts';
import type { OffsetFetchResponse } from '../../messages/09_offset_fetch.ts';
import type { TxnOffsetCommitRequest } from '../../messages/28_txn_offset_commit.ts';
import type { OffsetDeleteRequest, OffsetDeleteResponse } from '../../messages/47_offset_delete.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { asOffset, asUuid } from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { ClassicGroup } from '../classic/classic_group.ts';
import { checkCommitWithoutGroup } from '../classic/classic_offsets.ts';
import type { ClassicRebalance } from '../classic/classic_rebalance.ts';
import type { Group, OffsetClient, OffsetCommit } from '../group.ts';
import type { GroupContext } from '../group_context.ts';
import { groupNotFound } from '../group_failures.ts';
import { type OffsetKey, offsetRecord, offsetTombstone } from '../group_records.ts';
import type { GroupOffsets, OffsetStore } from './offset_store.ts';
import { isOfOtherTopic, type StoredOffset } from './stored_offset.ts';
import { TrashedOffsets } from './trashed_offsets.ts';

type CommitResponse = MessageInput<typeof OffsetCommitResponse>;
type DeleteResponse = MessageInput<typeof OffsetDeleteResponse>;
export type FetchedGroup = MessageInput<typeof OffsetFetchResponse>['groups'][number];
type FetchedPartition = FetchedGroup['topics'][number]['partitions'][number];

interface AskedTopic {
  readonly name: string;
  /** Zero from clients that send only the name. */
  readonly topicId: string;
  readonly partitionIndexes: readonly number[];
}

/** The part of an OffsetFetch request for one group. */
export interface GroupFetch {
  readonly groupId: string;
  /** Null for all offsets of the group. */
  readonly topics: readonly AskedTopic[] | null;
  /** Whether offsets that an open transaction may change are refused. */
  readonly requireStable: boolean;
  readonly client: OffsetClient;
}

/** The useless offsets of a group. */
interface Swept {
  /** Tombstones, and offsets that move into the trash or out of it. */
  readonly records: CoordinatorRecord[];
  /** Whether the group has no other offsets. */
  readonly isLeftEmpty: boolean;
}

/** The offsets that a request commits or deletes. */
export interface OffsetChange {
  readonly groupId: string;
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly partitionIndex: number }[];
  }[];
}

/** The answer to a request that would overwrite offsets of a deleted topic: see {@link OffsetOperations.makeRoom}. */
export const OCCUPIED = new Failure(
  Errors.COORDINATOR_LOAD_IN_PROGRESS,
  'Offsets of a deleted topic with the same name are still being removed: try again',
);

const NO_RETENTION = -1n;
const NO_OFFSET = -1n;
const MINUTE_MS = 60_000;

/** Commits, fetches, deletes and expires the offsets of groups. */
export class OffsetOperations {
  readonly #context: GroupContext;
  readonly #offsets: OffsetStore;
  readonly #rebalance: ClassicRebalance;
  readonly trashed: TrashedOffsets;

  constructor(context: GroupContext, store: OffsetStore, rebalance: ClassicRebalance) {
    this.#context = context;
    this.#offsets = store;
    this.#rebalance = rebalance;
    this.trashed = new TrashedOffsets(store, context.topics, context.deletedTopics);
  }

  /** Handles OffsetCommit, with topics by name. All offsets of a request are written in one batch. */
  commit(request: OffsetCommitRequest, apiVersion: number): CoordinatorResult<CommitResponse> | Failure {
    const group = this.#context.groups.get(request.groupId);
    const problem = check(group, request, { apiVersion, isTransactional: false });
    if (problem !== undefined) return problem;
    if (this.#occupiedKeys(request).length > 0) return OCCUPIED;
    if (group instanceof ClassicGroup) this.#heardFrom(group, request.memberId);
    const nowMs = this.#context.clock.nowMs();
    const { retentionTimeMs } = request;
    const expireTimestampMs = retentionTimeMs === NO_RETENTION ? undefined : nowMs + Number(retentionTimeMs);
    return this.#store(request, { nowMs, expireTimestampMs });
  }

  #occupiedKeys({ groupId: group, topics }: OffsetChange): OffsetKey[] {
    const keys: OffsetKey[] = [];
    for (const { name: topic, partitions } of topics) {
      for (const { partitionIndex: partition } of partitions) {
        const key = { group, topic, partition };
        if (this.trashed.holdsGone(key)) keys.push(key);
      }
    }
    return keys;
  }

  /** Moves or deletes the offsets of deleted topics that a request would overwrite. */
  makeRoom(request: OffsetChange): CoordinatorResult<void> {
    const { records } = this.trashed.dispose(this.#occupiedKeys(request));
    return { records, response: undefined, isDivisible: true };
  }

  #heardFrom(group: ClassicGroup, memberId: string): void {
    const member = group.member(memberId);
    if (member !== undefined && group.state !== 'CompletingRebalance')
      this.#rebalance.heardFrom(group, member);
  }

  /** Handles TxnOffsetCommit, with topics by name. The offsets take effect when the transaction is committed. */
  commitInTransaction(
    request: TxnOffsetCommitRequest,
    { apiVersion, transaction }: { readonly apiVersion: number; readonly transaction: TransactionOrigin },
  ): CoordinatorResult<CommitResponse> | Failure {
    const group = this.#context.groups.get(request.groupId);
    const problem = check(group, request, { apiVersion, isTransactional: true });
    if (problem !== undefined) return problem;
    if (this.#occupiedKeys(request).length > 0) return OCCUPIED;
    const nowMs = this.#context.clock.nowMs();
    return { ...this.#store(request, { nowMs, expireTimestampMs: undefined }), transaction };
  }

  #store(
    { groupId, topics: asked }: Pick<OffsetCommitRequest | TxnOffsetCommitRequest, 'groupId' | 'topics'>,
    { expireTimestampMs, nowMs }: { readonly nowMs: number; readonly expireTimestampMs: number | undefined },
  ): CoordinatorResult<CommitResponse> {
    const { offsetMetadataMaxBytes } = this.#context.settings();
    const records: CoordinatorRecord[] = [];
    const topics = asked.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(partition => {
        const { partitionIndex, committedOffset, committedLeaderEpoch, committedMetadata } = partition;
        const metadata = committedMetadata ?? '';
        if (metadata.length > offsetMetadataMaxBytes) {
          return { partitionIndex, errorCode: Errors.OFFSET_METADATA_TOO_LARGE };
        }
        const key = { group: groupId, topic: name, partition: partitionIndex };
        const committed = {
          topicId: asUuid(topicId),
          offset: asOffset(committedOffset),
          leaderEpoch: committedLeaderEpoch,
          metadata,
          commitTimestampMs: nowMs,
          expireTimestampMs,
        };
        records.push(offsetRecord(key, committed));
        return { partitionIndex, errorCode: Errors.NONE };
      }),
    }));
    return { records, response: { topics } };
  }

  /** Handles OffsetFetch, with topics by name. An unknown group has no offsets, which is not an error. */
  fetch({ client, groupId, topics, requireStable }: GroupFetch): FetchedGroup {
    const group = this.#context.groups.get(groupId);
    const refused = group?.checkFetch(client);
    if (refused !== undefined) return { groupId, topics: [], errorCode: refused.code };
    if (this.trashed.areOnTheirWay(groupId, topics)) {
      return { groupId, topics: [], errorCode: Errors.COORDINATOR_LOAD_IN_PROGRESS };
    }
    const offsets = group === undefined ? NO_OFFSETS : this.#offsets.ofGroup(groupId);
    const asked =
      topics ??
      Array.from(offsets, ([name, partitions]) => ({
        name,
        topicId: ZERO_UUID,
        partitionIndexes: [...partitions.keys()].filter(
          index => !this.trashed.isGone(name, partitions.get(index)!),
        ),
      })).filter(({ partitionIndexes }) => partitionIndexes.length > 0);
    return {
      groupId,
      errorCode: Errors.NONE,
      topics: asked.map(({ name, topicId, partitionIndexes }) => {
        const partitions = offsets.get(name);
        return {
          name,
          partitions: partitionIndexes.map(index => {
            const isUnstable =
              requireStable && this.#offsets.isPending({ group: groupId, topic: name, partition: index });
            const stored = partitions?.get(index);
            if (isUnstable) return fetchedPartition(index, 'unstable');
            const isHidden = stored && (isOfOtherTopic(stored, topicId) || this.trashed.isGone(name, stored));
            return fetchedPartition(index, isHidden ? undefined : stored);
          }),
        };
      }),
    };
  }

  /** Handles OffsetDelete (KIP-496). Offsets of subscribed topics are kept. */
  delete(request: OffsetDeleteRequest): CoordinatorResult<DeleteResponse> | Failure {
    const { groupId, topics } = request;
    const group = this.#context.groups.get(groupId);
    if (group === undefined) return groupNotFound(groupId);
    const refused = group.checkOffsetDelete();
    if (refused !== undefined) return refused;
    if (this.#occupiedKeys(request).length > 0) return OCCUPIED;
    const records: CoordinatorRecord[] = [];
    const deleted = topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => {
        if (group.isSubscribedTo(name)) {
          return { partitionIndex, errorCode: Errors.GROUP_SUBSCRIBED_TO_TOPIC };
        }
        const key = { group: groupId, topic: name, partition: partitionIndex };
        if (this.#offsets.get(key) !== undefined || this.#offsets.isPending(key))
          records.push(offsetTombstone(key));
        return { partitionIndex, errorCode: Errors.NONE };
      }),
    }));
    return { records, response: { errorCode: Errors.NONE, topics: deleted } };
  }

  /** Tombstones for all offsets of a group. */
  deleteAll(groupId: string): CoordinatorRecord[] {
    return tombstones(this.keysOf(groupId));
  }

  keysOf(groupId: string): IterableIterator<OffsetKey> {
    return this.#offsets.keysOf(groupId);
  }

  /**
   * Finds the offsets of deleted topics among some keys of a group, and expired offsets.
   * @param expires whether to look for expired offsets
   */
  sweep(group: Group, keys: readonly OffsetKey[], { expires }: { readonly expires: boolean }): Swept {
    const doomed: OffsetKey[] = [];
    const gone: OffsetKey[] = [];
    for (const key of keys) {
      const stored = expires ? this.#offsets.get(key) : undefined;
      if (this.trashed.holdsGone(key)) gone.push(key);
      else if (stored !== undefined && this.#isExpired(group, key, stored)) doomed.push(key);
    }
    const { records: disposed, keepsAny } = this.trashed.dispose(gone);
    const records = [...tombstones(doomed), ...disposed];
    const mayBeEmpty = !keepsAny && !this.#offsets.hasPending(group.id);
    return {
      records,
      isLeftEmpty: mayBeEmpty && this.#offsets.countOf(group.id, records.length) === records.length,
    };
  }

  #isExpired(group: Group, key: OffsetKey, stored: StoredOffset): boolean {
    if (group.isSubscribedTo(key.topic) || this.#offsets.isPending(key)) return false;
    const { expireTimestampMs } = stored;
    const since = group.retainedSinceMs(stored);
    const nowMs = this.#context.clock.trustedNowMs();
    if (since === undefined || nowMs === undefined) return false;
    if (expireTimestampMs !== undefined) return nowMs >= expireTimestampMs;
    return nowMs - since >= this.#context.settings().offsetsRetentionMinutes * MINUTE_MS;
  }
}

const NO_OFFSETS: GroupOffsets = new Map();

/** Checks that the client may commit offsets of the group, which may not exist. */
function check(
  group: Group | undefined,
  request: OffsetCommitRequest | TxnOffsetCommitRequest,
  kind: Pick<OffsetCommit, 'apiVersion' | 'isTransactional'>,
): Failure | undefined {
  const { generationIdOrMemberEpoch, groupId, groupInstanceId, memberId, topics } = request;
  const commit = { generationIdOrMemberEpoch, groupInstanceId, memberId, topics, ...kind };
  return group === undefined ? checkCommitWithoutGroup(groupId, commit) : group.checkCommit(commit);
}

function fetchedPartition(
  partitionIndex: number,
  stored: StoredOffset | 'unstable' | undefined,
): FetchedPartition {
  if (stored !== undefined && stored !== 'unstable') {
    const { offset, leaderEpoch, metadata } = stored;
    return {
      partitionIndex,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      metadata,
      errorCode: Errors.NONE,
    };
  }
  const errorCode = stored === 'unstable' ? Errors.UNSTABLE_OFFSET_COMMIT : Errors.NONE;
  return { partitionIndex, committedOffset: NO_OFFSET, metadata: '', errorCode };
}

function tombstones(keys: Iterable<OffsetKey>): CoordinatorRecord[] {
  // By key, since an offset may be both committed and pending.
  const records = new Map<string, CoordinatorRecord>();
  for (const key of keys) {
    const record = offsetTombstone(key);
    records.set(record.key.toString('latin1'), record);
  }
  return [...records.values()];
}
