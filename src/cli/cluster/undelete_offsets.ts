import { deleteTopics } from '../../client/admin/topics.ts';
import { type UndeletedTopic, undeleteTopic } from '../../client/admin/trash.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { pollCommitted } from '../../client/consumer/read_committed.ts';
import { commitOffsets, fetchOffsets } from '../../client/group/group_offsets.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { readGroupRecord } from '../../group/group_records.ts';
import type { StoredOffset } from '../../group/offsets/stored_offset.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { asLeaderEpoch, asPartitionIndex } from '../../model/ids.ts';
import { chunksOf, mapLimited } from '../../model/tasks/in_chunks.ts';
import { GROUP_OFFSETS_TOPIC, topicNameProblem, UNDELETED_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { findTopics } from './find_topics.ts';

/*
 * A deleted __consumer_offsets can't take its old place: clients create the topic again at once, and groups commit to the
 * new one. So it is undeleted as an ordinary topic, and its offsets are committed as those of any administrator are. That
 * topic stays, and with it the alert, until no further run can restore more.
 */

/** Offsets in one commit, which has to fit into one batch even with the longest metadata. */
const COMMITTED_AT_ONCE = 200;
/** The time for reading one partition. */
const READ_TIMEOUT_MS = 600_000;

interface DeletedOffset extends TopicPartition {
  readonly group: string;
  readonly stored: StoredOffset;
}

/** The results, of which all but the first two are reasons why a group still lacks the offset. */
export type OffsetResult =
  | 'restored'
  | 'has an offset'
  | 'topic is gone'
  | 'topic id unknown'
  | 'has members'
  | 'failed';

interface Outcome {
  readonly result: OffsetResult;
  /** The offset that the group has instead. */
  readonly presentOffset?: bigint;
  readonly error?: string;
}

export interface UndeletedOffset extends TopicPartition, Outcome {
  readonly group: string;
  readonly offset: bigint;
}

export interface UndeletedOffsets {
  /** Undefined if an earlier run had undeleted the topic. */
  readonly undeleted: UndeletedTopic | undefined;
  readonly offsets: readonly UndeletedOffset[];
  /** The failure to put the undeleted topic back into the trash. */
  readonly leftover: Failure | undefined;
}

interface Options {
  readonly id?: string | undefined;
  readonly allowsIncomplete?: boolean | undefined;
}

/** Gives groups without members the offsets of a deleted `__consumer_offsets` that they lack. May be repeated. */
export async function undeleteOffsets(
  client: ClusterClient,
  options: Options = {},
): Promise<UndeletedOffsets | Failure> {
  const isInterrupted =
    options.id === undefined && !failed(await findTopics(client, [UNDELETED_OFFSETS_TOPIC]));
  const undeleted = isInterrupted ? undefined : await undelete(client, options);
  if (failed(undeleted)) return undeleted;
  const unknown = await client.waitForTopic(UNDELETED_OFFSETS_TOPIC);
  if (unknown !== undefined) return unknown;
  const offsets: UndeletedOffset[] = [];
  for (const { partition } of client.metadata.topic(UNDELETED_OFFSETS_TOPIC)!.partitions) {
    const deleted = await readOffsets(client, { topic: UNDELETED_OFFSETS_TOPIC, partition });
    if (failed(deleted)) return deleted;
    const unseen = await lookUpTopics(client, deleted);
    if (unseen !== undefined) return unseen;
    const groups = [...groupBy(deleted, ({ group }) => group).values()];
    const chunks = groups.flatMap(ofGroup => [...chunksOf(ofGroup, COMMITTED_AT_ONCE)]);
    for (const given of await mapLimited(chunks, chunk => giveOffsets(client, chunk))) offsets.push(...given);
  }
  if (offsets.some(({ result }) => result === 'has members' || result === 'failed'))
    return { undeleted, offsets, leftover: undefined };
  const removed = await deleteTopics(client, [UNDELETED_OFFSETS_TOPIC]);
  return { undeleted, offsets, leftover: failed(removed) ? removed : removed[0]!.failure };
}

async function undelete(client: ClusterClient, options: Options): Promise<UndeletedTopic | Failure> {
  const undeleted = await undeleteTopic(client, {
    ...options,
    topic: GROUP_OFFSETS_TOPIC,
    as: UNDELETED_OFFSETS_TOPIC,
  });
  if (!failed(undeleted) || undeleted.code !== Errors.TOPIC_ALREADY_EXISTS) return undeleted;
  return new Failure(
    Errors.POLICY_VIOLATION,
    `Another restore of ${GROUP_OFFSETS_TOPIC} is not finished. Repeat the command without --id, or delete the topic ${UNDELETED_OFFSETS_TOPIC}`,
  );
}

/** The last committed offset under each key of a partition. */
async function readOffsets(
  client: ClusterClient,
  source: TopicPartition,
): Promise<DeletedOffset[] | Failure> {
  const offsets = new Map<string, DeletedOffset>();
  for await (const records of pollCommitted(client, [source], READ_TIMEOUT_MS)) {
    if (failed(records)) return records;
    for (const { key, offset, value } of records) {
      const read = key === null ? undefined : readGroupRecord({ key, value }, offset);
      // The group coordinator skips invalid records too.
      if (read === undefined || failed(read) || read.kind !== 'offset') continue;
      const { group, partition, topic } = read.key;
      const name = `${partition} ${topic} ${group}`;
      if (read.value === undefined) offsets.delete(name);
      else offsets.set(name, { group, topic, partition: asPartitionIndex(partition), stored: read.value });
    }
  }
  return [...offsets.values()];
}

async function lookUpTopics(
  client: ClusterClient,
  offsets: readonly DeletedOffset[],
): Promise<Failure | undefined> {
  const unknown = [...new Set(offsets.map(({ topic }) => topic))].filter(
    // The offsets of topics in the trash are stored under names that no topic can have.
    topic => topicNameProblem(topic) === undefined && client.metadata.topic(topic) === undefined,
  );
  for (const topic of unknown) client.watchTopic(topic);
  return unknown.length === 0 ? undefined : await client.refreshMetadata();
}

/** Commits those of one group's offsets that it lacks. The coordinator refuses that while the group has members. */
async function giveOffsets(
  client: ClusterClient,
  offsets: readonly DeletedOffset[],
): Promise<UndeletedOffset[]> {
  const groupId = offsets[0]!.group;
  const valid = offsets.filter(each => checkTopic(client, each) === undefined);
  const present =
    valid.length === 0 ? undefined : await fetchOffsets(client, groupId, valid, { isStable: true });
  const obstacles = offsets.map((each): Outcome | undefined => {
    const problem = checkTopic(client, each);
    if (problem !== undefined) return problem;
    if (failed(present)) return refusal(present);
    const presentOffset = present?.get(partitionKey(each))?.offset;
    return presentOffset === undefined ? undefined : { result: 'has an offset', presentOffset };
  });
  const due = offsets
    .filter((_, at) => obstacles[at] === undefined)
    .map(({ partition, stored: { leaderEpoch, metadata, offset }, topic }) => ({
      topic,
      partition,
      offset,
      leaderEpoch: asLeaderEpoch(leaderEpoch),
      metadata,
    }));
  const failures = due.length === 0 ? undefined : await commitOffsets(client, { groupId }, due);
  return offsets.map(({ group, partition, stored, topic }, at) => {
    const failure = failed(failures) ? failures : failures?.get(partitionKey({ topic, partition }));
    const outcome = obstacles[at] ?? (failure === undefined ? { result: 'restored' } : refusal(failure));
    return { group, topic, partition, offset: stored.offset, ...outcome };
  });
}

/** An offset means nothing in another topic of the same name: the group would skip records. */
function checkTopic(client: ClusterClient, { stored, topic }: DeletedOffset): Outcome | undefined {
  const known = client.metadata.topic(topic);
  if (known?.errorCode === Errors.TOPIC_AUTHORIZATION_FAILED)
    return { result: 'failed', error: `Not authorized to describe the topic "${topic}"` };
  if (stored.topicId === ZERO_UUID) return { result: 'topic id unknown' };
  return known?.topicId === stored.topicId ? undefined : { result: 'topic is gone' };
}

function refusal({ code, message }: Failure): Outcome {
  return code === Errors.UNKNOWN_MEMBER_ID ? { result: 'has members' } : { result: 'failed', error: message };
}
