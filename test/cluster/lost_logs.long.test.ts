import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterReassignments } from '../../src/client/admin/reassignments.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import type { SimulatedMount } from '../../src/simulation/simulated_mount.ts';
import { batchOf } from '../support/log_world.ts';
import { numbered, ok, TrashWorld } from '../trash/trash_world.ts';
import {
  acceptAll,
  diskOf,
  FOLDER,
  firstSegment,
  lossesIn,
  partitionOf,
  start,
  stateOf,
  stop,
} from './stopped_brokers.ts';

/** 40 records on the brokers 2 to 4, which are stopped. Broker 2 was the last leader. */
async function stopped(configs: Record<string, string> = {}): Promise<TrashWorld> {
  const world = await TrashWorld.start(3);
  await world.create('orders', configs);
  await world.write('orders', 0, 40);
  await stop(world, 4, 3, 2);
  return world;
}

/** Removes files of broker 2 with everything that could tell it of them. */
function loseSilently(world: TrashWorld, isLost: (name: string) => boolean = () => true): void {
  const disk = diskOf(world, 2);
  for (const name of disk.list(FOLDER))
    if (isLost(name) || name === '.synced') disk.remove(`${FOLDER}/${name}`);
  for (const name of ['.inventory', 'replication-offset-checkpoint', 'recovery-point-offset-checkpoint'])
    disk.remove(`/data/${name}`);
}

async function assertWhole(world: TrashWorld, records: readonly string[]): Promise<void> {
  await world.until(() => stateOf(world).isr.length === 3);
  await world.time.advance(2_000);
  assert.deepEqual(await world.read('orders'), records);
  for (const id of [2, 3, 4]) {
    assert.equal(partitionOf(world, id).log!.endOffset, BigInt(records.length));
    assert.deepEqual(world.machine(id).failures, []);
  }
}

for (const minIsr of ['1', '2']) {
  const configs = { 'min.insync.replicas': minIsr };

  test(`a last leader without its folder waits for the others, with min.insync.replicas=${minIsr}`, async () => {
    const world = await stopped(configs);
    diskOf(world, 2).removeDirectory(FOLDER);
    await start(world, 2);
    await world.time.advance(120_000);
    assert.equal(stateOf(world).hasLeader, false);
    assert.deepEqual(await lossesIn(world), ['2: offsets 0 to 39']);
    await start(world, 3, 4);
    await assertWhole(world, numbered(0, 40));
    assert.deepEqual(await lossesIn(world), []);
    assert.equal(world.machine(2).services!.directories.damagedFiles[0]?.path, FOLDER);
  });

  test(`followers object to a leader that does not know of its loss, with min.insync.replicas=${minIsr}`, async () => {
    const world = await stopped(configs);
    loseSilently(world);
    await start(world, 2);
    await world.until(() => partitionOf(world, 2).isLeader);
    await start(world, 3, 4);
    await assertWhole(world, numbered(0, 40));
    assert.deepEqual([await world.items(), await lossesIn(world)], [[], []]);
  });
}

test('an emptied leader does not win by an append that was never committed', async () => {
  const world = await stopped({ 'min.insync.replicas': '2' });
  loseSilently(world);
  await start(world, 2);
  await world.until(() => partitionOf(world, 2).isLeader);
  ok(partitionOf(world, 2).append(new RecordBatch(batchOf('stray')), { requiredAcks: 1, origin: 'client' }));
  await stop(world, 2);
  await start(world, 2);
  await world.until(() => partitionOf(world, 2).isLeader);
  await start(world, 3, 4);
  await assertWhole(world, numbered(0, 40));
});

