/* start.js IMAGE KEYSTORE CA: writes a record through a plain listener and one with SASL and TLS. */
import fs from 'node:fs';
import { KafkaContainer } from '@testcontainers/kafka';
import { Kafka } from 'kafkajs';

const [image, keystore, ca] = process.argv.slice(2);
// Podman's API would ask for limits above those of some machines.
const limit = { soft: 4096, hard: 4096 };
const newContainer = () => new KafkaContainer(image).withUlimits({ nofile: limit, nproc: limit });

async function write(container, port, security) {
  const started = await container.start();
  const producer = new Kafka({
    brokers: [`localhost:${started.getMappedPort(port)}`],
    ...security,
  }).producer();
  await producer.connect();
  const [{ baseOffset }] = await producer.send({ topic: 'orders', messages: [{ value: 'first' }] });
  console.log(`port ${port}: offset ${baseOffset}`);
  await producer.disconnect();
  await started.stop();
}

await write(newContainer(), 9093);
const secured = newContainer().withSaslSslListener({
  port: 9096,
  sasl: { mechanism: 'SCRAM-SHA-512', user: { name: 'ann', password: 'of-ann' } },
  keystore: { content: fs.readFileSync(keystore), passphrase: 'of-the-store' },
});
await write(secured, 9096, {
  ssl: { ca: fs.readFileSync(ca) },
  sasl: { mechanism: 'scram-sha-512', username: 'ann', password: 'of-ann' },
});
