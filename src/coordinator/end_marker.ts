import type { TransactionProtocol } from '../log/producers/transaction_guards.ts';
import type { LeaderEpoch, ProducerEpoch, ProducerId } from '../model/ids.ts';
import { buildControlBatch } from '../records/control_records.ts';
import type { RecordBatch } from '../records/record_batch.ts';

/** The end of a producer's transaction, as decided by the transaction's coordinator. */
export interface TransactionEnd {
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
  /** The leader epoch of the coordinator's partition. */
  readonly coordinatorEpoch: number;
  readonly isCommit: boolean;
  readonly protocol: TransactionProtocol;
}

/** The control batch that ends a transaction in a partition. */
export function endMarker(
  { coordinatorEpoch, isCommit, producerEpoch, producerId }: TransactionEnd,
  nowMs: number,
  leaderEpoch: LeaderEpoch,
): RecordBatch {
  return buildControlBatch([{ type: isCommit ? 'COMMIT' : 'ABORT', coordinatorEpoch }], {
    producerId,
    producerEpoch,
    isTransactional: true,
    leaderEpoch,
    timestamp: BigInt(nowMs),
  });
}
