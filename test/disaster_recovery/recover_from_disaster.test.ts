import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deleteTopics } from '../../src/client/admin/topics.ts';
import { undeleteTopic } from '../../src/client/admin/trash.ts';
import { lossPath } from '../../src/log/damage/damage_files.ts';
import { writeFileDurably } from '../../src/log/files/durable_file.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import type { Disk } from '../../src/model/ports.ts';
import { readBytes } from '../../src/raft/repair/install_copy.ts';
import { seedCount } from '../support/sweep.ts';
import { METADATA, ok, Ruins } from './ruins.ts';

const STRICT = { 'min.insync.replicas': '2' };
const OPEN_WITHOUT_ACLS = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found=true',
  'super.users=User:ANONYMOUS',
];
const SEGMENT = '00000000000000000000.log';

async function withOrders(ruins = new Ruins()): Promise<Ruins> {
  await ruins.start(1, 2, 3);
  await ruins.create('orders', [2, 1, 3], STRICT);
  return ruins;
}

const risks = ({ partitionsAtRisk }: Awaited<ReturnType<Ruins['recover']>>) =>
  Object.fromEntries(partitionsAtRisk.map(({ risk, topic }) => [topic, risk]));

for (const kind of ['dynamic', 'static']) {
  test(`the survivor of a ${kind} quorum works alone, and empty machines bring back voters, replicas and settings`, async () => {
    const ruins = new Ruins();
    for (const id of kind === 'static' ? [1, 2, 3] : []) {
      await ruins.onDisk(id, disk => {
        disk.makeDirectory('/data');
        return writeFileDurably(
          disk,
          '/data/meta.properties',
          `version=1\nnode.id=${id}\ncluster.id=formatted\n`,
        );
      });
    }
    await withOrders(ruins);
    assert.equal(ruins.services().quorum.status.kraftVersion, kind === 'static' ? 0 : 1);
    ruins.kill(1, 2, 3);
    // The new machines may be there before the recovery.
    for (const id of [2, 3]) ruins.world.node(id).wipe();
    ruins.world.node(3).start();
    await ruins.world.time.advance(1_000);
    assert.deepEqual(risks(await ruins.recover()), {});
    assert.equal(await ruins.attempt(), 'finished');
    ruins.kill(3);
    await ruins.start(1);
    await ruins.write('orders', 'alone');
    await ruins.start(2, 3);
    await ruins.until(() => ruins.services().quorum.status.voters.size === 3);
    await ruins.until(
      () => ruins.isr('orders').length === 3 && ruins.configs('orders')['min.insync.replicas'] === '2',
    );
    assert.deepEqual(ruins.configs('orders'), STRICT);
    ruins.kill(1);
    assert.deepEqual(await ruins.read('orders'), ['orders', 'alone']);
  });
}

test('machines with new ids take the places of the lost ones', async () => {
  const ruins = await withOrders();
  ruins.kill(1, 2, 3);
  await ruins.recover();
  for (const id of [2, 3]) {
    ruins.world.node(id).wipe();
    ruins.world.setProperties(id, [
      `node.id=${id + 10}`,
      'controller.quorum.voters=',
      'controller.quorum.bootstrap.servers=node-1:9093',
    ]);
  }
  await ruins.start(1, 2, 3);
  await ruins.until(() => ruins.isr('orders').join() === '1,12,13');
  assert.equal(ruins.services().quorum.status.voters.size, 3);
});

test('it refuses while this or another node runs, even one that hangs', async () => {
  const ruins = await withOrders();
  assert.match(await ruins.attempt(), /Node 1 is running/);
  ruins.kill(1);
  assert.match(await ruins.attempt(), /Node 2 of the cluster answers at node-2:9093/);
  ruins.kill(2);
  ruins.world.node(3).pause();
  assert.match(await ruins.attempt(), /listens at node-3:9093, but does not identify itself/);
  assert.equal(await ruins.attempt(1, { ignoresUnidentified: true }), 'recovery');
});

test('without --execute nothing is written', async () => {
  const ruins = await withOrders();
  ruins.kill(1, 2, 3);
  const outcome = await ruins.operator.run(ruins.world.node(1), {}, 0);
  assert.equal(ok(outcome)?.kind, 'recovery');
});

