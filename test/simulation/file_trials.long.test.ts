import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_NAMES, listedName } from '../../src/simulation/file_names.ts';
import { NEVER_FOUND } from '../../src/simulation/files/exemptions.ts';
import { drawFlips } from '../../src/simulation/files/file_formats.ts';
import { FileSweep } from '../../src/simulation/files/file_sweep.ts';
import { SECOND_SETTINGS } from '../../src/simulation/files/first_faults.ts';
import { FAULTS } from '../../src/simulation/files/trial.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import {
  actionNamed,
  assertPassed,
  claimLoss,
  fileTrials,
  forgeValue,
  removeSegment,
  silenceAlerts,
} from './planted_faults.ts';

/* file_sweep.long.test.ts has the settings with three replicas. */

const sweep = new FileSweep({ listedName, seed: 1 });
const SINGLE = { shape: 'single', timing: 'stop', isVoter: true } as const;

test('each listed name has trials or an exemption, and each file on the disk is listed', async () => {
  const trials = await fileTrials(sweep, ['single']);
  const found = new Set(trials.map(({ target }) => target.name));
  for (const { leftover } of SECOND_SETTINGS) found.add(leftover!);
  assert.deepEqual([...found, ...Object.keys(NEVER_FOUND)].sort(), [...ALL_NAMES].sort());
  for (const position of ['first', 'middle', 'active']) {
    const faults = (await fileTrials(sweep, ['single', 'kill', 'partition', '.log', position])).map(
      ({ fault }) => fault,
    );
    assert.deepEqual(faults, FAULTS, position);
  }
});

test('a single node passes without damage', async () => {
  assertPassed(await sweep.runControl(SINGLE));
});

test('a seed gives the same trials, and a trial the same run', async () => {
  const [trial, other] = await sweep.sample(2, ['single', '.log']);
  assert.deepEqual(await sweep.sample(2, ['single', '.log']), [trial, other]);
  const { hash } = await sweep.run(trial!);
  assert.equal((await sweep.run(trial!)).hash, hash);
  assert.notEqual((await sweep.run(other!)).hash, hash);
});

test('a single node fails for a wrong record', async () => {
  const { violation } = await sweep.runControl(SINGLE, ({ victim }) => forgeValue(victim));
  assert.match(violation!, /wrong: reading plain1: .*owe/);
});

test('a single node fails for a loss without an alert', async () => {
  const { violation } = await sweep.runControl(SINGLE, cluster => {
    silenceAlerts(cluster);
    removeSegment(cluster.victim);
  });
  assert.match(violation!, /not reported .* plain1/);
});

test('a single node fails for an alert without a loss', async () => {
  const { violation } = await sweep.runControl(SINGLE, ({ victim }) => claimLoss(victim));
  assert.match(violation!, /false alarm: DamagedRecords: plain1-0/);
});

const WHOLE_COPY = actionNamed('single/stop/action/no-dotfiles/plain');
const OLDER_FOLDER = actionNamed('single/stop/action/older-folder/cold/plain');

test('a single node passes with a whole copy, and with older folders', async () => {
  for (const trial of [WHOLE_COPY, OLDER_FOLDER]) assertPassed(await sweep.run(trial));
});

test('a live copy gives the same run each time', async () => {
  const trial = actionNamed('single/kill/action/live-copy/folders1/plain');
  assert.equal((await sweep.run(trial)).hash, (await sweep.run(trial)).hash);
});

test('a flip leaves a text well-formed', () => {
  const texts = [
    ['0\n2\nplain1 0 13\naging1 0 120\n', /^\d\n\d\nplain1 \d \d\d\naging1 \d \d{3}\n$/],
    ['version: 0\ntopic_id: q0aDElhDT1Oq-zsdc5OlLA', /^version: \d\ntopic_id: [\w-]{22}$/],
    ['00000000000000000334\n', /^0{17}\d{3}\n$/],
  ] as const;
  const random = new SeededRandom(1);
  for (const [text, form] of texts) {
    for (let count = 0; count < 50; count++) {
      const bytes = Buffer.from(text);
      const inHeader = text.length > 21 && count % 2 === 1;
      for (const { bit, position } of drawFlips('file', bytes, { inHeader, random }))
        bytes[position]! ^= 1 << bit;
      assert.match(String(bytes), form);
      assert.notEqual(String(bytes), text);
    }
  }
});
