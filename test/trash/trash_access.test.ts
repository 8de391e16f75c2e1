import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAcls } from '../../src/client/admin/acls.ts';
import { createTopics, deleteTopics } from '../../src/client/admin/topics.ts';
import { listTrash, purgeItem, undeleteTopic } from '../../src/client/admin/trash.ts';
import { setPassword } from '../../src/client/admin/users.ts';
import { TRASH_CALLS } from '../../src/peers/calls/trash_calls.ts';
import { aclOf } from '../support/acls.ts';
import { ClusterWorld } from '../support/cluster_world.ts';
import { sendCall } from '../support/private_calls.ts';
import { ADMIN, openClient, securitySettings } from '../support/secured_world.ts';
import { ok } from './trash_world.ts';

test('an undelete needs READ and DELETE on the old name and CREATE on the new one, and is audited', async () => {
  const world = new ClusterWorld({ combined: 3 });
  for (const machine of world.all)
    machine.settings = securitySettings(machine, 'with rights', { hasSecureQuorum: true });
  await world.start();
  const run = <T>(work: Promise<T>) => world.time.run(work, { limitMs: 60_000 });
  const admin = openClient(world, 'admin', ADMIN);
  const allow = async (operation: string, topic: string) => {
    ok(
      await run(createAcls(admin, [aclOf(`ALLOW User:alice ${operation} on Topic:LITERAL:${topic} from *`)])),
    );
  };
  ok(await run(setPassword(admin, 'alice', ADMIN.password)));
  ok(
    await run(
      createTopics(admin, [{ name: 'orders', partitionCount: 1, replicationFactor: 3, configs: {} }]),
    ),
  );
  ok(await run(deleteTopics(admin, ['orders'])));
  const item = ok(await run(listTrash(admin))).items[0]!;

  const alice = openClient(world, 'alice', { ...ADMIN, username: 'alice' });
  assert.deepEqual(ok(await run(listTrash(alice))).items, []);
  assert.match(String(await run(purgeItem(alice, item))), /needs the right DELETE/);
  for (const operation of ['measure', 'prepare', 'begin', 'commit', 'remove', 'cut'] as const) {
    const answer = await run(sendCall(alice, TRASH_CALLS, { operation, entryId: item.id }));
    assert.match(String(answer), /CLUSTER_ACTION/);
  }
  await allow('DESCRIBE', 'orders');
  const undelete = () => run(undeleteTopic(alice, { topic: 'orders', as: 'mine' }));
  for (const [operation, topic] of [
    ['READ', 'orders'],
    ['DELETE', 'orders'],
    ['CREATE', 'mine'],
  ] as const) {
    assert.match(String(await undelete()), new RegExp(`needs the right ${operation}`));
    await allow(operation, topic);
  }
  ok(await undelete());
  ok(await run(deleteTopics(admin, ['mine'], { purge: true })));

  const lines = world.all
    .flatMap(({ logger }) => logger.lines)
    .filter(({ message }) => message === 'Topics changed');
  assert.deepEqual(
    lines
      .map(({ fields }) => `${fields['operation']} ${fields['resource']} by ${fields['principal']}`)
      .sort(),
    [
      'DELETE Topic:orders by User:admin',
      'PURGE Topic:mine by User:admin',
      'RESTORE Topic:orders as Topic:mine by User:alice',
    ],
  );
});
