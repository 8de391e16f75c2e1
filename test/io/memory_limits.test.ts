import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memoryLimits } from '../../src/io/memory_limits.ts';
import { memoryBudgets } from '../../src/model/memory_budgets.ts';

const MIB = 1024 * 1024;
const MACHINE = { options: '', heapBytes: 4096 * MIB, machineBytes: 16_384 * MIB, containerBytes: 0 };

test("without a container's limit, the machine's memory counts", () => {
  for (const containerBytes of [undefined, 0, 2 ** 64])
    assert.equal(memoryLimits(1, { ...MACHINE, containerBytes }).totalBytes, MACHINE.machineBytes);
});

test('a small heap lowers the budgets for objects, and a small container all of them', () => {
  const options = '--max-old-space-size=1024 --max_old_space_size=256';
  const heap = memoryBudgets(memoryLimits(1, { ...MACHINE, options, heapBytes: 448 * MIB }));
  assert.deepEqual([heap.producers, heap.requestBytes], [87_381, 128 * MIB]);
  const shared = memoryBudgets(memoryLimits(2, { ...MACHINE, containerBytes: 1024 * MIB }));
  assert.deepEqual(
    [shared.producers, shared.requestBytes, shared.fetchedBytes],
    [87_381, 32 * MIB, 32 * MIB],
  );
});
