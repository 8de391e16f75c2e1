import assert from 'node:assert/strict';
import { test } from 'node:test';
import { acceptLoss, listLosses } from '../../src/client/admin/losses.ts';
import { openGapsIn } from '../../src/log/files/holes.ts';
import { asOffset } from '../../src/model/ids.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { TIERED, TierWorld } from './tier_world.ts';

const FOLDER = '/data/kept-0';

/** A stopped node whose topic has 40 local records. The tier has the first 28 too. */
async function stopped(configs: Record<string, string> = {}): Promise<TierWorld> {
  const world = await TierWorld.tiered(1);
  await world.create('kept', { 'remote.storage.enable': 'true', ...configs });
  await world.write('kept', 0, 40);
  await world.until(() => world.replica(1, 'kept').log!.tiering.remote?.files.length === 2);
  await world.time.run(world.machine(1).stop());
  return world;
}

test('a local segment that the only replica has lost is repaired from the tier', async () => {
  const world = await stopped();
  world.files(1).remove(`${FOLDER}/${'14'.padStart(20, '0')}.log`);
  await world.start();
  assert.deepEqual([await world.read('kept'), ok(await world.use(listLosses))], [numbered(0, 40), []]);
});

test('the accepted loss of the only folder keeps the records that the tier has', async () => {
  const world = await stopped();
  world.files(1).removeDirectory(FOLDER);
  await world.start();
  await world.time.advance(5_000);
  for (const loss of ok(await world.use(listLosses))) ok(await world.use(client => acceptLoss(client, loss)));
  await world.write('kept', 40, 42);
  await world.cutPower();
  assert.deepEqual(await world.read('kept'), [...numbered(0, 28), ...numbered(40, 42)]);
});

test('a lost folder keeps the records that the tier has, also with unclean elections', async () => {
  const world = await stopped({ 'unclean.leader.election.enable': 'true' });
  world.files(1).removeDirectory(FOLDER);
  await world.start();
  await world.write('kept', 40, 42);
  assert.deepEqual(await world.read('kept'), [...numbered(0, 28), ...numbered(40, 42)]);
});

test('a gap that was uploaded is no longer open once its local segment is gone', async () => {
  const world = await TierWorld.tiered(1);
  await world.create('kept');
  await world.write('kept', 0, 40);
  await world.time.run(world.machine(1).stop());
  world.files(1).remove(`${FOLDER}/${'14'.padStart(20, '0')}.log`);
  await world.start();
  for (const [key, value] of Object.entries(TIERED))
    await world.set({ type: 'topic', name: 'kept' }, key, value);
  await world.offload('kept');
  const bounds = { maxBytes: 1, upTo: asOffset(40n), minOneBatch: true };
  const read = async (needsRecords: boolean) => {
    const reading = world.replica(1, 'kept').log!.read(asOffset(14n), { ...bounds, needsRecords });
    const { chunks, nextOffset } = ok(await world.time.run(Promise.resolve(reading)));
    return [chunks.flatMap(openGapsIn), nextOffset];
  };
  assert.deepEqual(await read(false), [[], 28n]);
  assert.deepEqual(await read(true), [[], 29n]);
});