for (const isEmptied of [true, false]) {
  test(`after a fork the leader stays, and the other branch can be undeleted${isEmptied ? '' : ' from within a segment'}`, async () => {
    const world = await stopped();
    const disk = diskOf(world, 2);
    const bases = disk.list(FOLDER).filter(name => name.endsWith('.log'));
    loseSilently(world, name => isEmptied || (/^\d/.test(name) && name >= bases[1]!.slice(0, 20)));
    if (!isEmptied) disk.open(`${FOLDER}/${bases[0]}`, 'write').truncate(5 * 69);
    const kept = isEmptied ? 0 : 5;
    await start(world, 2);
    await world.write('orders', 100, 102);
    await start(world, 3, 4);
    await assertWhole(world, [...numbered(0, kept), `${kept}=100`, `${kept + 1}=101`]);
    assert.equal(stateOf(world).leader, 2);

    await stop(world, 3);
    await start(world, 3);
    assert.ok((await lossesIn(world)).includes(`3: offsets ${kept} to 39`));
    const [item, ...others] = await world.items();
    assert.deepEqual([item?.topic.replace(/\d+$/, 'N'), others], ['orders.branch-0-N', []]);
    ok(await world.undelete(item!.topic, { as: 'saved' }));
    assert.deepEqual(await world.read('saved'), numbered(kept, 40));
    await acceptAll(world);
    assert.deepEqual(await lossesIn(world), []);
  });
}

test('a replica that returns after a fork keeps and reports its longer branch, even if another was undeleted', async () => {
  const world = await TrashWorld.start(3);
  await world.create('orders');
  await world.write('orders', 0, 20);
  await stop(world, 3);
  await world.write('orders', 20, 40);
  await stop(world, 4, 2);
  loseSilently(world);
  await start(world, 2);
  await world.write('orders', 100, 101);
  await start(world, 3);
  await world.until(() => stateOf(world).isr.length === 2);
  await world.time.advance(2_000);
  ok(await world.undelete((await world.items())[0]!.topic, { as: 'shorter' }));
  await acceptAll(world);
  await start(world, 4);
  await assertWhole(world, ['0=100']);
  assert.deepEqual(await lossesIn(world), ['4: offsets 0 to 39']);
  ok(await world.undelete((await world.items())[0]!.topic, { as: 'longer' }));
  assert.deepEqual(
    [await world.read('shorter'), await world.read('longer')],
    [numbered(0, 20), numbered(0, 40)],
  );
});

test('a fork blocks nothing without a trash', async () => {
  const world = await TrashWorld.start(3, ['trash.retention.ms=0']);
  await world.create('orders');
  await world.write('orders', 0, 40);
  await stop(world, 4, 3, 2);
  loseSilently(world);
  await start(world, 2);
  await world.write('orders', 100, 101);
  await start(world, 3, 4);
  await assertWhole(world, ['0=100']);
  assert.notDeepEqual(await lossesIn(world), []);
});

test('an unclean election voids the objections of a replica that returns later', async () => {
  const world = await TrashWorld.start(3);
  await world.create('orders');
  await world.write('orders', 0, 10);
  await stop(world, 4, 3);
  await world.write('orders', 10, 20);
  await stop(world, 2);
  await start(world, 3, 4);
  await world.set({ type: 'topic', name: 'orders' }, 'unclean.leader.election.enable', 'true');
  await world.until(() => stateOf(world).hasLeader);
  await start(world, 2);
  await assertWhole(world, numbered(0, 10));
  assert.deepEqual(await lossesIn(world), []);
  assert.equal((await world.items()).length, 1);
});

test('a partition whose best log lacks committed records waits until the operator accepts that', async () => {
  const world = await TrashWorld.start(3);
  await world.create('orders');
  await world.write('orders', 0, 10);
  await stop(world, 4, 3);
  await world.write('orders', 10, 20);
  await stop(world, 2);
  diskOf(world, 2).removeDirectory(FOLDER);
  await start(world, 2, 3, 4);
  await world.time.advance(120_000);
  assert.equal(stateOf(world).hasLeader, false);
  await acceptAll(world);
  await assertWhole(world, numbered(0, 10));
});

