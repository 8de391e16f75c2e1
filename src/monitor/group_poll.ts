import type { BrokerNode } from '../handlers/cluster_view.ts';
import { OffsetFetch } from '../messages/09_offset_fetch.ts';
import { DescribeGroups } from '../messages/15_describe_groups.ts';
import { ListGroups } from '../messages/16_list_groups.ts';
import { ConsumerGroupDescribe } from '../messages/69_consumer_group_describe.ts';
import { ShareGroupDescribe } from '../messages/77_share_group_describe.ts';
import { StreamsGroupDescribe } from '../messages/89_streams_group_describe.ts';
import { DescribeShareGroupOffsets } from '../messages/90_describe_share_group_offsets.ts';
import { Errors } from '../model/error_codes.ts';
import { failed } from '../model/failure.ts';
import type { PeerSender } from '../peers/peer_sender.ts';
import type { GroupView, SlowMember } from './cluster_offsets.ts';

const TIMEOUT_MS = 5000;
const OPTIONS = { timeoutMs: TIMEOUT_MS };
/** The most groups in one request. */
const GROUPS_A_REQUEST = 100;
/**
 * Limits the committed offsets in one response, because a response is encoded and decoded in one turn of the event
 * loop.
 */
const OFFSETS_AN_ANSWER = 5000;
/** The assumed number of committed offsets of a new group. */
const UNKNOWN_OFFSETS = 500;
/** OffsetFetch takes several groups from version 8 on. Versions after 9 identify topics by id. */
const SEVERAL_GROUPS_VERSION = 8;
const NAMED_TOPICS_VERSION = 9;

type Offsets = Pick<GroupView, 'lags' | 'offsets' | 'resets'>;
type Members = Pick<GroupView, 'members' | 'slowMembers'>;

/** By topic or subtopology. */
type PartitionNumbers = ReadonlyMap<string, readonly number[]>;

export interface ListedGroup {
  readonly groupId: string;
  readonly groupState: string;
  readonly type: string;
}

/** Asks a broker for the groups that it coordinates, of all kinds. */
export class GroupPoll {
  readonly #peers: PeerSender;

  constructor(peers: PeerSender) {
    this.#peers = peers;
  }

  /** @returns undefined when the broker did not answer */
  async list(node: BrokerNode): Promise<ListedGroup[] | undefined> {
    const response = await this.#peers.send(node, ListGroups, { statesFilter: [], typesFilter: [] }, OPTIONS);
    if (failed(response)) return response.code === Errors.UNSUPPORTED_VERSION ? [] : undefined;
    return response.groups.map(({ groupId, groupState, groupType }) => ({
      groupId,
      groupState,
      // Older brokers do not tell the type.
      type: groupType === '' ? 'classic' : groupType.toLowerCase(),
    }));
  }

  /**
   * @param known the groups of the last time, which tell how large the answers will be
   * @returns undefined when the broker did not answer
   */
  async describe(
    node: BrokerNode,
    groups: readonly ListedGroup[],
    known: ReadonlyMap<string, GroupView>,
  ): Promise<readonly GroupView[] | undefined> {
    const views: GroupView[] = [];
    for (const type of new Set(groups.map(group => group.type))) {
      const some = groups.filter(group => group.type === type);
      for (const each of inRequests(some, known)) {
        const ids = each.map(({ groupId }) => groupId);
        const offsets = await (type === 'share'
          ? this.#shareOffsets(node, ids)
          : this.#committedOffsets(node, ids));
        if (offsets === undefined) return undefined;
        const members = await this.#members(node, type, ids);
        for (const group of each) views.push(viewOf(group, { offsets, members }, known.get(group.groupId)));
      }
    }
    return views;
  }

  async #committedOffsets(
    node: BrokerNode,
    ids: readonly string[],
  ): Promise<ReadonlyMap<string, Offsets> | undefined> {
    const request = {
      groupId: '',
      topics: [],
      groups: ids.map(groupId => ({ groupId, topics: null })),
      requireStable: false,
    };
    const response = await this.#peers.send(node, OffsetFetch, request, {
      ...OPTIONS,
      minVersion: SEVERAL_GROUPS_VERSION,
      maxVersion: NAMED_TOPICS_VERSION,
    });
    if (failed(response)) return undefined;
    const found = new Map<string, Offsets>();
    for (const { groupId, topics, errorCode } of response.groups) {
      if (errorCode !== Errors.NONE) continue;
      const offsets = new Map<string, Map<number, bigint>>();
      const resets: { topic: string; partition: number }[] = [];
      for (const { name, partitions } of topics) {
        const committed = new Map<number, bigint>();
        for (const { committedOffset, errorCode: code, partitionIndex } of partitions) {
          if (code !== Errors.NONE) continue;
          if (committedOffset >= 0n) committed.set(partitionIndex, committedOffset);
          else resets.push({ topic: name, partition: partitionIndex });
        }
        offsets.set(name, committed);
      }
      found.set(groupId, { offsets, resets });
    }
    return found;
  }

  async #shareOffsets(
    node: BrokerNode,
    ids: readonly string[],
  ): Promise<ReadonlyMap<string, Offsets> | undefined> {
    const request = { groups: ids.map(groupId => ({ groupId, topics: null })) };
    const response = await this.#peers.send(node, DescribeShareGroupOffsets, request, OPTIONS);
    if (failed(response)) return undefined;
    const found = new Map<string, Offsets>();
    for (const { groupId, topics, errorCode } of response.groups) {
      if (errorCode !== Errors.NONE) continue;
      const offsets = new Map<string, Map<number, bigint>>();
      const lags = new Map<string, Map<number, bigint>>();
      for (const { partitions, topicName } of topics) {
        const known = partitions.filter(each => each.errorCode === Errors.NONE && each.startOffset >= 0n);
        offsets.set(topicName, new Map(known.map(each => [each.partitionIndex, each.startOffset])));
        const told = known.filter(({ lag }) => lag >= 0n);
        lags.set(topicName, new Map(told.map(each => [each.partitionIndex, each.lag])));
      }
      found.set(groupId, { offsets, lags });
    }
    return found;
  }

  async #members(
    node: BrokerNode,
    type: string,
    groupIds: readonly string[],
  ): Promise<ReadonlyMap<string, Members>> {
    const ids = { groupIds: [...groupIds], includeAuthorizedOperations: false };
    switch (type) {
      case 'consumer': {
        const response = await this.#peers.send(node, ConsumerGroupDescribe, ids, OPTIONS);
        return membersOf(failed(response) ? [] : response.groups, ({ assignment, targetAssignment }) =>
          countExtra(idsIn(assignment), idsIn(targetAssignment)),
        );
      }
      case 'share': {
        const response = await this.#peers.send(node, ShareGroupDescribe, ids, OPTIONS);
        // Members of share groups need not give anything up before others can read.
        return membersOf(failed(response) ? [] : response.groups, () => 0);
      }
      case 'streams': {
        const response = await this.#peers.send(node, StreamsGroupDescribe, ids, OPTIONS);
        return membersOf(failed(response) ? [] : response.groups, ({ assignment, targetAssignment }) =>
          countExtra(tasksIn(assignment), tasksIn(targetAssignment)),
        );
      }
      default: {
        const request = { groups: [...groupIds], includeAuthorizedOperations: false };
        const response = await this.#peers.send(node, DescribeGroups, request, OPTIONS);
        return membersOf(failed(response) ? [] : response.groups, () => 0);
      }
    }
  }
}

