import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import v8 from 'node:v8';
import { Inlining } from '../../src/io/inlining.ts';

test("V8 inlines more while many small messages come for few partitions, and else gets this Node's total limits", context => {
  const set = context.mock.method(v8, 'setFlagsFromString', () => {});
  const load = { partitionCount: 999, messageCount: 5_000 };
  const inlining = new Inlining(() => load);
  let nowMs = 0;
  /** @returns how often the flags have changed so far */
  const after = (ms: number, messages: number): number => {
    nowMs += ms;
    load.messageCount += messages;
    inlining.adapt(nowMs);
    return set.mock.callCount();
  };
  assert.equal(after(0, 0), 0, 'the messages of the start');
  assert.equal(after(200, 100), 0, 'full batches');
  assert.equal(after(10, 50), 0, 'a burst');
  assert.equal(after(90, 50), 1);
  assert.equal(after(100, 500), 1);
  assert.equal(after(200, 10), 2);
  load.partitionCount = 1_000;
  assert.equal(after(100, 500), 2);

  const [deep, usual] = set.mock.calls.map(call => String(call.arguments[0]).split(' '));
  const options = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  for (const flag of usual!) {
    assert.ok(options.includes(`default: ${flag}\n`), `${flag} is not a default of V8`);
    const [name, size] = flag.split('=');
    assert.notEqual(
      name,
      '--max-inlined-bytecode-size',
      'V8 ends the process if this falls while it compiles',
    );
    const deepSize = deep!.find(each => each.startsWith(`${name}=`))?.split('=')[1];
    assert.ok(Number(deepSize) > Number(size));
  }
});
