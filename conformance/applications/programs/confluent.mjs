import * as program from './node_program.mjs';

const { Kafka } = program.load('@confluentinc/kafka-javascript').KafkaJS;
const lines = program.settingsText()?.trim().split('\n') ?? [];
const settings = Object.fromEntries(lines.map(line => line.split('=')));
const kafka = new Kafka({ 'bootstrap.servers': program.bootstrap });

if (program.role === 'producer') {
  const producer = kafka.producer(settings);
  await producer.connect();
  await program.sendEachLine(async records => {
    await Promise.all(records.map(({ topic, ...message }) => producer.send({ topic, messages: [message] })));
  });
} else {
  const consumer = kafka.consumer({ 'group.id': program.group, 'auto.offset.reset': 'earliest', ...settings });
  await consumer.connect();
  await consumer.subscribe({ topics: program.topics });
  await consumer.run({
    eachMessage: async ({ topic, partition, message }) => program.processed({ ...message, topic, partition }),
  });
}
