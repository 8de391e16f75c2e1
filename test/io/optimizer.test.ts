import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { type TestContext, test } from 'node:test';
import v8 from 'node:v8';
import { Optimizer } from '../../src/io/optimizer.ts';

const OPTIONS = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
const MIB = 2 ** 20;
const IS_EVER_EARLY = /^v2[02]\./.test(process.version);

function setUp(context: TestContext) {
  const set = context.mock.method(v8, 'setFlagsFromString', () => {});
  const load = { partitionCount: 999, messageCount: 5_000 };
  const optimizer = new Optimizer(() => load);
  const flags = () => set.mock.calls.map(call => String(call.arguments[0]));
  let nowMs = 0;
  /** @returns how often the flags have changed so far */
  const after = (ms: number, messages = 0): number => {
    nowMs += ms;
    load.messageCount += messages;
    optimizer.adapt(nowMs);
    return flags().length;
  };
  assert.equal(after(0), 0, 'the messages of the start');
  return { after, flags, load, optimizer };
}

function assertIsDefault(flag: string): void {
  assert.ok(OPTIONS.includes(`default: ${flag}\n`), `${flag} is not a default of V8`);
}

test("V8 inlines more while many small messages come for few partitions, and else gets this Node's total limits", context => {
  const { after, flags, load } = setUp(context);
  assert.equal(after(200, 100), 0, 'full batches');
  assert.equal(after(10, 50), 0, 'a burst');
  assert.equal(after(90, 50), 1);
  assert.equal(after(100, 500), 1);
  assert.equal(after(200, 10), 2);
  load.partitionCount = 1_000;
  assert.equal(after(100, 500), 2);

  const [deep, usual] = flags().map(each => each.split(' '));
  for (const flag of usual!) {
    assertIsDefault(flag);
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

test("V8 of Node 20 and 22 compiles early from the first large read until a pause, and then gets this Node's default", context => {
  const { after, flags, optimizer } = setUp(context);
  optimizer.largeRead(MIB);
  if (!IS_EVER_EARLY) {
    assert.deepEqual([after(100), after(1_000)], [0, 0]);
    return;
  }
  assert.equal(flags().length, 1, 'at once');
  assert.deepEqual([after(100), after(900)], [1, 1]);
  optimizer.largeRead(MIB);
  assert.deepEqual([after(100), after(900), after(100)], [1, 1, 2]);

  const [early, usual] = flags().map(flag => flag.split('='));
  assertIsDefault(usual!.join('='));
  assert.equal(early![0], usual![0]);
  assert.ok(Number(early![1]) < Number(usual![1]));
});

test('V8 compiles early for the first half of a gigabyte, and never again', {
  skip: !IS_EVER_EARLY && 'Maglev',
}, context => {
  const { after, flags, optimizer } = setUp(context);
  for (let read = 0; read < 6; read++) {
    optimizer.largeRead(100 * MIB);
    assert.equal(after(100), 1);
  }
  optimizer.largeRead(100 * MIB);
  assertIsDefault(flags()[1]!);
  after(2_000);
  after(2_000);
  optimizer.largeRead(MIB);
  assert.equal(after(100), 2);
});

test('V8 does not compile early for many partitions, nor while it inlines more', context => {
  const { after, flags, load, optimizer } = setUp(context);
  load.partitionCount = 1_000;
  optimizer.largeRead(MIB);
  assert.equal(after(100), 0);
  load.partitionCount = 6;
  optimizer.largeRead(MIB);
  const changes = after(100, 500);
  assert.equal(changes, IS_EVER_EARLY ? 3 : 1);
  if (IS_EVER_EARLY) assertIsDefault(flags().at(-1)!);
  optimizer.largeRead(MIB);
  assert.equal(after(100, 500), changes);
});
