import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import type { ClusterClient } from '../cluster_client.ts';
import type { TopicPartition } from '../topic_partition.ts';
import { ask } from './trash.ts';

/** Records that a replica should have, and lacks. */
interface ListedLoss extends TopicPartition {
  readonly broker: NodeId;
  /** `offsets 7 to 9` */
  readonly offsets: string;
}

/** Asks the running brokers which records their replicas lack. */
export async function listLosses(client: ClusterClient): Promise<ListedLoss[] | Failure> {
  const unknown = await client.refreshMetadata();
  if (unknown !== undefined) return unknown;
  const losses: ListedLoss[] = [];
  const brokers = [...client.metadata.brokers.keys()];
  let unawareCount = 0;
  for (const broker of brokers) {
    const answer = await ask(client, { operation: 'losses' }, `Cannot ask broker ${broker} for its losses`, {
      node: broker,
    });
    // An older broker does not know the call, and has to be told by removing its files.
    const isUnaware =
      failed(answer) &&
      (answer.code === Errors.INVALID_REQUEST || answer.code === Errors.UNSUPPORTED_VERSION);
    if (isUnaware && ++unawareCount < brokers.length) continue;
    if (failed(answer)) return answer;
    for (const { index, offsets, topic } of answer.losses)
      losses.push({ topic, partition: asPartitionIndex(index), broker, offsets });
  }
  return losses;
}

/** Lets a replica go on without the records that it lacks. */
export async function acceptLoss(
  client: ClusterClient,
  { broker, partition: index, topic: target }: Omit<ListedLoss, 'offsets'>,
): Promise<Failure | undefined> {
  const answer = await ask(client, { operation: 'accept', target, index }, 'Cannot accept the loss', {
    node: broker,
  });
  return failed(answer) ? answer : undefined;
}
