import type {
  OffsetForLeaderEpoch,
  OffsetForLeaderEpochRequest,
} from '../../messages/23_offset_for_leader_epoch.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { epochEndFor } from '../../replica/epoch_end.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { findPartition } from '../find_partition.ts';
import type { RequestContext } from '../request_context.ts';

type Response = MessageInput<(typeof OffsetForLeaderEpoch)['response']>;

/** Returns the end offsets of leader epochs, by which consumers and followers detect that a log was truncated. */
export function handleOffsetForLeaderEpoch(
  request: OffsetForLeaderEpochRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'metadata' | 'replicas'>,
): Response {
  const access = accessOf(context, services);
  const isNode = access.allows('CLUSTER_ACTION Cluster');
  const topics = request.topics.map(({ topic, partitions }) => {
    const denied = isNode ? undefined : access.check('DESCRIBE Topic', topic);
    const answers = partitions.map(({ partition: index, currentLeaderEpoch, leaderEpoch }) => {
      const partition = denied ?? findPartition(topic, index, services);
      if (failed(partition)) return { partition: index, errorCode: partition.code };
      const log = partition.leaderLog(currentLeaderEpoch);
      if (failed(log)) return { partition: index, errorCode: log.code };
      const end = epochEndFor(
        log,
        leaderEpoch,
        request.replicaId < 0 ? partition.config.lastImportedEpoch : undefined,
      );
      return {
        partition: index,
        errorCode: Errors.NONE,
        leaderEpoch: end.leaderEpoch,
        endOffset: end.endOffset,
      };
    });
    return { topic, partitions: answers };
  });
  return { topics };
}
