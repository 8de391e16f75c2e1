import { randomInt } from 'node:crypto';
import * as program from './node_program.mjs';

const { has, say } = program;
const { Kafka, Partitioners, logLevel } = program.load('kafkajs');
const settings = JSON.parse(program.settingsText() ?? '{}');
const odradek = has('odradek-import') ? program.load('odradek/kafkajs') : undefined;

function writeLog({ log }) {
  console.error(JSON.stringify(log));
  // If no broker is left, kafkajs logs only that it can't connect again.
  const [, reason] = /^Failed to (?:send messages|connect to seed broker[^:]*): (.*)/.exec(log.message) ?? [];
  if (reason !== undefined) say('retried', reason);
}

// kafkajs restarts a consumer at the same bootstrap address for as long as that address accepts connections.
const isFresh = has('fresh-bootstrap');
const addresses = program.bootstrap.split(',');
const first = isFresh ? randomInt(addresses.length) : 0;

const client = {
  brokers: [...addresses.slice(first), ...addresses.slice(0, first)],
  logLevel: logLevel.INFO,
  logCreator: () => writeLog,
  ...settings.client,
};
const kafka = new Kafka(odradek?.clientConfig(client) ?? client);
const placeOf = ({ topicName, partition, baseOffset }) => `${topicName}-${partition}@${baseOffset}`;

if (program.role === 'producer' && odradek !== undefined) {
  const producer = odradek.createProducer(client);
  const send = ({ topic, ...message }) => producer.send(topic, message).then(placeOf);
  await program.sendEachLine(records => Promise.all(records.map(send)));
} else if (program.role === 'producer') {
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    ...(has('idempotent') && { idempotent: true, maxInFlightRequests: 1 }),
    ...settings.producer,
  });
  await producer.connect();
  await program.sendEachLine(async records => {
    const topicMessages = records.map(({ topic, ...message }) => ({ topic, messages: [message] }));
    const places = await producer.sendBatch({ topicMessages });
    return places.map(placeOf);
  });
} else {
  const config = {
    groupId: program.group,
    ...(has('small-fetches') && { maxBytesPerPartition: program.SMALL_FETCH_BYTES }),
    ...settings.consumer,
  };
  const consumer = kafka.consumer(odradek?.consumerConfig(config) ?? config);
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    say(payload.restart ? 'crashed' : 'error', payload.error.message);
    if (isFresh || !payload.restart) process.exit(1);
  });
  await consumer.connect();
  await consumer.subscribe({ topics: program.topics, fromBeginning: true });
  await consumer.run({
    autoCommit: !has('manual-commits'),
    async eachMessage({ topic, partition, message: { offset, value } }) {
      program.processed({ topic, partition, offset, value });
      if (has('manual-commits'))
        await consumer.commitOffsets([{ topic, partition, offset: String(Number(offset) + 1) }]);
    },
  });
  await program.obeyEachLine({ seek: place => consumer.seek(place), close: () => consumer.disconnect() });
}
