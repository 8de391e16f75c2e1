import kafkajs from 'kafkajs';
import type { Scenario } from '../support/program.ts';
import { connectTo } from './client.ts';

/** Begins a transaction with a record for each of the partitions, and resolves when they are in the logs. */
type Begin = (topic: string, partitions: readonly number[], value: string) => Promise<kafkajs.Transaction>;

/** Gives `work` a producer that has fenced all others of its id. What is still open then stays open for minutes. */
export async function withTransactions<T>(
  scenario: Scenario,
  transactionalId: string,
  work: (begin: Begin) => Promise<T>,
): Promise<T> {
  const producer = connectTo(scenario).producer({
    transactionalId,
    transactionTimeout: 300_000,
    idempotent: true,
    maxInFlightRequests: 1,
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  });
  await producer.connect();
  try {
    return await work(async (topic, partitions, value) => {
      const transaction = await producer.transaction();
      await transaction.send({
        topic,
        acks: -1,
        messages: partitions.map(partition => ({ partition, value })),
      });
      return transaction;
    });
  } finally {
    await producer.disconnect();
  }
}