test('the only replica takes no writes without its folder, also after restarts, until that is accepted', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 10);
  await stop(world, 1);
  diskOf(world, 1).removeDirectory(FOLDER);
  for (let count = 0; count < 2; count++) {
    await start(world, 1);
    await world.time.advance(5_000);
    assert.equal(partitionOf(world, 1).isLeader, false);
    assert.deepEqual(await lossesIn(world), ['1: offsets 0 to 9']);
    await (count === 0 ? stop(world, 1) : acceptAll(world));
  }
  await world.write('orders', 10, 11);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(10, 11), []]);
});

test('a partition whose replicas have all lost their logs goes on after the lost offsets', async () => {
  const world = await stopped();
  for (const id of [2, 3, 4]) diskOf(world, id).removeDirectory(FOLDER);
  await start(world, 2, 3, 4);
  await world.time.advance(10_000);
  await acceptAll(world);
  await world.write('orders', 40, 42);
  await world.until(() => stateOf(world).isr.length === 3);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(40, 42), []]);
});

test('to remove the file of a loss accepts it as the command does', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 10);
  await stop(world, 1);
  const disk = diskOf(world, 1);
  disk.removeDirectory(FOLDER);
  await start(world, 1);
  disk.remove(`${FOLDER}/${disk.list(FOLDER).find(name => name.endsWith('.lost'))}`);
  await world.write('orders', 10, 11);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(10, 11), []]);
});

test('the only replica does not give out the offsets of its lost last records again', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 10);
  await stop(world, 1);
  diskOf(world, 1)
    .open(firstSegment(FOLDER), 'write')
    .truncate(5 * 69);
  await start(world, 1);
  await world.write('orders', 10, 12);
  await stop(world, 1);
  await start(world, 1);
  assert.deepEqual(await world.read('orders'), [...numbered(0, 5), ...numbered(10, 12)]);
  assert.deepEqual(await lossesIn(world), ['1: offsets 5 to 9']);
});

/** Ten records on broker 2 alone, of which it has lost the last five, or its whole folder. */
async function withLostEnd(isWhole: boolean): Promise<TrashWorld> {
  const world = await TrashWorld.start(3);
  await world.create('orders');
  await moveTo(world, [2]);
  await world.until(() => stateOf(world).replicas.length === 1);
  await world.write('orders', 0, 10);
  await stop(world, 2);
  if (isWhole) diskOf(world, 2).removeDirectory(FOLDER);
  else
    diskOf(world, 2)
      .open(firstSegment(FOLDER), 'write')
      .truncate(5 * 69);
  await start(world, 2);
  return world;
}

async function moveTo(world: TrashWorld, replicas: number[]): Promise<void> {
  const move = { topic: 'orders', partition: asPartitionIndex(0), replicas };
  const [outcome] = ok(await world.use(client => alterReassignments(client, [move])));
  assert.equal(outcome!.failure, undefined);
}

for (const replicas of [[3], [4, 3, 2]]) {
  for (const isWhole of [false, true]) {
    test(`the offsets of a lost ${isWhole ? 'log' : 'end'} are not given out again after a move to ${replicas}`, async () => {
      const world = await withLostEnd(isWhole);
      await moveTo(world, replicas);
      await world.time.advance(10_000);
      if (isWhole) await acceptAll(world);
      await world.until(() => stateOf(world).addingReplicas.length === 0);
      await world.write('orders', 10, 12);
      assert.deepEqual(await world.read('orders'), [...numbered(0, isWhole ? 0 : 5), ...numbered(10, 12)]);
    });
  }
}

/** Ten records, of which each replica has lost the last five. */
async function withShortLogs(configs: Record<string, string> = {}): Promise<TrashWorld> {
  const world = await TrashWorld.start(3);
  await world.create('orders', configs);
  await world.write('orders', 0, 10);
  await stop(world, 4, 3, 2);
  for (const id of [2, 3, 4])
    diskOf(world, id)
      .open(firstSegment(FOLDER), 'write')
      .truncate(5 * 69);
  await start(world, 2, 3, 4);
  await world.time.advance(10_000);
  return world;
}

