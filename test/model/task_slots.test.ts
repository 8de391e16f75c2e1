import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TaskSlots } from '../../src/model/tasks/task_slots.ts';

/** Tasks that run until they are ended. */
class Tasks {
  readonly started: number[] = [];
  readonly #ends = new Map<number, () => void>();

  start(slots: TaskSlots, task: number): Promise<void> {
    return slots.run(() => {
      this.started.push(task);
      return new Promise(resolve => this.#ends.set(task, resolve));
    });
  }

  async end(task: number): Promise<void> {
    this.#ends.get(task)!();
    await settled();
  }
}

/** Resolves when all promises are settled that do not wait for anything else. */
const settled = () => new Promise<void>(resolve => setImmediate(resolve));

test('tasks start in call order, as many at a time as allowed', async () => {
  const tasks = new Tasks();
  const slots = new TaskSlots(() => 2);
  for (const task of [0, 1, 2, 3]) void tasks.start(slots, task);
  assert.deepEqual(tasks.started, [0, 1]);
  await tasks.end(1);
  assert.deepEqual(tasks.started, [0, 1, 2]);
  void tasks.start(slots, 4);
  await tasks.end(0);
  await tasks.end(2);
  assert.deepEqual(tasks.started, [0, 1, 2, 3, 4]);
});

test('a call that comes when a task ends does not overtake the tasks that wait', async () => {
  const slots = new TaskSlots(() => 1);
  const started: string[] = [];
  const run = (name: string, result = Promise.resolve()) =>
    slots.run(() => {
      started.push(name);
      return result;
    });
  const result = settled();
  const waiting = [run('first', result), run('second'), run('third')];
  await result.then(() => run('late'));
  await Promise.all(waiting);
  assert.deepEqual(started, ['first', 'second', 'third', 'late']);
});

test('the limit may change while tasks wait', async () => {
  const tasks = new Tasks();
  let limit = 1;
  const slots = new TaskSlots(() => limit);
  for (const task of [0, 1, 2, 3]) void tasks.start(slots, task);
  limit = 3;
  await tasks.end(0);
  assert.deepEqual(tasks.started, [0, 1, 2, 3]);
  limit = 1;
  void tasks.start(slots, 4);
  await tasks.end(1);
  await tasks.end(2);
  assert.deepEqual(tasks.started, [0, 1, 2, 3]);
  await tasks.end(3);
  assert.deepEqual(tasks.started, [0, 1, 2, 3, 4]);
});

test('a task that fails leaves its slot to the next one', async () => {
  const slots = new TaskSlots(() => 1);
  const failing = slots.run(() => Promise.reject(new Error('failed')));
  const next = slots.run(async () => 'done');
  await assert.rejects(failing, /failed/);
  assert.equal(await next, 'done');
});
