import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionLog } from '../../src/log/partition_log.ts';
import { DeleteTopics } from '../../src/messages/20_delete_topics.ts';
import { IncrementalAlterConfigs } from '../../src/messages/44_incremental_alter_configs.ts';
import { failed } from '../../src/model/failure.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedFile } from '../../src/simulation/simulated_file.ts';
import { SimulatedDirectory } from '../../src/simulation/simulated_namespace.ts';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';
import { batchOf, from, markerOf, NOW, ok } from '../support/log_world.ts';

const METADATA = '/data/__cluster_metadata-0';
const SEGMENT = '00000000000000000000.log';
const RECORDS = `/data/orders-0/${SEGMENT}`;
const SNAPSHOTS = ['metadata.log.max.record.bytes.between.snapshots=300'];
/** For damage to records that the journal would have: its replay would undo the damage before a repair could. */
const NO_JOURNAL = ['log.journal.bytes=0'];

const partitionOf = ({ services }: Machine) =>
  ok(services!.replicas.partition('orders', asPartitionIndex(0)));

const produce = (world: ClusterWorld, value: string, key = value) => append(world, batchOf(value, { key }));

async function append(
  world: ClusterWorld,
  batch: Buffer,
  origin: 'client' | 'coordinator' = 'client',
): Promise<void> {
  const leader = world.all
    .filter(({ isRunning, roles }) => isRunning && roles.includes('broker'))
    .map(partitionOf)
    .find(({ isLeader }) => isLeader)!;
  ok(leader.append(new RecordBatch(batch), { requiredAcks: -1, origin }));
  await world.until(() => leader.log!.highWatermark === leader.log!.endOffset);
}

async function filled(nodes: number, settings: string[] = [], configs = {}): Promise<ClusterWorld> {
  const world = new ClusterWorld({ combined: nodes, settings });
  await world.start();
  for (const name of ['early', 'orders']) await world.createTopic(1, name, { replicas: nodes, configs });
  await world.time.advance(500);
  for (let index = 0; index < 5; index++) await produce(world, `value-${index}`);
  await world.time.advance(1_500);
  return world;
}

function bytesAt({ disk }: Machine, path: string): Buffer {
  const file = disk.namespace.find(path);
  assert.ok(file instanceof SimulatedFile, path);
  return file.read(0, file.sizeBytes);
}

function namesIn({ disk }: Machine, path: string): string[] {
  const directory = disk.namespace.find(path);
  assert.ok(directory instanceof SimulatedDirectory, path);
  return [...directory.entries.keys()].sort();
}

/** Flips a bit of a text in a file, or at a position. @returns the file's new content */
function flip(machine: Machine, path: string, where: string | number): Buffer {
  machine.disk.flipBit(path, typeof where === 'number' ? where : bytesAt(machine, path).indexOf(where), 1);
  return bytesAt(machine, path);
}

function remove(world: ClusterWorld, { disk }: Machine, path: string): void {
  disk.mount(new SimulatedClock(world.time)).remove(path);
}

async function start(world: ClusterWorld, ...machines: Machine[]): Promise<void> {
  await world.time.run(Promise.all(machines.map(machine => machine.start())), { limitMs: 60_000 });
  for (const { broker } of machines)
    assert.ok(broker!.image.topics.byName('early') && broker!.image.topics.byName('orders'));
}

/** The offsets with records that a consumer gets before it has to wait. */
async function served(world: ClusterWorld, log: PartitionLog): Promise<number[]> {
  const offsets: number[] = [];
  for (let offset = asOffset(0n); offset < log.endOffset; ) {
    const bounds = { maxBytes: 1, upTo: log.endOffset, minOneBatch: true };
    const read = await world.time.run(Promise.resolve(log.read(offset, bounds)));
    if (failed(read)) break;
    for (const batch of splitBatches(read.chunks[0]!).batches) {
      assert.ok(batch.isCrcValid());
      if (batch.recordCount > 0) offsets.push(Number(batch.baseOffset));
    }
    offset = read.nextOffset;
  }
  return offsets;
}

