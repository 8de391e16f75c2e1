import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatPartitionMetadata } from '../../../src/log/files/partition_metadata.ts';
import type { LogConfig } from '../../../src/log/log_config.ts';
import type { PartitionLog } from '../../../src/log/partition_log.ts';
import { asBrokerEpoch, asLeaderEpoch, asOffset } from '../../../src/model/ids.ts';
import { randomUuid } from '../../../src/model/uuid.ts';
import { RecordBatch } from '../../../src/records/record_batch.ts';
import { splitBatches } from '../../../src/records/split_batches.ts';
import { DirectoriesWorld, identityOf, OTHER_TOPIC_ID, TOPIC_ID } from '../../support/directories_world.ts';
import {
  batchOf,
  DAY_MS,
  from,
  LOG_DIRECTORY,
  markerOf,
  NOW,
  ok,
  refused,
  shown,
} from '../../support/log_world.ts';
import { SWEEP_STEP } from '../../support/sweep.ts';

const CONFIG = {
  segmentBytes: 700,
  indexIntervalBytes: 100,
  retentionMs: 7 * DAY_MS,
  segmentMs: 30 * DAY_MS,
};
const COMPACTED = { ...CONFIG, cleanupPolicy: { compact: true, delete: true } };
const pathOf = (offset: bigint, suffix: string) =>
  `${LOG_DIRECTORY}/${String(offset).padStart(20, '0')}${suffix}`;

async function started(world: DirectoriesWorld, config: Partial<LogConfig> = CONFIG): Promise<PartitionLog> {
  await world.start();
  const log = await world.log({}, config);
  await world.register();
  return log;
}

async function write(world: DirectoriesWorld, log: PartitionLog, batch: Buffer, epoch = 0): Promise<void> {
  ok(
    log.appendAsFollower(
      Object.assign(new RecordBatch(batch), { baseOffset: log.endOffset, partitionLeaderEpoch: epoch })
        .buffer,
      { leaderEpoch: asLeaderEpoch(epoch) },
    ),
  );
  await world.durable(log);
  log.setHighWatermark(log.endOffset);
}

/** A stopped log of several segments and leader epochs. It starts at 1, has an aborted transaction, and old records first. */
async function stopped(isClean = true) {
  const world = new DirectoriesWorld();
  const log = await started(world);
  for (let index = 0; index < 18; index++) {
    const timestamp = index < 3 ? NOW - BigInt(8 * DAY_MS - index) : NOW + BigInt(index);
    const producer = index === 3 ? { ...from(7n, 0), isTransactional: true } : {};
    const batch =
      index === 4 ? markerOf('ABORT', 7n) : batchOf('a', { valueBytes: 50, timestamp, ...producer });
    await write(world, log, batch, Math.floor(index / 7));
  }
  ok(log.incrementLogStartOffset(asOffset(1n), 'DeleteRecords'));
  await world.time.advance(6_000);
  const bases = log.segments.map(({ baseOffset }) => baseOffset);
  const facts = { bases, batches: await world.batches(log), epochs: [...log.leaderEpochs] };
  if (isClean) await world.shutDown();
  else world.kill();
  return { world, ...facts };
}

const truncate = (world: DirectoriesWorld, path: string, sizeBytes: number) =>
  world.disk.open(path, 'write').truncate(sizeBytes);
const reported = ({ directories }: DirectoriesWorld) => directories.damagedFiles.map(({ path }) => path);
const holesOf = ({ damage }: PartitionLog) => damage.places.map(({ hole }) => [hole.offset, hole.endOffset]);

