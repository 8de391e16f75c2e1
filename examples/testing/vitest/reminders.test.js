import { Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka';
import { useCluster } from 'odradek/testing';
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest';

const DAY_MS = 86_400_000;

/** The code under test: reminds of a cart that was left for a day. */
function remind(producer, cart) {
  const timer = setTimeout(() => {
    producer.send({ messages: [{ topic: 'reminders', key: cart, value: 'Your cart is waiting' }] });
  }, DAY_MS);
  return () => clearTimeout(timer);
}

const cluster = await useCluster({ beforeEach, afterAll }, { topics: ['reminders'] });

let producer;
beforeEach(() => {
  producer = new Producer({
    clientId: 'carts',
    bootstrapBrokers: cluster.bootstrap,
    serializers: stringSerializers,
  });
});
afterEach(async () => {
  vi.useRealTimers();
  await producer.close();
});

test('a cart that was left for a day is remembered', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
  remind(producer, 'cart-1');
  remind(producer, 'cart-2')();
  vi.advanceTimersByTime(DAY_MS);
  // The cluster's own time is real, whatever the test does to the timers.
  expect(await cluster.waitForRecords('reminders')).toMatchObject([{ key: 'cart-1' }]);
});

test('reminders are read until the end of the topic', async () => {
  expect(await cluster.records('reminders')).toEqual([]);
  const messages = ['cart-1', 'cart-2'].map(key => ({ topic: 'reminders', key, value: 'Hello' }));
  await producer.send({ messages });
  const consumer = new Consumer({
    clientId: 'mailer',
    groupId: 'mailer',
    bootstrapBrokers: cluster.bootstrap,
    deserializers: stringDeserializers,
  });
  const mailed = [];
  const stream = await consumer.consume({ topics: ['reminders'], mode: 'earliest', autocommit: true });
  for await (const { key } of stream) if (mailed.push(key) === 2) break;
  await consumer.close(true);
  expect(mailed).toEqual(['cart-1', 'cart-2']);
});
