import type { CoordinatorResult, CoordinatorTimers } from '../coordinator/coordinator_shard.ts';
import type { Clock, Logger, Random } from '../model/ports.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import type { GroupSettings } from '../settings/group_settings.ts';
import { ClassicGroup } from './classic/classic_group.ts';
import { ConsumerGroup } from './consumer/consumer_group.ts';
import type { Group } from './group.ts';
import type { GroupTopics } from './group_topics.ts';
import type { MemberSessions } from './member_sessions.ts';
import type { DeletedTopics } from './offsets/trashed_offsets.ts';

/** The settings of the broker that concern groups. */
export type CoordinatorSettings = Pick<
  BrokerSettings,
  | 'groupInitialRebalanceDelayMs'
  | 'groupMaxSize'
  | 'groupMinSessionTimeoutMs'
  | 'groupMaxSessionTimeoutMs'
  | 'groupConsumerMaxSize'
  | 'groupConsumerAssignors'
  | 'groupConsumerMigrationPolicy'
  | 'groupStreamsMaxSize'
  | 'offsetMetadataMaxBytes'
  | 'offsetsRetentionMinutes'
  | 'offsetsRetentionCheckIntervalMs'
> &
  Pick<
    BrokerSettings,
    'groupConsumerRegexRefreshIntervalMs' | 'groupShareMaxSize' | 'groupShareInitializeRetryIntervalMs'
  >;

/** The state and the services that the parts of a {@link GroupShard} share. */
export interface GroupContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly timers: CoordinatorTimers;
  readonly sessions: MemberSessions;
  readonly settings: () => CoordinatorSettings;
  readonly settingsOf: (groupId: string) => GroupSettings;
  readonly topics: () => GroupTopics;
  /** Without it, offsets are deleted with their topic. */
  readonly deletedTopics?: DeletedTopics | undefined;
  /** Rises when topics are created or deleted, or get partitions. */
  readonly topicsLayout: () => number;
  /** Members of consumer, share and streams groups that this broker coordinates. */
  readonly memberCount: () => number;
  /** The groups of the partition, by id. */
  readonly groups: Map<string, Group>;
}

/** @returns undefined if the group does not exist or is of another kind */
export function classicGroup({ groups }: GroupContext, id: string): ClassicGroup | undefined {
  const group = groups.get(id);
  return group instanceof ClassicGroup ? group : undefined;
}

/** @returns undefined if the group does not exist or is of another kind */
export function consumerGroup({ groups }: GroupContext, id: string): ConsumerGroup | undefined {
  const group = groups.get(id);
  return group instanceof ConsumerGroup ? group : undefined;
}

/** The records of an operation that sends its response by itself. */
export type GroupResult = CoordinatorResult<void>;

export const NO_RECORDS: GroupResult = { records: [], response: undefined };