for (const isClean of [true, false]) {
  const after = isClean ? 'a clean stop' : 'a kill';

  test(`a segment that is gone or truncated between batches after ${after} becomes a hole that a repair fills`, async () => {
    for (const [at, keptBatches] of [
      [0, undefined],
      [1, undefined],
      [1, 0],
      [1, 2],
    ] as const) {
      const { world, bases, batches } = await stopped(isClean);
      const path = pathOf(bases[at]!, '.log');
      const original = splitBatches(world.content(path.slice(LOG_DIRECTORY.length + 1))).batches;
      if (keptBatches === undefined) world.disk.remove(path);
      else truncate(world, path, keptBatches * original[0]!.sizeBytes);
      await started(world);
      assert.deepEqual(reported(world), [path]);
      world.kill();
      const log = await started(world);
      assert.deepEqual(holesOf(log), [[bases[at]! + BigInt(keptBatches ?? 0), bases[at + 1]]]);
      assert.ok(await world.run(log.repair.overwrite(log.damage.places[0]!, original.slice(keptBatches))));
      assert.deepEqual(shown(await world.batches(log)), shown(batches));
    }
  });

  test(`a log without its folder or its last segment after ${after} is short, and keeps its loss`, async () => {
    for (const isWhole of [true, false]) {
      const { world, bases } = await stopped(isClean);
      if (isWhole) world.disk.removeDirectory(LOG_DIRECTORY);
      else world.disk.remove(pathOf(bases.at(-1)!, '.log'));
      for (let count = 0; count < 2; count++) {
        const log = await started(world, COMPACTED);
        assert.deepEqual([log.damage.lostEnd, log.damage.isLost, log.logStartOffset], [18n, isWhole, 1n]);
        if (count === 0)
          assert.deepEqual(
            [[...world.directories.suspectLogs()], world.directories.previousBrokerEpoch],
            [[log], -1n],
          );
        await world.shutDown();
      }
    }
  });

  test(`wrong small files after ${after} change nothing`, async () => {
    const changes: Record<string, (text: string) => string> = {
      '/data/log-start-offset-checkpoint': () => '0\n1\nevents 0 9\n',
      '/data/recovery-point-offset-checkpoint': () => '0\n1\nevents 0 98\n',
      [`${LOG_DIRECTORY}/leader-epoch-checkpoint`]: text => text.replace('1 7', '1 6'),
      [`${LOG_DIRECTORY}/partition.metadata`]: text => text.replace('T0', 'T1'),
    };
    for (const [path, change] of Object.entries(changes)) {
      for (const isRemoved of [false, true]) {
        const { world, batches, epochs } = await stopped(isClean);
        if (isRemoved) world.disk.remove(path);
        else await world.write(path, change(world.disk.exists(path) ? world.text(path) : ''));
        const log = await started(world);
        assert.deepEqual(
          [log.logStartOffset, log.leaderEpochs, log.damage.needsCare],
          [1n, epochs, false],
          path,
        );
        assert.deepEqual(shown(await world.batches(log)), shown(batches), path);
        if (isClean) assert.deepEqual(reported(world), [path]);
        await world.shutDown();
        await started(world);
        assert.deepEqual(reported(world), [], path);
      }
    }
  });
}

test('leader epochs that were stored with a later log start than the inventory are damaged only after a clean stop', async () => {
  const path = `${LOG_DIRECTORY}/leader-epoch-checkpoint`;
  for (const [entries, isClean, expected] of [
    ['2\n1 9\n2 14', false, []],
    ['2\n1 9\n2 13', false, [path]],
    ['2\n1 9\n2 14', true, [path]],
  ] as const) {
    const { world, epochs } = await stopped(isClean);
    await world.write(path, `0\n${entries}\n`);
    const log = await started(world);
    assert.deepEqual([reported(world), log.leaderEpochs], [expected, epochs], entries);
  }
});

