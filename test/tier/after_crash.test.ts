import assert from 'node:assert/strict';
import { test } from 'node:test';
import { numbered } from '../trash/trash_world.ts';
import { TierWorld } from './tier_world.ts';

test('segments that were closed just before a crash leave the disk without further writes', async () => {
  const world = await TierWorld.tiered(1);
  world.store.faults = { refusal: 'ExpiredToken' };
  await world.write('orders', 0, 50);
  await world.cutPower();
  world.store.faults = {};
  await world.time.advance(5_000);
  assert.equal(world.replica().log!.segmentCount, 1);
  await world.cutPower();
  assert.deepEqual(await world.read('orders'), numbered(0, 50));
});

test('such segments of a log without a tier can be compacted after the next checkpoint', async () => {
  const world = await TierWorld.tiered(1, ['log.flush.offset.checkpoint.interval.ms=5000']);
  await world.create('local', {});
  await world.write('local', 0, 50);
  await world.cutPower();
  await world.time.advance(6_000);
  assert.equal(world.replica(1, 'local').log!.replacement.closedSegments.length, 3);
});
