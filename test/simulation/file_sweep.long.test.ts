import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_NAMES, listedName } from '../../src/simulation/file_names.ts';
import { FileSweep, type Plant, SETTINGS } from '../../src/simulation/files/file_sweep.ts';
import { SECOND_SETTINGS } from '../../src/simulation/files/first_faults.ts';
import { nameOf } from '../../src/simulation/files/trial.ts';
import {
  actionNamed,
  assertPassed,
  claimLoss,
  fileTrials,
  forgetEnds,
  forgetPayments,
  forgeValue,
  removeSegment,
  silenceAlerts,
} from './planted_faults.ts';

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
    new Set((await fileTrials(sweep, [shape])).map(({ target }) => target.name));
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

test('each first fault leaves its name for a second one', async () => {
  const trials = await fileTrials(sweep, ['second']);
  const without = SECOND_SETTINGS.filter(
    ({ leftover, shape }) => !trials.some(trial => trial.shape === shape && trial.target.name === leftover),
  );
  assert.deepEqual(without, []);
});

const WHOLE_COPY = 'single/stop/action/no-dotfiles/plain';
const OLDER_FOLDER = 'single/stop/action/older-folder/cold/plain';
const OLDER_FOLDERS = 'all/stop/action/older-folder/cold/plain';
const delayRetention: Plant = ({ victim, world }) =>
  world.setProperties(victim.id, ['log.retention.check.interval.ms=600000']);

const PLANTED: readonly (readonly [trial: string, fault: string, Plant, RegExp])[] = [
  [WHOLE_COPY, 'a reported loss', ({ victim }) => removeSegment(victim), /missing: reading plain1/],
  [WHOLE_COPY, 'a false alarm', ({ victim }) => claimLoss(victim), /False alarm: plain1-0/],
  [WHOLE_COPY, 'late retention', delayRetention, /retention keeps/],
  [OLDER_FOLDER, 'a wrong record', ({ victim }) => forgeValue(victim), /wrong: reading plain1: .*owe/],
  [OLDER_FOLDER, 'a silent loss', silenceAlerts, /Not reported .* plain1 lacks/],
  [OLDER_FOLDER, 'discarded records', ({ victim }) => removeSegment(victim), /plain1 does not serve/],
  [OLDER_FOLDER, 'reused offsets', ({ victim }) => forgetEnds(victim), /plain1 .* uses offsets again/],
  [
    'single/kill/action/live-copy/sorted/plain',
    'reused offsets of transactions',
    ({ victim }) => forgetPayments(victim),
    /payments1 .* uses offsets again/,
  ],
  [OLDER_FOLDERS, 'unnamed offsets', silenceAlerts, /No alert names the lost end of plain1/],
  [OLDER_FOLDERS, 'unserved records', ({ world }) => world.nodes.forEach(removeSegment), /plain1 lack only/],
];

for (const [name, fault, plant, expected] of PLANTED) {
  test(`${name} fails for ${fault}`, async () => {
    assert.match((await sweep.runAction(actionNamed(name), plant)).violation ?? 'passed', expected);
  });
}

test('a sample of all trials passes', async () => {
  for (const trial of await sweep.sample(40, [])) assertPassed(await sweep.run(trial));
});

for (const name of [
  'last/kill/partition/.log/middle/flipped-header',
  'last/kill/partition/folder/older',
  'last/kill/metadata/partition.metadata/flipped',
  'last/stop/metadata/quorum-state/cut',
  'last/stop/partition/folder/removed',
  'single/kill/root/meta.properties/flipped',
  'last/stop/root/log-start-offset-checkpoint/flipped',
  'last/kill/second/.incomplete/removed',
  'preferred/kill/second/repair.ready/.log/active/cut',
  'preferred/kill/action/live-copy/folders1/compacted',
  'last/power-cut/action/no-dotfiles/recreated',
  'single/stop/action/two-passes/instant/compacted',
  'single/stop/action/older-folder/cold/compacted',
  'single/stop/action/freed-space/plain',
  'single/power-cut/action/no-dotfiles/plain',
  'all/kill/action/live-copy/files1/compacted',
  'all/kill/action/live-copy/folders1/recreated',
  'all/stop/action/older-folder/cold/plain',
  'last/stop/action/two-passes/instant/compacted',
  'single/stop/action/two-passes/instant/recreated',
  'follower/kill/action/torn-copy/files1/compacted',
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
