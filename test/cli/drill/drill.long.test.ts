import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import type { StepResult } from '../../../src/cli/drill/drill_run.ts';
import type { SingleLoss } from '../../../src/monitor/single_losses.ts';
import { clusterPort } from '../../support/cluster_port.ts';
import { Workplace } from '../../support/node_process.ts';

const place = await Workplace.make();
const skip = process.platform === 'win32' ? 'Windows has no signals' : false;
const DRILL_MS = 150_000;

function startDrill(...args: string[]) {
  const folder = fs.mkdtempSync(place.path('temporary-'));
  const leftovers = () => fs.readdirSync(folder).filter(name => name.startsWith('odradek-drill-'));
  return { drill: place.run(['drill', ...args], { env: { TMPDIR: folder } }), leftovers };
}

async function outputOf(...args: string[]): Promise<string> {
  const command = place.run(args);
  assert.equal(await command.ended(), 0, command.stdout + command.stderr);
  return command.stdout;
}

test('a drill passes with the default settings, and fails without a trash', { skip }, async () => {
  const good = startDrill('-o', 'json');
  const bad = startDrill('--override', 'trash.retention.ms=0');
  assert.equal(await good.drill.ended(DRILL_MS), 0, good.drill.stdout + good.drill.stderr);
  const { steps } = JSON.parse(good.drill.stdout) as { steps: StepResult[] };
  assert.equal(steps.length, 7);
  for (const { acknowledged, duplicated, health, lost, step } of steps)
    assert.deepEqual([acknowledged > 0, lost, duplicated, health.at(-1)], [true, 0, 0, 'green'], step);
  assert.deepEqual(good.leftovers(), []);

  assert.equal(await bad.drill.ended(DRILL_MS), 1);
  assert.match(bad.drill.stdout, /Failed at "delete and restore a topic": /);
  assert.equal(bad.leftovers().length, 1, 'the logs are kept');
});

test('a closed terminal ends a drill and removes its cluster', { skip }, async () => {
  const { drill, leftovers } = startDrill();
  await drill.prints(/no fault/);
  assert.equal(leftovers().length, 1);
  drill.signal('SIGHUP');
  assert.notEqual(await drill.ended(), 0);
  assert.deepEqual(leftovers(), []);
});

test('a drill on a running cluster names the machine with a single copy, and leaves no topic', {
  skip,
}, async () => {
  const port = String(await clusterPort(3));
  const cluster = place.run(['dev', '--port', port, '--data', place.path('cluster')]);
  await cluster.prints(/Ctrl-C stops all/);
  const address = ['-B', `127.0.0.1:${port}`];
  await outputOf('topic', 'create', 'single', '--partitions', '1', '--replication-factor', '1', ...address);
  const { singleLosses, steps } = JSON.parse(await outputOf('drill', '-o', 'json', ...address)) as {
    steps: StepResult[];
    singleLosses: SingleLoss[];
  };
  assert.equal(steps.length, 3);
  assert.deepEqual(
    singleLosses.flatMap(({ reasons }) => reasons),
    ['1 partition would lose the last in-sync replica: single-0'],
  );
  for (const command of ['list', 'trash'])
    assert.doesNotMatch(await outputOf('topic', command, ...address), /odradek-drill/);
  cluster.signal('SIGINT');
  assert.equal(await cluster.ended(), 0);
});
