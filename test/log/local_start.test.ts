import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { asLeaderEpoch, asOffset } from '../../src/model/ids.ts';
import { append, batchOf, from, LogWorld, ok, refused } from '../support/log_world.ts';

const TIERED = { segmentBytes: 500, retentionBytes: 1, remoteStorageEnable: true };

/** Four segments of three batches, each in an epoch of its own. The first two are only in the tier. */
async function tiered(world: LogWorld) {
  const log = await world.open({ config: TIERED });
  for (let index = 0; index < 12; index++) {
    const producer = index < 3 ? from(7n, index) : {};
    append(log, batchOf('a', { valueBytes: 80, ...producer }), asLeaderEpoch(Math.floor(index / 3)));
    await world.durable(log);
  }
  log.setHighWatermark(log.endOffset);
  assert.equal(ok(await world.run(log.deleteOldSegments())), 0, 'nothing is in the tier yet');
  const tier = {
    remote: () => [],
    localLimits: { retentionMs: -1, retentionBytes: 0 },
    mayExpire: () => false,
    storedEnd: () => asOffset(7n),
    needsRoom: false,
  };
  assert.equal(ok(await world.run(log.deleteOldSegments(tier))), 2);
  return log;
}

test('a log keeps its start and its epochs without its local copies, also if it is opened without settings', async () => {
  const world = new LogWorld();
  await tiered(world);
  world.crash();
  const log = await world.open();
  assert.deepEqual([log.logStartOffset, log.localLogStartOffset, log.highWatermark], [0n, 6n, 6n]);
  assert.equal(log.leaderEpochAt(asOffset(4n)), 1);
  const read = log.read(asOffset(2n), { maxBytes: 1000, upTo: log.endOffset, minOneBatch: true });
  assert.equal(refused(read).code, Errors.REPLICA_NOT_AVAILABLE);
});

test('a truncation into the tier does not raise the log start', async () => {
  const world = new LogWorld();
  const log = await tiered(world);
  ok(await world.run(log.truncateTo(asOffset(4n))));
  assert.deepEqual([log.logStartOffset, log.endOffset], [0n, 0n]);
});

test('a log that starts after the tier knows its epochs and producers, also after a power cut', async () => {
  const source = new LogWorld();
  const start = ok(await source.run((await tiered(source)).tiering.stateAt(asOffset(6n))))!;
  const world = new LogWorld();
  const check = async (opening: ReturnType<LogWorld['open']>) => {
    const log = await opening;
    assert.deepEqual([log.logStartOffset, log.localLogStartOffset, log.endOffset], [0n, 6n, 6n]);
    assert.equal(log.latestLeaderEpoch, 1);
    assert.equal(append(log, batchOf('a', from(7n, 2))).isDuplicate, true);
  };
  const log = await world.open();
  await world.run(log.awaitSynced());
  ok(await world.run(log.tiering.startAfter(start, asOffset(0n))));
  await check(Promise.resolve(log));
  world.crash();
  await check(world.open());
});
