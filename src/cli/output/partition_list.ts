import { groupByTopic, type TopicPartition } from '../../client/topic_partition.ts';

/** Formats partitions as the option `-t` takes them, such as `events:0,2-4 paid:1`. */
export function formatPartitions(partitions: readonly TopicPartition[]): string {
  const topics = [...groupByTopic(partitions)].sort(([left], [right]) => (left < right ? -1 : 1));
  return topics
    .map(([topic, group]) => `${topic}:${formatNumbers(group.map(each => each.partition))}`)
    .join(' ');
}

/** Formats whole numbers with ranges, such as `0,2-4`. */
function formatNumbers(numbers: readonly number[]): string {
  const ranges: { first: number; last: number }[] = [];
  for (const number of [...numbers].sort((left, right) => left - right)) {
    const range = ranges.at(-1);
    if (range !== undefined && number <= range.last + 1) range.last = number;
    else ranges.push({ first: number, last: number });
  }
  return ranges.map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`)).join(',');
}
