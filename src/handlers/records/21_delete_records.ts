import { protectCatalog } from '../../controller/topics/tier_rules.ts';
import type { DeleteRecords, DeleteRecordsRequest } from '../../messages/21_delete_records.ts';
import { keepsRangesOf } from '../../metadata/trash_rules.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Partition } from '../../replica/partition.ts';
import { auditChanges } from '../audit_changes.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { findPartition } from '../find_partition.ts';
import type { RequestContext } from '../request_context.ts';

type Uses = Services<'audit' | 'authorizer' | 'clock' | 'directories' | 'metadata' | 'replicas' | 'trash'>;

type Response = MessageInput<(typeof DeleteRecords)['response']>;

/** Stands for the high watermark in a request. */
const HIGH_WATERMARK = -1n;

/**
 * Moves the log start offset of partitions forward, which hides the records before it from readers at once. Responds
 * when all alive replicas have deleted them.
 */
export async function handleDeleteRecords(
  request: DeleteRecordsRequest,
  context: RequestContext,
  services: Uses,
): Promise<Response> {
  const access = accessOf(context, services);
  const { timeoutMs } = request;
  const topics = request.topics.map(async ({ name, partitions }) => {
    const denied = access.check('DELETE Topic', name);
    const answers = partitions.map(async ({ partitionIndex, offset }) => {
      const deleted = denied ?? (await deleteBefore(name, partitionIndex, offset, { services, timeoutMs }));
      return failed(deleted)
        ? { partitionIndex, lowWatermark: -1n, errorCode: deleted.code }
        : { partitionIndex, lowWatermark: deleted, errorCode: Errors.NONE };
    });
    return { name, partitions: await Promise.all(answers) };
  });
  const answered = await Promise.all(topics);
  // After a timeout the records are gone as well.
  const isDeleted = ({ errorCode }: { readonly errorCode: number }) =>
    errorCode === Errors.NONE || errorCode === Errors.REQUEST_TIMED_OUT;
  const resources = answered
    .filter(({ name, partitions }) => keepsRangesOf(name) && partitions.some(isDeleted))
    .map(({ name }) => `Topic:${name}`);
  auditChanges(services.audit, { context, subject: 'topics', operation: 'DELETE_RECORDS', resources });
  return { throttleTimeMs: 0, topics: answered };
}

async function deleteBefore(
  topic: string,
  index: number,
  offset: bigint,
  { services, timeoutMs }: { readonly services: Uses; readonly timeoutMs: number },
): Promise<Offset | Failure> {
  const partition = findPartition(topic, index, services);
  if (failed(partition)) return partition;
  const needed = protectCatalog(services.metadata.image, topic, 'delete records of');
  if (needed !== undefined) return needed;
  if (isInternalTopic(topic)) {
    return new Failure(
      Errors.INVALID_TOPIC_EXCEPTION,
      `Cannot delete records of ${topic}: it is an internal topic`,
    );
  }
  await partition.awaitAcknowledged();
  const log = partition.readOnlyFailure() ?? partition.leaderLog();
  if (failed(log)) return log;
  const { cleanupPolicy } = partition.config;
  if (cleanupPolicy.compact && !cleanupPolicy.delete) {
    return new Failure(
      Errors.POLICY_VIOLATION,
      `Cannot delete records of ${topic}: its cleanup.policy is compact, without delete`,
    );
  }
  const before = offset === HIGH_WATERMARK ? log.highWatermark : asOffset(offset);
  if (before < 0n) {
    return new Failure(
      Errors.OFFSET_OUT_OF_RANGE,
      `Cannot delete records of ${topic}-${index} before offset ${offset}: use an offset up to the high watermark, or -1 for the high watermark`,
    );
  }
  await services.trash.ranges.beforeDeletion(log, before);
  const stillLed = partition.leaderLog();
  const refused = failed(stillLed) ? stillLed : log.incrementLogStartOffset(before, 'DeleteRecords');
  if (refused !== undefined) return refused;
  // Stored before the response, so that deleted records do not come back after a crash.
  const failure = await services.directories.storeLogStart(log);
  return failure ?? (await whenDeleted(partition, before, timeoutMs, services));
}

/**
 * Waits until every alive replica has deleted the records.
 * @returns the lowest log start offset of these replicas
 */
function whenDeleted(
  partition: Partition,
  before: Offset,
  timeoutMs: number,
  { clock }: Services<'clock'>,
): Promise<Offset | Failure> {
  return new Promise(resolve => {
    const timer = clock.startTimer(Math.max(0, timeoutMs), () =>
      resolve(
        new Failure(
          Errors.REQUEST_TIMED_OUT,
          `Not all replicas of ${partition.name} deleted the records before offset ${before} within ${timeoutMs} ms`,
        ),
      ),
    );
    partition.whenDeleted(before, failure => {
      timer.cancel();
      resolve(failure ?? partition.lowWatermark ?? before);
    });
  });
}