test('a single node with damaged metadata stops, names the command, and keeps the file', async () => {
  for (const end of ['stop', 'kill', 'stop of an earlier release']) {
    const world = await filled(1);
    const node = world.machine(1);
    if (end === 'kill') node.kill();
    else await world.time.run(node.stop());
    if (end.endsWith('release')) remove(world, node, `${METADATA}/.synced`);
    const path = `${METADATA}/${SEGMENT}`;
    for (const position of [bytesAt(node, path).indexOf('early'), bytesAt(node, path).length - 1]) {
      const damaged = flip(node, path, position);
      assert.match(
        String(await world.time.run(node.tryToStart())),
        /damaged.*at byte.*odradek cluster recover/,
      );
      assert.deepEqual(bytesAt(node, path), damaged);
      flip(node, path, position);
    }
    await start(world, node);
  }
});

test('a single node repairs a snapshot from its log, its log from a snapshot, and fields outside the checksum', async () => {
  for (const where of ['snapshot', 'early', 7, 11, 15]) {
    const world = await filled(1, typeof where === 'string' ? SNAPSHOTS : []);
    const node = world.machine(1);
    node.kill();
    const name =
      where === 'snapshot'
        ? namesIn(node, METADATA).findLast(each => each.endsWith('.checkpoint'))!
        : SEGMENT;
    const damaged = flip(node, `${METADATA}/${name}`, where === 'snapshot' ? 'early' : where);
    await start(world, node);
    assert.deepEqual(bytesAt(node, `${METADATA}/damaged-1/${name}`), damaged);
  }
});

test('with one voter away, metadata is repaired from a peer that is behind, and the later records stay', async () => {
  const world = await filled(3);
  const node = world.active!;
  const [behind, away] = world.all.filter(each => each !== node) as [Machine, Machine];
  behind.kill();
  await world.createTopic(node.id, 'latest');
  away.kill();
  node.kill();
  const path = `${METADATA}/${SEGMENT}`;
  const position = bytesAt(node, path).indexOf('latest');
  flip(node, path, position);
  const waiting = behind.start();
  assert.match(String(await world.time.run(node.tryToStart())), /lacks the damaged records/);
  assert.equal(world.active, undefined);
  flip(node, path, position);
  flip(node, path, 'early');
  await start(world, node);
  await world.time.run(waiting);
  assert.ok(behind.broker!.image.topics.byName('latest'));
});

test('damaged snapshots and log are repaired from a peer without a leader, whenever the power fails meanwhile', async () => {
  const world = await filled(3, SNAPSHOTS);
  const node = world.machine(1);
  for (const machine of world.all) machine.kill();
  for (const name of namesIn(node, METADATA))
    if (/\.(log|checkpoint)$/.test(name)) flip(node, `${METADATA}/${name}`, 70);
  const waiting = world.machine(2).start();
  await world.time.advance(500);
  for (
    let ms = 1;
    !node.logger.lines.some(({ message }) => message.startsWith('quorum started')) || ms === 1;
    ms++
  ) {
    assert.ok(ms < 200);
    void node.tryToStart();
    await world.time.advance(ms);
    node.kill();
    node.disk.crash({ random: world.random });
  }
  await start(world, node);
  await world.time.run(waiting);
});

test('replicas that are all damaged in different places repair each other', async () => {
  const world = await filled(3);
  const intact = bytesAt(world.machine(1), RECORDS);
  for (const machine of world.all) {
    machine.kill();
    flip(machine, RECORDS, `value-${machine.id + 1}`);
  }
  await world.start();
  await world.until(() =>
    world.all.every(each => bytesAt(each, RECORDS).equals(intact) && partitionOf(each).isr.length === 3),
  );
  await produce(world, 'next');
});

test('a damaged replica leads only if no other one can', async () => {
  for (const isAlone of [true, false]) {
    const world = new ClusterWorld({ controllers: 1, brokers: 2, settings: ['min.insync.replicas=2'] });
    await world.start();
    for (const name of ['early', 'orders']) await world.createTopic(2, name, { replicas: 2 });
    await world.time.advance(500);
    for (const value of ['value-0', 'value-1']) await produce(world, value);
    const node = world.machine(partitionOf(world.machine(2)).leader);
    if (isAlone) await world.time.run(world.machine(5 - node.id).stop());
    await world.time.advance(3_000);
    node.kill();
    flip(node, RECORDS, 'value-1');
    await start(world, node);
    await world.time.advance(2_000);
    assert.equal(partitionOf(node).isLeader, isAlone);
    assert.deepEqual(await served(world, partitionOf(node).log!), isAlone ? [0] : [0, 1]);
  }
});

