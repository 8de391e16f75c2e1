/*
 * load.cjs OPTIONS: writes numbered records with acks=all until SIGTERM, and reads them back. Retries would hide a
 * partition without enough in-sync replicas, so the errors of all attempts are printed.
 */
const { setTimeout: sleep } = require('node:timers/promises');
const { Kafka, logLevel } = require('kafkajs');

const errors = new Set();
const kafka = new Kafka({
  ...JSON.parse(process.argv[2]),
  logLevel: logLevel.ERROR,
  logCreator: () => entry => errors.add(entry.log.error ?? entry.log.message),
  retry: { retries: 10, initialRetryTime: 100, maxRetryTime: 1_000 },
});
let isStopped = false;
process.on('SIGTERM', () => {
  isStopped = true;
});

async function main() {
  const producer = kafka.producer();
  await producer.connect();
  const unread = new Set();
  let longestMs = 0;
  while (!isStopped) {
    const key = `${performance.timeOrigin}-${unread.size}`;
    const startMs = performance.now();
    await producer.send({ topic: 'orders', acks: -1, messages: [{ key, value: Buffer.alloc(20_000) }] });
    longestMs = Math.max(longestMs, Math.round(performance.now() - startMs));
    if (unread.add(key).size === 1) console.log('writing');
    await sleep(50);
  }
  const report = { written: unread.size, longestMs, errors: [...errors] };
  const consumer = kafka.consumer({ groupId: 'check' });
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => unread.delete(String(message.key)) });
  while (unread.size > 0) await sleep(100);
  console.log(JSON.stringify(report));
  process.exit(0);
}

void main();
