import type {
  AlterReplicaLogDirs,
  AlterReplicaLogDirsRequest,
} from '../../messages/34_alter_replica_log_dirs.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Refuse } from '../api_handler.ts';
import type { Services } from '../broker_services.ts';
import { findPartition } from '../find_partition.ts';
import type { RequestContext } from '../request_context.ts';

type Uses = Services<'directories' | 'metadata' | 'replicas'>;

type Response = MessageInput<(typeof AlterReplicaLogDirs)['response']>;
type PartitionResult = Response['results'][number]['partitions'][number];

export const refuseMoves: Refuse<typeof AlterReplicaLogDirs> = ({ dirs }, { code: errorCode }) => ({
  throttleTimeMs: 0,
  results: dirs
    .flatMap(({ topics }) => topics)
    .map(({ name, partitions }) => ({
      topicName: name,
      partitions: partitions.map(partitionIndex => ({ partitionIndex, errorCode })),
    })),
});

/** Starts moving replicas to other log directories of this broker (KIP-113). DescribeLogDirs shows the progress. */
export async function handleAlterReplicaLogDirs(
  { dirs }: AlterReplicaLogDirsRequest,
  _context: RequestContext,
  services: Uses,
): Promise<Response> {
  const results = new Map<string, PartitionResult[]>();
  for (const { path, topics } of dirs) {
    for (const { name, partitions } of topics) {
      const answers = results.get(name) ?? [];
      results.set(name, answers);
      for (const partitionIndex of partitions) {
        const errorCode = await move(name, partitionIndex, path, services);
        answers.push({ partitionIndex, errorCode });
      }
    }
  }
  return {
    throttleTimeMs: 0,
    results: Array.from(results, ([topicName, partitions]) => ({ topicName, partitions })),
  };
}

async function move(topic: string, index: number, path: string, services: Uses): Promise<ErrorCode> {
  const { directories } = services;
  const refused = directories.checkDestination(path);
  if (refused !== undefined) return refused.code;
  const partition = findPartition(topic, index, services);
  if (failed(partition) && partition.code === Errors.UNKNOWN_TOPIC_OR_PARTITION) return partition.code;
  if (!failed(partition) && partition.isOffline) return Errors.KAFKA_STORAGE_ERROR;
  const failure = await directories.moveLog(topic, asPartitionIndex(index), path);
  return failure?.code ?? Errors.NONE;
}
