import { sendOne } from './clients.js';

const MAX_WAITING_SENDS = 1_000;

/** A producer whose `send` resolves only if the record is stored. After a rejection, it may be stored or not. */
export function createProducer(clients) {
  let producer;
  let lastSend = Promise.resolve();
  let waitingSends = 0;

  async function sendNow(topic, message) {
    try {
      if (producer === undefined) {
        producer = clients.producer();
        await producer.connect();
      }
      await sendOne(producer, topic, message);
    } catch (error) {
      // This producer would give the next record the sequence number of the failed one.
      await disconnect();
      throw error;
    }
  }

  async function send(topic, message) {
    if (waitingSends >= MAX_WAITING_SENDS) throw new Error('Cannot send: too many records are waiting');
    waitingSends++;
    const sent = lastSend.then(() => sendNow(topic, message));
    lastSend = sent.catch(() => {}).then(() => waitingSends--);
    await sent;
  }

  async function disconnect() {
    const old = producer;
    producer = undefined;
    await old?.disconnect();
  }

  async function close() {
    await lastSend;
    await disconnect();
  }

  return { send, close };
}
