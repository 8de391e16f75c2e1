import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionLog } from '../../src/log/partition_log.ts';
import { MAX_PARTITION_PRODUCERS, ProducerBudget } from '../../src/log/producers/producer_budget.ts';
import { encodeProducerSnapshot } from '../../src/log/producers/producer_snapshot.ts';
import { ProducerState } from '../../src/log/producers/producer_state.ts';
import { asOffset } from '../../src/model/ids.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import { append, batchOf, EPOCH, from, LogWorld, markerOf, NOW, ok } from '../support/log_world.ts';

const IDLE_MS = 10_000;
/** After this time an idle producer has been looked at. */
const EVICTED_MS = IDLE_MS + 3_000;

async function open(limit: number, world = new LogWorld()) {
  const budget = new ProducerBudget({ clock: world.clock, limit: () => limit, idleMs: () => IDLE_MS });
  world.services = { ...world.services, producerBudget: budget };
  return { world, budget, log: await world.open({ config: { indexIntervalBytes: 1 } }) };
}

const send = (log: PartitionLog, id: number, sequence = 0) =>
  log.appendAsLeader(batchOf('a', { ...from(BigInt(id), sequence), timestamp: NOW - 3_600_000n }), {
    leaderEpoch: EPOCH,
    origin: 'client',
  });
const fill = (log: PartitionLog, ...producers: number[]) => producers.map(id => ok(send(log, id)));
const ids = (log: PartitionLog) => Array.from(log.producers, ({ producerId }) => Number(producerId));

test('a full budget has no room for a new producer but takes markers and copies, however old the timestamps are', async () => {
  const { budget, log, world } = await open(2);
  fill(log, 1, 2);
  await world.time.advance(IDLE_MS - 1);
  assert.match(
    log.producerGate.askForRoom()!,
    /remembers 2 producers, and producer.state.max.entries allows 2/,
  );
  assert.equal(ok(send(log, 1)).isDuplicate, true);
  ok(send(log, 2, 1));
  append(log, batchOf('without a producer id'));
  ok(log.appendAsLeader(markerOf('ABORT', 4n), { leaderEpoch: EPOCH, origin: 'coordinator' }));
  const fetched = batchOf('a', { ...from(5n, 0), baseOffset: log.endOffset, leaderEpoch: EPOCH });
  ok(log.appendAsFollower(fetched, { leaderEpoch: EPOCH }));
  assert.deepEqual([budget.usage.count, budget.usage.isRefusing], [4, true]);
  await world.time.advance(EVICTED_MS);
  assert.deepEqual([budget.usage.count, budget.usage.isRefusing], [1, false]);
});

test('the longest idle producers of all partitions go first, but none with an open transaction', async () => {
  const { budget, log, world } = await open(8);
  const other = await world.open({ directory: '/data/other-0', topic: 'other' });
  append(log, batchOf('a', { ...from(1n, 0), isTransactional: true }));
  fill(log, 2, 3);
  fill(other, 4);
  await world.time.advance(100 * IDLE_MS);
  ok(send(log, 2, 1));
  await world.time.advance(EVICTED_MS);
  assert.equal(budget.usage.evictions, 0);
  fill(other, 5, 6);
  await world.time.advance(1_000);
  assert.deepEqual([...ids(log), ...ids(other)], [1, 2, 5, 6]);
  await world.run(other.close());
  assert.equal(budget.usage.count, 2);
});

test('after a restart, producers are as old as the last write of their log', async () => {
  for (const [downMs, kept] of [
    [0, 4],
    [EVICTED_MS, 2],
  ] as const) {
    const { log, world } = await open(4);
    fill(log, 1, 2, 3, 4);
    world.recoveryPoint = ok(await world.run(log.close()));
    world.kill();
    await world.time.advance(downMs);
    const again = await open(4, world);
    ok(send(again.log, 1, 1));
    await world.time.advance(1_000);
    assert.equal(again.log.producerCount, kept);
    assert.ok(ids(again.log).includes(1));
  }
});

