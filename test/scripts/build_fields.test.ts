import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transformSync } from 'esbuild';
import { withPlainFields } from '../../scripts/build_fields.ts';

/** Runs TypeScript with plain fields, and returns its `result`. */
function resultOf(source: string): unknown {
  const { code } = transformSync(withPlainFields(source), { loader: 'ts', target: 'node20' });
  return new Function(`${code}; return result;`)();
}

test('private names become plain ones, but not in texts', () => {
  const result = resultOf(`class Counter {
    /** Größe, 😀: positions count characters, not bytes. */
    #count = 1;
    #next(): string { return '#count ' + ++this.#count; }
    text(): string { return this.#next(); }
  }
  const counter = new Counter();
  const result = [counter.text(), { ...counter }];`);
  assert.deepEqual(result, ['#count 2', { $count: 2 }]);
});

test('a field that the constructor sets is made there, and every other one before', () => {
  const result = resultOf(`class Fields {
    readonly #always: number;
    readonly open: number;
    #sometimes: number | undefined;
    #given = 1;
    constructor(isSet: boolean) {
      this.open = 2;
      this.#always = this.#given;
      if (isSet) this.#sometimes = 3;
    }
  }
  const result = Object.entries(new Fields(false));`);
  assert.deepEqual(result, Object.entries({ $sometimes: undefined, $given: 1, open: 2, $always: 1 }));
});

test('a class and the one that it extends keep apart fields of the same name', () => {
  const result = resultOf(`class Base {
    readonly #value: string;
    constructor() { this.#value = 'base'; }
    get base(): string { return this.#value; }
  }
  class Derived extends Base {
    #value = 'derived';
    get derived(): string { return this.#value; }
  }
  const { base, derived } = new Derived();
  const result = [base, derived];`);
  assert.deepEqual(result, ['base', 'derived']);
});

test('a private name that tells the class of an object stays private', () => {
  const result = resultOf(`class Marked {
    #mark = true;
    static has(value: object): boolean { return #mark in value; }
  }
  const result = [Marked.has(new Marked()), Marked.has({ $mark: true })];`);
  assert.deepEqual(result, [true, false]);
});
