import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Producer } from '../../src/client/producer/producer.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { TierWorld } from './tier_world.ts';

const AHEAD_MS = 50 * 60_000;

test('a future timestamp keeps its records, but not their local copies', async () => {
  const world = await TierWorld.tiered(1);
  await world.create('skewed', {
    'remote.storage.enable': 'true',
    'local.retention.ms': '10000',
    'retention.ms': '20000',
  });
  const timestamp = BigInt(world.machine(1).clock.nowMs() + AHEAD_MS);
  const record = { topic: 'skewed', partition: asPartitionIndex(0), key: null, value: Buffer.from('0') };
  ok(await world.use(client => new Producer(client, { lingerMs: 0 }).send({ ...record, timestamp })));
  await world.write('skewed', 1, 35);
  const log = world.replica(1, 'skewed').log!;
  await world.time.advance(5_000);
  assert.equal(log.localLogStartOffset, 0n);
  await world.time.advance(25_000);
  assert.deepEqual([log.logStartOffset, log.localLogStartOffset], [0n, 35n]);
  assert.deepEqual(await world.read('skewed'), numbered(0, 35));
});
