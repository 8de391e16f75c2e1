import { bootstrap, group, load, role, say, sendEachLine, settingsText, topic } from './node_program.mjs';

const { Kafka, Partitioners, logLevel } = load('kafkajs');
const settings = JSON.parse(settingsText() ?? '{}');
const logCreator = () => entry => console.error(JSON.stringify(entry.log));
const kafka = new Kafka({
  brokers: bootstrap.split(','),
  logLevel: logLevel.INFO,
  logCreator,
  ...settings.client,
});

if (role === 'producer') {
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    ...settings.producer,
  });
  await producer.connect();
  await sendEachLine((partition, value) => producer.send({ topic, messages: [{ partition, value }] }));
} else {
  const consumer = kafka.consumer({ groupId: group, ...settings.consumer });
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    if (!payload.restart) process.exit(1);
    say('crashed', payload.error.message);
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => say('processed', message.value) });
}