test('after an interruption at any step, a repeated run finishes, and the old metadata is kept', async () => {
  const ruins = await withOrders();
  ruins.kill(1, 2, 3);
  const node = ruins.world.node(1);
  const before = await ruins.onDisk(1, disk => readBytes(disk, `${METADATA}/${SEGMENT}`));
  const { disk: original } = node;
  let changes = 0;
  for (let isDone = false; !isDone; changes += 10 / seedCount(10)) {
    node.replaceDisk(original.copy());
    isDone = (await ruins.operator.run(node, { execute: true }, changes)) !== undefined;
    assert.match(await ruins.attempt(), /^(recovery|finished)$/);
    node.powerOff();
    await ruins.onDisk(1, async disk => {
      const [snapshot, backup, ...others] = disk.list(METADATA);
      assert.match(snapshot!, /^0+10000000\d\d-0+10000\d\.checkpoint$/);
      assert.deepEqual(others, []);
      assert.deepEqual(await readBytes(disk, `${METADATA}/${backup}/${SEGMENT}`), before);
    });
    await ruins.start(1);
    await ruins.until(() => ruins.isr('orders').join() === '1');
  }
  assert.ok(changes > 30);
});

test('the report names what may lack records, and a lost node brings its offline partition back', async () => {
  const ruins = await withOrders(new Ruins(3, ['replica.lag.time.max.ms=2000']));
  await ruins.create('cached', [1, 2, 3], { 'write.caching': 'true' });
  await ruins.create('elsewhere', [2, 3], STRICT);
  await ruins.create('behind', [3, 1]);
  // Node 1 gets the metadata, but no records.
  ruins.world.node(1).disk.faults = ({ kind, path }) =>
    kind === 'sync' && path.includes('behind') ? { delayMs: 60_000 } : undefined;
  await ruins.write('behind', 'late');
  await ruins.until(() => ruins.isr('behind').length === 1);
  ruins.kill(1, 2, 3);
  assert.deepEqual(risks(await ruins.recover()), {
    cached: 'write-caching',
    elsewhere: 'offline',
    behind: 'not-in-sync',
  });
  assert.match(await ruins.attempt(2, { task: 'join' }), /No controller at node-1:9093/);
  await ruins.start(1);
  assert.match(await ruins.attempt(2), /already recovered, and its quorum answers at node-1:9093/);
  assert.equal(await ruins.attempt(2, { task: 'join' }), 'join');
  await ruins.start(2);
  await ruins.write('elsewhere', 'again');
  assert.deepEqual(await ruins.read('elsewhere'), ['elsewhere', 'again']);
});

test('the old majority stops when it returns, and stays out while the new cluster is down', async () => {
  const ruins = await withOrders();
  ruins.kill(1, 2, 3);
  await ruins.recover();
  await ruins.start(1);
  for (let round = 0; round < 2; round++) {
    ruins.endings.clear();
    for (const id of [2, 3]) ruins.world.node(id).start();
    await ruins.until(() => ruins.endings.size === 2);
    assert.match(ruins.endings.get(3)!, /recovered without node 3, and continues as \S+ at node-1:9093/);
    assert.ok(!ruins.endings.has(1));
    ruins.kill(1);
  }
  assert.match(await ruins.attempt(2), /already recovered without node 2/);
  assert.equal(await ruins.attempt(1), 'intact');
});

test('logs that older metadata does not know become topics, or are kept', async () => {
  const ruins = new Ruins(1, ['log.stray.retention.ms=0', 'log.retention.check.interval.ms=1000']);
  await ruins.start(1);
  await ruins.create('reused', [1]);
  const files = (disk: Disk) =>
    Promise.all(
      disk.list(METADATA).map(async name => [name, await readBytes(disk, `${METADATA}/${name}`)] as const),
    );
  ruins.kill(1);
  const older = await ruins.onDisk(1, files);
  await ruins.start(1);
  ok(await ruins.world.time.run(deleteTopics(ruins.connect(), ['reused'])));
  await ruins.create('reused', [1]);
  await ruins.create('newer', [1]);
  await ruins.world.time.advance(2_000);
  ruins.kill(1);
  await ruins.onDisk(1, async disk => {
    for (const [name, bytes] of older) await writeFileDurably(disk, `${METADATA}/${name}`, bytes);
  });
  const { keptLogs, rebuiltTopics } = await ruins.recover();
  assert.deepEqual(rebuiltTopics, ['newer']);
  // The second log is the first topic's, from the trash.
  assert.deepEqual(keptLogs, Array(2).fill({ nodeId: 1, name: 'reused-0' }));
  await ruins.start(1);
  await ruins.world.time.advance(40_000);
  assert.deepEqual(await ruins.read('newer'), ['newer']);
  assert.deepEqual(await ruins.read('reused'), ['reused']);
  ruins.kill(1);
  assert.match((await ruins.onDisk(1, disk => disk.list('/data'))).join(), /reused-0\.\w+-stray/);
});

