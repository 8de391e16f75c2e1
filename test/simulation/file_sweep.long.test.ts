import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_NAMES, listedName } from '../../src/simulation/file_names.ts';
import { FileSweep, SETTINGS } from '../../src/simulation/files/file_sweep.ts';
import { nameOf } from '../../src/simulation/files/trial.ts';
import { assertPassed, forgeValue, removeSegment } from './planted_faults.ts';

const sweep = new FileSweep({ listedName, seed: 1 });
const ALL_STOPPED = { shape: 'last', timing: 'stop', isVoter: false } as const;

for (const setting of SETTINGS) {
  const { isVoter, shape, timing } = setting;
  test(`${shape}/${timing} passes without damage${isVoter ? ', for a voter' : ''}`, async () => {
    assertPassed(await sweep.runControl(setting));
  });
}

test('three replicas have trials for each name that a single one has, and for none that is not listed', async () => {
  const namesOf = async (shape: string) =>
    new Set((await sweep.list([shape])).map(({ target }) => target.name));
  const single = await namesOf('single');
  for (const shape of ['last', 'preferred', 'follower']) {
    const names = await namesOf(shape);
    assert.deepEqual(
      [...single].filter(name => !names.has(name)),
      [],
      shape,
    );
    assert.deepEqual(
      [...names].filter(name => !ALL_NAMES.includes(name)),
      [],
      shape,
    );
  }
});

test('three replicas fail for records that all have lost', async () => {
  const { violation } = await sweep.runControl(ALL_STOPPED, ({ world }) =>
    world.brokers.forEach(removeSegment),
  );
  assert.match(violation!, /(missing|unavailable): \w+ plain1/);
});

test('three replicas fail for a wrong record at the victim', async () => {
  const { violation } = await sweep.runControl(ALL_STOPPED, ({ victim }) => forgeValue(victim));
  assert.match(violation!, /wrong: reading plain1: .*owe/);
});

test('three replicas fail if one that has not led differs', async () => {
  const { violation } = await sweep.runControl(ALL_STOPPED, ({ others }) => forgeValue(others[1]!));
  assert.match(violation!, /plain1 has batch \d+ .* at the victim, but batch/);
});

test('a sample of all trials passes', async () => {
  for (const trial of await sweep.sample(40, [])) assertPassed(await sweep.run(trial));
});

for (const name of [
  'last/kill/partition/.log/middle/flipped-header',
  'last/kill/partition/folder/older',
  'last/kill/metadata/partition.metadata/flipped',
  'last/stop/metadata/quorum-state/cut',
  'last/stop/partition/folder/removed',
  'last/stop/root/log-start-offset-checkpoint/flipped',
]) {
  test(`${name} passes`, async () => {
    const trials = await sweep.list(name.split('/'));
    assertPassed(await sweep.run(trials.find(trial => nameOf(trial) === name)!));
  });
}

for (const name of ['last/running/partition/.log/first/removed', 'single/running/partition/folder/older']) {
  test(`${name} passes with another seed`, async () => {
    const other = new FileSweep({ listedName, seed: 2 });
    const trials = await other.list(name.split('/'));
    assertPassed(await other.run(trials.find(trial => nameOf(trial) === name)!));
  });
}
