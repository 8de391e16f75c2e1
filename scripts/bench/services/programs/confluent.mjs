import { bootstrap, group, load, role, say, sendEachLine, settingsText, topic } from './node_program.mjs';

const { Kafka } = load('@confluentinc/kafka-javascript').KafkaJS;
const lines = settingsText()?.trim().split('\n') ?? [];
const settings = Object.fromEntries(lines.map(line => line.split('=')));
const kafka = new Kafka({ 'bootstrap.servers': bootstrap });

if (role === 'producer') {
  const producer = kafka.producer(settings);
  await producer.connect();
  await sendEachLine((partition, value) => producer.send({ topic, messages: [{ partition, value }] }));
} else {
  const consumer = kafka.consumer({ 'group.id': group, 'auto.offset.reset': 'earliest', ...settings });
  await consumer.connect();
  await consumer.subscribe({ topic });
  await consumer.run({ eachMessage: async ({ message }) => say('processed', message.value) });
}
