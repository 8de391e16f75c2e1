import type { NodeReplication } from '../../broker/start/replication.ts';
import { PartitionCoordinatorLog } from '../../replica/partition_coordinator_log.ts';

/** The log of a coordinator, which has damaged records replaced by those of another replica. */
export function coordinatorLog(
  topic: string,
  { replicas, scrub }: NodeReplication,
  loadBufferBytes: number,
): PartitionCoordinatorLog {
  return new PartitionCoordinatorLog(topic, replicas, {
    loadBufferBytes,
    repair: partition => void scrub.scrub(partition),
  });
}