test('a transaction index that is gone, truncated or changed is rebuilt, at a start or while the log is open', async () => {
  const path = pathOf(0n, '.txnindex');
  const faults = [
    (world: DirectoriesWorld) => world.disk.remove(path),
    (world: DirectoriesWorld) => truncate(world, path, 0),
    (world: DirectoriesWorld) => world.device.flipBit(path, 9, 3),
  ];
  for (const fault of faults) {
    for (const isOpen of [false, true]) {
      const { world } = await stopped();
      if (!isOpen) fault(world);
      const log = await started(world);
      const aborts = () => world.run(log.reads.abortedTransactions(asOffset(1n), log.endOffset));
      if (isOpen) {
        fault(world);
        refused(await aborts());
        await world.time.advance(100);
      }
      assert.deepEqual(
        ok(await aborts()).map(each => [each.producerId, each.firstOffset]),
        [[7n, 3n]],
      );
      assert.deepEqual([world.failures, log.damage.needsCare], [[], false]);
    }
  }
});

test('a truncated time index makes retention delete nothing young, with or without an inventory', async () => {
  for (const hasInventory of [true, false]) {
    const { world } = await stopped();
    truncate(world, pathOf(0n, '.timeindex'), 12);
    if (!hasInventory) world.disk.remove('/data/.inventory');
    const log = await started(world);
    assert.equal(await world.run(log.deleteOldSegments()), 0);
    assert.equal(ok(await world.run(log.reads.offsetForTimestamp(NOW)))?.offset, 3n);
  }
});

test('deleting all indexes is harmless, and is not reported', async () => {
  const { world, batches } = await stopped();
  for (const name of world.names()) if (name.endsWith('index')) world.disk.remove(`${LOG_DIRECTORY}/${name}`);
  const log = await started(world);
  assert.deepEqual(shown(await world.batches(log)), shown(batches));
  assert.equal(ok(await world.run(log.reads.abortedTransactions(asOffset(1n), log.endOffset))).length, 1);
  assert.deepEqual([reported(world), [...world.directories.wholeLogs()]], [[], [log]]);
});

test('the folder of another topic is set aside, and the log counts as lost', async () => {
  const { world } = await stopped();
  await world.write(`${LOG_DIRECTORY}/partition.metadata`, formatPartitionMetadata(randomUuid(world.random)));
  assert.ok((await started(world)).damage.isLost);
  assert.equal(world.list('/data').filter(name => name.endsWith('-stray')).length, 1);
});

test('a new topic does not take over the folder of a deleted one that has lost its id', async () => {
  const { world } = await stopped();
  world.disk.remove(`${LOG_DIRECTORY}/partition.metadata`);
  await world.start();
  const log = await world.log({ topicId: OTHER_TOPIC_ID });
  assert.deepEqual([log.endOffset, log.damage.needsCare], [0n, false]);
});

test('an inventory that is missing, damaged or outdated condemns no log', async () => {
  const faults: Record<string, (world: DirectoriesWorld, older: string) => unknown> = {
    missing: world => world.disk.remove('/data/.inventory'),
    flipped: world => world.device.flipBit('/data/.inventory', 30, 0),
    'an older copy': (world, older) => world.write('/data/.inventory', older),
    'another process has registered': async (world, older) => {
      await world.write('/data/.inventory', older);
      world.disk.remove('/data/.inventory-generation');
      world.disk.remove('/data/.kafka_cleanshutdown');
      world.registered = { incarnationId: TOPIC_ID, epoch: asBrokerEpoch(9n) };
    },
    'another process has shut down': async (world, older) => {
      await world.write('/data/.inventory', older);
      world.disk.remove('/data/.inventory-generation');
      await world.write('/data/.kafka_cleanshutdown', '{"version":0,"brokerEpoch":-1}');
    },
  };
  for (const [what, fault] of Object.entries(faults)) {
    const { world, bases } = await stopped();
    const before = await started(world);
    const older = world.text('/data/.inventory');
    ok(before.incrementLogStartOffset(bases[2]!, 'DeleteRecords'));
    assert.equal(await world.run(before.deleteOldSegments()), 2);
    await world.shutDown(2n);
    await fault(world, older);
    const log = await started(world);
    assert.deepEqual(
      [log.logStartOffset, log.damage.needsCare, reported(world)],
      [bases[2], false, []],
      what,
    );
    // It counts again from then on.
    await world.time.advance(1_000);
    world.kill();
    world.disk.removeDirectory(LOG_DIRECTORY);
    assert.ok((await started(world)).damage.isLost, what);
  }
});