test('a partition whose replicas have all lost their ends goes on after the lost offsets', async () => {
  const world = await withShortLogs();
  await acceptAll(world);
  await world.write('orders', 10, 12);
  assert.deepEqual(await world.read('orders'), [...numbered(0, 5), ...numbered(10, 12)]);
});

for (const kept of [0, 5]) {
  test(`a lost log stays reported when its folder is replaced by one with ${kept} of its records`, async () => {
    const world = await TrashWorld.start(1);
    await world.create('orders');
    await world.write('orders', 0, 10);
    await stop(world, 1);
    const disk = diskOf(world, 1);
    disk.rename(FOLDER, '/older');
    for (const name of disk.list('/older'))
      if (!name.endsWith('.log') && name !== 'partition.metadata') disk.remove(`/older/${name}`);
    disk.open(firstSegment('/older'), 'write').truncate(kept * 69);
    await start(world, 1);
    await stop(world, 1);
    diskOf(world, 1).removeDirectory(FOLDER);
    if (kept > 0) diskOf(world, 1).rename('/older', FOLDER);
    await start(world, 1);
    assert.deepEqual(await lossesIn(world), [`1: offsets ${kept} to 9`]);
    await acceptAll(world);
    await world.write('orders', 10, 12);
    await stop(world, 1);
    await start(world, 1);
    const records = [...numbered(0, kept), ...numbered(10, 12)];
    assert.deepEqual([await world.read('orders'), await lossesIn(world)], [records, []]);
  });
}

/** Broker 2 has 29 more values of a key than the others, which are elected uncleanly. It has not returned yet. */
async function withGivenUpValues(configs: Record<string, string>): Promise<TrashWorld> {
  const world = await TrashWorld.start(3);
  await world.create('orders', {
    'cleanup.policy': 'compact',
    'min.cleanable.dirty.ratio': '0.01',
    ...configs,
  });
  const key = Buffer.from('key');
  await world.write('orders', 0, 1, key);
  await stop(world, 4, 3);
  await world.write('orders', 1, 30, key);
  await world.time.advance(60_000);
  await stop(world, 2);
  await start(world, 3, 4);
  await world.set({ type: 'topic', name: 'orders' }, 'unclean.leader.election.enable', 'true');
  await world.until(() => stateOf(world).hasLeader);
  return world;
}

// A crash leaves an old high watermark, and an interrupted compaction no offset of the cleaner.
for (const lacking of [[], ['replication'], ['cleaner'], ['replication', 'cleaner']]) {
  test(`a compacted log that gives up a branch gets its older values back, without the checkpoints [${lacking}]`, async () => {
    const world = await withGivenUpValues({});
    for (const name of lacking) diskOf(world, 2).remove(`/data/${name}-offset-checkpoint`);
    await start(world, 2);
    await world.until(() => stateOf(world).isr.length === 3);
    await stop(world, 4, 3);
    assert.deepEqual(await world.read('orders'), ['0=0']);
    assert.equal((await world.items()).length, 1);
  });
}

test('a log that has not compacted its branch keeps the records before it', async () => {
  const world = await withGivenUpValues({ 'min.compaction.lag.ms': '86400000' });
  await start(world, 2);
  await world.until(() => stateOf(world).isr.length === 3);
  assert.deepEqual(
    (await world.items()).map(({ offsets }) => offsets),
    [29],
  );
});

test('the offsets of a lost end are skipped before a follower of an unclean leader can lead', async () => {
  const world = await withShortLogs({ 'unclean.leader.election.enable': 'true' });
  await world.until(() => stateOf(world).isr.length === 3);
  await stop(world, stateOf(world).leader);
  await world.write('orders', 10, 12);
  assert.deepEqual(await world.read('orders'), [...numbered(0, 5), ...numbered(10, 12)]);
});

test('the only replica does not commit aborted records whose marker it has lost', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.transact('orders', 'abort');
  await stop(world, 1);
  const file = diskOf(world, 1).open(firstSegment(FOLDER), 'write');
  file.truncate(file.sizeBytes - 78);
  await start(world, 1);
  await world.transact('orders', 'commit', 'abort');
  assert.deepEqual(await world.read('orders'), ['3=commit', '4=commit']);
  assert.deepEqual(await lossesIn(world), ['1: offsets 0 to 2']);
});

