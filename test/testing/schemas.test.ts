/* The helpers that use the schema registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '../../src/testing/index.ts';

test('a call that uses the registry continues at another broker if its broker is killed', async t => {
  const cluster = await startCluster({ brokers: 3, schemaRegistry: true, topics: ['orders'] });
  t.after(() => cluster.stop());
  async function despiteKill(what: string, call: Promise<unknown>): Promise<void> {
    await cluster.broker(1).kill();
    await cluster.until(() => call.then(() => true), { what });
    await cluster.broker(1).start();
  }

  const schema = { type: 'record', name: 'Order', fields: [{ name: 'cents', type: 'int' }] };
  await despiteKill('registerSchema', cluster.registerSchema('orders-value', schema));
  const options = { valueSubject: 'orders-value' };
  await despiteKill('produce', cluster.produce('orders', [{ value: { cents: 7 } }], options));

  const records = await cluster.records('orders', { decode: true });
  assert.deepEqual(
    records.map(({ valueData }) => valueData),
    [{ cents: 7 }],
  );
});
