import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareField, compareNumbers } from '../../src/schema/compare_text.ts';
import { findField } from '../../src/schema/json_text.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';

const JSON_TEXT =
  '{"id": 9007199254740993, "price": 7.0, "at": { "ids": [ -9007199254740993, "x y" ] }, "id2": 1, "id2": 2}';

test('a field keeps its digits, and its form is the one of the source or compact', () => {
  const cases: readonly (readonly [path: string, source: string | undefined, compact: string | undefined])[] =
    [
      ['id', '9007199254740993', '9007199254740993'],
      ['price', '7.0', '7.0'],
      ['at', '{ "ids": [ -9007199254740993, "x y" ] }', '{"ids":[-9007199254740993,"x y"]}'],
      ['at.ids.1', 'x y', 'x y'],
      ['at.ids.length', '2', '2'],
      ['id2', '2', '2'],
      ['at.none', undefined, undefined],
      ['price.none', undefined, undefined],
    ];
  for (const [path, source, compact] of cases) {
    assert.equal(findField(JSON_TEXT, path.split('.'))?.text, source, path);
    assert.equal(findField(JSON_TEXT, path.split('.'), { isCompact: true })?.text, compact, path);
  }
});

const NAMES = ['a', 'b', '1', 'length', 'ä"\\', ''];

function anyValue(random: SeededRandom, depth: number): unknown {
  const pick = (count: number) => Math.floor(random.fraction() * count);
  const kind = pick(depth > 0 ? 8 : 5);
  if (kind === 0) return [null, true, false][pick(3)];
  if (kind <= 2) return (random.fraction() - 0.5) * 10 ** pick(12);
  if (kind <= 4) return ['', 'text', '"]},{[:', '\\', 'ü\n'][pick(5)];
  const values = Array.from({ length: pick(4) }, () => anyValue(random, depth - 1));
  return kind === 5 ? values : Object.fromEntries(values.map(value => [NAMES[pick(NAMES.length)], value]));
}

test('a field that is found in the text is the one that JSON.parse finds', () => {
  const random = new SeededRandom(7);
  for (let round = 0; round < 1_000; round++) {
    const whole = anyValue(random, 4);
    const path = Array.from(
      { length: 1 + Math.floor(random.fraction() * 3) },
      () => NAMES[Math.floor(random.fraction() * NAMES.length)]!,
    );
    let expected: unknown = whole;
    for (const name of path) {
      const isInside = typeof expected === 'object' && expected !== null && Object.hasOwn(expected, name);
      expected = isInside ? (expected as Record<string, unknown>)[name] : undefined;
    }
    const text = typeof expected === 'string' ? expected : JSON.stringify(expected);
    for (const indent of [0, 2]) {
      assert.equal(
        findField(JSON.stringify(whole, null, indent), path, { isCompact: true })?.text,
        text,
        `${JSON.stringify(whole)} ${path}`,
      );
    }
  }
});

test('numbers are compared exactly, and text is neither less nor greater', () => {
  const ascending = [
    ['-1e400', '-9007199254740993', '-9007199254740992.5', '-2', '-0.10'],
    ['0', '0.0999999999999999999999', '1e-1', '.11', '7', '9007199254740992', '9007199254740993', '1e400'],
  ].flat();
  for (const [at, left] of ascending.entries()) {
    for (const [index, right] of ascending.entries()) {
      assert.equal(Math.sign(compareNumbers(left, right)!), Math.sign(at - index), `${left} and ${right}`);
    }
  }
  const text = (value: string) => ({ text: value, isNumber: false });
  assert.ok(compareField(text('1e3'), '<=', '1000.0'));
  for (const value of ['text', '', '.', '-', '1 2']) {
    assert.ok(!compareField(text(value), '<', '1') && !compareField(text(value), '>=', '1'), value);
  }
  assert.ok(compareField(text('7.0'), '!=', '7'));
  assert.ok(compareField({ text: '7.0', isNumber: true }, '=', '7'));
});