test("a copy of a running node whose inventory is older than a log's folder condemns nothing", async () => {
  const { world, bases } = await stopped();
  const before = await started(world, COMPACTED);
  await world.time.advance(1_000);
  const older = ['/data/.inventory', '/data/.inventory-generation'].map(
    path => [path, world.text(path)] as const,
  );
  before.setHighWatermark(before.endOffset);
  ok(before.incrementLogStartOffset(bases[1]!, 'DeleteRecords'));
  await world.run(world.directories.runDatedTasks());
  const batches = await world.batches(before);
  world.kill();
  for (const [path, text] of older) await world.write(path, text);
  const log = await started(world, COMPACTED);
  assert.deepEqual(
    [shown(await world.batches(log)), log.damage.needsCare, reported(world)],
    [shown(batches), false, []],
  );
});

/** A stopped broker with two directories, and a log of several segments in the first. */
async function stoppedWithTwo() {
  const world = new DirectoriesWorld({ 'log.dirs': '/data,/other' });
  const log = await started(world);
  for (let index = 0; index < 18; index++) await write(world, log, batchOf('a', { valueBytes: 50 }));
  const firstEnd = log.segments[0]!.endOffset;
  await world.shutDown();
  return { world, firstEnd };
}

for (const isWhole of [true, false]) {
  test(`a folder that is moved by hand keeps its entry${isWhole ? '' : ', which shows a missing segment'}`, async () => {
    const { world, firstEnd } = await stoppedWithTwo();
    if (!isWhole) world.disk.remove(pathOf(0n, '.log'));
    world.disk.rename(LOG_DIRECTORY, '/other/events-0');
    const log = await started(world);
    assert.deepEqual(
      [holesOf(log), reported(world).length, log.endOffset],
      isWhole ? [[], 0, 18n] : [[[0n, firstEnd]], 1, 18n],
    );
  });
}

test('the inventory of a directory that was away for one start still counts', async () => {
  const { world, firstEnd } = await stoppedWithTwo();
  world.registered = { incarnationId: TOPIC_ID, epoch: asBrokerEpoch(9n), directories: [OTHER_TOPIC_ID] };
  world.disk.remove(pathOf(0n, '.log'));
  assert.deepEqual(holesOf(await started(world)), [[0n, firstEnd]]);
});

test('a log is not moved to another directory while it reports a loss', async () => {
  const { world } = await stoppedWithTwo();
  world.disk.removeDirectory(LOG_DIRECTORY);
  const log = await started(world);
  const failure = await world.run(world.directories.moveLog('events', log.partition, '/other'));
  assert.match(failure!.message, /offsets 0 to 17.*accept-loss -t events:0/);
});

test('a log to which another program has added records is neither reported nor read again', async () => {
  const { world, bases } = await stopped();
  const file = world.disk.open(pathOf(bases.at(-1)!, '.log'), 'write');
  const added = Object.assign(new RecordBatch(batchOf('b')), { baseOffset: 18n, partitionLeaderEpoch: 2 });
  file.write(file.sizeBytes, [added.buffer]);
  await world.write('/data/recovery-point-offset-checkpoint', '0\n1\nevents 0 19\n');
  const log = await started(world);
  assert.deepEqual([log.endOffset, log.recoveryReport.checkedBytes, reported(world)], [19n, 0, []]);
});

