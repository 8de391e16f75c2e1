/* Transactions and idempotent producers. */

import { boolean, int, short, table } from '../setting.ts';
import { NO_TWO_PHASE } from './unused.ts';

export const TRANSACTION_SETTINGS = table({
  'transactional.id.expiration.ms': int(604_800_000, {
    atLeast: 1,
    importance: 'high',
    doc: 'Time after which a transactional id that is not used expires.',
  }),
  'transaction.max.timeout.ms': int(900_000, {
    atLeast: 1,
    importance: 'high',
    doc: 'Longest transaction timeout that a producer may have.',
  }),
  'transaction.state.log.replication.factor': short(3, {
    atLeast: 1,
    importance: 'high',
    doc: 'Replication factor of __transaction_state. If there are fewer brokers when the topic is created, it gets a replica on each.',
  }),
  'transaction.state.log.num.partitions': int(50, {
    atLeast: 1,
    importance: 'high',
    doc: 'Number of partitions of __transaction_state. It must not change once the topic exists.',
  }),
  'transaction.state.log.segment.bytes': int(104_857_600, {
    atLeast: 1,
    importance: 'high',
    doc: 'Segment size of __transaction_state.',
  }),
  'transaction.state.log.min.isr': int(2, {
    atLeast: 1,
    importance: 'high',
    doc: 'Value of min.insync.replicas for __transaction_state. If the topic has fewer replicas, it needs all of them.',
  }),
  'transaction.state.log.load.buffer.size': int(5_242_880, {
    atLeast: 1,
    importance: 'high',
    doc: 'Bytes that a transaction coordinator reads at a time when it loads its partition.',
  }),
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': int(10_000, {
    atLeast: 1,
    importance: 'low',
    doc: 'How often transactions that have timed out are aborted.',
  }),
  'transaction.remove.expired.transaction.cleanup.interval.ms': int(3_600_000, {
    atLeast: 1,
    importance: 'low',
    doc: 'How often expired transactional ids are removed.',
  }),
  'transaction.partition.verification.enable': boolean(true, {
    importance: 'low',
    update: 'cluster-wide',
    doc: 'Whether the leader of a partition asks the transaction coordinator before it accepts the first records of a transaction.',
  }),
  'transaction.two.phase.commit.enable': boolean(false, {
    importance: 'low',
    unused: NO_TWO_PHASE,
    doc: 'Whether producers may take part in a two-phase commit with an external coordinator.',
  }),
  'add.partitions.to.txn.retry.backoff.ms': int(20, {
    atLeast: 1,
    importance: 'high',
    doc: 'Pause before the broker tries again to add a partition to a transaction, while the previous transaction is still ending.',
  }),
  'add.partitions.to.txn.retry.backoff.max.ms': int(100, {
    atLeast: 0,
    importance: 'high',
    doc: 'Maximum time for which the broker tries to add a partition to a transaction. After that the producer gets an error and tries again.',
  }),
  'producer.id.expiration.ms': int(86_400_000, {
    atLeast: 1,
    importance: 'low',
    update: 'cluster-wide',
    doc: 'Time after which a partition forgets a producer that sends nothing.',
  }),
  'producer.state.max.entries': int(0, {
    atLeast: 0,
    importance: 'low',
    update: 'cluster-wide',
    ours: true,
    doc: 'Producers that a broker remembers, counted once in each partition. Above half of it idle ones are evicted, and at it new ones get a retriable error. 0 for one in each 3 KiB of heap.',
  }),
  'producer.id.eviction.idle.ms': int(300_000, {
    atLeast: 1000,
    importance: 'low',
    update: 'cluster-wide',
    ours: true,
    doc: "Time without a write after which a producer may be evicted to make room. Keep it at least as long as the producers' delivery timeout, or a late retry may be written twice.",
  }),
  'producer.id.expiration.check.interval.ms': int(600_000, {
    atLeast: 1,
    importance: 'low',
    hidden: true,
    doc: 'How often a broker looks for producers that have expired by producer.id.expiration.ms.',
  }),
});
