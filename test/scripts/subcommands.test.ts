import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { globSync } from '../../scripts/files.ts';
import { SCRIPTS } from '../../scripts/npm_scripts.ts';
import { choose } from '../../scripts/subcommands.ts';

const { scripts } = JSON.parse(fs.readFileSync('package.json', 'utf8')) as {
  scripts: Record<string, string>;
};

const chosen = (name: string, ...args: string[]) => choose(name, SCRIPTS[name]!, args);

function runOf(name: string, ...args: string[]): string {
  const { run } = chosen(name, ...args);
  return run === undefined ? 'nothing' : [run.program.file, ...run.args].join(' ');
}

test('a subcommand gets the arguments after its name, and the main program all others', () => {
  assert.equal(runOf('chaos', 'upgrade', '--rounds', '2'), 'chaos/rolling_upgrade.ts --rounds 2');
  assert.equal(runOf('chaos', '--faults', 'load'), 'chaos/run.ts --faults load');
  assert.equal(runOf('chaos'), 'chaos/run.ts');
  assert.equal(runOf('vectors', 'golden'), 'scripts/vectors.ts golden');
  assert.equal(runOf('vectors', 'keep', 'golden'), 'scripts/keep_vectors.ts golden');
});

test('an unknown or missing subcommand runs nothing, and the error lists those that exist', () => {
  for (const word of ['upgarde', 'constructor']) {
    assert.match(chosen('chaos', word).misuse!, new RegExp(`no subcommand "${word}".*\n {2}upgrade `, 's'));
    assert.equal(runOf('chaos', word), 'nothing');
  }
  assert.match(chosen('docs').misuse!, /needs a subcommand.*\n {2}cli /s);
});

test('--help lists the subcommands, and never starts a program that would not understand it', () => {
  assert.match(chosen('docs', '--help').help!, /\n {2}cli .*\n {2}rights /s);
  assert.match(chosen('chaos', '--help').help!, /\n {2}upgrade /);
  assert.equal(runOf('chaos', '--help'), 'chaos/run.ts --help');
  assert.match(chosen('chaos', 'upgrade', '--help').help!, /^npm run chaos -- upgrade \[--from/);
  assert.equal(runOf('chaos', 'upgrade', '--help'), 'nothing');
  assert.equal(runOf('build', '-h'), 'nothing');
});

test('each declared script is in package.json, and its files exist', () => {
  for (const [name, { main, subcommands }] of Object.entries(SCRIPTS)) {
    assert.equal(scripts[name], `node --import tsx scripts/run.ts ${name}`);
    for (const { file } of [...(main ? [main] : []), ...Object.values(subcommands)])
      assert.ok(fs.existsSync(file), file);
  }
});

test('the scripts and subcommands that documents and CI name exist', () => {
  const files = [
    ...['README.md', 'ARCHITECTURE.md', 'CONTRIBUTING.md', 'chaos/README.md', 'conformance/README.md'],
    ...['.ci/run', '.github/workflows/test.yml', ...globSync('docs', '.md')],
  ];
  const named = files.flatMap(file => [
    ...fs.readFileSync(file, 'utf8').matchAll(/npm run ([a-z][\w:-]*\w)(?: -- ([a-z][a-z-]*))?/g),
  ]);
  assert.ok(named.length > 50, `only ${named.length} were found`);
  const wrong = named.filter(
    ([, name, word]) =>
      !(name! in scripts) || (word !== undefined && name! in SCRIPTS && chosen(name!, word).misuse),
  );
  assert.deepEqual(
    wrong.map(([line]) => line),
    [],
  );
});
