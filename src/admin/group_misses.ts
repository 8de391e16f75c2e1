/* Finds the groups that miss records after a command, or would. `monitor/missed_records.ts` judges each offset. */

import { answeredFailure } from '../client/admin/answers.ts';
import { describeCluster } from '../client/admin/cluster.ts';
import type { DescribedGroup } from '../client/admin/describe_group.ts';
import { groupPositions } from '../client/admin/group_positions.ts';
import { listGroups } from '../client/admin/groups.ts';
import type { ClusterClient } from '../client/cluster_client.ts';
import { Consumer } from '../client/consumer/consumer.ts';
import { fetchOffsetsOfGroups, type GroupOffset } from '../client/group/group_offsets.ts';
import { findLogBounds, type LogBounds, within } from '../client/log_bounds.ts';
import { partitionKey, type TopicPartition } from '../client/topic_partition.ts';
import { OffsetForLeaderEpoch } from '../messages/23_offset_for_leader_epoch.ts';
import { counted } from '../model/counted.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { groupBy } from '../model/group_by.ts';
import { asOffset, type Offset } from '../model/ids.ts';
import { Deadline, withTimeout } from '../model/tasks/deadline.ts';
import { chunksOf, mapLimited } from '../model/tasks/in_chunks.ts';
import { lastArgument } from '../monitor/alerts/rules/group_commands.ts';
import { findMiss, type GroupMiss, isAbandoned, type Miss, placeOf } from '../monitor/missed_records.ts';

/** The offset of a group in a partition. */
interface Reader extends GroupOffset {
  readonly group: string;
}

/** A deletion of the records of a partition from `earliest` up to `offset`. */
export interface Deletion extends TopicPartition, LogBounds {
  readonly offset: Offset;
}

/** Limits each step, because a warning must not hold up a change for long. */
const TIMEOUT_MS = 5_000;
const GROUPS_A_REQUEST = 100;
/** A group that is no further than this from the end of a deletion may have only markers and aborted records to read. */
const MAX_SEARCHED_OFFSETS = 1_000n;
const POLL_MS = 100;

/** Reads the offsets of all groups in these partitions, as far as the client may describe the groups. */
export async function findReaders(
  client: ClusterClient,
  partitions: readonly TopicPartition[],
): Promise<Reader[] | Failure> {
  if (partitions.length === 0) return [];
  const found = await withTimeout(client.ports.clock, TIMEOUT_MS, readersOf(client, partitions));
  return found ?? new Failure(Errors.REQUEST_TIMED_OUT, 'The coordinators did not answer in time');
}

async function readersOf(
  client: ClusterClient,
  partitions: readonly TopicPartition[],
): Promise<Reader[] | Failure> {
  const cluster = await describeCluster(client);
  const fenced = failed(cluster) ? [] : cluster.brokers.filter(({ isFenced }) => isFenced);
  const listed = await listGroups(
    client,
    fenced.map(({ brokerId }) => brokerId),
  );
  if (failed(listed)) return listed;
  const groups = listed.filter(({ groupId, state }) => !isAbandoned(groupId, state !== 'Empty'));
  const keys = new Set(partitions.map(partitionKey));
  const readers: Reader[] = [];
  for (const [coordinator, own] of groupBy(groups, group => group.coordinator)) {
    for (const some of chunksOf(own, GROUPS_A_REQUEST)) {
      const ids = some.map(({ groupId }) => groupId);
      const together = await fetchOffsetsOfGroups(client, coordinator, ids);
      for (const { groupId, type: listedType } of some) {
        // Only share groups keep their offsets in another way.
        const type = listedType.toLowerCase() === 'share' ? 'share' : 'classic';
        const known = failed(together) || type === 'share' ? undefined : together.get(groupId);
        const positions = known ?? (await groupPositions(client, { groupId, type }));
        if (failed(positions)) return positions;
        for (const [key, position] of positions)
          if (keys.has(key)) readers.push({ ...position, group: groupId });
      }
    }
  }
  return readers;
}

/** The groups that have not read what is about to be deleted. To be called before the deletion. */
export async function previewMisses(
  client: ClusterClient,
  deletions: readonly Deletion[],
): Promise<GroupMiss[] | Failure> {
  const due = deletions.filter(({ earliest, offset }) => offset > earliest);
  const readers = await findReaders(client, due);
  if (failed(readers)) return readers;
  const byKey = new Map(due.map(each => [partitionKey(each), each]));
  const deadline = new Deadline(client.ports.clock, TIMEOUT_MS);
  const judged = await mapLimited(readers, async reader => {
    const { earliest, latest, offset: end } = byKey.get(partitionKey(reader))!;
    const offset = reader.offset > earliest ? reader.offset : earliest;
    if (offset >= end) return { ...reader, miss: undefined };
    const isNear = end - offset <= MAX_SEARCHED_OFFSETS;
    const nextRecord = isNear ? await firstRecord(client, { ...reader, offset }, end, deadline) : offset;
    return { ...reader, miss: findMiss({ offset, nextRecord }, { earliest: end, latest }) };
  });
  return byGroup(judged);
}

