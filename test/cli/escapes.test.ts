import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import { painterFor } from '../../src/cli/output/painter.ts';
import { Progress } from '../../src/cli/output/progress.ts';
import { printable } from '../../src/model/printable.ts';
import { shellWord } from '../../src/monitor/alerts/rules/shell_word.ts';
import { type CommandOptions, run } from '../support/command_line.ts';
import { RealBroker } from '../support/real_broker.ts';

/** A cleared screen, a title, a colour, the one-byte form of an escape sequence, and reversed text. */
const ODD = 'app\u001b[2J\u001b]0;title\u0007\u001b[31m\u009b2J\u202e';
const SHOWN = String.raw`app\u001b[2J\u001b]0;title\u0007\u001b[31m\u009b2J\u202e`;
/** Without a control character, the library for YAML would not quote it. */
const REVERSED = 'app\u202e';
const PLAIN_TEXT = /^[ -~\n]+$/;

let broker: RealBroker;
const odradek = (args: readonly string[], options?: CommandOptions) =>
  run([...args, '-B', broker.address], options);

before(async () => {
  broker = await RealBroker.start();
  await odradek(['produce', 'orders', '--value', ODD]);
  for (const group of [ODD, REVERSED]) {
    const { code, stderr } = await odradek([
      'consume',
      'orders',
      '-g',
      group,
      '-n',
      '1',
      '-X',
      'auto.offset.reset=earliest',
    ]);
    assert.equal(code, 0, stderr);
  }
});
after(() => broker.stop());

test('a table shows control characters as codes, and keeps its columns and its own colours', async () => {
  const { stdout } = await odradek(['group', 'list'], { isTTY: true, columns: 200 });
  assert.ok(stdout.startsWith('\u001b[1mGROUP\u001b[22m'), stdout);
  const text = stdout.replaceAll('\u001b[1m', '').replaceAll('\u001b[22m', '');
  assert.match(text, PLAIN_TEXT);
  assert.ok(text.includes(SHOWN));
  const secondColumns = text
    .trimEnd()
    .split('\n')
    .map(line => /^\S+ +/.exec(line)![0].length);
  assert.equal(new Set(secondColumns).size, 1);
});

test('descriptions, questions, errors and usage errors show them as codes', async () => {
  for (const args of [
    ['group', 'describe', ODD],
    ['group', 'delete', ODD],
    ['group', 'describe', `${ODD}-missing`],
    ['group', 'list', '-o', ODD],
  ]) {
    const typed = { isTyped: true, input: 'n\n', columns: 200, environment: { NO_COLOR: '1' } };
    const { stderr, stdout } = await odradek(args, typed);
    assert.match(stdout + stderr, PLAIN_TEXT);
    assert.ok((stdout + stderr).includes(SHOWN), stdout + stderr);
  }
});

test('JSON and YAML have codes that programs read as the name', async () => {
  for (const [format, read] of [
    ['json', JSON.parse],
    ['yaml', (text: string) => parse(text)],
  ] as const) {
    const { stdout } = await odradek(['group', 'list', '-o', format]);
    assert.match(stdout, PLAIN_TEXT);
    assert.deepEqual((read(stdout) as { groupId: string }[]).map(({ groupId }) => groupId).sort(), [
      ODD,
      REVERSED,
    ]);
  }
});

test('consume prints the bytes of a record', async () => {
  assert.equal((await odradek(['consume', 'orders', '-e'])).stdout, `${ODD}\n`);
  assert.equal(JSON.parse((await odradek(['consume', 'orders', '-e', '-o', 'json'])).stdout).value, ODD);
});

test('a line of progress stays one line', () => {
  let printed = '';
  const stream = { isTTY: true, columns: 200, write: (text: string | Uint8Array) => (printed += text) };
  new Progress(stream, painterFor(stream, {})).show(`${ODD}\n`);
  assert.equal(printed, `\r\u001b[K\u001b[2m${SHOWN}\\u000a\u001b[22m`);
});

test('emoji and scripts keep their joiners, but a Latin name hides none', () => {
  for (const text of ['👨‍👩‍👧', 'می\u200cخواهم', '注文']) assert.equal(printable(text), text);
  assert.equal(printable('or\u200dders'), String.raw`or\u200dders`);
});

test('a suggested command has no control characters, and names the same group', {
  skip: process.platform !== 'linux' && 'needs bash 4.2',
}, () => {
  const name = `${ODD}'; echo \\u0041 $(echo b)`;
  assert.match(shellWord(name), PLAIN_TEXT);
  const env = { ...process.env, LC_ALL: 'C.UTF-8' };
  assert.equal(execFileSync('bash', ['-c', `printf %s ${shellWord(name)}`], { encoding: 'utf8', env }), name);
});