test('without metadata, topics keep all records, and missing ACLs deny', async () => {
  const ruins = new Ruins(1, [
    'log.retention.ms=1000',
    'log.retention.check.interval.ms=1000',
    ...OPEN_WITHOUT_ACLS,
  ]);
  await ruins.start(1);
  await ruins.create('orders', [1], { 'retention.ms': '-1' });
  ruins.kill(1);
  await ruins.onDisk(1, disk => disk.removeDirectory(METADATA));
  assert.deepEqual(risks(await ruins.recover()), { orders: 'unknown' });
  const mayRead = (principal: string) =>
    ruins
      .services()
      .authorizer!.allows(
        { principal, host: 'h', listener: 'PLAINTEXT', request: 'Fetch' },
        'READ',
        'Topic',
        'orders',
      );
  await ruins.start(1);
  assert.equal(mayRead('User:eve'), false);
  ruins.kill(1);
  ruins.world.setProperties(1, ['first.admin=admin:a-long-password']);
  await ruins.start(1);
  assert.deepEqual([mayRead('User:eve'), mayRead('User:admin')], [false, true]);
  await ruins.write('orders', 'later');
  await ruins.world.time.advance(40_000);
  assert.deepEqual(await ruins.read('orders'), ['orders', 'later']);
});

test('a single node with damaged metadata names the command, which brings its records back', async () => {
  const ruins = new Ruins(1, OPEN_WITHOUT_ACLS);
  await ruins.start(1);
  await ruins.create('known', [1], { 'retention.ms': '123456789' });
  ruins.kill(1);
  const sizeBytes = await ruins.onDisk(1, disk => disk.fileSizeBytes(`${METADATA}/${SEGMENT}`));
  await ruins.start(1);
  await ruins.create('later', [1]);
  ruins.kill(1);
  ruins.world.node(1).disk.flipBit(`${METADATA}/${SEGMENT}`, sizeBytes + 70, 0);
  ruins.world.node(1).start();
  await ruins.until(() => ruins.endings.has(1));
  assert.match(ruins.endings.get(1)!, /odradek cluster recover/);
  assert.deepEqual(risks(await ruins.recover()), { known: 'old-metadata', later: 'unknown' });
  await ruins.start(1);
  assert.deepEqual(ruins.configs('known'), { 'retention.ms': '123456789' });
  assert.deepEqual([await ruins.read('known'), await ruins.read('later')], [['known'], ['later']]);
  const eve = { principal: 'User:eve', host: 'h', listener: 'PLAINTEXT', request: 'Fetch' };
  assert.equal(
    ruins.services().authorizer!.allows(eve, 'READ', 'Topic', 'known'),
    false,
    'its ACLs may be lost',
  );
});

test('the report names a log without one of its segments, and one that has reported a loss', async () => {
  const ruins = new Ruins();
  await ruins.start(1, 2, 3);
  for (const name of ['whole', 'holed', 'reported']) {
    await ruins.create(name, [1, 2, 3], { 'internal.segment.bytes': '1024' });
    for (let count = 0; count < 3; count++) await ruins.write(name, 'x'.repeat(800));
  }
  await ruins.world.time.advance(10_000);
  ruins.kill(1, 2, 3);
  await ruins.onDisk(1, disk => {
    disk.remove(`/data/holed-0/${SEGMENT}`);
    return writeFileDurably(
      disk,
      lossPath('/data/reported-0', { offset: asOffset(1n), endOffset: asOffset(2n) }),
      '',
    );
  });
  assert.deepEqual(risks(await ruins.recover()), { holed: 'incomplete-log', reported: 'incomplete-log' });
});