test('the last segment of the only replica can be put back after a start without it', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 13);
  await world.transact('orders', 'commit');
  const records = await world.read('orders');
  await stop(world, 1);
  const disk = diskOf(world, 1);
  const last = `${FOLDER}/${disk.list(FOLDER).findLast(name => name.endsWith('.log'))}`;
  disk.rename(last, '/found');
  await start(world, 1);
  await stop(world, 1);
  disk.rename('/found', last);
  await start(world, 1);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [records, []]);
});

test('a topic with a thousand segments goes to the trash and returns', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  const { log } = partitionOf(world, 1);
  for (let at = 0; at < 1_000; at++) {
    ok(partitionOf(world, 1).append(new RecordBatch(batchOf('a')), { requiredAcks: 1, origin: 'client' }));
    log!.roll();
    await world.time.advance(10);
  }
  await world.delete('orders');
  ok(await world.undelete('orders'));
  assert.deepEqual([(await world.read('orders')).length, world.machine(1).failures], [1_000, []]);
});

test('a follower that has copied a gap reports it after its leader is repaired, until it is copied again', async () => {
  const world = await TrashWorld.start(3, ['log.damage.wait.ms=2000']);
  await world.create('orders');
  await stop(world, 4);
  await world.write('orders', 0, 40);
  await stop(world, 3, 2);
  diskOf(world, 2).remove(`${FOLDER}/${'14'.padStart(20, '0')}.log`);
  await start(world, 2, 4);
  await world.until(() => stateOf(world).isr.length === 2);
  await start(world, 3);
  await world.time.advance(15_000);
  assert.deepEqual(await lossesIn(world), ['4: offsets 14 to 27']);
  await stop(world, 4);
  diskOf(world, 4).removeDirectory(FOLDER);
  await start(world, 4);
  await assertWhole(world, numbered(0, 40));
  assert.deepEqual(await lossesIn(world), []);
  await stop(world, 2, 3);
  assert.deepEqual(await world.read('orders'), numbered(0, 40));
});

test('the repair of ten times as many missing segments reads about ten times as much', async () => {
  const readsFor = async (count: number) => {
    const world = await TrashWorld.start(3);
    await world.create('orders');
    await world.write('orders', 0, 14 * count);
    await stop(world, 3);
    const disk = diskOf(world, 3);
    for (const name of disk
      .list(FOLDER)
      .filter(each => each.endsWith('.log'))
      .slice(0, -1))
      disk.remove(`${FOLDER}/${name}`);
    let reads = 0;
    world.machine(3).disk.faults = ({ kind, path }) => {
      if (kind === 'read' && path.startsWith(FOLDER)) reads++;
      return undefined;
    };
    await start(world, 3);
    await world.until(() => stateOf(world).isr.length === 3 && !partitionOf(world, 3).log!.damage.needsCare);
    return reads;
  };
  const [few, many] = [await readsFor(5), await readsFor(50)];
  assert.ok(many < 15 * few, `${few} and ${many} reads`);
});

test('a replica that stops as soon as it has copied its lost log again reports no loss', async () => {
  const world = await stopped();
  diskOf(world, 2).removeDirectory(FOLDER);
  await start(world, 3, 4);
  await start(world, 2);
  await world.until(() => stateOf(world).isr.length === 3);
  await world.time.run(world.machine(2).stop());
  await start(world, 2);
  assert.deepEqual(await lossesIn(world), []);
});

