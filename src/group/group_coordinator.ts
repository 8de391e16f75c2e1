import type { CoordinatorLog } from '../coordinator/coordinator_log.ts';
import { CoordinatorRuntime } from '../coordinator/coordinator_runtime.ts';
import type { CoordinatorResult, TransactionOrigin } from '../coordinator/coordinator_shard.ts';
import type { TransactionEnd } from '../coordinator/end_marker.ts';
import { partitionOf } from '../coordinator/partition_of.ts';
import type { OffsetCommitRequest, OffsetCommitResponse } from '../messages/08_offset_commit.ts';
import type { JoinGroupRequest } from '../messages/11_join_group.ts';
import type { HeartbeatRequest } from '../messages/12_heartbeat.ts';
import type { LeaveGroupResponse } from '../messages/13_leave_group.ts';
import type { SyncGroupRequest } from '../messages/14_sync_group.ts';
import type { TxnOffsetCommitRequest } from '../messages/28_txn_offset_commit.ts';
import type { OffsetDeleteRequest, OffsetDeleteResponse } from '../messages/47_offset_delete.ts';
import type { ConsumerGroupHeartbeatRequest } from '../messages/68_consumer_group_heartbeat.ts';
import type { StreamsGroupHeartbeatRequest } from '../messages/88_streams_group_heartbeat.ts';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { LeaderEpoch, PartitionIndex } from '../model/ids.ts';
import { Pacer } from '../model/pacer.ts';
import type { Clock, Logger, Random } from '../model/ports.ts';
import type { RecentHistogram } from '../model/recent_histogram.ts';
import { wait } from '../model/wait.ts';
import type { MessageInput } from '../protocol/schema.ts';
import type { CompressionType } from '../records/record_batch.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import {
  type JoinResponse,
  joinRefused,
  type LeavingMember,
  type Respond,
  type SyncResponse,
  syncRefused,
} from './classic/classic_responses.ts';
import type { ConsumerHeartbeatResponse } from './consumer/consumer_heartbeat.ts';
import type { ConsumerDescription } from './consumer/describe_group.ts';
import type { ConsumerClient, GroupClient } from './group_client.ts';
import type { CoordinatorSettings, GroupContext, GroupResult } from './group_context.ts';
import { type GroupDeletion, type GroupDescription, type GroupListing, GroupShard } from './group_shard.ts';
import { GroupStatistics } from './group_statistics.ts';
import type { MemberName } from './member_connections.ts';
import type { FetchedGroup, GroupFetch } from './offsets/offset_operations.ts';
import { OCCUPIED, type OffsetChange } from './offsets/offset_operations.ts';
import { ShareGroups, type ShareGroupsOptions } from './share/share_groups.ts';
import type { StreamsDescription } from './streams/describe_streams_group.ts';
import type { StreamsHeartbeatAnswer } from './streams/streams_heartbeat.ts';
import { undescribed } from './undescribed.ts';

/** Offsets that a DeleteGroups request deletes before other requests have their turn. */
const DELETED_AT_ONCE = 10_000;
/** The deletion of a group costs about as much as that of so many offsets. */
const GROUP_COST = 20;

export interface GroupCoordinatorOptions
  extends Pick<GroupContext, 'deletedTopics' | 'settingsOf' | 'topics'>,
    Pick<ShareGroupsOptions, 'shareStates' | 'endOffsets'> {
  readonly log: CoordinatorLog;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly settings: () => CoordinatorSettings &
    Pick<BrokerSettings, 'offsetsCommitTimeoutMs' | 'offsetsTopicCompressionCodec'>;
  /** Number of partitions of __consumer_offsets; 0 while it does not exist. */
  readonly partitionCount: () => number;
}

/** Coordinates the groups whose partition of __consumer_offsets this broker leads. */
export class GroupCoordinator {
  readonly #options: GroupCoordinatorOptions;
  readonly #runtime: CoordinatorRuntime<GroupShard>;
  readonly statistics = new GroupStatistics();
  readonly shares: ShareGroups;
  /** See `GroupContext.topicsLayout`. */
  #topicsLayout = 0;

