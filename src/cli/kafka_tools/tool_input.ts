/* The patterns and files with which Kafka's tools are told their topics and partitions. */

import type { ClusterClient } from '../../client/cluster_client.ts';
import type { TopicMetadata } from '../../client/cluster_metadata.ts';
import { groupByTopic, partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { checkPattern, matcherOf } from '../../mirror/name_pattern.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { findField } from '../../schema/json_text.ts';
import { allTopics } from '../cluster/find_topics.ts';
import { Misuse } from '../exit_codes.ts';
import { readPartitionList } from '../input/input_files.ts';

/** The test for names of topics. In Kafka's patterns, commas are alternatives, and spaces and outer quotes do not count. */
export function topicMatcher(text: string): ((name: string) => boolean) | Misuse {
  const pattern = text.replaceAll(',', '|').replace(/ |^\s*["']+|["']+\s*$/g, '');
  const problem = checkPattern(pattern, 'topics');
  return problem === undefined ? matcherOf(pattern) : new Misuse(problem.message);
}

export async function matchingTopics(
  client: ClusterClient,
  pattern = '.*',
): Promise<TopicMetadata[] | Failure> {
  const matches = topicMatcher(pattern);
  if (failed(matches)) return matches;
  const topics = await allTopics(client);
  return failed(topics) ? topics : topics.filter(({ name }) => matches(name));
}

interface ListedPartition extends TopicPartition {
  readonly offset: bigint | undefined;
}

/** Reads a file such as `{"partitions": [{"topic": "orders", "partition": 0, "offset": 5}]}`. */
export function readPartitionFile(file: string): ListedPartition[] | Misuse {
  const read = readPartitionList(file);
  if (failed(read)) return read;
  const { list, text } = read;
  const listed = new Map<string, ListedPartition>();
  for (const [at, item] of list.entries()) {
    const { offset, partition, topic } = (item ?? {}) as Record<string, unknown>;
    const place = `Item ${at + 1} of "partitions" in ${file}`;
    if (typeof topic !== 'string' || !Number.isInteger(partition) || (partition as number) < 0)
      return new Misuse(`${place} needs a "topic" and the number of a "partition"`);
    // A double lacks the last digits of a large offset.
    const digits = Number.isSafeInteger(offset)
      ? String(offset)
      : findField(text, ['partitions', String(at), 'offset'], { isCompact: true })?.text;
    if (digits !== undefined && !/^(-1|\d{1,18})$/.test(digits))
      return new Misuse(`${place} has the "offset" ${digits}, which is not a whole number from -1 on`);
    const target = { topic, partition: asPartitionIndex(partition as number) };
    const key = partitionKey(target);
    if (listed.has(key)) return new Misuse(`${file} has ${key} twice: remove one`);
    listed.set(key, { ...target, offset: digits === undefined ? undefined : BigInt(digits) });
  }
  return [...listed.values()];
}

/** Partitions as the option `-t` of our commands has them: `orders:0,2`. */
export function topicOptions(partitions: readonly TopicPartition[]): string[] {
  return Array.from(
    groupByTopic(partitions),
    ([topic, all]) => `${topic}:${all.map(({ partition }) => partition).join(',')}`,
  );
}
