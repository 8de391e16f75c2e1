import type { CoordinatorRecord } from '../../src/coordinator/coordinator_shard.ts';
import { partitionOf } from '../../src/coordinator/partition_of.ts';
import type { JoinResponse, SyncResponse } from '../../src/group/classic/classic_responses.ts';
import type { GroupClient } from '../../src/group/group_client.ts';
import { GroupCoordinator, type GroupCoordinatorOptions } from '../../src/group/group_coordinator.ts';
import type { GroupTopics } from '../../src/group/group_topics.ts';
import type { OffsetFate } from '../../src/group/offsets/trashed_offsets.ts';
import type { AskedPartitions, EndOffsets } from '../../src/group/share/end_offsets.ts';
import type { OffsetCommitRequest } from '../../src/messages/08_offset_commit.ts';
import type { JoinGroupRequest } from '../../src/messages/11_join_group.ts';
import type { SyncGroupRequest } from '../../src/messages/14_sync_group.ts';
import { ConsumerProtocolSubscription } from '../../src/messages/consumer_protocol/consumer_protocol_subscription.ts';
import { ERROR_NAMES } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { asLeaderEpoch, asPartitionIndex, asUuid } from '../../src/model/ids.ts';
import { encodeVersioned } from '../../src/protocol/stored.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { resolveBrokerSettings } from '../../src/settings/broker_settings.ts';
import { groupSettings } from '../../src/settings/group_settings.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { MemoryCoordinatorLog } from '../support/memory_coordinator_log.ts';
import { MemoryShareStates } from './share/memory_share_states.ts';

type Settings = ReturnType<GroupCoordinatorOptions['settings']>;

export const GROUP = 'group';
export const TOPIC_ID = 'T0000000000000000000AA';
export const MINUTE_MS = 60_000;
/** The session timeout of members by default. */
export const SESSION_MS = 10_000;
export const REBALANCE_MS = 30_000;

const PARTITION = asPartitionIndex(0);
const BROKER = resolveBrokerSettings(new Map(), 'localhost').settings;
const SETTINGS: Settings = {
  groupInitialRebalanceDelayMs: 3_000,
  groupMaxSize: 2_147_483_647,
  groupMinSessionTimeoutMs: 6_000,
  groupMaxSessionTimeoutMs: 1_800_000,
  groupConsumerMaxSize: 2_147_483_647,
  groupConsumerAssignors: ['uniform', 'range'],
  groupShareMaxSize: 200,
  groupShareInitializeRetryIntervalMs: 30_000,
  groupConsumerMigrationPolicy: 'bidirectional',
  groupConsumerRegexRefreshIntervalMs: 600_000,
  groupStreamsMaxSize: 2_147_483_647,
  offsetMetadataMaxBytes: 4_096,
  offsetsRetentionMinutes: 10_080,
  offsetsRetentionCheckIntervalMs: 600_000,
  offsetsCommitTimeoutMs: 5_000,
  offsetsTopicCompressionCodec: 0,
};

/** A response that may not have arrived yet. */
export class Parked<T> {
  value: T | undefined;

  get isWaiting(): boolean {
    return this.value === undefined;
  }
}

interface MemberOptions {
  readonly group?: string;
  readonly memberId?: string;
  readonly instance?: string;
  /** The subscribed topics by assignor, in the order of preference. */
  readonly offers?: Readonly<Record<string, readonly string[]>>;
  readonly protocolType?: string;
  readonly sessionMs?: number;
  readonly rebalanceMs?: number;
  /** In version 3, the default, a member joins without getting an id first. */
  readonly version?: number;
}

export const errorOf = ({ errorCode = 0 }: { readonly errorCode?: number }) => ERROR_NAMES.get(errorCode);

/** A coordinator with one partition, whose log commits at once by default. */
export class GroupWorld {
  readonly time = new SimulatedTime();
  readonly clock = new SimulatedClock(this.time);
  readonly log = new MemoryCoordinatorLog();
  readonly topics = new Map([['events', TOPIC_ID]]);
  /** The deleted topics that are in the trash or undeleted, by id. */
  readonly trash = new Map<string, OffsetFate & { readonly name: string }>();
  /** Partitions of each topic that has no number of its own. */
  partitionCount = 4;
  readonly partitionCounts = new Map<string, number>();
  readonly logger = new SimulatedLogger(this.clock);
  readonly shareStates = new MemoryShareStates(this.clock);
  /** The own settings of all groups. */
  groupConfigs: ReadonlyMap<string, string> = new Map();
  settings: Settings;
  coordinator: GroupCoordinator;
  /** Shared by all coordinators, so that none of them gives a member the id of another. */
  readonly #random = new SeededRandom(1);
  #namesById: ReadonlyMap<string, string> = new Map();
  #epoch = 0;

