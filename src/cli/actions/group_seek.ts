import type { DescribedGroup } from '../../client/admin/describe_group.ts';
import { findPositions, moveGroup } from '../../client/admin/group_positions.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { GroupOffset } from '../../client/group/group_offsets.ts';
import { within } from '../../client/log_bounds.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { counted } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { inOrder, partitionsOf } from '../cluster/find_topics.ts';
import { findBounds, type PartitionBounds, resolvePosition } from '../cluster/resolve_positions.ts';
import type { CommandContext } from '../command_context.ts';
import { ExitCode, Misuse } from '../exit_codes.ts';
import { parsePosition } from '../input/parse.ts';
import { table, text } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

interface Options {
  readonly to?: string;
  readonly by?: string;
  readonly toGroup?: string;
  readonly topic: readonly string[];
  readonly execute?: boolean;
}

type Offsets = ReadonlyMap<string, GroupOffset>;

export const groupSeek: Action<[name: string], Options> = async (context, [groupId], options) => {
  const find = parseGoal(options);
  if (failed(find)) return find;
  const client = await context.connect();
  if (failed(client)) return client;
  return await seekGroup(context, client, { ...options, groupId, find });
};

export interface Seek extends Pick<Options, 'execute' | 'toGroup' | 'topic'> {
  readonly groupId: string;
  readonly find: Goal;
  /** Whether a group that does not exist yet becomes a share group. */
  readonly isShare?: boolean;
  /** Prints the new offsets instead of the table. */
  readonly print?: (moves: readonly GroupOffset[]) => Promise<void>;
}

export async function seekGroup(
  context: CommandContext,
  client: ClusterClient,
  options: Seek,
): Promise<ExitCode | Failure | undefined> {
  const { find, groupId, print } = options;
  const found = await findPositions(client, groupId);
  if (failed(found)) return found;
  const { group, positions: before } = found;
  const partitions = await choose(client, groupId, { before, options });
  if (failed(partitions)) return partitions;
  const bounds = await findBounds(client, partitions);
  if (failed(bounds)) return bounds;
  const goals = await find(client, { bounds, before });
  if (failed(goals)) return goals;
  const moves = bounds.flatMap((target, index) => {
    const offset = goals[index];
    return offset === undefined ? [] : [{ ...target, offset }];
  });
  const failures =
    options.execute === true
      ? await execute(
          client,
          group ?? { groupId, type: options.isShare === true ? 'share' : 'classic', members: [] },
          moves,
        )
      : new Map<string, Failure>();
  if (failed(failures)) return failures;
  if (print !== undefined) {
    await print(moves.filter(move => !failures.has(partitionKey(move))));
    return failures.values().next().value;
  }
  const rows = moves.map(move => ({
    topic: move.topic,
    partition: move.partition,
    offsetBefore: before.get(partitionKey(move))?.offset ?? null,
    offset: move.offset,
    earliest: move.earliest,
    latest: move.latest,
    lag: move.latest - move.offset,
    error: failures.get(partitionKey(move))?.toString() ?? null,
  }));
  const block = table(
    [
      { header: 'TOPIC', value: row => row.topic },
      { header: 'PARTITION', value: row => row.partition, isRight: true },
      { header: 'BEFORE', value: row => row.offsetBefore, isRight: true },
      { header: options.execute === true ? 'NOW' : 'THEN', value: row => row.offset, isRight: true },
      { header: 'LAG', value: row => row.lag, isRight: true },
      {
        header: 'ERROR',
        isOptional: true,
        value: (row, paint) => (row.error === null ? '' : paint.bad(row.error)),
      },
    ],
    rows,
    { empty: 'There are no offsets to move.' },
  );
  const isDone = options.execute === true;
  const isPlan = !isDone && rows.length > 0;
  const busy = isPlan && group !== undefined ? checkMembers(group) : undefined;
  if (busy !== undefined) context.note(`This can not be done yet: ${busy.message}.`);
  const notes =
    isPlan && busy === undefined
      ? context.proposes(`The group "${groupId}" was not moved yet`).map(text)
      : [];
  await context.output.show({ groupId, isDone, partitions: rows }, block, ...notes);
  return rows.some(({ error }) => error !== null) ? ExitCode.failed : undefined;
}

export type Goal = (
  client: ClusterClient,
  known: { readonly bounds: readonly PartitionBounds[]; readonly before: Offsets },
) => Promise<(Offset | undefined)[] | Failure>;

/** Reads the options into a function that finds the new offset of each partition, or undefined to keep the old one. */
export function parseGoal({ by, to, toGroup }: Pick<Options, 'by' | 'to' | 'toGroup'>): Goal | Misuse {
  if ([by, to, toGroup].filter(each => each !== undefined).length !== 1) {
    return new Misuse('Choose the new position with one of --to, --by and --to-group');
  }
  if (to !== undefined) {
    const position = parsePosition(to, Date.now());
    if (failed(position)) return position;
    return (client, { bounds }) => resolvePosition(client, position, bounds);
  }
  if (by !== undefined) {
    if (!/^[+-]?\d{1,18}$/.test(by))
      return new Misuse(`--by is "${by}", but must be a number of records, such as 10 or -10`);
    const count = BigInt(by.replace('+', ''));
    return async (_, { before, bounds }) =>
      bounds.map(log => {
        const offset = before.get(partitionKey(log))?.offset;
        return offset === undefined ? undefined : within(offset + count, log);
      });
  }
  return async (client, { bounds }) => {
    const other = await findPositions(client, toGroup!);
    if (failed(other)) return other;
    if (other.positions.size === 0)
      return new Failure(Errors.GROUP_ID_NOT_FOUND, `The group "${toGroup}" has no committed offsets`);
    // The other group may be outside the logs, or may have read on since the bounds were found.
    const logs = await findBounds(client, bounds);
    if (failed(logs)) return logs;
    return logs.map(log => {
      const offset = other.positions.get(partitionKey(log))?.offset;
      return offset === undefined ? undefined : within(offset, log);
    });
  };
}

/** Returns the partitions given with `-t`, or by default all for which the group has committed offsets. */
async function choose(
  client: ClusterClient,
  groupId: string,
  { before, options }: { readonly before: Offsets; readonly options: Seek },
): Promise<TopicPartition[] | Failure> {
  if (options.topic.length > 0) return await partitionsOf(client, options.topic);
  if (options.toGroup !== undefined) {
    const other = await findPositions(client, options.toGroup);
    if (failed(other)) return other;
    return [...other.positions.values()].map(({ partition, topic }) => ({ topic, partition })).sort(inOrder);
  }
  if (before.size === 0) {
    return new Failure(
      Errors.GROUP_ID_NOT_FOUND,
      `The group "${groupId}" has no committed offsets: choose the topics with -t`,
    );
  }
  return [...before.values()].map(({ partition, topic }) => ({ topic, partition })).sort(inOrder);
}

async function execute(
  client: ClusterClient,
  group: Pick<DescribedGroup, 'groupId' | 'members' | 'type'>,
  moves: readonly GroupOffset[],
): Promise<Map<string, Failure> | Failure> {
  return checkMembers(group) ?? (await moveGroup(client, group, moves));
}

function checkMembers({
  groupId,
  members,
}: Pick<DescribedGroup, 'groupId' | 'members'>): Failure | undefined {
  if (members.length === 0) return undefined;
  return new Failure(
    Errors.NON_EMPTY_GROUP,
    `The group "${groupId}" has ${counted(members.length, 'member')}, and only a group without members can be moved`,
  );
}