for (const lost of ['first', 'second']) {
  test(`an undeleted topic has all records although an absent replica had lost its ${lost} segment`, async () => {
    const world = await TrashWorld.start(3);
    await world.create('orders');
    await world.write('orders', 0, 40);
    await stop(world, 2);
    const disk = diskOf(world, 2);
    disk.remove(
      `${FOLDER}/${disk.list(FOLDER).filter(name => name.endsWith('.log'))[lost === 'first' ? 0 : 1]}`,
    );
    await world.delete('orders');
    await start(world, 2);
    await world.time.advance(2_000);
    ok(await world.undelete('orders'));
    await assertWhole(world, numbered(0, 40));
    await stop(world, 4, 3);
    assert.deepEqual(await world.read('orders'), numbered(0, 40));
  });
}

test('a folder that is put back makes the only replica whole', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 40);
  await stop(world, 1);
  diskOf(world, 1).rename(FOLDER, '/data/found');
  await start(world, 1);
  await stop(world, 1);
  diskOf(world, 1).removeDirectory(FOLDER);
  diskOf(world, 1).rename('/data/found', FOLDER);
  await start(world, 1);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(0, 40), []]);
});

for (const count of [10, 40]) {
  test(`a folder with ${count} records that is copied over the empty one makes the only replica whole`, async () => {
    const world = await TrashWorld.start(1);
    await world.create('orders');
    await world.write('orders', 0, count);
    await world.trim('orders', 5n);
    await stop(world, 1);
    const disk = diskOf(world, 1);
    disk.rename(FOLDER, '/found');
    await start(world, 1);
    await stop(world, 1);
    for (const name of disk.list('/found')) disk.rename(`/found/${name}`, `${FOLDER}/${name}`);
    await start(world, 1);
    assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(5, count), []]);
  });
}

test('a repair that does not fit on the disk waits for room, and nobody skips its records', async () => {
  const world = await TrashWorld.start(3, ['log.damage.wait.ms=2000']);
  await world.create('orders', { 'internal.segment.bytes': '2000000' });
  await world.use(async client => {
    const producer = new Producer(client, { lingerMs: 0 });
    const record = {
      topic: 'orders',
      partition: asPartitionIndex(0),
      key: null,
      value: Buffer.alloc(100_000, 1),
    };
    for (let count = 0; count < 30; count++) ok(await producer.send(record));
  });
  await stop(world, 2);
  const { disk } = world.machine(2);
  diskOf(world, 2).remove(`${FOLDER}/${'0'.repeat(20)}.log`);
  disk.capacityBytes = disk.usedBytes + 1_000_000;
  await start(world, 2);
  await world.time.advance(30_000);
  const states = () => partitionOf(world, 2).log!.damage.places.map(({ state }) => state);
  assert.deepEqual([world.machine(2).failures, states()], [[], ['waiting']]);
  assert.notEqual(stateOf(world).leader, 2);
  disk.capacityBytes = disk.initialCapacityBytes;
  await world.until(() => states().length === 0);
  assert.deepEqual(await lossesIn(world), []);
});

type Misplacement = (disk: SimulatedMount) => void;
const MISPLACEMENTS: Readonly<Record<string, Misplacement>> = {
  folder(disk) {
    disk.removeDirectory(FOLDER);
    disk.rename('/data/orders-1', FOLDER);
  },
  segment(disk) {
    const [source, target] = ['/data/orders-1', FOLDER].map(folder =>
      disk.open(firstSegment(folder), 'write'),
    );
    target!.truncate(0);
    target!.write(0, [source!.readNow(0, source!.sizeBytes)]);
  },
};