  private constructor(settings: Partial<Settings>) {
    this.settings = { ...SETTINGS, ...settings };
    this.log.commitsAtOnce = true;
    this.coordinator = this.#make();
  }

  static async start(settings: Partial<Settings> = {}): Promise<GroupWorld> {
    const world = new GroupWorld(settings);
    await world.lead();
    return world;
  }

  #make(): GroupCoordinator {
    return new GroupCoordinator({
      log: this.log,
      clock: this.clock,
      random: this.#random,
      logger: this.logger,
      settings: () => this.settings,
      partitionCount: () => 1,
      settingsOf: () => groupSettings(BROKER, new Map(this.groupConfigs)),
      topics: () => this.#topics(),
      deletedTopics: {
        hasUndeletes: () => [...this.trash.values()].some(({ isUndeleted }) => isUndeleted),
        idOf: topic => [...this.trash].findLast(([, { name }]) => name === topic)?.[0],
        fateOf: topicId => this.trash.get(topicId),
      },
      shareStates: this.shareStates,
      endOffsets: asked => this.#endOffsets(asked),
    });
  }

  /** All partitions end at 100. */
  async #endOffsets(asked: AskedPartitions): Promise<EndOffsets> {
    return new Map(
      Array.from(asked, ([name, partitions]) => [
        name,
        new Map(Array.from(partitions, each => [each, 100n])),
      ]),
    );
  }

  #topics(): GroupTopics {
    const topic = (name: string, id: string) => ({
      name,
      id: asUuid(id),
      partitions: { length: this.partitionCounts.get(name) ?? this.partitionCount },
    });
    return {
      all: () => Array.from(this.topics, ([name, id]) => topic(name, id)),
      byName: name => {
        const id = this.topics.get(name);
        return id === undefined ? undefined : topic(name, id);
      },
      byId: id => {
        if (this.topics.get(this.#namesById.get(id) ?? '') !== id) {
          this.#namesById = new Map(Array.from(this.topics, ([name, each]) => [each, name]));
        }
        const name = this.#namesById.get(id);
        return name === undefined ? undefined : topic(name, id);
      },
    };
  }

  /** Makes the coordinator load the log in a new leader epoch. */
  async lead(): Promise<void> {
    this.coordinator.lead(PARTITION, asLeaderEpoch(++this.#epoch));
    await this.settle();
  }

  /** Appends records without the coordinator. */
  appendRecords(records: readonly CoordinatorRecord[]): void {
    const batch = buildBatch(records.map(record => ({ ...record, timestamp: 0n })));
    this.log.append(0, this.#epoch, batch.buffer);
  }

  resign(): void {
    this.coordinator.resign(partitionOf(GROUP, 1));
  }

  /** Replaces the coordinator by another one, which loads the log. */
  async restart(): Promise<void> {
    this.coordinator.close();
    this.coordinator = this.#make();
    await this.lead();
  }

  settle(): Promise<void> {
    return this.time.advance(0);
  }

  async #park<T>(answer: Promise<T>): Promise<Parked<T>> {
    const parked = new Parked<T>();
    void answer.then(value => {
      parked.value = value;
    });
    await this.settle();
    return parked;
  }

  join(options: MemberOptions = {}): Promise<Parked<JoinResponse>> {
    const { group = GROUP, memberId = '', instance = null, offers = { range: ['events'] } } = options;
    const request: JoinGroupRequest = {
      groupId: group,
      memberId,
      groupInstanceId: instance,
      protocolType: options.protocolType ?? 'consumer',
      protocols: Object.entries(offers).map(([name, topics]) => ({
        name,
        metadata: encodeVersioned(ConsumerProtocolSubscription, 0, { topics: [...topics] }),
      })),
      sessionTimeoutMs: options.sessionMs ?? SESSION_MS,
      rebalanceTimeoutMs: options.rebalanceMs ?? REBALANCE_MS,
      reason: null,
    };
    const client: GroupClient = {
      apiVersion: options.version ?? 3,
      clientId: 'client',
      clientHost: '/host',
    };
    return this.#park(this.coordinator.join(request, client));
  }

  sync(
    member: JoinResponse,
    { assigned = [], instance = null, group = GROUP }: SyncOptions = {},
  ): Promise<Parked<SyncResponse>> {
    const request: SyncGroupRequest = {
      groupId: group,
      generationId: member.generationId ?? -1,
      memberId: member.memberId,
      groupInstanceId: instance,
      protocolType: null,
      protocolName: null,
      assignments: assigned.map(memberId => ({ memberId, assignment: Buffer.from(`to ${memberId}`) })),
    };
    return this.#park(this.coordinator.sync(request));
  }

  async heartbeat(
    member: JoinResponse,
    { instance = null, group = GROUP }: { instance?: string | null; group?: string } = {},
  ) {
    const errorCode = await this.time.run(
      this.coordinator.heartbeat({
        groupId: group,
        generationId: member.generationId ?? -1,
        memberId: member.memberId,
        groupInstanceId: instance,
      }),
    );
    return errorOf({ errorCode });
  }

  leave(...memberIds: readonly string[]) {
    const members = memberIds.map(memberId => ({ memberId, groupInstanceId: null, reason: null }));
    return this.time.run(this.coordinator.leave(GROUP, members));
  }

  /** Commits offset 42 for partition 0 of a topic. @returns the error's name */
  async commit(options: CommitOptions = {}): Promise<string | undefined> {
    const { group = GROUP, topic = 'events', member, retentionMs = -1n, version = 8 } = options;
    const request: OffsetCommitRequest = {
      groupId: group,
      generationIdOrMemberEpoch: member?.generationId ?? -1,
      memberId: member?.memberId ?? '',
      groupInstanceId: null,
      retentionTimeMs: retentionMs,
      topics: [
        {
          name: topic,
          topicId: this.topics.get(topic) ?? TOPIC_ID,
          partitions: [
            {
              partitionIndex: 0,
              committedOffset: options.offset ?? 42n,
              committedLeaderEpoch: -1,
              committedMetadata: '',
            },
          ],
        },
      ],
    };
    const result = await this.time.run(this.coordinator.commitOffsets(request, version));
    return failed(result) ? ERROR_NAMES.get(result.code) : errorOf(result.topics[0]!.partitions[0]!);
  }

  /** The group's offset for partition 0 of a topic; -1 if it has none. */
  async committed(topic = 'events', group = GROUP): Promise<number> {
    const asked = {
      client: { memberId: '', groupInstanceId: null, generationIdOrMemberEpoch: -1 },
      groupId: group,
      topics: [{ name: topic, topicId: this.topics.get(topic) ?? TOPIC_ID, partitionIndexes: [0] }],
      requireStable: false,
    };
    const { topics } = await this.time.run(this.coordinator.fetchOffsets(asked));
    return Number(topics[0]!.partitions[0]!.committedOffset);
  }

  async describe(group = GROUP) {
    const [described] = await this.time.run(this.coordinator.describe([group], false));
    return described!;
  }

  async state(group = GROUP): Promise<string> {
    return (await this.describe(group)).groupState;
  }

  /** Joins members and completes the rebalance. The first one is leader. */
  async stable(...members: readonly MemberOptions[]): Promise<JoinResponse[]> {
    const joins: Parked<JoinResponse>[] = [];
    for (const member of members) joins.push(await this.join(member));
    await this.time.advance(2 * this.settings.groupInitialRebalanceDelayMs);
    const joined = joins.map(({ value }) => value!);
    await this.syncAll(joined, members);
    return joined;
  }

  /** Sends SyncGroup for all members, for the leader last. */
  async syncAll(joined: readonly JoinResponse[], members: readonly MemberOptions[] = []): Promise<void> {
    const assigned = joined.map(({ memberId }) => memberId);
    const leader = joined.findIndex(({ memberId, leader: id }) => memberId === id);
    const order = [...joined.keys()].filter(at => at !== leader);
    for (const at of [...order, leader]) {
      const { instance = null, group = GROUP } = members[at] ?? {};
      await this.sync(joined[at]!, { instance, group, ...(at === leader && { assigned }) });
    }
  }
}

interface SyncOptions {
  readonly assigned?: readonly string[];
  readonly instance?: string | null;
  readonly group?: string;
}

interface CommitOptions {
  readonly offset?: bigint;
  readonly group?: string;
  readonly topic?: string;
  readonly member?: JoinResponse;
  readonly retentionMs?: bigint;
  readonly version?: number;
}
