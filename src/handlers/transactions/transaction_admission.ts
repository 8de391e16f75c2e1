import type {
  FirstBatch,
  TransactionGuard,
  TransactionProtocol,
} from '../../log/producers/transaction_guards.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Partition } from '../../replica/partition.ts';
import type { Services } from '../broker_services.ts';

/** The first write of a transaction to a partition. */
interface TransactionalWrite extends FirstBatch {
  readonly transactionalId: string;
  /** The protocol version that the client's request implies. */
  readonly protocol: TransactionProtocol;
}

/**
 * Makes sure that a partition belongs to the producer's open transaction before its first records are written.
 * @returns a guard to append the records with; `open` if the partition has records of the transaction already; the
 * coordinator's error, or INVALID_PRODUCER_EPOCH
 */
export function admitTransaction(
  partition: Partition,
  write: TransactionalWrite,
  { settings, transactionGate }: Services<'settings' | 'transactionGate'>,
): TransactionGuard | 'open' | Failure | Promise<TransactionGuard | Failure> {
  const guard = partition.beginTransaction(write, write.protocol);
  if (failed(guard) || guard === 'open') return guard;
  if (write.protocol === 'v1' && !settings.transactionPartitionVerificationEnable) return guard;
  return transactionGate.admit(write, partition.topic, partition.index).then(refused => refused ?? guard);
}
