import type { FeatureServices } from '../../handlers/broker_services.ts';
import type { Clock } from '../../model/ports.ts';
import type { TransactionCoordinator } from '../../transaction/transaction_coordinator.ts';
import type { TransactionGate } from '../../transaction/transaction_gate.ts';
import { gauge, type MetricFamily, NO_LABELS } from '../metric.ts';
import { recentTimes } from './recent_times.ts';
import { summary } from './summary.ts';

/** Metrics of the transactions that this node coordinates, and of its requests to verify partitions in transactions. */
export function* transactionMetrics(
  { transactionGate, transactions }: Pick<FeatureServices, 'transactionGate' | 'transactions'>,
  clock: Clock,
): Iterable<MetricFamily> {
  const nowMs = clock.monotonicMs();
  yield* openMetrics(transactions, clock.nowMs());
  yield* coordinatorMetrics(transactions, nowMs);
  yield* gateMetrics(transactionGate, nowMs);
}

function* openMetrics({ shards }: TransactionCoordinator, nowMs: number): Iterable<MetricFamily> {
  let ids = 0;
  let open = 0;
  let oldestMs = nowMs;
  for (const shard of shards) {
    ids += shard.transactions.size;
    for (const [, { startedMs, state }] of shard.unfinished()) {
      if (state !== 'Ongoing') continue;
      open++;
      oldestMs = Math.min(oldestMs, startedMs);
    }
  }
  yield gauge(
    { name: 'odradek_transactional_ids', help: 'Transactional ids that this node coordinates.' },
    ids,
  );
  yield gauge(
    { name: 'odradek_transactions_open', help: 'Open transactions that this node coordinates.' },
    open,
  );
  yield gauge(
    {
      name: 'odradek_transactions_oldest_seconds',
      help: 'Age of the oldest open transaction; 0 without one.',
    },
    (nowMs - oldestMs) / 1000,
  );
}

function* coordinatorMetrics(
  { loadTimes, markers, uncompletedCount }: TransactionCoordinator,
  nowMs: number,
): Iterable<MetricFamily> {
  yield gauge(
    {
      name: 'odradek_transactions_ending',
      help: 'Committed or aborted transactions whose markers are still to be written.',
    },
    markers.taskCount,
  );
  const queue = (name: string, help: string, value: number) =>
    gauge({ name: `kafka_coordinator_transaction_transactionmarkerchannelmanager_${name}`, help }, value);
  yield queue(
    'unknowndestinationqueuesize',
    'Transaction markers that wait because their partition has no leader.',
    markers.homelessCount,
  );
  yield queue(
    'logappendretryqueuesize',
    'Transactions with all markers written whose completion is appended to the log again after a failure.',
    uncompletedCount,
  );
  yield* recentTimes(loadTimes, {
    name: 'kafka_server_transactioncoordinatormetrics_partition_load_time',
    what: 'time to load a partition of __transaction_state',
    nowMs,
  });
}

function* gateMetrics({ answerTimes, refusedCount }: TransactionGate, nowMs: number): Iterable<MetricFamily> {
  const name = 'kafka_server_addpartitionstotxnmanager_verification';
  // Kafka's exporters name the count of a meter so. OpenMetrics does not allow the name for a counter.
  yield {
    name: `${name}failurerate`,
    type: 'summary',
    help: 'Partitions whose verification for a transaction failed.',
    samples: [{ suffix: '_count', labels: NO_LABELS, value: refusedCount }],
  };
  yield summary([[NO_LABELS, answerTimes]], {
    name: `${name}timems`,
    help: 'Time until a coordinator verified that partitions belong to a transaction, in milliseconds.',
    scale: 1,
    nowMs,
  });
}
