import { bootstrap, group, load, role, say, sendEachLine, settingsText, topic } from './node_program.mjs';

const { Consumer, Producer } = load('@platformatic/kafka');
const settings = JSON.parse(settingsText() ?? '{}');
const client = { clientId: 'service', bootstrapBrokers: bootstrap.split(','), ...settings.client };

if (role === 'producer') {
  const producer = new Producer({ ...client, ...settings.producer });
  await sendEachLine((partition, value) =>
    producer.send({ ...settings.producer, messages: [{ topic, partition, value: Buffer.from(value) }] }),
  );
} else {
  const consumer = new Consumer({ ...client, groupId: group, ...settings.consumer });
  for (;;) {
    const stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest' });
    try {
      for await (const { value } of stream) say('processed', value);
    } catch (error) {
      // The manual's settings come with the advice to open another stream.
      if (settings.consumer === undefined) throw error;
      say('crashed', error.message);
    }
  }
}