for (const [what, misplace] of Object.entries(MISPLACEMENTS)) {
  for (const [size, prefix, isRunning] of [
    ['the same', '', false],
    ['another', 'other', false],
    ['another', 'other', true],
  ] as const) {
    test(`another partition's ${what} of ${size} size is not believed by a ${isRunning ? 'running' : 'starting'} leader`, async () => {
      const world = await TrashWorld.start(3);
      await world.create('orders');
      await world.write('orders', 0, 40);
      await world.use(async client => {
        const producer = new Producer(client, { lingerMs: 0 });
        for (let at = 0; at < 40; at++) {
          const value = Buffer.from(prefix + 'x'.repeat(String(at).length));
          ok(await producer.send({ topic: 'orders', partition: asPartitionIndex(1), key: null, value }));
        }
      });
      await stop(world, 4, 3, 2);
      // A new inventory has to learn the checksums from the files.
      diskOf(world, 2).remove('/data/.inventory');
      await start(world, 2, 3, 4);
      await world.time.advance(15_000);
      await stop(world, 4, 3, 2);
      if (isRunning) await start(world, 2, 3, 4);
      misplace(diskOf(world, 2));
      if (!isRunning) await start(world, 2, 3, 4);
      assert.deepEqual(await world.read('orders'), numbered(0, 40));
      await world.time.advance(15_000);
      await assertWhole(world, numbered(0, 40));
      assert.notDeepEqual(world.machine(2).services!.directories.damagedFiles, []);
      await stop(world, 4, 3, 2);
      await start(world, 2);
      assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(0, 40), []]);
    });
  }
}

test('a folder that is removed under its leader is repaired, and no node exits', async () => {
  const world = await TrashWorld.start(3);
  await world.create('orders');
  await world.write('orders', 0, 40);
  diskOf(world, 2).removeDirectory(FOLDER);
  await world.write('orders', 40, 60);
  await world.time.advance(15_000);
  await assertWhole(world, numbered(0, 60));
  await stop(world, 4, 3, 2);
  await start(world, 2);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(0, 60), []]);
});

test('the scrub goes on after restarts that are more frequent than its interval', async () => {
  const world = await TrashWorld.start(1, [
    'log.scrub.interval.ms=60000',
    'log.scrub.max.bytes.per.second=1024',
  ]);
  await world.create('orders');
  await world.write('orders', 0, 300);
  const last = diskOf(world, 1)
    .list(FOLDER)
    .findLast(name => name.endsWith('.log'));
  await stop(world, 1);
  world.machine(1).disk.flipBit(`${FOLDER}/${last}`, 65, 1);
  // A round reads for 20 s, and begins 6 s after a start at the earliest.
  for (let count = 0; count < 12; count++) {
    await start(world, 1);
    await world.time.advance(11_000);
    if ((await lossesIn(world)).length > 0) return assert.ok(count > 5);
    await stop(world, 1);
  }
  assert.fail('the damage was not found');
});

/** Removes the last batches of a stopped broker's log. */
function loseEnd(world: TrashWorld, id: number): void {
  const disk = diskOf(world, id);
  disk.remove(`${FOLDER}/${disk.list(FOLDER).findLast(name => name.endsWith('.log'))}`);
}

test('if all replicas lack their ends, the best log leads and skips all offsets that any replica had', async () => {
  const world = await TrashWorld.start(3);
  await world.create('orders', { 'min.insync.replicas': '1' });
  await world.write('orders', 0, 39);
  await stop(world, 4, 3);
  await world.write('orders', 39, 40);
  await stop(world, 2);
  for (const id of [2, 4]) loseEnd(world, id);
  await start(world, 2, 3);
  await world.time.advance(60_000);
  assert.equal(stateOf(world).hasLeader, false);
  await start(world, 4);
  await world.until(() => stateOf(world).isr.length === 3);
  await world.time.advance(15_000);
  assert.deepEqual(await lossesIn(world), ['2: offset 39', '3: offset 39']);
  await world.write('orders', 40, 41);
  assert.deepEqual(await world.read('orders'), [...numbered(0, 39), ...numbered(40, 41)]);
  assert.equal(partitionOf(world, 2).log!.endOffset, 41n);
});

for (const victim of [2, 3, 4]) {
  test(`with write caching, all brokers are killed and broker ${victim} loses its cache: no record is lost`, async () => {
    const world = await TrashWorld.start(3);
    await world.create('orders', { 'write.caching': 'true', 'min.insync.replicas': '2' });
    await world.write('orders', 0, 10);
    for (const machine of world.brokers) machine.kill();
    world.machine(victim).disk.crash('drop-unsynced');
    await start(world, 2, 3, 4);
    await assertWhole(world, numbered(0, 10));
  });
}

