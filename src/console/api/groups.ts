import type { Int64, ListQuery, Page } from './common.ts';

/** `GET /api/v1/groups?…` → {@link GroupPage}. The data is at most some seconds old. */
export interface GroupsQuery extends ListQuery {
  /** Default: `name`. */
  readonly sort?: 'name' | 'state' | 'members' | 'lag' | 'topicLag';
  /** Only groups with offsets in this topic. */
  readonly topic?: string;
}

export interface GroupPage extends Page<Group> {
  /** The number of groups that no page has, because there are too many. Groups with members are left out last. */
  readonly unlisted?: number;
}

/**
 * The status that Burrow defines; `miss` if the group misses records, because its offset is or was outside the log;
 * `unknown` if the lag is not known, or the group has too few commits to be judged.
 */
export type GroupStatus = 'ok' | 'warn' | 'stop' | 'stall' | 'rewind' | 'miss' | 'unknown';

export interface Group {
  readonly id: string;
  /** `classic`, `consumer`, `share` or `streams`. */
  readonly type: 'classic' | 'consumer' | string;
  readonly state: string;
  readonly members: number;
  readonly topics: readonly string[];
  /** Sum of the lags that are known. */
  readonly lag: Int64;
  /** Set if a leader or the coordinator did not answer: the lag may be higher. */
  readonly isLagUnknown?: true;
  /** Sum of the lags in the requested topic; missing if none was requested. */
  readonly topicLag?: Int64;
  /** The worst status of the group's partitions. */
  readonly status: GroupStatus;
  /** The group has records to read, but no members. */
  readonly isUnread: boolean;
}

/** `GET /api/v1/groups/:id` */
export interface GroupDetails extends Group {
  readonly coordinator: number;
  readonly assignor: string;
  /** Rises with each change of members, subscriptions or topics. Null for classic groups. */
  readonly epoch: number | null;
  /** The epoch for which partitions were last assigned. Null for classic groups. */
  readonly assignmentEpoch: number | null;
  /** Null unless it is a streams group. */
  readonly topology: GroupTopology | null;
  readonly memberDetails: readonly GroupMember[];
  readonly partitions: readonly GroupPartition[];
  /** Missing unless an offset of the group is outside its log now. */
  readonly misses?: readonly MissWarning[];
}

/** Records that a group misses, or would miss. */
export interface MissWarning {
  readonly group: string;
  readonly topic: string;
  readonly partitions: readonly number[];
  /** `overtaken`: records are deleted before the group has read them. `beyond end`: it skips new records. */
  readonly reason: 'overtaken' | 'beyond end';
  /** An upper bound. */
  readonly records: Int64;
  readonly text: string;
  readonly command: string;
}

export interface GroupTopology {
  readonly epoch: number;
  readonly subtopologies: readonly {
    readonly id: string;
    readonly sourceTopics: readonly string[];
    /** Internal topics that the subtopology reads. */
    readonly repartitionTopics: readonly string[];
    /** Internal topics that keep its state stores. */
    readonly changelogTopics: readonly string[];
  }[];
}

type Partitions = readonly { readonly topic: string; readonly partition: number }[];

export interface GroupMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly partitions: Partitions;
  /** The assignment epoch that the member has reached. Null in classic groups. */
  readonly epoch: number | null;
  /** Partitions that the member gets as soon as others have given them up. */
  readonly waitsFor: Partitions;
  /** Partitions that the member has yet to give up. */
  readonly givesUp: Partitions;
  /** Null unless it is a streams group. Tasks are named `SUBTOPOLOGY_PARTITION`. */
  readonly tasks: {
    readonly processId: string;
    readonly active: readonly string[];
    readonly standby: readonly string[];
    readonly warmup: readonly string[];
    readonly waitsFor: readonly string[];
    readonly givesUp: readonly string[];
  } | null;
}

export interface GroupPartition {
  readonly topic: string;
  readonly partition: number;
  /** The committed offset, or the start offset of a share group. Null if there is none. */
  readonly offset: Int64 | null;
  readonly startOffset: Int64 | null;
  readonly endOffset: Int64 | null;
  readonly lag: Int64 | null;
  readonly status: GroupStatus;
  /** There are records to read, but no member of the group reads this partition. */
  readonly isUnread: boolean;
  /** Null if nobody reads the partition, and for share groups, where several members do. */
  readonly memberId: string | null;
  readonly metadata: string | null;
  /** Null unless it is a share group that reads the partition now. */
  readonly deliveries: {
    /** Records that members have. */
    readonly acquired: number;
    /** Records that were delivered before, and wait to be delivered again. */
    readonly returned: number;
    /** The number of deliveries of the record that was delivered most often and is not finished. */
    readonly mostDeliveries: number;
    /** Records given up because none of their deliveries succeeded, since the present leader leads the partition. */
    readonly exhausted: number;
  } | null;
}

/**
 * `POST /api/v1/groups/:id/reset` → {@link GroupReset}. Without `execute` nothing changes: the answer is a preview,
 * which the role viewer may request. With `execute` a group that has members is refused with 409, because they would
 * overwrite the new offsets.
 */
export interface GroupResetRequest {
  /** Default: all topics in which the group has offsets. */
  readonly topics?: readonly { readonly topic: string; readonly partitions?: readonly number[] }[];
  /**
   * - `shift`: a number of records forward, or back if negative.
   * - `timeMs`: the first record at or after this time.
   * - `offset`: this offset, or the nearest one in the log.
   */
  readonly to:
    | 'start'
    | 'end'
    | { readonly offset: Int64 }
    | { readonly timeMs: number }
    | { readonly shift: Int64 };
  readonly execute?: boolean;
}

export interface GroupReset {
  readonly isExecuted: boolean;
  readonly partitions: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly from: Int64 | null;
    readonly to: Int64;
    /** The lag after the reset. */
    readonly lag: Int64;
    readonly error: string | null;
  }[];
}

/**
 * `DELETE /api/v1/groups/:id` → 204: deletes the group and its offsets; 409 if it has members. Needs the role operator.
 */

/**
 * `POST /api/v1/groups/:id/delete-offsets` → Outcomes. Needs the role operator. A share group forgets whole topics only.
 */
export interface DeleteOffsetsRequest {
  /** Without `partitions`: all partitions of the topic. */
  readonly topics: readonly { readonly topic: string; readonly partitions?: readonly number[] }[];
}
