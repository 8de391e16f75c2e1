import assert from 'node:assert/strict';
import { test } from 'node:test';
import { plotOf } from '../../scripts/bench/latency/plot.ts';
import { type Results, tableOf } from '../../scripts/bench/latency/results.ts';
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

const RESULTS: Results = {
  machine: 'any',
  rows: {
    'java-500': {
      A: { title: 'low', p50Ms: 3.14, p99Ms: 10 },
      B: { title: 'low', p50Ms: 3.11, p99Ms: 99.9 },
    },
    'java-16000': { B: { title: 'high', p99Ms: 10 } },
    saturation: {
      A: { title: 'full', cores: 1, value: 50, unit: 'MB/s' },
      B: { title: 'full', cores: 2, value: 1234, unit: 'MB/s' },
    },
  },
};

test('the table marks the winner, but no tie and no lone figure', () => {
  assert.deepEqual(tableOf(RESULTS, ['A', 'B']).split('\n').slice(2), [
    '| low | 3.1 / 3.1 | **10** / 100 |  |  |',
    '| high |  | – / 10 |  |  |',
    '| full |  |  | 1 / 2 | 50 / **1,230** MB/s |',
  ]);
});

test('the plot has the measured points of each engine', () => {
  assert.deepEqual(plotOf(RESULTS, ['A', 'B'])?.match(/(?<=points=")[^"]*/g), ['60,300', '60,60 600,300']);
  assert.equal(plotOf(RESULTS, ['C']), undefined);
});
