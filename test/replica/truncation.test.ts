import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_NODE } from '../../src/model/ids.ts';
import { batchesOf } from '../../src/simulation/stored_batches.ts';
import type { Sent } from '../support/bare_broker.ts';
import { BareReplicas, type BareReplicasOptions } from '../support/bare_replicas.ts';

const acknowledged = (sent: Sent) => sent.outcome === 'acknowledged';

async function start(options: BareReplicasOptions = {}): Promise<BareReplicas> {
  return await new BareReplicas({ brokers: 2, ...options }).start();
}

async function produced(world: BareReplicas, value: string): Promise<void> {
  const sent = world.leader().produce(value);
  await world.until(() => acknowledged(sent), `${value} is acknowledged`, 5_000);
}

const leads = (world: BareReplicas, id: number) => () =>
  world.partition().leader === id &&
  world.machine(id).isUp &&
  world.machine(id).hasOpened &&
  world.machine(id).partition().isLeader;

const allInSync = (world: BareReplicas) => () => world.partition().isr.length === world.ids.length;

async function converge(world: BareReplicas): Promise<string[]> {
  await world.until(allInSync(world), 'all are in sync', 20_000);
  await produced(world, 'at-the-end');
  const [first, ...others] = await Promise.all(world.ids.map(id => world.machine(id).log().endOffset));
  for (const other of others) assert.equal(other, first);
  const logs: string[][] = [];
  for (const id of world.ids) logs.push([...(await world.machine(id).values()).values()]);
  for (const log of logs) assert.deepEqual(log, logs[0], 'the replicas are the same');
  return logs[0]!.slice(0, -1);
}

test('a restarted follower keeps records above its high watermark (KIP-101, first scenario)', async () => {
  const world = await start();
  await produced(world, 'one');
  // The record is acknowledged after the follower's next fetch. The follower does not know the new high watermark yet.
  const sent = world.machine(1).produce('two');
  await world.until(() => acknowledged(sent), 'acknowledged');
  assert.equal(world.machine(2).log().highWatermark, 1n, 'the follower does not know yet');
  world.machine(2).kill();
  await world.time.run(world.machine(2).start());
  await world.until(allInSync(world), 'it is back in sync', 5_000);
  world.machine(1).kill();
  await world.until(leads(world, 2), 'it leads', 5_000);
  assert.deepEqual([...(await world.machine(2).values()).values()], ['one', 'two']);
  await world.time.run(world.machine(1).start());
  assert.deepEqual(await converge(world), ['one', 'two']);
});

test('a former leader truncates records that no other replica had (KIP-101, second scenario)', async () => {
  const world = await start();
  await produced(world, 'one');
  world.network.partition(['host1'], ['host2']);
  const lonely = world.machine(1).produce('lonely');
  await world.time.advance(20);
  world.machine(1).kill();
  await world.until(leads(world, 2), 'the other leads', 5_000);
  world.network.heal();
  await produced(world, 'two');
  await world.time.run(world.machine(1).start());
  assert.deepEqual(await converge(world), ['one', 'two']);
  assert.notEqual(lonely.outcome, 'acknowledged');
});

test('a follower that has all records of its leader does not report a truncation', async () => {
  const world = await start();
  await produced(world, 'one');
  // Each led for a while without a record of its epoch.
  for (const id of [2, 1, 2]) {
    world.elect(id);
    await world.until(leads(world, id), `${id} leads`);
  }
  await converge(world);
  for (const id of world.ids) {
    const { lines } = world.machine(id).logger;
    assert.deepEqual(
      lines.filter(({ message }) => /truncat|Removing records/.test(message)),
      [],
    );
  }
});

test('a former leader keeps no uncommitted record below the log start of its successor', async () => {
  const world = await start({ brokers: 3 });
  await produced(world, 'one');
  world.network.partition(['host1'], ['host2', 'host3']);
  world.machine(1).produce('lonely');
  await world.time.advance(20);
  world.machine(1).kill();
  await world.until(leads(world, 2), 'another broker leads', 20_000);
  world.network.heal();
  await produced(world, 'two');
  assert.equal((await world.time.run(world.machine(2).deleteRecords(2n))).lowWatermark, 2n);
  await world.time.run(world.machine(1).start());
  await converge(world);
  const { disk } = world.machine(1);
  const stored = batchesOf(disk, world.machine(1).log().directory);
  assert.deepEqual(
    stored.map(({ baseOffset }) => baseOffset),
    [2n],
  );
});

