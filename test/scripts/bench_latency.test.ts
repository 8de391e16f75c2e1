import assert from 'node:assert/strict';
import { test } from 'node:test';
import { machineTicks } from '../../scripts/bench/clusters/process_cost.ts';
import { plotOf } from '../../scripts/bench/latency/plot.ts';
import { type Figures, type Results, type Row, tableOf } from '../../scripts/bench/latency/results.ts';
import { hasStoppedImproving, warmUp } from '../../scripts/bench/latency/warm_up.ts';

test('a warm-up goes on while any figure improves, also after one bad round', () => {
  const isOver = (...latencies: number[]) => hasStoppedImproving(latencies.map(ms => [1, ms]));
  assert.equal(isOver(10, 10), false);
  assert.equal(isOver(10, 9, 8), false);
  assert.equal(isOver(10, 8, 12), false);
  assert.equal(isOver(10, 8, 12, 7.9), true);
});

test('a warm-up that runs out of time says so', async () => {
  assert.equal((await warmUp(async () => [1], { minSeconds: 0, maxSeconds: 0 })).isWarm, false);
  assert.equal((await warmUp(async () => [1], { minSeconds: 0, maxSeconds: Infinity })).isWarm, true);
});

const row = (title: string, ...runs: Figures[]): Row => ({ title, runs, unit: 'writes/s' });
const idle = (idlePercent: number, cores: number) => ({
  idlePercent,
  cores,
  p50Ms: 5,
  p99Ms: 9,
  mbPerSecond: 2,
  value: 7,
});

const RESULTS: Results = {
  machine: 'any',
  rows: {
    'one-java-500': {
      A: row('low', { p50Ms: 3.14, p99Ms: 10 }),
      B: row('low', { p50Ms: 3.11, p99Ms: 99.9 }),
    },
    'one-java-16000': { B: row('high', { p99Ms: 10 }) },
    saturation: {
      A: { title: 'full', runs: [{ cores: 1, mbPerSecond: 50 }] },
      B: { title: 'full', runs: [{ cores: 2, mbPerSecond: 1234 }] },
    },
    noisy: {
      A: row('noisy', { p50Ms: 1, p99Ms: 10 }, { p50Ms: 3, p99Ms: 45 }, { p50Ms: 2, p99Ms: 11 }),
      B: row('noisy', { p50Ms: 4, p99Ms: 40 }, { p50Ms: 5, p99Ms: 50 }, { p50Ms: 9, p99Ms: 60 }),
    },
    'one-java-2000': { A: row('busy', idle(60, 0.5)), B: row('busy', idle(24, 1.5)) },
    spare: { A: row('spare', idle(60, 0.5)), B: row('spare', idle(25, 1.5)) },
  },
};
const LINES = tableOf(RESULTS, ['A', 'B']).split('\n').slice(2);

test('the table marks the winner, but no tie and no lone figure', () => {
  assert.deepEqual(LINES.slice(0, 3), [
    '| low |  | 3.1 / 3.1 | **10** / 100 |  |  |',
    '| high |  |  | – / 10 |  |  |',
    '| full |  |  |  | 1 / 2 | 50 / **1,230** MB/s |',
  ]);
});

test('a cell has the median and the range, and no winner if the ranges overlap', () => {
  assert.equal(LINES[3], '| noisy |  | **2** (1–3) / 5 (4–9) | 11 (10–45) / 50 (40–60) |  |  |');
});

test('a row has latencies only if both engines leave a quarter of the CPU idle', () => {
  assert.deepEqual(LINES.slice(4), [
    '| busy | 60 / 24 | saturated |  | **0.5** / 1.5 | 2 / 2 MB/s |',
    '| spare | 60 / 25 | 5 / 5 | 9 / 9 | **0.5** / 1.5 | 7 / 7 writes/s |',
  ]);
});

test('a core that waits for a disk is idle, and a core that the host has taken is not', () => {
  assert.deepEqual(machineTicks('cpu  10 1 5 60 20 1 1 2 7 0\ncpu0 1 1'), { all: 100, idle: 80 });
});

test('the plot has the measured points of each engine, except saturated loads', () => {
  assert.deepEqual(plotOf(RESULTS, ['A', 'B'])?.match(/(?<=points=")[^"]*/g), ['60,300', '60,60 600,300']);
  assert.equal(plotOf(RESULTS, ['C']), undefined);
});
