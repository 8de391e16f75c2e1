/* A JSON Schema as terms that must all hold, and what follows from them. */

import type { JsonSchema, Rules } from './json_model.ts';

/** Has either one of `anyOf`, `oneOf`, `not` and `opaque`, or only keywords about the value and its members. */
export type Term = Rules;
export type Terms = readonly Term[];

/** `number` is one that is not whole. */
const KINDS = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object'] as const;
export type Kind = (typeof KINDS)[number];

const NOTHING: Term = { type: [] };
const OF_KIND = new Map(KINDS.map(kind => [kind, { type: [kind] }]));
const NOT_WHOLE: Term = { not: OF_KIND.get('integer')! };
const [ownTerms, negations] = [new WeakMap<Rules, Terms>(), new WeakMap<Rules, Term>()];

export const ofKind = (kind: Kind): Terms => [OF_KIND.get(kind)!, ...(kind === 'number' ? [NOT_WHOLE] : [])];

/** The same schema always gives the same objects, so that comparisons can be remembered. */
export function termsOf(...schemas: readonly (JsonSchema | undefined)[]): Terms {
  const all = new Set(schemas);
  const terms: Term[] = [];
  for (const schema of all) {
    if (schema === false) return [NOTHING];
    if (typeof schema !== 'object') continue;
    for (const part of schema.allOf ?? []) all.add(part);
    if (!ownTerms.has(schema)) ownTerms.set(schema, split(schema));
    terms.push(...ownTerms.get(schema)!);
  }
  return terms;
}

export function negated(schema: JsonSchema): Terms {
  if (typeof schema === 'boolean') return termsOf(!schema);
  if (!negations.has(schema)) negations.set(schema, { not: schema });
  return [negations.get(schema)!];
}

function split(schema: Rules): Terms {
  const {
    allOf,
    anyOf,
    oneOf,
    not,
    if: when,
    then = true,
    else: otherwise = true,
    hasDefault: _,
    ...rest
  } = schema;
  const { opaque, opaqueParts = [], unevaluatedItems, unevaluatedProperties, ...plain } = rest;
  const terms: Term[] = opaque === undefined ? [] : [{ opaque, opaqueParts }];
  // The effect of these two keywords depends on the whole schema.
  if ((allOf ?? anyOf ?? oneOf ?? when ?? rest.dependentSchemas ?? rest.contains ?? opaque) === undefined) {
    if (unevaluatedItems !== undefined) plain.items ??= unevaluatedItems;
    if (unevaluatedProperties !== undefined) plain.additionalProperties ??= unevaluatedProperties;
  } else if ((unevaluatedItems ?? true) !== true || (unevaluatedProperties ?? true) !== true)
    terms.push({ allOf: [schema] });
  if (Object.keys(plain).length > 0) terms.push(plain);
  if (anyOf !== undefined) terms.push({ anyOf });
  if (oneOf !== undefined) terms.push({ oneOf });
  if (not !== undefined) terms.push({ not });
  if (when !== undefined)
    terms.push({ anyOf: [{ allOf: [when, then] }, { allOf: [{ not: when }, otherwise] }] });
  return terms;
}

function kindOf(value: unknown): Kind {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  return Number.isInteger(value) ? 'integer' : (typeof value as Kind);
}

export function allowsKind({ type }: Term, kind: Kind): boolean {
  return type === undefined || type.includes(kind) || (kind === 'integer' && type.includes('number'));
}

export function kindsOf(terms: Terms): Kind[] {
  return KINDS.filter(
    kind =>
      !(kind === 'integer' && terms.includes(NOT_WHOLE)) &&
      terms.every(term => allowsKind(term, kind) && (term.enum?.some(each => kindOf(each) === kind) ?? true)),
  );
}

/** A list with all values that the terms allow, and perhaps more; undefined if there is none. */
export function valuesOf(terms: Terms): unknown[] | undefined {
  const kinds = kindsOf(terms);
  const areFew = kinds.every(kind => kind === 'null' || kind === 'boolean');
  const [listed = areFew ? [null, true, false] : undefined, ...others] = terms.flatMap(term =>
    term.enum ? [term.enum] : [],
  );
  return listed?.filter(
    value => kinds.includes(kindOf(value)) && others.every(list => list.some(each => isSame(each, value))),
  );
}

/** The schemas that a term has for one property. */
export function ofProperty(
  { additionalProperties, patternProperties, properties }: Term,
  name: string,
): JsonSchema[] {
  const found = Object.entries(patternProperties ?? {}).flatMap(([pattern, schema]) =>
    new RegExp(pattern, 'u').test(name) ? [schema] : [],
  );
  if (properties?.[name] !== undefined) found.push(properties[name]);
  return found.length > 0 ? found : [additionalProperties ?? true];
}

export const propertyTerms = (terms: Terms, name: string): Terms =>
  termsOf(...terms.flatMap(term => ofProperty(term, name)));

/** Deep equality of graphs. */
export function isSame(one: unknown, other: unknown, assumed = new Map<object, Set<object>>()): boolean {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false;
  const partners = assumed.get(one) ?? new Set();
  if (partners.has(other)) return true;
  assumed.set(one, partners.add(other));
  const keys = Object.keys(one);
  return (
    Array.isArray(one) === Array.isArray(other) &&
    keys.length === Object.keys(other).length &&
    keys.every(
      key => Object.hasOwn(other, key) && isSame(Reflect.get(one, key), Reflect.get(other, key), assumed),
    )
  );
}
