import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import v8 from 'node:v8';
import { adaptInlining } from '../../src/io/inlining.ts';

test("V8 inlines more while there are few partitions, and gets this Node's defaults back with many", context => {
  const ticks: (() => void)[] = [];
  context.mock.method(globalThis, 'setInterval', (tick: () => void) => ({ unref: () => ticks.push(tick) }));
  const set = context.mock.method(v8, 'setFlagsFromString', () => {});
  let partitions = 50;
  adaptInlining(() => partitions);
  for (partitions of [999, 1_000, 20_000]) ticks[0]!();

  const [deep, usual, ...more] = set.mock.calls.map(call => String(call.arguments[0]).split(' '));
  assert.deepEqual(more, []);
  const options = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  for (const [index, flag] of usual!.entries()) {
    assert.ok(options.includes(`default: ${flag}\n`), `${flag} is not a default of V8`);
    const [name, size] = flag.split('=');
    const [deepName, deepSize] = deep![index]!.split('=');
    assert.equal(deepName, name);
    assert.ok(Number(deepSize) > Number(size));
  }
});
