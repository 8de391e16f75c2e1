import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

async function simulate(jobs: number): Promise<string> {
  const line = `--import tsx scripts/sim.ts --seeds 1..3 --nodes 1 --with schemas --faults kill --chaos 2 --jobs ${jobs}`;
  const { stdout } = await promisify(execFile)(process.execPath, line.split(' '));
  return stdout.replaceAll(/\d+ x real time/g, '');
}

test('seeds have the same traces and the same report in two processes as in one', async () => {
  const [one, two] = await Promise.all([simulate(1), simulate(2)]);
  assert.match(one, /^seed 1: .*\nseed 2: .*\nseed 3: .*trace \w+\n3 runs/);
  assert.equal(two, one);
});