test('no crash during deletions, compactions and truncations looks like damage', async () => {
  const work = async (world: DirectoriesWorld, log: PartitionLog) => {
    const { directories } = world;
    log.incrementLogStartOffset(asOffset(7n), 'DeleteRecords');
    await log.deleteOldSegments();
    await directories.runDatedTasks();
    await log.truncateTo(asOffset(12n));
    log.appendAsLeader(batchOf('b'), { leaderEpoch: asLeaderEpoch(5), origin: 'client' });
    await log.awaitSynced();
    await directories.runDatedTasks();
    await log.truncateFullyAndStartAt(asOffset(50n));
    log.appendAsLeader(batchOf('c'), { leaderEpoch: asLeaderEpoch(6), origin: 'client' });
    await log.awaitSynced();
    await directories.storeLogStart(log);
    await directories.deleteLog(identityOf());
  };
  for (const mode of ['end-process', 'drop-unsynced', undefined] as const) {
    for (let operations = 0, isDone = false; !isDone; operations += 3) {
      const { world } = await stopped();
      const before = await started(world, COMPACTED);
      world.crashAfter(operations, mode);
      void work(world, before).then(
        () => (isDone = true),
        () => {},
      );
      await world.time.advance(2_000);
      world.device.faults = undefined;
      world.kill();
      const log = await started(world, COMPACTED);
      assert.deepEqual(
        [reported(world), log.damage.needsCare],
        [[], false],
        `${mode} after ${operations} operations`,
      );
    }
  }
});

test('a folder or a file that is removed at any moment fails no log directory', async () => {
  const work = async ({ directories }: DirectoriesWorld, log: PartitionLog) => {
    for (let count = 0; count < 8; count++) {
      const batch = batchOf('b', { valueBytes: 50 });
      log.appendAsLeader(batch, { leaderEpoch: asLeaderEpoch(5), origin: 'client' });
      await log.awaitSynced();
    }
    log.setHighWatermark(log.endOffset);
    log.incrementLogStartOffset(asOffset(7n), 'DeleteRecords');
    await log.deleteOldSegments();
    await directories.runDatedTasks();
    await log.truncateTo(asOffset(24n));
    await log.truncateFullyAndStartAt(asOffset(50n));
  };
  for (const isFolder of [true, false]) {
    for (let operations = 0, left = -1; left < 0; operations += SWEEP_STEP) {
      const { world } = await stopped();
      const log = await started(world, COMPACTED);
      left = operations;
      world.device.faults = ({ path }) => {
        if (!path.startsWith(LOG_DIRECTORY) || left-- > 0) return undefined;
        world.device.faults = undefined;
        if (isFolder) world.disk.removeDirectory(LOG_DIRECTORY);
        else if (path !== LOG_DIRECTORY) world.disk.remove(path);
        return undefined;
      };
      await world.run(work(world, log));
      await world.time.advance(11_000);
      assert.deepEqual(
        [world.failures.map(({ failure }) => failure.message), log.failure, log.endOffset],
        [[], undefined, 50n],
        `${isFolder ? 'the folder' : 'a file'} after ${operations} operations`,
      );
    }
  }
});

test('a compaction whose output is removed keeps the old segments', async () => {
  const { world } = await stopped();
  const log = await started(world, COMPACTED);
  log.setHighWatermark(log.endOffset);
  world.device.faults = ({ kind, path }) => {
    if (kind !== 'sync' || !path.endsWith('.log.cleaned')) return undefined;
    world.device.faults = undefined;
    world.disk.remove(path);
    return undefined;
  };
  await world.run(world.directories.runDatedTasks());
  await world.time.advance(11_000);
  assert.deepEqual(
    [world.device.faults, world.failures, holesOf(log), reported(world)],
    [undefined, [], [], []],
  );
});

test('a full disk takes the inventory away instead of stopping retention', async () => {
  const { world, bases } = await stopped();
  const log = await started(world);
  world.device.faults = ({ kind, path }) =>
    kind === 'write' && path.includes('.inventory') ? { code: 'ENOSPC' } : undefined;
  ok(log.incrementLogStartOffset(bases[1]!, 'DeleteRecords'));
  assert.equal(await world.run(log.deleteOldSegments()), 1);
  assert.deepEqual([world.failures, world.disk.exists('/data/.inventory')], [[], false]);
  world.device.faults = undefined;
  await world.time.advance(11_000);
  assert.ok(world.disk.exists('/data/.inventory'));
});
