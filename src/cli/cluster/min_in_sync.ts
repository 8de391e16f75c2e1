import { describeTopics } from '../../client/admin/configs.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import type { PlannedMove } from '../../controller/placement/layout.ts';
import { counted, listed } from '../../model/counted.ts';
import type { CommandContext } from '../command_context.ts';

/** Partitions that a sentence names. */
const MAX_NAMED = 5;

/** Reads min.insync.replicas of topics. Topics whose settings can't be read are left out. */
export async function minInSync(
  client: ClusterClient,
  topics: readonly string[],
): Promise<Map<string, number>> {
  const minimums = new Map<string, number>();
  const described = await describeTopics(client, topics, ['min.insync.replicas']);
  for (const [topic, [entry]] of described.topics) {
    if (entry !== undefined && entry.value !== null) minimums.set(topic, Number(entry.value));
  }
  return minimums;
}

/**
 * Warns of moves during which a partition needs more in-sync replicas than it has: replicas count from the beginning of
 * their move, but are in sync only at its end.
 */
export async function warnOfRefusals(
  context: CommandContext,
  client: ClusterClient,
  moves: readonly PlannedMove[],
): Promise<void> {
  const copying = moves.filter(({ before, replicas }) => replicas.some(id => !before.includes(id)));
  const minimums = await minInSync(client, [...new Set(copying.map(({ topic }) => topic))]);
  const stopped = copying.filter(({ before, topic }) => before.length < (minimums.get(topic) ?? 1));
  const [first] = stopped;
  if (first === undefined) return;
  const names = listed(stopped.map(partitionKey), MAX_NAMED);
  context.note(
    `Producers with acks=all can't write to ${counted(stopped.length, 'partition')} (${names}) until the new replicas are in sync, because min.insync.replicas is higher than the number of replicas. To prevent that, run this first: "odradek topic alter ${first.topic} -c min.insync.replicas=${first.before.length}"`,
  );
}
