import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeBackup } from '../../src/client/admin/backup.ts';
import { callMirrors } from '../../src/client/admin/mirrors.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import { setPassword } from '../../src/client/admin/users.ts';
import { isForWholeRequests } from '../../src/handlers/authorization/access.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed, orThrow } from '../../src/model/failure.ts';
import { FEATURES } from '../../src/node/features/all_features.ts';
import { TRASH_CALLS } from '../../src/peers/calls/trash_calls.ts';
import { ClusterWorld } from '../support/cluster_world.ts';
import { sendCall } from '../support/private_calls.ts';
import { ADMIN, openClient, securitySettings } from '../support/secured_world.ts';

async function securedNode() {
  const world = new ClusterWorld({ combined: 1 });
  const machine = world.machine(1);
  machine.settings = securitySettings(machine, 'with rights', { hasSecureQuorum: true });
  await world.start();
  const run = <T>(work: Promise<T>) => world.time.run(work, { limitMs: 60_000 });
  const admin = openClient(world, 'admin', ADMIN);
  orThrow(await run(setPassword(admin, 'alice', ADMIN.password)));
  const alice = openClient(world, 'alice', { ...ADMIN, username: 'alice' });
  return { admin, alice, machine, run, counted: () => machine.broker!.parts!.requests.kinds };
}

test('each call needs the rights of its row, and audit log and metrics name it instead of its carrier', async () => {
  const { alice, counted, machine, run } = await securedNode();
  const refused = new Set<string>();
  for (const { family, rows } of FEATURES.calls) {
    for (const { name, operation } of rows.filter(({ rights }) => rights.some(isForWholeRequests))) {
      const call = { operation, mirror: '' };
      const answer = await run(sendCall(alice, family, call));
      assert.equal(failed(answer) && answer.code, Errors.CLUSTER_AUTHORIZATION_FAILED, name);
      assert.deepEqual([...counted().get(name)!.errors.keys()], [Errors.CLUSTER_AUTHORIZATION_FAILED], name);
      refused.add(name);
    }
  }
  assert.ok(refused.has('BackupCutOffsets') && refused.has('MirrorStatus'));
  const denials = machine.logger.lines.filter(({ message }) => message === 'Request denied');
  assert.deepEqual(new Set(denials.map(({ fields }) => fields['request'])), refused);
  for (const carrier of ['DeleteTopics', 'CreateTopics', 'CreatePartitions'])
    assert.ok(!counted().has(carrier), carrier);
});

test('only the calls that check the rights on topics themselves are open to every user', () => {
  const open = FEATURES.calls
    .flatMap(({ rows }) => rows)
    .filter(({ rights }) => !rights.some(isForWholeRequests));
  assert.deepEqual(
    open.map(({ name }) => name),
    ['TrashList', 'TrashRestore', 'TrashPurge', 'TrashLosses'],
  );
});

test('unknown operations are refused, and share one name in the metrics', async () => {
  const { admin, counted, run } = await securedNode();
  for (const operation of ['shred', 'constructor', '']) {
    const answer = await run(sendCall(admin, TRASH_CALLS, { operation } as never));
    assert.match(String(answer), /^INVALID_REQUEST: This broker does not answer the call/);
  }
  assert.deepEqual(
    [...counted().keys()].filter(name => name.startsWith('Trash')),
    ['TrashUnknown'],
  );
  assert.deepEqual(counted().get('TrashUnknown')!.errors, new Map([[Errors.INVALID_REQUEST, 3]]));
});

test('a value that is too long for the protocol fails its call or request, and no other', async () => {
  const { admin, run } = await securedNode();
  const long = 'ä'.repeat(20_000);
  const answers = [
    await run(callMirrors(admin, { operation: 'create', mirror: 'm', topicPattern: long })),
    await run(
      createTopics(admin, [
        { name: 'orders', partitionCount: 1, replicationFactor: 1, configs: { a: long } },
      ]),
    ),
  ];
  for (const answer of answers) assert.match(String(answer), /INVALID_REQUEST: .*40000 bytes is too long/);
  assert.equal(await run(describeBackup(admin)), undefined);
});
