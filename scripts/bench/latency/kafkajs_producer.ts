/*
 * The kafkajs producer of the latency benchmark. producers.ts describes its input and output. kafkajs does not batch:
 * each record is a request.
 */
import { randomBytes, randomInt } from 'node:crypto';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';

const kafka = new kafkajs.Kafka({ brokers: process.argv[2]!.split(','), logLevel: kafkajs.logLevel.NOTHING });
const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
const topics = new Set<string>();
await producer.connect();

for await (const line of createInterface({ input: process.stdin })) {
  const [topic = '', ...words] = line.split(' ');
  const [partitions = 0, , , recordBytes = 0, perSecond = 0, inFlight = 0, durationMs = 0] =
    words.map(Number);
  const value = randomBytes(recordBytes);
  if (!topics.has(topic)) {
    topics.add(topic);
    await producer.send({
      topic,
      messages: Array.from({ length: partitions }, (_, partition) => ({ partition, value })),
    });
  }
  const latencies: number[] = [];
  const pending = new Set<Promise<void>>();
  const startedMs = performance.now();
  for (let sent = 0; ; sent++) {
    if (inFlight > 0 && pending.size >= inFlight) await Promise.race(pending);
    const dueMs = perSecond > 0 ? startedMs + (1000 * sent) / perSecond : performance.now();
    if (dueMs - startedMs >= durationMs) break;
    while (performance.now() < dueMs) await sleep(1);
    const sending = producer
      .send({ topic, messages: [{ partition: randomInt(partitions), value }] })
      .then(() => {
        latencies.push(Math.round((performance.now() - dueMs) * 1000));
        pending.delete(sending);
      });
    pending.add(sending);
  }
  await Promise.all(pending);
  console.log(latencies.join(' '));
}
await producer.disconnect();
