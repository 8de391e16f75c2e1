import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { buildSync } from 'esbuild';
import { codeVersion } from '../../scripts/long/code_version.ts';
import { until } from '../support/until.ts';

const work = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-long-'));
after(() => fs.rmSync(work, { recursive: true, force: true }));

/** The real runner, with the suite that the variable SUITE describes. */
const RUNNER = path.join(work, 'runner.cjs');
buildSync({
  stdin: {
    contents: `import { runLongSuite } from './long_suite.ts'; runLongSuite(JSON.parse(process.env.SUITE));`,
    resolveDir: 'scripts/long',
  },
  bundle: true,
  platform: 'node',
  outfile: RUNNER,
});

/** A repository with one file, and a suite of shell commands. The folder `out` is ignored. */
class Checkout {
  readonly root = fs.mkdtempSync(path.join(work, 'checkout-'));
  readonly #scripts: Readonly<Record<string, string>>;

  constructor(scripts: Readonly<Record<string, string>> = {}) {
    this.#scripts = scripts;
    fs.mkdirSync(path.join(this.root, 'out'));
    this.write('.gitignore', 'out/\n');
    this.write('code', 'one');
    this.git('init', '-q');
    this.commit();
  }

  git(...args: string[]): void {
    const settings = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgsign=false'];
    execFileSync('git', [...settings.flatMap(each => ['-c', each]), ...args], { cwd: this.root });
  }

  commit(): void {
    this.git('add', '-A');
    this.git('commit', '-q', '--allow-empty', '-m', 'a change');
  }

  write(name: string, text: string): void {
    fs.writeFileSync(path.join(this.root, name), text);
  }

  read(name: string): string {
    const file = path.join(this.root, name);
    return fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '';
  }

  /** `result` has the exit code, the steps that began, and the last line of the output. */
  start(...args: string[]) {
    this.write('out/began', '');
    const stepOf = (name: string, script: string) => ({
      name,
      command: script === 'missing' ? ['./missing'] : ['sh', '-c', `echo ${name} >> out/began; ${script}`],
    });
    const { build = 'true', ...others } = this.#scripts;
    const suite = {
      root: this.root,
      folder: path.join(this.root, 'out'),
      build: stepOf('build', build),
      steps: Object.entries(others).map(([name, script]) => stepOf(name, script)),
    };
    const child = spawn(process.execPath, [RUNNER, ...args], {
      env: { ...process.env, SUITE: JSON.stringify(suite) },
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', data => {
        output += data;
      });
    const ended = once(child, 'close').then(([code]) => ({
      output,
      result: [code, this.read('out/began').trim().replaceAll('\n', ' '), output.trim().split('\n').at(-1)],
    }));
    return { child, ended };
  }

  async run(...args: string[]): Promise<unknown[]> {
    return (await this.start(...args).ended).result;
  }
}

test('it goes on after a failure, and keeps a log of each step', async () => {
  const checkout = new Checkout({ a: 'echo $((6 * 7)) >&2; exit 3', b: 'missing', c: 'echo $((7 * 8))' });
  assert.deepEqual(await checkout.run(), [1, 'build a c', '1 passed, 2 failed']);
  const logOf = (step: string) => checkout.read(`out/${codeVersion(checkout.root)}/${step}.log`);
  assert.match(logOf('a'), /\n42\n.*ended with 3\n$/);
  assert.match(logOf('b'), /can't be started/);
  assert.match(logOf('c'), /\n56\n$/);
});

test('a result stays until its step is named, or all start again', async () => {
  const checkout = new Checkout({ a: 'test -e out/repaired', b: 'true' });
  await checkout.run();
  checkout.write('out/repaired', '');
  assert.deepEqual(await checkout.run(), [1, '', '1 passed, 1 failed']);
  assert.deepEqual(await checkout.run('a'), [0, 'build a', '1 passed, 0 failed']);
  assert.deepEqual(await checkout.run(), [0, '', '2 passed, 0 failed']);
  assert.deepEqual(await checkout.run('--restart'), [0, 'build a b', '2 passed, 0 failed']);
});

test('--list and an unknown step run nothing', async () => {
  const checkout = new Checkout({ a: 'true', b: 'true' });
  await checkout.run('a');
  const listed = await checkout.start('--list').ended;
  assert.match(listed.output, /^a +passed in .* sh -c .*\nb +not run +sh -c /);
  assert.deepEqual(listed.result.slice(0, 2), [0, '']);
  const unknown = await checkout.start('a', 'c').ended;
  assert.match(unknown.output, /'c' is invalid.* a, b/);
  assert.deepEqual(unknown.result.slice(0, 2), [2, '']);
});

test('each commit and each uncommitted change is other code, but an ignored file is not', () => {
  const checkout = new Checkout();
  const versions = [codeVersion(checkout.root)];
  checkout.write('out/ignored', '');
  assert.equal(codeVersion(checkout.root), versions[0]);
  for (const change of [
    () => checkout.write('code', 'two'),
    () => checkout.write('code', 'three\0'),
    () => checkout.write('code', 'other\0'),
    () => checkout.write('new', 'one'),
    () => checkout.write('new', 'two'),
    () => checkout.git('add', 'new'),
    () => fs.rmSync(path.join(checkout.root, 'code')),
    () => fs.symlinkSync('nowhere', path.join(checkout.root, 'link')),
    () => checkout.commit(),
    () => checkout.commit(),
  ]) {
    change();
    assert.ok(!versions.includes(codeVersion(checkout.root)), String(change));
    versions.push(codeVersion(checkout.root));
  }
});

test('the results of other code are not counted', async () => {
  const checkout = new Checkout({ a: 'grep -q one code' });
  await checkout.run();
  checkout.write('code', 'two');
  assert.deepEqual(await checkout.run(), [1, 'build a', '0 passed, 1 failed']);
  checkout.write('code', 'one');
  assert.deepEqual(await checkout.run(), [0, '', '1 passed, 0 failed']);
});

test('a change of the code during a step ends the run, and that step has no result', async () => {
  const checkout = new Checkout({ a: 'true', b: 'test -e out/repaired || echo two > code', c: 'true' });
  assert.deepEqual(await checkout.run(), [1, 'build a b', '1 passed, 1 failed, 2 not run']);
  checkout.write('code', 'one');
  checkout.write('out/repaired', '');
  assert.deepEqual(await checkout.run(), [0, 'build b c', '3 passed, 0 failed']);
});

test('no step runs if the build fails', async () => {
  const checkout = new Checkout({ build: 'false', a: 'true' });
  assert.deepEqual(await checkout.run(), [1, 'build', '0 passed, 1 failed, 1 not run']);
});

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  test(`${signal} lets the processes of a step clean up, and the next run resumes with that step`, async () => {
    // As with npm, the process that has to clean up is not the step's first, and outlives it.
    const checkout = new Checkout({
      a: 'true',
      b: 'test -e out/state || { sh out/program.sh; true; }',
      c: 'true',
    });
    checkout.write(
      'out/program.sh',
      `trap 'kill -9 $PPID; sleep 0.2; echo clean > out/state; exit 0' INT; echo running > out/state; while :; do sleep 0.1; done`,
    );
    const { child, ended } = checkout.start();
    await until(() => checkout.read('out/state') === 'running\n', { what: 'the second step' });
    child.kill(signal);
    assert.deepEqual((await ended).result, [130, 'build a b', '1 passed, 0 failed, 2 not run']);
    assert.equal(checkout.read('out/state'), 'clean\n');
    assert.deepEqual(await checkout.run(), [0, 'build b c', '3 passed, 0 failed']);
  });
}
