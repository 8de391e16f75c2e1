/* kafka-get-offsets, kafka-delete-records and kafka-leader-election. */
import { previewMisses } from '../../admin/group_misses.ts';
import { deleteRecords } from '../../client/admin/records.ts';
import { findLogBounds, within } from '../../client/log_bounds.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  MAX_TIMESTAMP,
} from '../../messages/02_list_offsets.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import { clusterElect } from '../actions/cluster_elect.ts';
import { noteUndo } from '../cluster/deletion_notes.ts';
import { allTopics } from '../cluster/find_topics.ts';
import { noteTrimMisses } from '../cluster/miss_notes.ts';
import { offsetsAt } from '../cluster/resolve_positions.ts';
import { ExitCode, Misuse } from '../exit_codes.ts';
import type { Given, ToolAction } from './given.ts';
import { printLines } from './print_lines.ts';
import { readPartitionFile, topicMatcher, topicOptions } from './tool_input.ts';

const TIMES: ReadonlyMap<string, bigint> = new Map([
  ['latest', LATEST_TIMESTAMP],
  ['earliest', EARLIEST_TIMESTAMP],
  ['max-timestamp', MAX_TIMESTAMP],
  ['earliest-local', EARLIEST_LOCAL_TIMESTAMP],
  ['latest-tiered', LATEST_TIERED_TIMESTAMP],
  ['earliest-pending-upload', EARLIEST_PENDING_UPLOAD_TIMESTAMP],
]);

export const getOffsets: ToolAction = async (context, _args, given) => {
  const time = given.last('--time') ?? 'latest';
  const timestamp = /^(-[1-6]|\d{1,18})$/.test(time) ? BigInt(time) : TIMES.get(time);
  if (timestamp === undefined)
    return new Misuse(
      `--time is "${time}", but must be milliseconds since 1970 or one of ${[...TIMES.keys()].join(', ')}`,
    );
  const isWanted = partitionFilter(given);
  if (failed(isWanted)) return isWanted;
  const client = await context.connect();
  if (failed(client)) return client;
  const topics = await allTopics(client);
  if (failed(topics)) return topics;
  const partitions = topics
    .filter(({ isInternal }) => !isInternal || !given.has('--exclude-internal-topics'))
    .flatMap(({ name, partitions: all }) => all.map(({ partition }) => ({ topic: name, partition })))
    .filter(isWanted);
  if (partitions.length === 0)
    return new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, 'No partition matches the options');
  const offsets = await offsetsAt(client, partitions, timestamp);
  if (failed(offsets)) return offsets;
  return await printLines(
    context,
    partitions.flatMap(({ partition, topic }, at) =>
      offsets[at]! < 0n ? [] : [`${topic}:${partition}:${offsets[at]}`],
    ),
  );
};

type PartitionFilter = (target: TopicPartition) => boolean;

function partitionFilter(given: Given): PartitionFilter | Misuse {
  const [rules, topic, numbers] = ['--topic-partitions', '--topic', '--partitions'].map(option =>
    given.last(option),
  );
  if (rules !== undefined && (topic ?? numbers) !== undefined)
    return new Misuse('--topic-partitions cannot be combined with --topic or --partitions');
  if (numbers !== undefined && !/^(\d+(,\d+)*)?$/.test(numbers))
    return new Misuse(`--partitions is "${numbers}", but must be numbers with commas between them`);
  const texts = rules?.split(',') ?? (numbers ?? '').split(',').map(number => `${topic ?? ''}:${number}`);
  const filters: PartitionFilter[] = [];
  for (const text of texts) {
    // The end of a range is not part of it.
    const [, pattern, only, from, until] = /^([^:]*)(?::(?:(\d*)|(\d*)-(\d*)))?$/.exec(text) ?? [];
    if (pattern === undefined) return new Misuse(`"${text}" is none of TOPIC, TOPIC:0 and TOPIC:0-4`);
    const matches = topicMatcher(pattern || '.*');
    if (failed(matches)) return matches;
    const [first, end] = only
      ? [Number(only), Number(only) + 1]
      : [Number(from || 0), Number(until || Infinity)];
    filters.push(({ partition, topic: name }) => matches(name) && partition >= first && partition < end);
  }
  return target => filters.some(filter => filter(target));
}

/** A partition whose leader does not answer must not hold up the others. */
const PREVIEW_MS = 3_000;

export const deleteRecordsTool: ToolAction = async (context, _args, given) => {
  const file = given.required('--offset-json-file');
  if (failed(file)) return file;
  const listed = readPartitionFile(file);
  if (failed(listed)) return listed;
  const lacking = listed.find(({ offset }) => offset === undefined);
  if (lacking !== undefined) return new Misuse(`${file} has no "offset" for ${partitionKey(lacking)}`);
  const client = await context.connect();
  if (failed(client)) return client;
  const bounds = await findLogBounds(client, listed, {
    isolationLevel: 'read_uncommitted',
    timeoutMs: PREVIEW_MS,
  });
  const misses = await previewMisses(
    client,
    listed.flatMap(({ offset, partition, topic }) => {
      const log = bounds.get(partitionKey({ topic, partition }));
      if (log === undefined || failed(log)) return [];
      // The offset -1 stands for the end.
      return [{ ...log, topic, partition, offset: offset === -1n ? log.latest : within(offset!, log) }];
    }),
  );
  const results = await deleteRecords(
    client,
    listed.map(each => ({ ...each, offset: asOffset(each.offset!) })),
  );
  await printLines(context, [
    'Executing records delete operation',
    'Records delete operation completed:',
    ...Array.from(results, ([key, result]) => [
      `partition: ${key}`,
      failed(result) ? `error: ${result.message}` : `low_watermark: ${result}`,
    ]),
  ]);
  noteTrimMisses(context, misses, results);
  await noteUndo(context, client, [...new Set(listed.map(({ topic }) => topic))]);
  return [...results.values()].some(failed) ? ExitCode.failed : undefined;
};

export const leaderElection: ToolAction = async (context, _args, given) => {
  const type = given.last('--election-type')?.toLowerCase();
  if (type !== 'preferred' && type !== 'unclean')
    return new Misuse('--election-type must be preferred or unclean');
  if (type === 'unclean' && given.has('--topic') && !given.has('--partition'))
    return new Misuse('An unclean election with --topic needs --partition');
  const topic = electedPartitions(given);
  if (failed(topic)) return topic;
  return await clusterElect(context, [], { topic, unclean: type === 'unclean', execute: true });
};

/** None stands for all. */
function electedPartitions(given: Given): string[] | Misuse {
  const option = given.choice('--topic', '--path-to-json-file', '--all-topic-partitions');
  if (failed(option)) return option;
  const [text, partition] = [given.last(option)!, given.last('--partition')];
  if (option === '--topic') return [partition === undefined ? text : `${text}:${partition}`];
  if (partition !== undefined) return new Misuse('--partition needs --topic');
  if (option === '--all-topic-partitions') return [];
  const listed = readPartitionFile(text);
  if (failed(listed)) return listed;
  return listed.length === 0 ? new Misuse(`${text} has no partitions`) : topicOptions(listed);
}
