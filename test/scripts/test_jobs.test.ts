import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planJobs } from '../../scripts/test_jobs.ts';

const PURE = "test('a', async () => {\n  await start('process.roles=broker');\n});";
const testFile = (name: string, ...helpers: string[]) => ({
  file: `test/${name}.test.ts`,
  sources: [PURE, ...helpers],
  hasTopLevelAwait: false,
});
const FIRST_RUN = { isolate: false, timesMs: {} };

test('pure files of a folder share a job, unless they are long or isolated', () => {
  const files = ['log/a', 'log/compaction/b', 'log/c.long', 'raft/d'].map(name => testFile(name));
  assert.deepEqual(planJobs(files, FIRST_RUN), [
    { name: 'test/log/c.long.test.ts', files: ['test/log/c.long.test.ts'] },
    { name: 'test/log', files: ['test/log/a.test.ts', 'test/log/compaction/b.test.ts'] },
    { name: 'test/raft/d.test.ts', files: ['test/raft/d.test.ts'] },
  ]);
  assert.equal(planJobs(files, { ...FIRST_RUN, isolate: true }).length, files.length);
});

test('files whose helpers use the system share a job, but not with pure files', () => {
  const impure = [
    "import net from 'node:net';",
    "import { NodeClock } from '../../src/io/node_clock.ts';",
    "import { startCluster } from '../../src/testing/start_cluster.ts';",
    "import { chromium } from 'playwright-core';",
  ].map((helper, at) => testFile(`log/b${at}`, helper));
  assert.deepEqual(
    planJobs([testFile('log/a'), ...impure], FIRST_RUN).map(({ files }) => files),
    [impure.map(({ file }) => file), ['test/log/a.test.ts']],
  );
});

test('a file runs alone if its helper uses state of the process', () => {
  for (const helper of [
    "process.env['TZ'] = 'UTC';",
    "mock.method(fs, 'readSync');",
    'Object.assign(process.env, more);',
    "import 'node:v8';",
  ]) {
    const files = ['log/a', 'log/b'].map(name => testFile(name, helper));
    assert.equal(planJobs(files, FIRST_RUN).length, 2, helper);
  }
});

test('a file with top-level await runs alone', () => {
  assert.equal(
    planJobs([testFile('log/a'), { ...testFile('log/b'), hasTopLevelAwait: true }], FIRST_RUN).length,
    2,
  );
});

test('the job that took longest starts first', () => {
  const files = ['io/a', 'log/b', 'log/c'].map(name => testFile(name));
  const first = (ms: number) => {
    const timesMs = { 'test/io/a.test.ts': ms, 'test/log/b.test.ts': 20, 'test/log/c.test.ts': 20 };
    return planJobs(files, { isolate: false, timesMs })[0]?.name;
  };
  assert.equal(first(30), 'test/log');
  assert.equal(first(50), 'test/io/a.test.ts');
});
