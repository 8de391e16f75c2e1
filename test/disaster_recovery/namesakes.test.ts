import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, Ruins } from './ruins.ts';

async function stoppedShop(ruins: Ruins) {
  await ruins.start(1, 2, 3);
  await ruins.create('orders', [1, 2, 3]);
  ruins.kill(1, 2, 3);
}

async function survey({ operator, world }: Ruins, id: number) {
  const outcome = ok(await operator.run(world.node(id), { task: 'survey' }));
  assert.ok(outcome?.kind === 'surveyed');
  return outcome.survivors[0]!;
}

test('a recovery refuses survivors of two clusters that were created with the same id', async () => {
  const ruins = new Ruins(3, ['initial.cluster.id=shop']);
  await stoppedShop(ruins);
  const earlier = await survey(ruins, 2);
  for (const id of [1, 2, 3]) ruins.world.node(id).wipe();
  await stoppedShop(ruins);
  const own = await survey(ruins, 1);
  assert.match(
    await ruins.attempt(1, { saved: [own, earlier] }),
    /Nodes 1 and 2 belong to different clusters with the id shop/,
  );
  assert.equal(await ruins.attempt(1, { saved: [own, await survey(ruins, 2)] }), 'intact');
});