test('evicted producers stay evicted after a truncation, and after a checkpoint and a crash', async () => {
  const { budget, log, world } = await open(4);
  fill(log, 1, 2, 3, 4);
  await world.time.advance(EVICTED_MS);
  fill(log, 5, 6);
  ok(await world.run(log.truncateTo(asOffset(5n))));
  await world.time.advance(1_000);
  assert.deepEqual([ids(log), budget.usage.count], [[4, 5], 2]);
  await world.run(log.checkpoint());
  world.recoveryPoint = log.recoveryPoint;
  world.kill();
  assert.deepEqual(ids((await open(4, world)).log), [4, 5]);
});

test('the producers that a new replica takes from the tier count as having just written', async () => {
  const { log, world } = await open(4);
  fill(log, 1, 2, 3);
  const producerSnapshot = encodeProducerSnapshot([...log.producers]);
  await world.run(log.close());
  const copy = await world.open({ directory: '/data/other-0', topic: 'other' });
  const epochs = [{ leaderEpoch: EPOCH, startOffset: asOffset(0n) }];
  ok(
    await world.run(
      copy.tiering.startAfter({ offset: asOffset(3n), epochs, producerSnapshot }, asOffset(0n)),
    ),
  );
  await world.time.advance(IDLE_MS - 1);
  assert.deepEqual(ids(copy), [1, 2, 3]);
  await world.time.advance(EVICTED_MS);
  assert.deepEqual(ids(copy), [2, 3]);
});

test('one partition has a limit of its own', async () => {
  const { budget, world } = await open(10_000_000);
  const state = new ProducerState(asOffset(0n));
  state.join({ budget, name: 'large-0', modifiedMs: undefined });
  const batch = new RecordBatch(batchOf('a', from(0n, 0)));
  for (let next = 1; next <= MAX_PARTITION_PRODUCERS; next++) {
    state.apply(batch);
    batch.buffer.writeInt32BE(next, 47);
  }
  assert.match(state.askForRoom()!, /the partition remembers 200000/);
  await world.time.advance(EVICTED_MS);
  assert.equal(state.count, MAX_PARTITION_PRODUCERS / 2);
});

test('a follower that copies the producers of hours keeps twice the budget, and all with recent timestamps', async () => {
  const { log, world } = await open(2);
  for (let id = 0n; id < 10n; id++) {
    const timestamp = id === 1n ? NOW : NOW - 3_600_000n;
    const options = { ...from(id, 0), timestamp, isTransactional: id === 0n, leaderEpoch: EPOCH };
    ok(log.appendAsFollower(batchOf('a', { ...options, baseOffset: log.endOffset }), { leaderEpoch: EPOCH }));
  }
  await world.time.advance(1_000);
  assert.deepEqual(ids(log), [0, 1, 6, 7, 8, 9]);
});

test('the copy of a long log evicts no producer that has just written old timestamps', async () => {
  const { log, world } = await open(2);
  const inSync = await world.open({ directory: '/data/synced-0', topic: 'synced' });
  const behind = await world.open({ directory: '/data/behind-0', topic: 'behind' });
  const copy = (to: PartitionLog, id: bigint) => {
    const options = { ...from(id, 0), timestamp: NOW - 3_600_000n, leaderEpoch: EPOCH };
    const batch = batchOf('a', { ...options, baseOffset: to.endOffset });
    ok(to.appendAsFollower(batch, { leaderEpoch: EPOCH, isInSync: to === inSync }));
  };
  fill(log, 1, 2);
  for (const id of [3n, 4n]) copy(inSync, id);
  for (let id = 10n; id < 30n; id++) copy(behind, id);
  await world.time.advance(1_000);
  assert.equal(ok(send(log, 1)).isDuplicate, true);
  assert.deepEqual(
    [ids(inSync), ids(behind)],
    [
      [3, 4],
      [26, 27, 28, 29],
    ],
  );
});
