/* The producers of kafkajs behind `createProducer`. docs/getting-started/kafkajs.md lists the faults that they avoid. */
import type { Socket } from 'node:net';
import kafkajs, { type KafkaConfig, type Producer, type ProducerConfig } from 'kafkajs';
import type * as api from './api.ts';
import { clientConfig, producerConfig } from './configs.ts';
import { type Sender, SendQueue } from './send_queue.ts';

/** kafkajs does not repeat its request for a producer id if the connection breaks. */
const MAX_CONNECT_ATTEMPTS = 3;

export const createProducer: typeof api.createProducer = (client, config = {}) => {
  if (config.transactionalId !== undefined || config.idempotent === false) {
    throw new TypeError(
      'Cannot create the producer: it is always idempotent, and has no transactions. ' +
        'For other kinds, use kafka.producer(producerConfig(options))',
    );
  }
  const configs = [clientConfig(client), producerConfig({ ...config, idempotent: true })] as const;
  return new SendQueue(() => createSender(...configs));
};

function createSender({ brokers, socketFactory, ...client }: KafkaConfig, config: ProducerConfig): Sender {
  const sockets = new Set<Socket>();
  let ending: Error | undefined;
  let connected: Promise<void> | undefined;
  let onPartition: () => void;

  // kafkajs can't cancel a send. But it stops its retries when it has neither a connection nor an address.
  const producer = new kafkajs.Kafka({
    ...client,
    brokers: () => (ending !== undefined ? [] : typeof brokers === 'function' ? brokers() : brokers),
    socketFactory(args) {
      if (ending !== undefined) throw ending;
      const socket = socketFactory!(args);
      sockets.add(socket);
      return socket.once('close', () => sockets.delete(socket));
    },
  }).producer({
    ...config,
    createPartitioner() {
      const choose = config.createPartitioner!();
      return args => {
        onPartition();
        return choose(args);
      };
    },
  });

  return {
    async send(topic, message, onLeaving) {
      // kafkajs chooses the partition before it sends a record, and only once it has the topic's metadata.
      onPartition = onLeaving;
      connected ??= connect(producer);
      await connected;
      const [stored] = await producer.send({ topic, messages: [message] });
      // kafkajs drops a record without an error if its partition is unknown, or if it has confused two brokers.
      if (stored === undefined) {
        const partition = message.partition ?? 'that was chosen';
        throw new Error(
          `Cannot send to ${topic}: it lacks the partition ${partition}, or kafkajs has confused two brokers. Check that the partition exists`,
        );
      }
      return stored;
    },
    end() {
      ending = new Error('The producer has given up its send');
      for (const socket of sockets) socket.destroy(ending);
    },
  };
}

async function connect(producer: Producer): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await producer.connect();
    } catch (error) {
      if (attempt === MAX_CONNECT_ATTEMPTS || (error as { retriable?: boolean }).retriable !== true)
        throw error;
    }
  }
}
