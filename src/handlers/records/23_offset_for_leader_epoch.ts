import type {
  OffsetForLeaderEpoch,
  OffsetForLeaderEpochRequest,
} from '../../messages/23_offset_for_leader_epoch.ts';
import { lastImportOf } from '../../metadata/topic_import.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { asLeaderEpoch } from '../../model/ids.ts';
import type { MessageInput } from '../../protocol/schema.ts';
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
    const imported = request.replicaId < 0 ? lastImportOf(services.metadata.image.configs, topic) : undefined;
    const lastForeignEpoch = imported?.state === 'sealed' ? imported.epoch : -1;
    const answers = partitions.map(({ partition: index, currentLeaderEpoch, leaderEpoch }) => {
      const partition = denied ?? findPartition(topic, index, services);
      const log = failed(partition) ? partition : partition.leaderLog(currentLeaderEpoch);
      if (failed(log)) return { partition: index, errorCode: log.code };
      // A consumer may have its epoch from the source of an import. All of those end where the import ends.
      const isForeign =
        leaderEpoch >= 0 && leaderEpoch <= lastForeignEpoch && log.latestLeaderEpoch! > lastForeignEpoch;
      const end = log.endOffsetForEpoch(asLeaderEpoch(isForeign ? lastForeignEpoch : leaderEpoch));
      return {
        partition: index,
        errorCode: Errors.NONE,
        leaderEpoch: isForeign ? leaderEpoch : end.leaderEpoch,
        endOffset: end.endOffset,
      };
    });
    return { topic, partitions: answers };
  });
  return { topics };
}
