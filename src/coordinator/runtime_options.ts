import type { PartitionIndex } from '../model/ids.ts';
import type { Clock, Logger } from '../model/ports.ts';
import type { CompressionType } from '../records/record_batch.ts';
import type { CoordinatorLog } from './coordinator_log.ts';
import type { CoordinatorShard, CoordinatorTimers } from './coordinator_shard.ts';

export interface CoordinatorRuntimeOptions<Shard extends CoordinatorShard> {
  readonly log: CoordinatorLog;
  readonly clock: Clock;
  readonly logger: Logger;
  /** A response fails if its records are not committed within this time. */
  readonly writeTimeoutMs: number;
  readonly compression: CompressionType;
  /** Makes an empty shard. */
  readonly createShard: (partition: PartitionIndex, timers: CoordinatorTimers) => Shard;
}