test('an only replica reports the committed records that its cache has lost, and goes on', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders', { 'write.caching': 'true' });
  await world.write('orders', 0, 10);
  await world.time.advance(6_000);
  const [machine] = world.brokers;
  machine!.kill();
  machine!.disk.crash('drop-unsynced');
  await start(world, machine!.id);
  await world.write('orders', 10, 11);
  assert.match((await lossesIn(world)).join(), /offsets \d to 9$/);
  assert.equal(partitionOf(world, machine!.id).log!.endOffset, 11n);
});

test('if all replicas lose their caches, the committed offsets are named and not used again', async () => {
  const world = await TrashWorld.start(3);
  await world.create('orders', { 'write.caching': 'true' });
  await world.write('orders', 0, 10);
  await world.time.advance(6_000);
  for (const machine of world.brokers) machine.kill();
  for (const machine of world.brokers) machine.disk.crash('drop-unsynced');
  await start(world, 2, 3, 4);
  await world.until(() => stateOf(world).isr.length === 3);
  await world.write('orders', 10, 11);
  assert.match((await lossesIn(world)).join(), /offsets \d to 9$/);
  assert.equal(partitionOf(world, 2).log!.endOffset, 11n);
});

for (const hasMarker of [false, true]) {
  test(`a gap of several epochs is read and copied, ${hasMarker ? 'with' : 'without'} an abort marker`, async () => {
    const world = await TrashWorld.start(3);
    await world.create('orders');
    await world.write('orders', 0, 10);
    if (hasMarker) await world.transact('orders', 'open', 't');
    await world.write('orders', hasMarker ? 12 : 10, 20);
    await stop(world, 4, 3, 2);
    await start(world, 2, 3);
    if (hasMarker) await world.transact('orders', 'commit', 't');
    await world.write('orders', hasMarker ? 24 : 20, 50);
    await stop(world, 3, 2);
    for (const id of [2, 3]) diskOf(world, id).remove(`${FOLDER}/${'14'.padStart(20, '0')}.log`);
    await start(world, 2, 3);
    await world.time.advance(20_000);
    await acceptAll(world);
    await start(world, 4);
    await world.time.advance(20_000);
    // A follower that ends inside the gap has to start again, since it may lack a marker.
    assert.deepEqual([stateOf(world).isr.length, partitionOf(world, 4).log!.endOffset], [2, 20n]);
    const served = await world.read('orders');
    assert.deepEqual(served.slice(-22), numbered(28, 50));
    await stop(world, 4);
    diskOf(world, 4).removeDirectory(FOLDER);
    await start(world, 4);
    await world.until(() => stateOf(world).isr.length === 3);
    await stop(world, 2, 3);
    assert.deepEqual(await world.read('orders'), served);
  });
}

test('an accepted gap expires with the records after it', async () => {
  const world = await TrashWorld.start(1);
  const { id } = world.brokers[0]!;
  await world.create('orders');
  await world.write('orders', 0, 40);
  await stop(world, id);
  await world.time.advance(600_000);
  diskOf(world, id).remove(firstSegment(FOLDER));
  await start(world, id);
  await world.time.advance(2_000);
  await acceptAll(world);
  await world.applyRetention();
  assert.equal(partitionOf(world, id).log!.logStartOffset, 0n);
  await world.set({ type: 'topic', name: 'orders' }, 'retention.ms', '500000');
  await world.applyRetention();
  assert.equal(partitionOf(world, id).log!.logStartOffset, 40n);
});

test("no new topic is named like the brokers' files", async () => {
  const world = await TrashWorld.start(1);
  const messageOf = async (name: string) =>
    (await world.createTopic(world.brokers[0]!.id, name)).errorMessage;
  for (const name of ['.journal', '.JOURNAL', '.lock', '.lock-a'])
    assert.match((await messageOf(name))!, /own files/);
  for (const name of ['journal', '.journals', '.locks']) assert.equal(await messageOf(name), null);
});
