import assert from 'node:assert/strict';
import { test } from 'node:test';
import v8 from 'node:v8';
import vm from 'node:vm';
import { Reader } from '../../src/protocol/reader.ts';
import { Sizes, Writer } from '../../src/protocol/writer.ts';
import { BoundedOutput } from '../../src/records/compression/bounded_output.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';

// An idle process collects in this way: V8 keeps no shape for the sake of compiled code.
v8.setFlagsFromString('--retain-maps-for-n-gc=0');
v8.setFlagsFromString('--expose-gc');
v8.setFlagsFromString('--allow-natives-syntax');
const collect = vm.runInNewContext('gc') as () => void;
const native = (name: string) => new Function('work', `return %${name}(work)`) as (work: unknown) => unknown;

const bytes = Buffer.alloc(100);
const makers: Readonly<Record<string, () => object>> = {
  Reader: () => new Reader(bytes),
  Writer: () => new Writer(10, new Sizes()),
  RecordBatch: () => new RecordBatch(bytes),
  BoundedOutput: () => new BoundedOutput(10, 10),
};

for (const [name, make] of Object.entries(makers)) {
  test(`code that uses a ${name} stays compiled when all of them are collected`, () => {
    // Each class gets a function of its own, which checks the shape of the object.
    const use = new Function('object', `return object.toString === ${JSON.stringify(name)}`);
    native('PrepareFunctionForOptimization')(use);
    for (let round = 0; round < 3; round++) use(make());
    native('OptimizeFunctionOnNextCall')(use);
    use(make());
    assert.equal(native('ActiveTierIsTurbofan')(use), true);
    collect();
    collect();
    assert.equal(native('ActiveTierIsTurbofan')(use), true);
  });
}