test('a topic in the trash stays deleted, and can be undeleted from the survivor', async () => {
  const ruins = await withOrders();
  ok(await ruins.world.time.run(deleteTopics(ruins.connect(), ['orders'])));
  await ruins.world.time.advance(1_000);
  ruins.kill(1, 2, 3);
  assert.deepEqual((await ruins.recover()).rebuiltTopics, []);
  await ruins.start(1);
  ok(await ruins.world.time.run(undeleteTopic(ruins.connect(), { topic: 'orders' })));
  await ruins.write('orders', 'alone');
  assert.deepEqual(await ruins.read('orders'), ['orders', 'alone']);
  for (const id of [2, 3]) ruins.world.node(id).wipe();
  await ruins.start(2, 3);
  await ruins.until(() => ruins.isr('orders').length === 3);
  await ruins.until(() => !('recovery.replicas' in ruins.configs('orders')));
  assert.deepEqual(ruins.configs('orders'), STRICT);
});

for (const purge of [false, true]) {
  test(`a ${purge ? 'purged' : 'deleted'} topic is not rebuilt from a log that the survivor had yet to remove`, async () => {
    const ruins = await withOrders();
    ruins.services().directories.trash.logs.takeLog = () => new Promise(() => {});
    const client = ruins.connect();
    void deleteTopics(client, ['orders'], { purge });
    await ruins.world.time.advance(1_000);
    client.close();
    ruins.kill(1, 2, 3);
    assert.ok(await ruins.onDisk(1, disk => disk.exists('/data/orders-0')));
    assert.deepEqual((await ruins.recover()).rebuiltTopics, []);
    await ruins.start(1);
    const undeleted = await ruins.world.time.run(undeleteTopic(ruins.connect(), { topic: 'orders' }));
    if (purge) assert.match(String(undeleted), /has nothing of this topic/);
    else assert.deepEqual(await ruins.read(ok(undeleted).topic), ['orders']);
  });
}

test('logs in the trash are kept and named if the catalog is lost', async () => {
  const ruins = new Ruins(1, ['log.stray.retention.ms=0', 'log.retention.check.interval.ms=1000']);
  await ruins.start(1);
  for (const name of ['gone', 'orders']) await ruins.create(name, [1]);
  ok(await ruins.world.time.run(deleteTopics(ruins.connect(), ['gone'])));
  await ruins.world.time.advance(1_000);
  ruins.kill(1);
  await ruins.onDisk(1, disk => disk.removeDirectory(METADATA));
  const { keptLogs, rebuiltTopics } = await ruins.recover();
  assert.deepEqual([keptLogs, rebuiltTopics], [[{ nodeId: 1, name: 'gone-0' }], ['orders']]);
  await ruins.start(1);
  await ruins.world.time.advance(40_000);
  ruins.kill(1);
  assert.match((await ruins.onDisk(1, disk => disk.list('/data'))).join(), /gone-0\.\w+-stray/);
});

test('the inventories count after a recovery, so a missing segment is noticed', async () => {
  const ruins = new Ruins();
  await ruins.start(1, 2, 3);
  await ruins.create('orders', [1, 2, 3], { 'internal.segment.bytes': '1024' });
  const values = Array.from({ length: 30 }, (_, at) => String(at));
  for (const value of values) await ruins.write('orders', value);
  await ruins.world.time.advance(2_000);
  ruins.kill(1, 2, 3);
  await ruins.onDisk(1, disk => disk.remove(`/data/orders-0/${SEGMENT}`));
  await ruins.recover();
  await ruins.start(1);
  const { damage } = ok(ruins.services().replicas.partition('orders', asPartitionIndex(0))).log!;
  assert.deepEqual(
    damage.places.map(({ hole }) => hole.offset),
    [0n],
  );
});

test('a power cut takes nothing that a saved survivor had', async () => {
  const ruins = new Ruins();
  await ruins.start(1, 2, 3);
  await ruins.create('cached', [1, 2, 3], { 'write.caching': 'true' });
  for (let count = 0; count < 20; count++) await ruins.write('cached', 'x'.repeat(5_000));
  ruins.kill(1, 2, 3);
  const node = ruins.world.node(1);
  const saved = ok(await ruins.operator.run(node, { task: 'survey' }));
  assert.equal(saved?.kind, 'surveyed');
  node.powerOff();
  assert.equal(await ruins.attempt(1, { saved: saved.survivors }), 'recovery');
});