  constructor(options: GroupCoordinatorOptions) {
    const { clock, log, logger, random, settings, settingsOf, topics } = options;
    const { offsetsCommitTimeoutMs, offsetsTopicCompressionCodec } = settings();
    this.#options = options;
    this.#runtime = new CoordinatorRuntime({
      log,
      clock,
      logger,
      writeTimeoutMs: offsetsCommitTimeoutMs,
      compression: offsetsTopicCompressionCodec as CompressionType,
      createShard: (_partition, timers) =>
        new GroupShard(
          {
            clock,
            random,
            logger,
            timers,
            settings,
            settingsOf,
            topics,
            deletedTopics: options.deletedTopics,
            topicsLayout: () => this.#topicsLayout,
            memberCount: () => this.shards.reduce((sum, shard) => sum + shard.memberCount, 0),
          },
          this.statistics,
        ),
    });
    this.shares = new ShareGroups({
      ...options,
      write: (groupId, operation) => this.#write(groupId, shard => operation(shard.shares)),
    });
  }

  /** Called when this broker leads a partition of __consumer_offsets: loads its groups. */
  lead(partition: PartitionIndex, epoch: LeaderEpoch): void {
    this.#runtime.lead(partition, epoch);
  }

  /** Called when this broker no longer leads the partition. Waiting requests fail with NOT_COORDINATOR. */
  resign(partition: PartitionIndex): void {
    this.#runtime.resign(partition);
  }

  /** Called when this broker is isolated from the other brokers. Waiting requests fail with NOT_COORDINATOR. */
  isolated(partition: PartitionIndex): void {
    this.#runtime.isolated(partition);
  }

  /** Called when topics were created or deleted, or got partitions: the groups that read them assign these. */
  topicsChanged(): void {
    this.#topicsLayout++;
  }

  /** Deletes the offsets of deleted topics. */
  topicsDeleted(topics: readonly string[]): void {
    for (const partition of this.#runtime.partitions) {
      const deleted = this.#runtime.write(partition, shard => shard.deleteTopics(topics));
      void deleted.then(result => {
        // A shard looks for deleted topics itself when it has loaded.
        if (!failed(result) || result.code === Errors.COORDINATOR_LOAD_IN_PROGRESS) return;
        this.#options.logger.warn('Cannot delete the offsets of deleted topics', {
          partition,
          topics,
          error: result.toString(),
        });
      });
    }
  }

  /** Moves offsets from the trash to the topics that were undeleted. A shard that is loading does this by itself. */
  topicsUndeleted(): void {
    for (const each of this.#runtime.partitions)
      void this.#runtime.write(each, shard => shard.followTopics());
  }

  /** Deletes expired offsets now, not at the next interval. */
  async expireOffsets(): Promise<void> {
    await Promise.all(this.#runtime.partitions.map(each => this.#expire(each)));
  }

  async #expire(partition: PartitionIndex): Promise<void> {
    const shard = this.#runtime.peek(partition);
    const sweep = shard?.newSweep({ expires: true });
    const pacer = new Pacer(this.#options.clock);
    while (sweep?.isDone === false && this.#runtime.peek(partition) === shard) {
      const step = () => ({ records: sweep.step(), response: undefined, isDivisible: true as const });
      if (failed(await this.#runtime.write(partition, step))) return;
      if (!sweep.isDone) await pacer.turn();
    }
  }

  close(): void {
    this.#runtime.close();
  }

  get loadTimes(): RecentHistogram {
    return this.#runtime.loadTimes;
  }

  /** For metrics. */
  get shards(): readonly GroupShard[] {
    return this.#runtime.shards;
  }

  /** Resolves when the group is loaded, or after `maxMs`. Undefined unless it is being loaded. */
  loading(groupId: string, maxMs: number): Promise<void> | undefined {
    const partition = this.#partitionOf(groupId);
    return failed(partition) ? undefined : this.#runtime.loading(partition, maxMs);
  }

  /** Called when a request of a member has begun. @returns whether this broker coordinates its group */
  connectionUsed(member: MemberName, connectionId: string): boolean {
    const partition = this.#partitionOf(member.groupId);
    const shard = failed(partition) ? undefined : this.#runtime.peek(partition);
    shard?.connections.used(member, connectionId);
    return shard !== undefined;
  }

  connectionClosed(connectionId: string, isByClient: boolean): void {
    for (const shard of this.shards) shard.connections.closed(connectionId, isByClient);
  }

  join(request: JoinGroupRequest, client: GroupClient): Promise<JoinResponse> {
    const { groupId, memberId, sessionTimeoutMs } = request;
    const refuse = (code: ErrorCode) => joinRefused(memberId, code);
    if (groupId === '') return Promise.resolve(refuse(Errors.INVALID_GROUP_ID));
    const { groupMinSessionTimeoutMs, groupMaxSessionTimeoutMs } = this.#options.settings();
    if (sessionTimeoutMs < groupMinSessionTimeoutMs || sessionTimeoutMs > groupMaxSessionTimeoutMs) {
      return Promise.resolve(refuse(Errors.INVALID_SESSION_TIMEOUT));
    }
    return this.#parked(groupId, (shard, respond) => shard.join.join(request, client, respond), refuse);
  }

  sync(request: SyncGroupRequest): Promise<SyncResponse> {
    const { groupId } = request;
    if (groupId === '') return Promise.resolve(syncRefused(Errors.INVALID_GROUP_ID));
    return this.#parked(groupId, (shard, respond) => shard.membership.sync(request, respond), syncRefused);
  }

  /** Runs an operation that responds by itself, perhaps after a wait. A failure to run it is answered with `refuse`. */
  #parked<Response>(
    groupId: string,
    operation: (shard: GroupShard, respond: Respond<Response>) => GroupResult,
    refuse: (code: ErrorCode) => Response,
  ): Promise<Response> {
    return new Promise(resolve => {
      const written = this.#write(groupId, shard => operation(shard, resolve));
      void written.then(result => {
        if (failed(result)) resolve(refuse(result.code));
      });
    });
  }

  async heartbeat(request: HeartbeatRequest): Promise<ErrorCode> {
    const { groupId } = request;
    if (groupId === '') return Errors.INVALID_GROUP_ID;
    const result = await this.#read(groupId, shard => shard.membership.heartbeat(request));
    if (!failed(result)) return result;
    // As in Kafka: the member need not act while its group loads.
    return result.code === Errors.COORDINATOR_LOAD_IN_PROGRESS ? Errors.NONE : result.code;
  }

  async leave(
    groupId: string,
    members: readonly LeavingMember[],
  ): Promise<MessageInput<typeof LeaveGroupResponse>> {
    if (groupId === '') return { errorCode: Errors.INVALID_GROUP_ID, members: [] };
    const result = await this.#write(groupId, shard => shard.membership.leave(groupId, members));
    return failed(result) ? { errorCode: result.code, members: [] } : result;
  }

  /** Keeps a member of a consumer group alive, and tells it its partitions. */
  consumerHeartbeat(
    request: ConsumerGroupHeartbeatRequest,
    client: ConsumerClient,
  ): Promise<ConsumerHeartbeatResponse | Failure> {
    return this.#write(request.groupId, shard => shard.consumers.handle(request, client));
  }

  /** Keeps a member of a streams group alive, and tells it its tasks. */
  streamsHeartbeat(
    request: StreamsGroupHeartbeatRequest,
    client: GroupClient,
  ): Promise<StreamsHeartbeatAnswer | Failure> {
    return this.#write(request.groupId, shard => shard.streams.heartbeat.handle(request, client));
  }

  /** Topics are by name. @returns a failure if the whole request is refused */
  commitOffsets(
    request: OffsetCommitRequest,
    apiVersion: number,
  ): Promise<MessageInput<typeof OffsetCommitResponse> | Failure> {
    return this.#changeOffsets(request, shard => shard.offsets.commit(request, apiVersion));
  }

  /** Commits offsets that take effect when a producer's transaction is committed. Topics are by name. */
  commitInTransaction(
    request: TxnOffsetCommitRequest,
    options: { readonly apiVersion: number; readonly transaction: TransactionOrigin },
  ): Promise<MessageInput<typeof OffsetCommitResponse> | Failure> {
    return this.#changeOffsets(request, shard => shard.offsets.commitInTransaction(request, options));
  }

  /** Commits or drops the offsets of a producer's transaction in a partition of __consumer_offsets. */
  endTransaction(partition: PartitionIndex, end: TransactionEnd): Promise<Failure | undefined> {
    return this.#runtime.endTransaction(partition, end);
  }

  /** Topics are by name. */
  async fetchOffsets(asked: GroupFetch): Promise<FetchedGroup> {
    const { groupId } = asked;
    const result = await this.#read(groupId, shard => shard.offsets.fetch(asked));
    // Offsets are on their way out of the trash. The write that moves them may have found too few replicas.
    if (!failed(result) && result.errorCode === Errors.COORDINATOR_LOAD_IN_PROGRESS) {
      void this.#write(groupId, shard => shard.followTopics());
    }
    return failed(result) ? { groupId, topics: [], errorCode: result.code } : result;
  }

  async deleteOffsets(request: OffsetDeleteRequest): Promise<MessageInput<typeof OffsetDeleteResponse>> {
    const { groupId } = request;
    if (groupId === '') return { errorCode: Errors.INVALID_GROUP_ID, topics: [] };
    const result = await this.#changeOffsets(request, shard => shard.offsets.delete(request));
    return failed(result) ? { errorCode: result.code, topics: [] } : result;
  }

  /** The groups of all partitions that this broker leads. */
  async list(
    states: readonly string[],
    types: readonly string[],
  ): Promise<readonly GroupListing[] | Failure> {
    const [stateFilter, typeFilter] = [foldCase(states), foldCase(types)];
    const parts = await Promise.all(
      this.#runtime.partitions.map(partition =>
        this.#runtime.read(partition, shard => shard.list(stateFilter, typeFilter)),
      ),
    );
    const all: GroupListing[] = [];
    for (const part of parts) {
      // Another broker may have become coordinator meanwhile: it lists the partition's groups.
      if (failed(part) && part.code !== Errors.NOT_COORDINATOR) return part;
      if (!failed(part)) for (const listing of part) all.push(listing);
    }
    return all;
  }

  async describe(groupIds: readonly string[], tellsNotFound: boolean): Promise<GroupDescription[]> {
    return Promise.all(
      groupIds.map(async groupId => {
        const result = await this.#read(groupId, shard => shard.describe(groupId, tellsNotFound));
        if (!failed(result)) return result;
        const errorCode = result.code;
        return { groupId, errorCode, groupState: '', protocolType: '', protocolData: '', members: [] };
      }),
    );
  }

  describeConsumerGroups(groupIds: readonly string[]): Promise<ConsumerDescription[]> {
    return Promise.all(
      groupIds.map(async groupId => {
        const result = await this.#read(groupId, shard => shard.describeConsumerGroup(groupId));
        return failed(result) ? undescribed(groupId, result) : result;
      }),
    );
  }

  describeStreamsGroups(groupIds: readonly string[]): Promise<StreamsDescription[]> {
    return Promise.all(
      groupIds.map(async groupId => {
        const result = await this.#read(groupId, shard => shard.streams.describe(groupId));
        return failed(result) ? undescribed(groupId, result) : result;
      }),
    );
  }

  /** Deletes groups, some at a time. Each goes in one step, so that no member can join a group with half of its offsets. */
  async delete(groupIds: readonly string[]): Promise<GroupDeletion[]> {
    const results: Promise<GroupDeletion[]>[] = [];
    let awaited = 0;
    let cost = 0;
    for (const groupId of groupIds) {
      if (cost >= DELETED_AT_ONCE) {
        await Promise.all([...results.slice(awaited), wait(this.#options.clock, 0)]);
        awaited = results.length;
        cost = 0;
      }
      const partition = this.#partitionOf(groupId);
      const shard = failed(partition) ? undefined : this.#runtime.peek(partition);
      cost += GROUP_COST + (shard?.offsetCountOf(groupId) ?? 0);
      results.push(this.#deleteGroup(groupId));
    }
    return (await Promise.all(results)).flat();
  }

  async #deleteGroup(groupId: string): Promise<GroupDeletion[]> {
    const result = await this.shares.deleteGroup(groupId, () =>
      this.#write(groupId, shard => shard.delete([groupId])),
    );
    return failed(result) ? [{ groupId, errorCode: result.code, errorMessage: result.message }] : result;
  }

  /** Writes offsets. Those of a deleted topic that are in the way go first, outside of any transaction. */
  #changeOffsets<Response>(
    change: OffsetChange,
    operation: (shard: GroupShard) => CoordinatorResult<Response> | Failure,
  ): Promise<Response | Failure> {
    let isOccupied = false;
    const written = this.#write(change.groupId, shard => {
      const result = operation(shard);
      isOccupied = result === OCCUPIED;
      return result;
    });
    if (!isOccupied) return written;
    // Nothing is awaited, so that a later request can't overtake this one.
    void this.#write(change.groupId, shard => shard.offsets.makeRoom(change));
    return this.#write(change.groupId, operation);
  }

  #write<Response>(
    groupId: string,
    operation: (shard: GroupShard) => CoordinatorResult<Response> | Failure,
  ): Promise<Response | Failure> {
    const partition = this.#partitionOf(groupId);
    return failed(partition) ? Promise.resolve(partition) : this.#runtime.write(partition, operation);
  }

  #read<Response>(
    groupId: string,
    operation: (shard: GroupShard) => Response | Failure,
  ): Promise<Response | Failure> {
    const partition = this.#partitionOf(groupId);
    return failed(partition) ? Promise.resolve(partition) : this.#runtime.read(partition, operation);
  }

  #partitionOf(groupId: string): PartitionIndex | Failure {
    const count = this.#options.partitionCount();
    if (count > 0) return partitionOf(groupId, count);
    return new Failure(
      Errors.NOT_COORDINATOR,
      '__consumer_offsets does not exist yet: look the coordinator up to create it',
    );
  }
}

const foldCase = (words: readonly string[]): ReadonlySet<string> =>
  new Set(words.map(word => word.toLowerCase()));
