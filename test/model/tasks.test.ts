import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backoffMs } from '../../src/model/tasks/backoff.ts';
import { RepeatedTask } from '../../src/model/tasks/repeated_task.ts';
import { wait } from '../../src/model/wait.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

test('a backoff doubles up to its limit, however many failures there are', () => {
  assert.deepEqual(
    [1, 2, 3, 4, 5, 1e9].map(failures => backoffMs(failures, 100, 1_000)),
    [100, 200, 400, 800, 1_000, 1_000],
  );
  assert.equal(backoffMs(1e9, 0, 1_000), 0);
});

test('a repeated task learns how long a run took, can be moved, and never overlaps or outlives its stop', async () => {
  const time = new SimulatedTime();
  const clock = new SimulatedClock(time);
  const startedMs = clock.monotonicMs();
  const runs: number[] = [];
  const task = new RepeatedTask({
    clock,
    delayMs: 10,
    intervalMs: tookMs => 100 - tookMs,
    task: () => {
      runs.push(Math.round(clock.monotonicMs() - startedMs));
      return wait(clock, 30);
    },
  });
  await time.advance(120);
  task.runIn(1);
  await time.advance(30);
  task.runIn(5);
  await time.advance(10);
  void task.stop();
  await time.advance(500);
  assert.deepEqual(runs, [10, 110, 155]);
});
