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
        createPartitioner: steadyPartitioner,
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

/** Keeps the partition of a record through its retries, also if the topic gets more partitions. */
function steadyPartitioner() {
  const choose = Partitioners.DefaultPartitioner();
  const chosen = new WeakMap();
  return args => {
    if (!chosen.has(args.message)) chosen.set(args.message, choose(args));
    return chosen.get(args.message);
  };
}

/** Sends one record with a producer or a transaction. kafkajs drops one for an unknown partition without an error. */
export async function sendOne(sender, topic, message) {
  const stored = await sender.send({ topic, messages: [{ ...message }] });
  if (stored.length === 0)
    throw new Error(`Cannot send to ${topic}: it lacks the partition ${message.partition}`);
}
