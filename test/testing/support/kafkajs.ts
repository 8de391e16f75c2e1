/* Producers and consumers of kafkajs for the tests of `odradek/testing`. */
import kafkajs, { type Consumer, type EachMessageHandler, type Kafka, type ProducerConfig } from 'kafkajs';
import { endConsumer, keepRunning } from '../../../conformance/kafkajs/client.ts';
import type { Cluster } from '../../../src/testing/index.ts';

const { Kafka: Client, logLevel } = kafkajs;

/** A cluster, or some brokers of it. */
type Brokers = Pick<Cluster, 'bootstrap'>;

const clientOf = (cluster: Brokers, clientId = 'orders-service'): Kafka =>
  new Client({
    clientId,
    brokers: cluster.bootstrap,
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 20, maxRetryTime: 500, retries: 20 },
  });

/** Sends values to a topic, one record after the other where each has to be in place before the next. */
export async function send(cluster: Brokers, topic: string, ...values: string[]): Promise<void> {
  await withSender(cluster, async sendOne => await sendOne(topic, ...values));
}

type Send = (topic: string, ...values: string[]) => Promise<void>;

export async function withSender(
  cluster: Brokers,
  work: (send: Send) => Promise<void>,
  options: ProducerConfig = {},
): Promise<void> {
  const producer = clientOf(cluster).producer(options);
  await producer.connect();
  try {
    await work(async (topic, ...values) => {
      await producer.send({ topic, messages: values.map(value => ({ key: 'k', value })) });
    });
  } finally {
    await producer.disconnect();
  }
}

interface Reading {
  readonly topic: string;
  readonly groupId: string;
  readonly clientId?: string;
  readonly sessionTimeout?: number;
}

/** Starts a member of a group, which reads from the beginning. */
export async function startConsumer(
  cluster: Cluster,
  { clientId, groupId, sessionTimeout = 30_000, topic }: Reading,
  eachMessage: EachMessageHandler,
): Promise<Consumer> {
  const consumer = clientOf(cluster, clientId ?? groupId).consumer({
    groupId,
    sessionTimeout,
    heartbeatInterval: 100,
    // kafkajs sleeps so long for each broker that leads nothing of its, before it retries or ends.
    maxWaitTimeInMs: 100,
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await keepRunning(consumer, { eachMessage });
  return consumer;
}

/** Reads in a group until the records are there. */
export async function consume(
  cluster: Cluster,
  groupId: string,
  topic: string,
  count: number,
): Promise<string[]> {
  const values: string[] = [];
  const consumer = await startConsumer(cluster, { groupId, topic }, async ({ message }) => {
    values.push(String(message.value));
  });
  try {
    await cluster.until(() => values.length >= count, { what: `${count} records` });
  } finally {
    await endConsumer(consumer);
  }
  return values;
}
