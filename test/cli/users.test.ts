import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { SCRAM_MECHANISMS, saltPassword, scramCredential } from '../../src/security/scram_credential.ts';
import { type CommandOptions, type CommandResult, run } from '../support/command_line.ts';
import { RealBroker } from '../support/real_broker.ts';

let broker: RealBroker;

before(async () => {
  broker = await RealBroker.start(['first.admin=admin:secret']);
});
after(() => broker.stop());

const cli = (words: string, options: CommandOptions = {}): Promise<CommandResult> =>
  run([...words.split(' '), '-B', broker.address], options);

async function users(): Promise<string[]> {
  const { stdout } = await cli('user list -o json');
  return JSON.parse(stdout).map((user: { name: string }) => user.name);
}

/** Whether the cluster accepts the password of a user, for all mechanisms. */
function accepts(user: string, password: string): boolean {
  const { image } = broker.broker.parts.metadata;
  return SCRAM_MECHANISMS.every(mechanism => {
    const stored = image.scramCredentials.of(mechanism, user)!;
    const { storedKey } = scramCredential(mechanism, saltPassword(mechanism, password, stored), stored);
    return storedKey.equals(stored.storedKey);
  });
}

test('users are added, get another password, and are removed', async () => {
  assert.deepEqual(await users(), ['admin']);
  assert.match((await cli('user add alice', { input: 'first\n' })).stdout, /alice +added/);
  assert.ok(accepts('alice', 'first') && accepts('admin', 'secret'));
  const again = await cli('user add alice', { input: 'other\n' });
  assert.equal(again.code, 1);
  assert.match(again.stderr, /There is a user "alice" already/);
  const file = path.join(broker.folder, 'password');
  fs.writeFileSync(file, 'second\r\nmore');
  assert.equal((await cli(`user password alice --password-file ${file}`)).code, 0);
  assert.ok(accepts('alice', 'second'));
  assert.match((await cli('user list')).stdout, /alice +SCRAM-SHA-256,SCRAM-SHA-512/);
  assert.equal((await cli('user remove alice')).code, 0);
  assert.deepEqual(await users(), ['admin']);
});

test('kafka-configs sets and deletes the credentials of the named mechanisms', async () => {
  const alter = (words: string) => cli(`kafka-configs --alter --entity-type users --entity-name=u ${words}`);
  const stored = () =>
    SCRAM_MECHANISMS.map(
      each => broker.broker.parts.metadata.image.scramCredentials.of(each, 'u')?.iterations,
    );
  assert.equal((await alter('--add-config SCRAM-SHA-256=[password=abc]')).code, 0);
  assert.deepEqual(stored(), [4096, undefined]);
  await alter('--add-config=SCRAM-SHA-256=[password=a=b],SCRAM-SHA-512=[iterations=8192,password=a=b]');
  assert.ok(accepts('u', 'a=b'));
  await alter('--delete-config SCRAM-SHA-256');
  for (const wrong of ['1=[password=xyz]', '256=[iterations=1,password=xyz]', '256=[password=xyz],a=1']) {
    const { code, stderr } = await alter(`--add-config SCRAM-SHA-${wrong}`);
    assert.equal(code, 2);
    assert.doesNotMatch(stderr, /xyz/);
  }
  assert.deepEqual(stored(), [undefined, 8192]);
  assert.equal((await alter('--delete-config SCRAM-SHA-512')).code, 0);
});

test('a missing user or password is refused', async () => {
  assert.match((await cli('user add bob', { input: '\n' })).stderr, /The password is empty/);
  assert.match((await cli('user add bob --password-file /nonexistent')).stderr, /Cannot read the password/);
  assert.match((await cli('user password bob', { input: 'x\n' })).stderr, /There is no user "bob"/);
  const removed = await cli('user remove bob');
  assert.equal(removed.code, 1);
  assert.match(removed.stdout, /bob +failed +.*there is no such user/);
  assert.deepEqual(await users(), ['admin']);
});