test('the only replica serves its intact batches and accepts writes, until the operator accepts the loss', async () => {
  const world = await filled(1);
  const node = world.machine(1);
  node.kill();
  const damaged = flip(node, RECORDS, 'value-2');
  await world.start();
  await produce(world, 'next');
  await world.time.advance(20_000);
  const log = partitionOf(node).log!;
  assert.deepEqual(await served(world, log), [0, 1, 3, 4, 5]);
  assert.ok(bytesAt(node, RECORDS).includes(damaged));
  remove(world, node, '/data/orders-0/00000000000000000002-00000000000000000003.lost');
  await world.until(() => !log.damage.needsCare);
  assert.deepEqual(await served(world, log), [0, 1, 3, 4, 5]);
});

test('readers wait for a replica that is away, skip the damage in time, and get the records when it returns', async () => {
  // The comparison of the logs first waits 30 s for that replica.
  const world = await filled(3, ['log.damage.wait.ms=45000']);
  const [first, second, away] = world.all as [Machine, Machine, Machine];
  await world.time.run(away.stop());
  for (const machine of [first, second]) {
    machine.kill();
    flip(machine, RECORDS, 'value-2');
  }
  await start(world, first, second);
  await world.until(
    () => partitionOf(first).isr.length === 2 && partitionOf(second).isr.length === 2,
    35_000,
  );
  await produce(world, 'next');
  const log = partitionOf(first).log!;
  assert.deepEqual(await served(world, log), [0, 1]);
  await world.time.advance(16_000);
  assert.deepEqual(await served(world, log), [0, 1, 3, 4, 5]);
  await start(world, away);
  await world.until(() => !log.damage.needsCare);
  assert.deepEqual(await served(world, log), [0, 1, 2, 3, 4, 5]);
});

test('a damaged batch that the other replicas have compacted away is dropped without a loss', async () => {
  const configs = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' };
  const world = await filled(3, ['log.cleaner.backoff.ms=200', 'log.initial.task.delay.ms=0'], configs);
  const node = world.machine(3);
  await produce(world, 'newer', 'value-2');
  await world.time.advance(6_000);
  node.kill();
  flip(node, RECORDS, 'value-2');
  for (const id of [1, 2]) partitionOf(world.machine(id)).log!.roll();
  await world.time.advance(3_000);
  await start(world, node);
  const log = partitionOf(node).log!;
  await world.until(() => !log.damage.needsCare && partitionOf(node).isr.length === 3);
  assert.deepEqual(await served(world, log), [0, 1, 3, 4, 5]);
});

test('a log that is no longer compacted is repaired beside its gaps', async () => {
  for (const text of ['value-1', 'value-3']) {
    const configs = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' };
    const world = await filled(3, ['log.cleaner.backoff.ms=200', 'log.initial.task.delay.ms=0'], configs);
    await produce(world, 'newer', 'value-2');
    await world.time.advance(1_000);
    for (const machine of world.all) partitionOf(machine).log!.roll();
    await world.time.advance(3_000);
    const policy = { name: 'cleanup.policy', configOperation: 0, value: 'delete' };
    const resources = [{ resourceType: 2, resourceName: 'orders', configs: [policy] }];
    await world.ask(1, IncrementalAlterConfigs, { resources, validateOnly: false });
    const node = world.machine(3);
    await world.until(() => !partitionOf(node).config.cleanupPolicy.compact);
    await world.time.run(node.stop());
    const intact = bytesAt(node, RECORDS);
    flip(node, RECORDS, text);
    assert.deepEqual(await served(world, await repaired(world, node)), [0, 1, 3, 4, 5]);
    assert.deepEqual(bytesAt(node, RECORDS), intact);
  }
});

