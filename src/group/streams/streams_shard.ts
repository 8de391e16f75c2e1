import type { RecordOrigin } from '../../coordinator/coordinator_shard.ts';
import type { Failure } from '../../model/failure.ts';
import type { GroupContext } from '../group_context.ts';
import { groupNotFound, otherType } from '../group_failures.ts';
import { describeStreamsGroup, type StreamsDescription } from './describe_streams_group.ts';
import { StreamsGroup } from './streams_group.ts';
import { StreamsHeartbeat } from './streams_heartbeat.ts';
import { StreamsMembers } from './streams_members.ts';
import type { StreamsRecord } from './streams_records.ts';

/** The streams groups of one partition of __consumer_offsets. */
export class StreamsShard {
  readonly #context: GroupContext;
  readonly #members: StreamsMembers;
  readonly heartbeat: StreamsHeartbeat;

  constructor(context: GroupContext) {
    this.#context = context;
    this.#members = new StreamsMembers(context);
    this.heartbeat = new StreamsHeartbeat(context, this.#members);
  }

  replay(record: StreamsRecord, { writtenMs }: RecordOrigin): void {
    const { groups, sessions } = this.#context;
    const present = groups.get(record.groupId);
    if (present instanceof StreamsGroup) {
      if (record.kind === 'epoch' && record.value === undefined) groups.delete(record.groupId);
      else present.replay(record, writtenMs);
      if (record.kind === 'member' && record.value === undefined) {
        sessions.end(record.groupId, record.memberId);
      }
      return;
    }
    // Tombstones may outlast what they delete.
    if (record.value === undefined) return;
    // The group was of another kind before, or only its offsets are replayed.
    const group = new StreamsGroup(record.groupId);
    group.replay(record, writtenMs);
    groups.set(group.id, group);
  }

  /** Starts the timers of all members, after this broker has loaded the group. */
  activated(group: StreamsGroup): void {
    this.#members.activated(group);
  }

  /** Handles StreamsGroupDescribe. */
  describe(groupId: string): StreamsDescription | Failure {
    const group = this.#context.groups.get(groupId);
    if (group === undefined) return groupNotFound(groupId);
    return group instanceof StreamsGroup ? describeStreamsGroup(group) : otherType(group, 'streams');
  }
}
