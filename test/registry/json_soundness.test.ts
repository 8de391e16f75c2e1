import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { answerOf } from '../../src/schema/rules/answers.ts';
import { jsonModel, whyRefused } from '../../src/schema/rules/json_model.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { seedCount } from '../support/sweep.ts';

type Schema = boolean | Record<string, unknown>;

const NAMES = ['a', 'b', 'ab'];
const TYPES = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object'];
const SCALARS = [null, true, false, -1, 0, 1, 1.5, 2, 3, 4, 6, '', 'a', 'b', 'ab', 'abc'];
const PAIRS_OF_A_SEED = 20;

function randomValue(random: SeededRandom, depth: number): unknown {
  if (depth === 0 || random.chance(0.3)) return random.pick(SCALARS);
  if (random.chance(0.4))
    return Array.from({ length: random.pick([0, 1, 2, 3]) }, () => randomValue(random, depth - 1));
  return Object.fromEntries(
    [...NAMES, 'c'].filter(() => random.chance(0.4)).map(name => [name, randomValue(random, depth - 1)]),
  );
}

/** A required property with a default is allowed on purpose although old values lack it, so there are no defaults. */
function randomKeyword(random: SeededRandom, depth: number): Record<string, unknown> {
  const some = <Item>(items: readonly Item[]) => [...new Set([random.pick(items), random.pick(items)])];
  const inner = () => randomSchema(random, depth - 1);
  const member = () => (random.chance(0.1) ? { $ref: '#' } : inner());
  const byName = (names: readonly string[], make: () => unknown) =>
    Object.fromEntries(some(names).map(name => [name, make()]));
  const bounds = [
    'minimum',
    'maximum',
    'exclusiveMinimum',
    'exclusiveMaximum',
    'minLength',
    'maxLength',
    'minItems',
    'maxItems',
    'minProperties',
    'maxProperties',
  ];
  const simple = [
    () => ({ type: random.pick(TYPES) }),
    () => ({ type: some(TYPES) }),
    () => ({ enum: some(SCALARS) }),
    () => ({ const: randomValue(random, 1) }),
    () => ({ [random.pick(bounds)]: random.pick([0, 1, 2, 3]) }),
    () => ({ multipleOf: random.pick([0.5, 1, 2, 3]) }),
    () => ({ pattern: random.pick(['^a', 'b$']) }),
    () => ({ required: some(NAMES) }),
    () => ({ uniqueItems: true }),
    () => ({ dependentRequired: byName(NAMES, () => some(NAMES)) }),
  ];
  const nested = [
    () => ({ properties: byName(NAMES, member) }),
    () => ({ type: 'object', properties: byName(NAMES, member), additionalProperties: false }),
    () => ({ patternProperties: byName(['^a', 'b$'], member) }),
    () => ({ dependentSchemas: byName(NAMES, inner) }),
    () => ({
      [random.pick(['additionalProperties', 'items', 'propertyNames', 'unevaluatedProperties'])]: member(),
    }),
    () => ({ prefixItems: [member(), member()] }),
    () => ({ [random.pick(['allOf', 'anyOf', 'oneOf', 'oneOf'])]: [inner(), inner()] }),
    () => ({ not: inner() }),
    () => Object.fromEntries(['if', 'then', 'else'].map(key => [key, inner()])),
  ];
  return random.pick<() => Record<string, unknown>>(depth > 0 && random.chance(0.6) ? nested : simple)();
}

function randomSchema(random: SeededRandom, depth: number): Schema {
  if (random.chance(0.08)) return random.chance(0.5);
  return Object.assign(
    {},
    ...Array.from({ length: random.pick([1, 1, 2, 3]) }, () => randomKeyword(random, depth)),
  );
}

/** Changes one place, as people do. */
function changed(random: SeededRandom, schema: Schema): Schema {
  const copy = structuredClone(schema);
  const places: Record<string, unknown>[] = [];
  const collect = (part: unknown): void => {
    if (typeof part !== 'object' || part === null) return;
    if (!Array.isArray(part)) places.push(part as Record<string, unknown>);
    for (const [key, value] of Object.entries(part)) {
      if (/^(properties|patternProperties|dependentSchemas)$/.test(key))
        for (const each of Object.values(value)) collect(each);
      else if (!/^(const|enum|dependentRequired)$/.test(key)) collect(value);
    }
  };
  collect(copy);
  if (places.length === 0) return randomSchema(random, 1);
  const place = random.pick(places);
  if (random.chance(0.5)) delete place[random.pick(['', ...Object.keys(place)])];
  if (random.chance(0.6)) Object.assign(place, randomKeyword(random, 1));
  return copy;
}

const whole = (schema: Schema) => ({ type: 'JSON', text: JSON.stringify(schema), imports: [] }) as const;

function isBackward(before: Schema, after: Schema): boolean {
  const sides = { readerName: 'new', writerName: 'old', isLenient: false };
  return answerOf('conflicts', { ...sides, reader: whole(after), writer: whole(before) }).length === 0;
}

/** The code that Ajv generates for some schemas throws while it tracks evaluated properties. Our validator then judges. */
function validatorOf(ajv: Ajv2020, schema: Schema): (value: unknown) => boolean {
  const accepts = ajv.compile(schema);
  return value => {
    try {
      return accepts(value);
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      return whyRefused(jsonModel(whole(schema)), value) === undefined;
    }
  };
}

test('a backward compatible JSON Schema accepts all that Ajv accepts with the old one', () => {
  let [compatible, refused] = [0, 0];
  for (let seed = 1; seed <= seedCount(100); seed++) {
    const random = new SeededRandom(seed);
    const ajv = new Ajv2020({ strict: false, validateSchema: false, meta: false });
    const values = [...SCALARS, ...Array.from({ length: 300 }, () => randomValue(random, 2))];
    for (let pair = 0; pair < PAIRS_OF_A_SEED; pair++) {
      const before = randomSchema(random, 2);
      const after = changed(random, before);
      assert.ok(
        isBackward(before, before),
        `seed ${seed}: ${JSON.stringify(before)} is refused after itself`,
      );
      if (!isBackward(before, after)) {
        refused++;
        continue;
      }
      compatible++;
      const [accepted, accepts] = [validatorOf(ajv, before), validatorOf(ajv, after)];
      const lost = values.filter(value => accepted(value) && !accepts(value));
      assert.deepEqual(
        lost.slice(0, 1),
        [],
        `seed ${seed}: from ${JSON.stringify(before)} to ${JSON.stringify(after)}`,
      );
    }
  }
  assert.ok(
    compatible > refused && refused > compatible / 10,
    `${compatible} compatible, ${refused} refused`,
  );
});
