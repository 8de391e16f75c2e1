/* The helpers that use the schema registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../../src/testing/index.ts';

const ORDER = { type: 'record', name: 'Order', fields: [{ name: 'cents', type: 'int' }] };

test('a call that uses the registry continues at another broker if its broker is killed', async t => {
  const cluster = await startCluster({ brokers: 3, schemaRegistry: true, topics: ['orders'] });
  t.after(() => cluster.stop());
  async function despiteKill(what: string, call: Promise<unknown>): Promise<void> {
    await cluster.broker(1).kill();
    await cluster.until(() => call.then(() => true), { what });
    await cluster.broker(1).start();
  }

  await despiteKill('registerSchema', cluster.registerSchema('orders-value', ORDER));
  const options = { valueSubject: 'orders-value' };
  await despiteKill('produce', cluster.produce('orders', [{ value: { cents: 7 } }], options));

  const records = await cluster.records('orders', { decode: true });
  assert.deepEqual(
    records.map(({ valueData }) => valueData),
    [{ cents: 7 }],
  );
});

test('a request to the registry is answered although its broker is killed', async t => {
  const cluster = await startCluster({ brokers: 3, schemaRegistry: true });
  t.after(() => cluster.stop());
  await cluster.registerSchema('first', '"int"');
  // The registration can't be committed, so it waits at broker 1.
  for (const id of [2, 3]) cluster.broker(id).pause();
  const response = fetch(`${cluster.schemaRegistryUrl}/subjects/second/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema: '"long"' }),
    signal: AbortSignal.timeout(30_000),
  });
  await sleep(300);
  for (const id of [1, 2, 3])
    void cluster
      .broker(id)
      .kill()
      .catch(() => {});
  assert.equal((await response).status, 503);
});

test('a call that uses the registry waits while the only broker is down', async t => {
  const cluster = await startCluster({ schemaRegistry: true, topics: ['orders'] });
  t.after(() => cluster.stop());
  async function whileDown<Result>(call: () => Promise<Result>): Promise<Result> {
    await cluster.broker(1).kill();
    const [result] = await Promise.all([call(), cluster.broker(1).start()]);
    return result;
  }

  await whileDown(() => cluster.registerSchema('orders-value', ORDER));
  await whileDown(() =>
    cluster.produce('orders', [{ value: { cents: 7 } }], { valueSubject: 'orders-value' }),
  );

  const records = await whileDown(() => cluster.records('orders', { decode: true }));
  assert.deepEqual(
    records.map(({ valueData }) => valueData),
    [{ cents: 7 }],
  );
});

test('a call that uses the registry avoids a broker that shuts down', async t => {
  const cluster = await startCluster({ brokers: 3, schemaRegistry: true });
  t.after(() => cluster.stop());
  const register = (name: string) => cluster.registerSchema(name, { ...ORDER, name });
  await register('First');
  const broker = cluster.broker(1);
  broker.slowDisk(5);
  const ids = [register('Early')];
  let isDown = false;
  const stopped = broker.stop().finally(() => (isDown = true));
  for (; !isDown; await sleep(10)) ids.push(register(`Order${ids.length}`));
  await stopped;
  assert.equal(new Set(await Promise.all(ids)).size, ids.length);
});
