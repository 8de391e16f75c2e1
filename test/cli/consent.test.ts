import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type CommandResult, run } from '../support/command_line.ts';
import { RealBroker } from '../support/real_broker.ts';

let broker: RealBroker;

before(async () => {
  broker = await RealBroker.start();
});
after(() => broker.stop());

const inScript = (words: string): Promise<CommandResult> => run([...words.split(' '), '-B', broker.address]);

/** Runs a command on a terminal, where somebody answers its question. */
const onTerminal = (words: string, answer: string): Promise<CommandResult> =>
  run([...words.split(' '), '-B', broker.address], {
    input: answer,
    isTyped: true,
    environment: { NO_COLOR: '1' },
  });

async function topics(): Promise<string> {
  const { stdout } = await inScript('topic list -o json');
  return (JSON.parse(stdout) as { name: string }[]).map(({ name }) => name).join(' ');
}

test('topic delete asks on a terminal, and acts in scripts', async () => {
  await inScript('topic create a b c d -p 1');
  const refused = await onTerminal('topic delete a b', 'n\n');
  assert.equal(refused.code, 1);
  assert.match(refused.stdout, /^a +would be deleted\nb +would be deleted$/m);
  assert.match(refused.stderr, /Delete with all records\? \[y\/N\] Nothing was changed/);
  assert.equal((await onTerminal('topic delete a', '')).code, 1);
  const missing = await onTerminal('topic delete a nosuch', 'y\n');
  assert.equal(missing.code, 1);
  assert.doesNotMatch(missing.stderr, /\[y\/N\]/);
  assert.equal((await inScript('topic delete a --dry-run')).code, 0);
  assert.equal(await topics(), 'a b c d');

  const agreed = await onTerminal('topic delete a -o json', 'yes\n');
  assert.deepEqual(JSON.parse(agreed.stdout), [
    { topic: 'a', result: 'deleted', error: null, message: null },
  ]);
  assert.match(agreed.stderr, /would be deleted/);
  const told = await onTerminal('topic delete b --execute', '');
  assert.doesNotMatch(told.stderr, /\[y\/N\]/);
  assert.match((await inScript('topic delete c')).stdout, /c +deleted/);
  assert.equal(await topics(), 'd');
  assert.equal((await onTerminal('topic delete nosuch --if-exists', '')).code, 0);
});

test('topic trim, group seek and group delete ask on a terminal, and only show the change in scripts', async () => {
  await inScript('produce trimmed --value 1 --value 2 --value 3');
  await inScript('consume trimmed -g readers -n 3');
  for (const words of [
    'topic trim trimmed --before 2',
    'group seek readers --to start',
    'group delete readers',
  ]) {
    assert.match(Object.values(await inScript(words)).join(), /--execute does it/);
    const refused = await onTerminal(words, 'no\n');
    assert.deepEqual([refused.code, /\[y\/N\]/.test(refused.stderr)], [1, true], words);
    assert.doesNotMatch(refused.stdout, /--execute does it/);
  }
  const records = async () => (await inScript('consume trimmed -e')).stdout;
  assert.equal(await records(), '1\n2\n3\n');
  assert.equal((await onTerminal('topic trim trimmed --before 2', 'y\n')).code, 0);
  assert.equal(await records(), '3\n');
  assert.match((await onTerminal('topic trim trimmed --before 2', '')).stdout, / 0$/m);
  assert.equal((await onTerminal('group delete readers', 'y\n')).code, 0);
  assert.doesNotMatch((await inScript('group list')).stdout, /readers/);
});

test('every command that deletes or moves something can show it, and do it without a question', async () => {
  const commands = [
    'topic delete nosuch',
    'topic trim nosuch --before end',
    'group delete nosuch',
    'group seek nosuch --to end',
    'group skip nosuch -t nosuch:0 --offset 0',
    'transaction abort nosuch',
    'acl remove --principal nosuch',
    'user remove nosuch',
    'token remove nosuch',
    'broker unregister 1',
    'broker drain 1',
    'broker move-logs 1 --to / --from /',
    'cluster remove-controller 1',
    'cluster elect --unclean -t nosuch',
    'cluster reassign -t nosuch --brokers 1',
  ];
  for (const words of commands) {
    const both = await inScript(`${words} --execute --dry-run`);
    assert.deepEqual([both.code, both.stderr], [2, 'odradek: Use either --execute or --dry-run\n'], words);
    const shown = await inScript(`${words} --dry-run`);
    assert.ok(shown.code <= 1, `${words}: ${shown.stderr}`);
  }
  assert.match((await inScript('user remove nosuch --dry-run')).stdout, /failed +There is no user "nosuch"/);
});
