import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Producer } from '../../src/client/producer/producer.ts';
import { TransactionalProducer } from '../../src/client/transaction/transactional_producer.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import type { RemoteLog } from '../../src/tier/remote_log.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { TierWorld } from './tier_world.ts';

const FIRST = { topic: 'orders', partition: asPartitionIndex(0), key: null };

test('an aborted record in the tier stays hidden when the snapshot at the local start is damaged', async () => {
  const world = await TierWorld.tiered(1);
  await world.use(async client => {
    const aborting = new TransactionalProducer(client, {
      transactionalId: 'a',
      timeoutMs: 60_000,
      protocol: 2,
      producer: { lingerMs: 0 },
    });
    const producer = new Producer(client, { lingerMs: 0 });
    ok(await aborting.begin());
    ok(await aborting.send({ ...FIRST, value: Buffer.from('aborted') }));
    for (let at = 1; at < 20; at++) ok(await producer.send({ ...FIRST, value: Buffer.from(`${at}`) }));
    ok(await aborting.abort());
  });
  await world.offload();
  await world.kill(1);
  world.machine(1).disk.flipBit('/data/orders-0/00000000000000000014.snapshot', 20, 0);
  await world.start();
  assert.deepEqual(await world.fetch('orders'), []);
  await world.time.advance(3_000);
  assert.deepEqual(await world.read('orders'), numbered(1, 20));
  await world.write('orders', 21, 50);
  await world.offload();
  await world.cutPower();
  assert.deepEqual(await world.read('orders'), [...numbered(1, 20), ...numbered(21, 50)]);
});

test('the producer state inside a remote segment follows from its batches', async () => {
  const world = await TierWorld.tiered(1);
  await world.write('orders', 0, 16);
  await world.transact('orders', 'abort');
  await world.write('orders', 19, 35);
  await world.offload();
  const remote = world.replica().log!.tiering.remote as RemoteLog;
  for (const [offset, open] of [
    [5n, []],
    [18n, [16n]],
    [19n, []],
  ] as const) {
    const { endOffset, producers } = ok(await world.time.run(remote.producersAt(asOffset(offset))));
    assert.deepEqual(
      [endOffset, [...producers].flatMap(each => each.transactionFirstOffset ?? [])],
      [offset, open],
    );
  }
});
