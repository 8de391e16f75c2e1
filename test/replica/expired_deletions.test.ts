import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildBatch } from '../../src/records/build_batch.ts';
import { readRecords } from '../../src/records/read_records.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { logFilesOf } from '../../src/simulation/simulated_log_files.ts';
import type { BareBroker } from '../support/bare_broker.ts';
import { BareReplicas } from '../support/bare_replicas.ts';
import { batchOf, from, markerOf, NOW, ok } from '../support/log_world.ts';

const TOPIC = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': '0',
  'min.cleanable.dirty.ratio': '0',
  'min.insync.replicas': '1',
};
const tombstone = () => buildBatch([{ timestamp: NOW, key: Buffer.from('account'), value: null }]).buffer;

async function write(world: BareReplicas, batch: Buffer): Promise<void> {
  const leader = world.leader();
  ok(leader.partition().append(new RecordBatch(batch), { requiredAcks: -1, origin: 'coordinator' }));
  await world.until(() => leader.log().highWatermark === leader.log().endOffset, 'committed');
}

async function compactLeader(world: BareReplicas, times: number): Promise<void> {
  for (let round = 0; round < times; round++) {
    await write(world, batchOf('x', { key: 'filler' }));
    await world.time.run(world.leader().directories.runDatedTasks());
  }
}

async function rejoin(world: BareReplicas, id: number): Promise<void> {
  await world.time.run(world.machine(id).start());
  await world.time.advance(500);
  await world.until(() => world.partition().isr.some(each => each === id), 'in sync');
}

function hasAccount(machine: BareBroker): boolean {
  return logFilesOf(machine.disk, machine.log().directory)
    .flatMap(file => splitBatches(file.read(0, file.sizeBytes)).batches)
    .some(batch => ok(readRecords(batch, 1_000)).some(({ key }) => String(key) === 'account'));
}

/** Broker 3 has a value, and is away when it is deleted. */
async function deleteWhileAway(compactions: number): Promise<BareReplicas> {
  const world = await new BareReplicas({ topic: TOPIC }).start();
  await write(world, batchOf('open', { key: 'account' }));
  world.machine(3).kill();
  await write(world, tombstone());
  await compactLeader(world, compactions);
  return world;
}

test('a follower that was away while a tombstone expired does not keep the deleted key', async () => {
  const world = await deleteWhileAway(2);
  assert.equal(hasAccount(world.leader()), false);
  await rejoin(world, 3);
  assert.equal(hasAccount(world.machine(3)), false);
});

test('a leader that never had the tombstone knows of its expiry, also after a power cut', async () => {
  const world = await deleteWhileAway(2);
  world.machine(2).kill();
  world.machine(2).replaceDisk();
  await rejoin(world, 2);
  world.machine(2).crash();
  await rejoin(world, 2);
  world.elect(2);
  await rejoin(world, 3);
  assert.equal(hasAccount(world.machine(3)), false);
});

test('a follower that returns before the tombstone expires keeps its log', async () => {
  const world = await deleteWhileAway(1);
  await rejoin(world, 3);
  assert.equal(world.machine(3).log().truncationCount, 0);
});

test('a follower that was away while an abort marker expired does not commit the aborted records', async () => {
  const world = await new BareReplicas({ topic: TOPIC }).start();
  await write(world, batchOf('x', { key: 'filler' }));
  await write(world, batchOf('aborted', { key: 'account', ...from(1n, 0), isTransactional: true }));
  world.machine(3).kill();
  await write(world, markerOf('ABORT', 1n));
  await write(world, batchOf('committed', { key: 'other', ...from(1n, 1), isTransactional: true }));
  await write(world, markerOf('COMMIT', 1n));
  await compactLeader(world, 3);
  await rejoin(world, 3);
  assert.equal(hasAccount(world.machine(3)), false);
});
