import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asLeaderEpoch, asOffset } from '../../../src/model/ids.ts';
import { append, batchOf, DAY_MS, EPOCH, from, markerOf, ok } from '../../support/log_world.ts';
import { CompactionWorld, type Entry } from './compaction_world.ts';

/** A key table for three keys. */
const TINY = { mapBytes: 1 };

function transact(world: CompactionWorld, sequence: number, entry: Entry, end: 'COMMIT' | 'ABORT'): void {
  world.write([entry], { ...from(1n, sequence), isTransactional: true });
  ok(world.log.appendAsLeader(markerOf(end, 1n), { leaderEpoch: EPOCH, origin: 'coordinator' }));
}

async function compactNextDay(world: CompactionWorld): Promise<void> {
  await world.time.advance(DAY_MS);
  world.write([['filler', 'x']]);
  await world.roll();
  await world.compact();
}

async function recordsOfAccount(world: CompactionWorld): Promise<string[]> {
  return (await world.contents()).filter(line => line.includes('account'));
}

test('a key stays deleted if its producer aborted a transaction before the last compaction', async () => {
  const world = await CompactionWorld.start();
  transact(world, 0, ['account', 'open'], 'COMMIT');
  transact(world, 1, ['other', 'x'], 'ABORT');
  await compactNextDay(world);
  transact(world, 2, ['account', null], 'COMMIT');
  await compactNextDay(world);
  assert.deepEqual(await recordsOfAccount(world), ['5 account=-']);
  await compactNextDay(world);
  assert.deepEqual(await recordsOfAccount(world), []);
});

for (const [place, batchSize] of [
  ['segment', 1],
  ['batch', 20],
] as const) {
  test(`a key stays deleted if the key table is full in the middle of a ${place}`, async () => {
    const world = await CompactionWorld.start();
    const others = Array.from({ length: 18 }, (_, key): Entry => [`key ${key}`, 'x']);
    const entries: Entry[] = [['account', 'open'], ...others, ['account', null]];
    while (entries.length > 0) world.write(entries.splice(0, batchSize));
    await world.roll();
    while (world.cleanedUpTo !== 20n) {
      await world.time.advance(DAY_MS);
      await world.compact(TINY);
    }
    // Consumers that have just read the old value get delete.retention.ms to reach the tombstone.
    assert.deepEqual(await recordsOfAccount(world), ['19 account=-']);
    await compactNextDay(world);
    assert.deepEqual(await recordsOfAccount(world), []);
    assert.equal((await world.contents()).length, 19);
  });
}

test('a tombstone that was replicated with its delete horizon outlives the old value', async () => {
  const world = await CompactionWorld.start();
  for (const key of ['account', 'a', 'b', 'c']) world.write([[key, 'open']]);
  world.replicate([['account', null]], { deleteHorizonMs: 1n });
  await world.roll();
  await world.compact(TINY);
  assert.deepEqual(await recordsOfAccount(world), ['0 account=open', '4 account=-']);
  await world.compact();
  assert.deepEqual(await recordsOfAccount(world), []);
});

test('an old value that an earlier compaction overlooked is removed with its tombstone', async () => {
  const world = await CompactionWorld.start();
  world.write([['account', 'open']]);
  world.write([['account', null]]);
  await world.roll();
  world.cleanedUpTo = world.log.endOffset;
  await compactNextDay(world);
  await compactNextDay(world);
  assert.deepEqual(await recordsOfAccount(world), []);
});

test('an abort marker stays in the transaction index, for fetches that have already read its records', async () => {
  const world = await CompactionWorld.start({ deleteRetentionMs: 10 * DAY_MS });
  transact(world, 0, ['account', 'open'], 'COMMIT');
  transact(world, 1, ['account', null], 'ABORT');
  transact(world, 2, ['other', 'x'], 'COMMIT');
  await compactNextDay(world);
  await compactNextDay(world);
  const aborted = ok(await world.run(world.log.reads.abortedTransactions(asOffset(0n), asOffset(3n))));
  assert.deepEqual(
    aborted.map(({ firstOffset }) => firstOffset),
    [2n],
  );
});

test('the first and last batch of each leader epoch keep their headers, so that copies know where logs diverge', async () => {
  const world = await CompactionWorld.start();
  for (const epoch of [3, 3, 3, 4, 4, 4]) append(world.log, batchOf('x', { key: 'a' }), asLeaderEpoch(epoch));
  await world.roll();
  await world.compact();
  const batches = await world.batches(world.log);
  assert.deepEqual(
    batches.map(batch => `${batch.partitionLeaderEpoch}@${batch.baseOffset}: ${batch.recordCount}`),
    ['3@0: 0', '3@2: 0', '4@3: 0', '4@5: 1'],
  );
});

test('a copy that starts with a gap knows the leader epoch of the gap', async () => {
  const world = await CompactionWorld.start();
  world.replicate([['a', '1']], { baseOffset: asOffset(7n) });
  assert.equal(world.log.leaderEpochAt(asOffset(0n)), EPOCH);
});
