import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BareReplicas } from '../support/bare_replicas.ts';

const PARTITIONS = 30;
const SYNC_MS = 3;
const RECORDS_PER_MS = 2;

test('a steady load on many partitions is acknowledged within three fsyncs', async () => {
  const world = await new BareReplicas({
    partitions: PARTITIONS,
    syncMs: SYNC_MS,
    parallelSyncs: 10,
  }).start();
  const produce = (count: number) => world.leader(count % PARTITIONS).produce('value', count % PARTITIONS);
  // The first records of a log also wait for the fsyncs of its directory.
  for (let count = 0; count < PARTITIONS; count++) produce(count);
  await world.time.advance(500);
  const outcomes = new Set<unknown>();
  for (let count = 0; count < 5 * PARTITIONS; count++) {
    const sent = produce(count);
    world.time.schedule(3 * SYNC_MS, () => outcomes.add(sent.outcome));
    await world.time.advance(1 / RECORDS_PER_MS);
  }
  await world.time.advance(3 * SYNC_MS);
  assert.deepEqual([...outcomes], ['acknowledged']);
});
