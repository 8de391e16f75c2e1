import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sizeOf } from '../../../src/log/size_of.ts';
import { asOffset } from '../../../src/model/ids.ts';
import { buildBatch } from '../../../src/records/build_batch.ts';
import { EPOCH, from, markerOf, NOW, ok } from '../../support/log_world.ts';
import { CompactionWorld } from './compaction_world.ts';

const CONFIG = { cleanupPolicy: { delete: false, compact: true }, segmentBytes: 600 };
const LARGE = 'x'.repeat(400);
/** The other replica has more than a segment's bytes in the first segment, and nothing in the third. */
const THEIRS = new Map([0, 1, 3, 6].map(offset => [offset, offset < 2 ? LARGE : 'theirs']));
const ADOPTED = [...[...THEIRS].map(([offset, value]) => `${offset} key=${value}`), '8 key=aborted'];

/** Four closed segments of two offsets each. The last one has an aborted transaction besides. */
async function filled(seed: number): Promise<CompactionWorld> {
  const world = await CompactionWorld.start(CONFIG, { seed });
  for (let offset = 0; offset < 8; offset++) {
    world.write([['key', 'ours']]);
    if (offset % 2 === 1 && offset < 7) await world.roll();
  }
  world.write([['key', 'aborted']], { ...from(1n, 0), isTransactional: true });
  ok(world.log.appendAsLeader(markerOf('ABORT', 1n), { leaderEpoch: EPOCH, origin: 'coordinator' }));
  await world.roll();
  return world;
}

async function* theirs() {
  for (const [offset, value] of THEIRS) {
    const record = { timestamp: NOW, key: Buffer.from('key'), value: Buffer.from(value) };
    yield buildBatch([record], { baseOffset: asOffset(BigInt(offset)), leaderEpoch: EPOCH });
  }
}

function adopt({ log }: CompactionWorld, endOffset = 8n) {
  const offsets = { endOffset: asOffset(endOffset), expiredEnd: asOffset(6n) };
  return log.repair.adopt({ ...offsets, batches: theirs() });
}

async function abortedOffsets(world: CompactionWorld): Promise<bigint[]> {
  const { log } = world;
  const aborted = await world.run(
    Promise.resolve(log.reads.abortedTransactions(asOffset(0n), log.endOffset)),
  );
  return ok(aborted).map(({ firstOffset }) => firstOffset);
}

/** Runs a task until it has made some changes to the directory, and cuts the power. */
async function interrupt(world: CompactionWorld, task: () => Promise<unknown>, count: number): Promise<void> {
  let left = count;
  world.device.faults = ({ kind }) => {
    if (['rename', 'remove', 'sync-directory'].includes(kind) && left-- === 0)
      world.device.crash({ random: world.random });
    return undefined;
  };
  // The wait for a task fails if the crash has stopped it.
  await task().catch(error => assert.ok(left < 0, error));
  world.device.faults = undefined;
  world.crash({ random: world.random });
}

test("another replica's batches replace the start of a log, in segments of the usual size", async () => {
  const world = await filled(1);
  assert.equal(await world.run(adopt(world)), 'repaired');
  assert.deepEqual(await world.contents(), ADOPTED);
  assert.deepEqual(await abortedOffsets(world), [8n]);
  assert.deepEqual(
    world.log.segments.map(({ baseOffset }) => Number(baseOffset)),
    [0, 1, 2, 4, 6, 10],
  );
  assert.equal(world.log.expiry.endOffset, 6n);
});

test('a log remembers how much room an adoption has asked for', async () => {
  const world = await filled(1);
  const sizeBytes = sizeOf(world.log.segments.filter(({ baseOffset }) => baseOffset < 8n));
  await world.run(adopt(world));
  assert.equal(world.log.repair.adoptionBytes, sizeBytes);
});

test('a log that has not reached the end of the adopted batches takes none of them', async () => {
  const world = await filled(1);
  const own = await world.contents();
  assert.equal(await world.run(adopt(world, 11n)), 'interrupted');
  assert.deepEqual(await world.contents(), own);
});

test('after power failures, a log has all of its own start or all of the adopted one', async () => {
  const results = new Set<string>();
  for (let seed = 1; seed <= 300; seed++) {
    const world = await filled(seed);
    const own = await world.contents();
    const options = {
      config: CONFIG,
      recoveryPoint: world.log.endOffset,
      highWatermark: world.log.endOffset,
    };
    await interrupt(world, () => world.run(adopt(world)), 15 + (seed % 75));
    await interrupt(world, () => world.tryOpen(options), world.random.below(30));
    world.log = await world.open(options);
    const found = await world.contents();
    const isAdopted = found[0] !== own[0];
    assert.deepEqual(found, isAdopted ? ADOPTED : own, `seed ${seed}`);
    assert.deepEqual(await abortedOffsets(world), [8n], `seed ${seed}`);
    results.add(isAdopted ? 'adopted' : 'own');
  }
  assert.equal(results.size, 2);
});