function viewOf(
  { groupId, groupState, type }: ListedGroup,
  {
    members,
    offsets,
  }: { readonly offsets: ReadonlyMap<string, Offsets>; readonly members: ReadonlyMap<string, Members> },
  before: GroupView | undefined,
): GroupView {
  const isStale = !offsets.has(groupId) || !members.has(groupId);
  if (isStale && before !== undefined) return { ...before, isStale };
  return {
    isStale,
    wasLive: before?.wasLive === true || (members.get(groupId)?.members ?? 0) > 0,
    id: groupId,
    type,
    state: groupState,
    ...(members.get(groupId) ?? { members: 0, slowMembers: [] }),
    ...(offsets.get(groupId) ?? { offsets: new Map() }),
  };
}

function* inRequests<Group extends { readonly groupId: string }>(
  groups: readonly Group[],
  known: ReadonlyMap<string, GroupView>,
): Iterable<readonly Group[]> {
  let some: Group[] = [];
  let offsets = 0;
  for (const group of groups) {
    const view = known.get(group.groupId);
    const expected = view === undefined ? UNKNOWN_OFFSETS : offsetCount(view);
    if (some.length >= GROUPS_A_REQUEST || (some.length > 0 && offsets + expected > OFFSETS_AN_ANSWER)) {
      yield some;
      some = [];
      offsets = 0;
    }
    some.push(group);
    offsets += expected;
  }
  if (some.length > 0) yield some;
}

function offsetCount({ offsets }: GroupView): number {
  let count = 0;
  for (const partitions of offsets.values()) count += partitions.size;
  return count;
}

/** @param extraOf how many partitions or tasks the member has that the group wants it to give up */
function membersOf<Member extends Pick<SlowMember, 'clientHost' | 'clientId' | 'memberId'>>(
  groups: readonly { readonly groupId: string; readonly members: readonly Member[] }[],
  extraOf: (member: Member) => number,
): Map<string, Members> {
  const found = new Map<string, Members>();
  for (const { groupId, members } of groups) {
    const slowMembers = members.flatMap(member => {
      const holds = extraOf(member);
      const { clientHost, clientId, memberId } = member;
      return holds === 0 ? [] : [{ clientHost, clientId, holds, memberId }];
    });
    found.set(groupId, { members: members.length, slowMembers });
  }
  return found;
}

function countExtra(held: PartitionNumbers, wanted: PartitionNumbers): number {
  let count = 0;
  for (const [key, partitions] of held) {
    const others = new Set(wanted.get(key));
    for (const partition of partitions) if (!others.has(partition)) count++;
  }
  return count;
}

function idsIn({
  topicPartitions,
}: {
  readonly topicPartitions: readonly { readonly topicId: string; readonly partitions: readonly number[] }[];
}): PartitionNumbers {
  return new Map(topicPartitions.map(({ partitions, topicId }) => [topicId, partitions]));
}

function tasksIn({
  activeTasks,
}: {
  readonly activeTasks: readonly { readonly subtopologyId: string; readonly partitions: readonly number[] }[];
}): PartitionNumbers {
  return new Map(activeTasks.map(({ partitions, subtopologyId }) => [subtopologyId, partitions]));
}