/** The first offset before `end` that has a record; `end` if none has, and undefined if the client can't read them. */
async function firstRecord(
  client: ClusterClient,
  { offset, partition, topic }: GroupOffset,
  end: bigint,
  deadline: Deadline,
): Promise<bigint | undefined> {
  const target = { topic, partition };
  const consumer = new Consumer(client, {
    isolationLevel: 'read_committed',
    offsetReset: 'none',
    fetchMaxWaitMs: POLL_MS,
  });
  consumer.assign([{ ...target, start: { offset } }]);
  try {
    while (!deadline.isOver) {
      const records = await consumer.poll({ timeoutMs: POLL_MS, maxRecords: 1 });
      if (failed(records)) return undefined;
      if (records[0] !== undefined) return records[0].offset;
      if (consumer.position(target)! >= end) return end;
    }
    return undefined;
  } finally {
    consumer.close();
  }
}

/** Says what a group would miss, with the command that shows whether it has caught up. */
export function describePlannedMiss(miss: GroupMiss): { readonly text: string; readonly command: string } {
  return {
    text: `Group ${miss.group} has yet to read up to ${counted(miss.records, 'record')} to be deleted from ${placeOf(miss)}.`,
    command: `odradek group describe ${lastArgument(miss.group)}`,
  };
}

/**
 * The groups whose offsets are outside the logs now.
 * @param epochs by `partitionKey`, the last leader epoch before an unclean election. New records may have followed it.
 */
export async function findMisses(
  client: ClusterClient,
  readers: readonly Reader[],
  epochs: ReadonlyMap<string, number> = new Map(),
): Promise<GroupMiss[] | Failure> {
  const targets = new Map(
    readers.map(({ partition, topic }) => [partitionKey({ topic, partition }), { topic, partition }]),
  );
  const options = { isolationLevel: 'read_uncommitted', timeoutMs: TIMEOUT_MS } as const;
  const found = await findLogBounds(client, [...targets.values()], options);
  const logs = new Map<string, LogBounds>();
  const deadline = new Deadline(client.ports.clock, TIMEOUT_MS);
  for (const [key, bounds] of found) {
    if (failed(bounds)) return bounds;
    const end = epochs.has(key) ? await epochEnd(client, targets.get(key)!, epochs.get(key)!) : -1n;
    if (failed(end)) return end;
    // A leader that knows of its loss skips the lost offsets.
    const hasGrown = end >= 0n && end < bounds.latest;
    const from = { ...targets.get(key)!, offset: within(end, bounds) };
    const next = hasGrown ? await firstRecord(client, from, bounds.latest, deadline) : bounds.latest;
    logs.set(key, { ...bounds, latest: asOffset(next ?? from.offset) });
  }
  return byGroup(
    readers.map(reader => {
      const log = logs.get(partitionKey(reader));
      return { ...reader, miss: log && findMiss(reader, log) };
    }),
  );
}

async function epochEnd(
  client: ClusterClient,
  target: TopicPartition,
  leaderEpoch: number,
): Promise<bigint | Failure> {
  const response = await client.request(
    { leaderOf: target },
    OffsetForLeaderEpoch,
    { topics: [{ topic: target.topic, partitions: [{ partition: target.partition, leaderEpoch }] }] },
    {
      timeoutMs: TIMEOUT_MS,
      errorOf: ({ topics }) =>
        answeredFailure(
          topics[0]?.partitions[0]?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR,
          undefined,
          `Cannot find where ${partitionKey(target)} was truncated`,
        ),
    },
  );
  return failed(response) ? response : response.topics[0]!.partitions[0]!.endOffset;
}

/**
 * The misses of one group, by `partitionKey`.
 * @param positions read before the `bounds`
 */
export async function missesOfGroup(
  client: ClusterClient,
  group: Pick<DescribedGroup, 'groupId' | 'type'>,
  positions: ReadonlyMap<string, GroupOffset>,
  bounds: ReadonlyMap<string, LogBounds | Failure>,
): Promise<Map<string, Miss>> {
  const misses = new Map<string, Miss>();
  for (const [key, position] of positions) {
    const log = bounds.get(key);
    const miss = log === undefined || failed(log) ? undefined : findMiss(position, log);
    if (miss !== undefined) misses.set(key, miss);
  }
  // A program may have committed, and then deleted what it had read.
  const later = misses.size === 0 ? positions : await groupPositions(client, group);
  if (failed(later)) return misses;
  for (const key of misses.keys())
    if (later.get(key)?.offset !== positions.get(key)!.offset) misses.delete(key);
  return misses;
}

interface JudgedReader extends TopicPartition {
  readonly group: string;
  readonly miss: Miss | undefined;
}

/** Joins the partitions of a topic in which a group is overtaken, since one command moves it in all. The largest come first. */
export function byGroup(judged: readonly JudgedReader[]): GroupMiss[] {
  const found = judged.flatMap(({ miss, ...reader }) => (miss === undefined ? [] : [{ ...reader, miss }]));
  const joined = groupBy(
    found,
    ({ group, miss, partition, topic }) =>
      `${topic} ${miss.reason === 'overtaken' ? '' : partition} ${group}`,
  );
  return Array.from(joined.values(), some => {
    const { group, miss, topic } = some[0]!;
    return {
      ...miss,
      group,
      topic,
      partitions: some.map(({ partition }) => partition).sort((left, right) => left - right),
      records: some.reduce((sum, each) => sum + each.miss.records, 0n),
    };
  }).sort((left, right) => Number(right.records - left.records));
}