for (const suffix of ['log', 'index']) {
  test(`a missing .${suffix} file does not open a transaction again whose marker has expired`, async () => {
    const world = await filled(3, ['log.cleaner.backoff.ms=3600000', 'producer.id.expiration.ms=1000'], {
      'cleanup.policy': 'compact',
      'min.cleanable.dirty.ratio': '0',
      'delete.retention.ms': '0',
      'internal.segment.bytes': '1024',
    });
    const roll = () => {
      for (const machine of world.all) partitionOf(machine).log!.roll();
    };
    // The snapshot between the two segments lists the transaction as open.
    await append(world, batchOf('aborted', { key: 'key', ...from(1n, 0), isTransactional: true }));
    await produce(world, 'last');
    roll();
    await produce(world, 'first');
    await append(world, markerOf('ABORT', 1n), 'coordinator');
    for (let round = 0; round < 8; round++) {
      await produce(world, 'x'.repeat(600), `filler-${round}`);
      roll();
      await world.time.advance(1_500);
      for (const { services } of world.all) await world.time.run(services!.directories.runDatedTasks());
    }
    const node = world.machine(3);
    assert.equal(partitionOf(node).log!.expiry.endOffset, 9n);
    await world.time.run(node.stop());
    remove(world, node, `/data/orders-0/00000000000000000007.${suffix}`);
    await start(world, node);
    const log = partitionOf(node).log!;
    await world.until(() => !log.damage.needsCare && partitionOf(node).isr.length === 3);
    await world.time.advance(3_000);
    assert.equal(log.lastStableOffset, log.endOffset);
  });
}

test('a repair leaves no transaction open that began below the log start, and whose marker has expired', async () => {
  const world = await filled(3, ['log.cleaner.backoff.ms=3600000', 'producer.id.expiration.ms=1000'], {
    'cleanup.policy': 'compact,delete',
    'retention.ms': '-1',
    'min.cleanable.dirty.ratio': '0',
    'delete.retention.ms': '0',
  });
  await append(world, batchOf('aborted', { key: 'key', ...from(1n, 0), isTransactional: true }));
  await produce(world, 'first');
  await append(world, markerOf('ABORT', 1n), 'coordinator');
  await produce(world, 'replaced', 'filler');
  await append(world, buildBatch([{ timestamp: NOW, key: Buffer.from('gone'), value: null }]).buffer);
  await world.time.advance(1_000);
  for (const machine of world.all)
    ok(partitionOf(machine).log!.incrementLogStartOffset(asOffset(6n), 'DeleteRecords'));
  for (let round = 0; round < 8; round++) {
    await produce(world, `round-${round}`, 'filler');
    for (const machine of world.all) partitionOf(machine).log!.roll();
    await world.time.advance(1_500);
    for (const id of [1, 2]) await world.time.run(world.machine(id).services!.directories.runDatedTasks());
  }
  assert.equal(partitionOf(world.machine(1)).log!.expiry.endOffset, 10n);
  const node = world.machine(3);
  await world.time.run(node.stop());
  flip(node, RECORDS, 'replaced');
  await repaired(world, node);
  // Without the index, the next start replays the log.
  await world.time.run(node.stop());
  remove(world, node, RECORDS.replace('.log', '.index'));
  const log = await repaired(world, node);
  await world.time.advance(1_000);
  assert.equal(log.lastStableOffset, log.endOffset);
});

/**
 * Deletes the key at offset 2 with a tombstone at 6. Only the given nodes compact, until the tombstone
 * has expired. Then a text is damaged at node 3.
 */
async function damageAfterExpiry(
  compacting: number[],
  text: string,
  settings: string[] = [],
): Promise<ClusterWorld> {
  const configs = {
    'cleanup.policy': 'compact',
    'min.cleanable.dirty.ratio': '0',
    'delete.retention.ms': '0',
  };
  const world = await filled(
    3,
    ['log.cleaner.backoff.ms=200', 'log.initial.task.delay.ms=0', ...settings],
    configs,
  );
  const logs = compacting.map(id => partitionOf(world.machine(id)).log!);
  await produce(world, 'value-5');
  await append(world, buildBatch([{ timestamp: NOW, key: Buffer.from('value-2'), value: null }]).buffer);
  await produce(world, 'value-7');
  for (const value of ['value-8', 'value-9', 'value-10']) {
    await produce(world, value);
    for (const log of logs) log.roll();
    await world.time.advance(2_000);
  }
  for (const log of logs) assert.deepEqual(await served(world, log), [0, 1, 3, 4, 5, 7, 8, 9, 10]);
  const node = world.machine(3);
  node.kill();
  flip(node, RECORDS, bytesAt(node, RECORDS).lastIndexOf(text));
  return world;
}