test('logs that diverged over several leader epochs become equal again (KIP-279)', async () => {
  const world = await start({ brokers: 3 });
  await produced(world, 'one');
  // Broker 1 writes alone in its epoch. Broker 2 leads without writing. Broker 1 leads again and writes more, and 3
  // follows it. Then 2 comes back.
  world.network.partition(['host1'], ['host2', 'host3']);
  world.machine(1).produce('lonely');
  await world.time.advance(10);
  world.elect(2);
  await world.until(leads(world, 2), '2 leads');
  world.machine(2).kill();
  await world.until(() => world.partition().leader !== 2, 'another leads', 5_000);
  world.network.heal();
  await world.until(() => world.partition().leader !== NO_NODE, 'one leads', 5_000);
  const now = world.partition().leader;
  await world.until(leads(world, now), 'it knows');
  await produced(world, 'two');
  await world.time.run(world.machine(2).start());
  const values = await converge(world);
  assert.equal(values[0], 'one');
  assert.equal(values.at(-1), 'two');
});

test('after an unclean election, the other replicas truncate even committed records', async () => {
  const world = await start({
    brokers: 3,
    topic: { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' },
  });
  await produced(world, 'one');
  world.machine(3).kill();
  await world.until(() => world.partition().isr.length === 2, 'it is out of sync', 5_000);
  await produced(world, 'two');
  world.machine(2).kill();
  await world.until(() => world.partition().isr.length === 1, 'so is the second', 5_000);
  await produced(world, 'three');
  world.machine(1).kill();
  await world.time.run(world.machine(3).start());
  await world.until(leads(world, 3), 'broker 3 leads, which has the fewest records', 20_000);
  await produced(world, 'other');
  for (const id of [1, 2]) await world.time.run(world.machine(id).start());
  assert.deepEqual(await converge(world), ['one', 'other']);
});

test('when the last in-sync replica loses its page cache, the others keep their records', async () => {
  const world = await start({ brokers: 3, topic: { 'min.insync.replicas': '2', 'write.caching': 'true' } });
  await produced(world, 'one');
  for (const id of [2, 3]) world.machine(id).kill();
  await world.until(() => world.partition().isr.length === 1, 'one is left', 5_000);
  world.machine(1).crash('drop-unsynced');
  for (const id of [2, 3, 1]) await world.time.run(world.machine(id).start());
  await world.until(() => world.partition().leader !== NO_NODE, 'one leads', 20_000);
  const values = await converge(world);
  // All three stopped uncleanly, which write.caching does not protect against. But no replica may have a wrong record
  // at an offset.
  assert.ok(values.length <= 1 && values.every(value => value === 'one'), String(values));
});

test('a power failure of all brokers loses no acknowledged record', async () => {
  const world = await start({ brokers: 3, topic: { 'min.insync.replicas': '2' } });
  const sent = Array.from({ length: 30 }, (_, at) => world.machine(1).produce(`v${at}`));
  await world.until(() => sent.some(acknowledged), 'some are acknowledged');
  const count = sent.filter(acknowledged).length;
  for (const id of world.ids) world.machine(id).crash('drop-unsynced');
  for (const id of world.ids) await world.time.run(world.machine(id).start());
  const values = await converge(world);
  assert.deepEqual(
    values.slice(0, count),
    sent.slice(0, count).map(each => each.value),
  );
});

test('a leader that loses its page cache gets the missing records from the next leader', async () => {
  const world = await start({ brokers: 3, topic: { 'min.insync.replicas': '2', 'write.caching': 'true' } });
  await produced(world, 'one');
  world.machine(1).crash('drop-unsynced');
  await world.until(() => world.partition().leader === 2, 'another leads', 5_000);
  await world.until(leads(world, 2), 'it knows');
  await produced(world, 'two');
  await world.time.run(world.machine(1).start());
  assert.deepEqual(await converge(world), ['one', 'two']);
});

test('a broker that restarts within its session is out of sync until it has caught up', async () => {
  const world = await start({ brokers: 3, topic: { 'write.caching': 'true', 'min.insync.replicas': '2' } });
  await produced(world, 'one');
  // Its registration tells that it did not stop cleanly, so it may have lost acknowledged records.
  world.machine(2).crash('drop-unsynced');
  const starting = world.machine(2).start();
  await world.time.run(starting);
  assert.ok(!world.partition().isr.includes(2 as never), 'out of sync with its registration');
  assert.deepEqual(await converge(world), ['one']);
});
