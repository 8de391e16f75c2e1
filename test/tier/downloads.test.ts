import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failed } from '../../src/model/failure.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { Downloads } from '../../src/tier/objects/downloads.ts';
import { TierCounts, type TierParts } from '../../src/tier/tier_parts.ts';

test('a small download keeps no more memory alive than the cache counts for it', async () => {
  const time = new SimulatedTime();
  const pool = Buffer.alloc(65_536, 'index');
  const downloads = new Downloads({
    clock: new SimulatedClock(time),
    counts: new TierCounts(),
    isStopped: () => false,
    settings: () => ({
      remoteLogReaderThreads: 2,
      remoteLogReaderMaxPendingTasks: 10,
      remoteLogManagerFetchMaxBytesPerSecond: Number.MAX_SAFE_INTEGER,
    }),
    store: { get: async () => pool.subarray(5, 10) },
  } as unknown as TierParts);
  const bytes = await time.run(downloads.get('segment.indexes'));
  assert.ok(!failed(bytes));
  assert.deepEqual([bytes.toString(), bytes.buffer.byteLength], ['index', 5]);
});