async function repaired(world: ClusterWorld, node: Machine): Promise<PartitionLog> {
  await start(world, node);
  const log = partitionOf(node).log!;
  await world.time.run(log.damage.inspect(log.segments[0]!));
  await world.until(() => !log.damage.needsCare && partitionOf(node).isr.length === 3);
  return log;
}

test('a repair that brings back a deleted value brings its expired tombstone too', async () => {
  const world = await damageAfterExpiry([3], 'value-3');
  const log = await repaired(world, world.machine(3));
  assert.deepEqual(await served(world, log), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  for (const value of ['value-11', 'value-12']) {
    await produce(world, value);
    log.roll();
    await world.time.advance(2_000);
  }
  assert.deepEqual(await served(world, log), [0, 1, 3, 4, 5, 7, 8, 9, 10, 11, 12]);
});

for (const [lossy, offsets] of [
  [[1], [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10]],
  [
    [1, 2],
    [0, 1, 2, 3, 4, 5, 7, 8, 9, 10],
  ],
] as const) {
  test(`a repair takes no intact records from replicas with a loss (${lossy.length} of 2)`, async () => {
    const world = await damageAfterExpiry([3], 'value-3');
    const loss = { offset: asOffset(5n), endOffset: asOffset(6n) };
    for (const id of lossy) await world.time.run(partitionOf(world.machine(id)).log!.repair.report(loss));
    assert.deepEqual(await served(world, await repaired(world, world.machine(3))), offsets);
  });
}

test('a repair that does not get a tombstone back removes the deleted value', async () => {
  const world = await damageAfterExpiry([1, 2], 'value-2', NO_JOURNAL);
  const log = await repaired(world, world.machine(3));
  assert.deepEqual(await served(world, log), [0, 1, 3, 4, 5, 7, 8, 9, 10]);
  assert.equal(log.expiry.endOffset, 7n);
});

test('a leader that finds damage hands the partition to an intact replica', async () => {
  const world = await filled(3);
  const node = world.machine(partitionOf(world.machine(1)).leader);
  const log = partitionOf(node).log!;
  flip(node, RECORDS, 'value-2');
  await world.time.run(log.damage.inspect(log.segments[0]!));
  await world.time.advance(200);
  assert.equal(partitionOf(node).isLeader, false);
  await produce(world, 'next');
  assert.deepEqual(await served(world, log), [0, 1, 2, 3, 4, 5]);
});

for (const [type, bytes, isRunning, expected] of [
  ['ABORT', [66], false, [[5n, 6n]]],
  ['COMMIT', [66], false, []],
  ['ABORT', [66, 69], false, [[5n, 6n]]],
  ['ABORT', [11, 22, 50, 69], false, [[5n, 6n]]],
  ['ABORT', [66, 69], true, [[5n, 6n]]],
  ['COMMIT', [66, 69], true, []],
] as const) {
  test(`the only copy of a marker decides one transaction: ${type}, bytes ${bytes}, found by ${isRunning ? 'the scrub' : 'a recovery'}`, async () => {
    const world = await filled(1, isRunning ? [] : NO_JOURNAL);
    const node = world.machine(1);
    const markers = [markerOf(type, 1n), markerOf('COMMIT', 1n)].map(bytes => new RecordBatch(bytes));
    for (const [sequence, marker] of markers.entries()) {
      const records = new RecordBatch(batchOf('t', { isTransactional: true, ...from(1n, sequence) }));
      for (const batch of [records, marker])
        ok(partitionOf(node).append(batch, { requiredAcks: -1, origin: 'coordinator' }));
    }
    await world.time.advance(500);
    if (isRunning) {
      await world.time.run(node.stop());
      await start(world, node);
    } else node.kill();
    const position = bytesAt(node, RECORDS).indexOf(markers[0]!.buffer.subarray(17)) - 17;
    for (const byte of bytes) flip(node, RECORDS, position + byte);
    if (isRunning) {
      const { damage, segments } = partitionOf(node).log!;
      await world.time.run(damage.inspect(segments[0]!));
    } else await start(world, node);
    await world.time.advance(2_000);
    const log = partitionOf(node).log!;
    const aborted = ok(await world.time.run(log.reads.abortedTransactions(asOffset(0n), log.endOffset)));
    assert.deepEqual(
      aborted.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]),
      expected,
    );
    assert.equal((await served(world, log)).includes(6), type === 'ABORT' || bytes.length === 1);
    assert.deepEqual([log.damage.places.length, log.damage.losses.length], [0, bytes.length > 1 ? 1 : 0]);
  });
}

