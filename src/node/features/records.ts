import { serve } from '../../handlers/api_handler.ts';
import { handleAlterReplicaLogDirs, refuseMoves } from '../../handlers/cluster/34_alter_replica_log_dirs.ts';
import { handleDescribeLogDirs } from '../../handlers/cluster/35_describe_log_dirs.ts';
import { handleProduce } from '../../handlers/records/00_produce.ts';
import { handleFetch } from '../../handlers/records/01_fetch.ts';
import { handleListOffsets } from '../../handlers/records/02_list_offsets.ts';
import { handleDeleteRecords } from '../../handlers/records/21_delete_records.ts';
import { handleOffsetForLeaderEpoch } from '../../handlers/records/23_offset_for_leader_epoch.ts';
import { handleDescribeProducers } from '../../handlers/transactions/61_describe_producers.ts';
import { Produce } from '../../messages/00_produce.ts';
import { Fetch } from '../../messages/01_fetch.ts';
import { ListOffsets } from '../../messages/02_list_offsets.ts';
import { DeleteRecords } from '../../messages/21_delete_records.ts';
import { OffsetForLeaderEpoch } from '../../messages/23_offset_for_leader_epoch.ts';
import { AlterReplicaLogDirs } from '../../messages/34_alter_replica_log_dirs.ts';
import { DescribeLogDirs } from '../../messages/35_describe_log_dirs.ts';
import { DescribeProducers } from '../../messages/61_describe_producers.ts';
import { Errors } from '../../model/error_codes.ts';
import { memoryBudgets } from '../../model/memory_budgets.ts';
import { overloadMetrics } from '../../monitor/collect/overload_metrics.ts';
import { replicaMetrics } from '../../monitor/collect/replica_metrics.ts';
import { topicMetrics } from '../../monitor/collect/topic_metrics.ts';
import { FetchMemory } from '../../replica/fetch_memory.ts';
import { FetchSessions } from '../../replica/fetch_sessions.ts';
import { ALTER_CLUSTER, DESCRIBE_CLUSTER, IN_ORDER } from './api_options.ts';
import type { Feature } from './feature.ts';

/** A fetch session that was unused for this time may be replaced. The value is Kafka's, which has no setting for it. */
const SESSION_EVICTION_MS = 120_000;

/** Writing and reading the records of partitions, and the log directories that hold them. */
export const RECORDS: Feature<'fetchMemory' | 'fetchSessions'> = {
  start: ({ node, ports: { disk, memory, random } }) => ({
    services: {
      fetchMemory: new FetchMemory(disk, memoryBudgets(memory).fetchedBytes),
      fetchSessions: new FetchSessions({
        random,
        maxSessions: node.current.maxIncrementalFetchSessionCacheSlots,
        maxPartitions: memoryBudgets(memory).fetchSessionPartitions,
        evictionMs: SESSION_EVICTION_MS,
      }),
    },
    *metrics(source) {
      yield* topicMetrics(source);
      yield* replicaMetrics(source);
      yield* overloadMetrics(source);
    },
  }),
  apis: [
    // librdkafka concludes from a lowest version above 0 that the broker does not support compression (KAFKA-18659).
    serve(Produce, '3-13', handleProduce, {
      rights: [
        { right: 'WRITE TransactionalId', for: 'transactional batches' },
        { right: 'WRITE Topic', each: true },
      ],
      advertisedLowest: 0,
      ...IN_ORDER,
    }),
    serve(Fetch, '4-18', handleFetch, {
      rights: [
        { right: 'READ Topic', for: 'consumers', each: true },
        { right: 'CLUSTER_ACTION Cluster', for: 'followers', denied: Errors.TOPIC_AUTHORIZATION_FAILED },
        { right: 'CLUSTER_ACTION Cluster', for: 'the metadata log' },
      ],
    }),
    serve(ListOffsets, '1-11', handleListOffsets, { rights: [{ right: 'DESCRIBE Topic', each: true }] }),
    serve(DeleteRecords, '0-2', handleDeleteRecords, { rights: [{ right: 'DELETE Topic', each: true }] }),
    serve(OffsetForLeaderEpoch, '2-4', handleOffsetForLeaderEpoch, {
      rights: [{ right: 'DESCRIBE Topic', or: 'CLUSTER_ACTION Cluster', each: true }],
    }),
    serve(AlterReplicaLogDirs, '1-2', handleAlterReplicaLogDirs, {
      rights: ALTER_CLUSTER,
      refuse: refuseMoves,
    }),
    serve(DescribeLogDirs, '1-5', handleDescribeLogDirs, { rights: DESCRIBE_CLUSTER }),
    serve(DescribeProducers, '0', handleDescribeProducers, { rights: [{ right: 'READ Topic', each: true }] }),
  ],
};
