import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeProcess } from '../../src/io/node_process.ts';

test('the delay of the event loop is that of the timers since the last call', () => {
  const facts = new NodeProcess();
  for (const lateMs of [100, 2, 10, 0]) facts.timerFired(lateMs);
  assert.deepEqual(facts.eventLoopDelay(), { meanMs: 28, p50Ms: 2, p99Ms: 100, maxMs: 100 });
  assert.deepEqual(facts.eventLoopDelay(), { meanMs: 0, p50Ms: 0, p99Ms: 0, maxMs: 0 });
});