/** Three stopped controllers. The first two are damaged at these topics. */
async function damagedControllers(settings: string[], ...topics: string[][]) {
  const world = await filled(3, settings);
  await world.createTopic(1, 'latest');
  await world.time.advance(500);
  for (const machine of world.all) machine.kill();
  const pair = world.all.slice(0, 2);
  for (const [index, machine] of pair.entries())
    for (const name of topics[index]!) flip(machine, `${METADATA}/${SEGMENT}`, name);
  return { world, pair };
}

test('two controllers that are damaged at different offsets repair each other', async () => {
  const { world, pair } = await damagedControllers([], ['early', 'latest'], ['orders']);
  await start(world, ...pair);
  for (const { broker } of pair) assert.ok(broker!.image.topics.byName('latest'));
});

test('two controllers that are damaged at the same offset stop', async () => {
  const { world, pair } = await damagedControllers([], ['orders'], ['orders']);
  const failures = await world.time.run(Promise.all(pair.map(machine => machine.tryToStart())));
  for (const failure of failures) assert.match(String(failure), /No other controller could repair it/);
});

test('a damaged controller gives its snapshot to another, also with an authorizer', async () => {
  const settings = [
    ...SNAPSHOTS,
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
  ];
  const world = await filled(3, settings);
  for (const machine of world.all) machine.kill();
  const [first, second] = world.all as [Machine, Machine];
  // The first batch is left only in the older snapshots of the second node.
  const snapshots = (machine: Machine) =>
    namesIn(machine, METADATA)
      .filter(name => name.endsWith('.checkpoint'))
      .map(name => `${METADATA}/${name}`);
  for (const path of snapshots(first)) flip(first, path, 70);
  flip(first, `${METADATA}/${SEGMENT}`, 70);
  for (const path of snapshots(second)) if (bytesAt(second, path).includes('orders')) flip(second, path, 70);
  for (const where of [70, 'orders']) flip(second, `${METADATA}/${SEGMENT}`, where);
  await start(world, first, second);
});

test('the trash gives way to the copy of a damaged segment', async () => {
  const world = await filled(1, ['log.dir.reserve.bytes=1048576']);
  const node = world.machine(1);
  for (const topic of ['early', 'orders']) {
    const partition = ok(node.services!.replicas.partition(topic, asPartitionIndex(0)));
    for (let count = 0; count < 4; count++) {
      const batch = new RecordBatch(batchOf('large', { valueBytes: 1_000_000 }));
      ok(partition.append(batch, { requiredAcks: -1, origin: 'client' }));
    }
  }
  await world.time.advance(500);
  await world.ask(
    1,
    DeleteTopics,
    { topics: [], topicNames: ['early'], timeoutMs: 5_000 },
    { maxVersion: 5 },
  );
  await world.time.advance(2_000);
  node.kill();
  flip(node, RECORDS, 'value-2');
  await world.start();
  await world.time.advance(2_000);
  node.disk.capacityBytes = node.disk.usedBytes + 3_000_000;
  remove(world, node, '/data/orders-0/00000000000000000002-00000000000000000003.lost');
  await world.until(() => !partitionOf(node).log!.damage.needsCare);
});
