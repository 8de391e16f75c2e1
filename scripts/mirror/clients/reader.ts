/* reader.ts SETTINGS TOPIC…: prints values as a member of a group. A line of input makes it commit and exit. */
import { once } from 'node:events';
import { connectTo } from '../../../conformance/kafkajs/client.ts';

const [settings, ...topics] = process.argv.slice(2);
const consumer = connectTo(JSON.parse(settings!)).consumer({ groupId: 'kafkajs', maxWaitTimeInMs: 500 });
await consumer.connect();
await consumer.subscribe({ topics, fromBeginning: true });
await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) });
await once(process.stdin, 'data');
await consumer.disconnect();
process.stdout.write('', () => process.exit());
