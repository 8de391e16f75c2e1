import { Kafka, Partitioners } from 'kafkajs';

/** Makes the clients. Timeouts come from `settings`. The options here are those that correctness needs. */
export function createClients({ brokers, settings }) {
  // The clients of one Kafka object share offsets: a consumer could skip those of a failed transaction.
  const kafka = () => new Kafka({ ...settings.client, brokers });
  return {
    producer: transactionalId =>
      kafka().producer({
        ...settings.producer,
        idempotent: true,
        maxInFlightRequests: 1,
        allowAutoTopicCreation: false,
        createPartitioner: Partitioners.DefaultPartitioner,
        transactionalId,
      }),
    consumer: groupId =>
      kafka().consumer({
        ...settings.consumer,
        groupId,
        allowAutoTopicCreation: false,
        // consumer.js restarts it, after all kinds of crashes.
        retry: { ...settings.consumer.retry, restartOnFailure: async () => false },
      }),
    admin: () => kafka().admin(),
  };
}
