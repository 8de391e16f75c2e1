import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ListOffsets } from '../../src/messages/02_list_offsets.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { TierWorld } from './tier_world.ts';

test("a search in a slow tier times out alone, after the request's timeout or else the broker's", async () => {
  const world = await TierWorld.tiered(1, ['remote.list.offsets.request.timeout.ms=2000']);
  await world.write('orders', 0, 30);
  await world.offload();
  world.store.faults = { delayMs: () => 20_000 };
  const partitions = [0, 1].map(partitionIndex => ({ partitionIndex, timestamp: 0n }));
  for (const { maxVersion, timeoutMs, seconds } of [
    { maxVersion: 10, timeoutMs: 1_000, seconds: 1 },
    { maxVersion: 10, timeoutMs: 3_000, seconds: 3 },
    { maxVersion: 10, timeoutMs: 0, seconds: 2 },
    { maxVersion: 9, timeoutMs: 1_000, seconds: 2 },
  ]) {
    const startedMs = world.time.nowMs;
    const request = { replicaId: -1, isolationLevel: 0, timeoutMs, topics: [{ name: 'orders', partitions }] };
    const { topics } = await world.ask(1, ListOffsets, request, { maxVersion });
    assert.deepEqual(
      topics[0]!.partitions.map(({ errorCode }) => errorCode),
      [Errors.REQUEST_TIMED_OUT, Errors.NONE],
    );
    assert.equal(Math.round((world.time.nowMs - startedMs) / 1_000), seconds);
  }
});
