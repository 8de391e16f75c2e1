/* The keywords of JSON Schema that limit a value without a schema of their own. */

import { isSame, type Kind, kindsOf, type Term, type Terms, termsOf } from './json_terms.ts';

/** A keyword of the reader that the writer does not promise. */
export interface Stricter {
  readonly keyword: keyof Term;
  /** Whether the writer has no such limit at all. */
  readonly isAdded: boolean;
}

const SIZES = [
  ['string', 'minLength', 'maxLength'],
  ['array', 'minItems', 'maxItems'],
  ['object', 'minProperties', 'maxProperties'],
] as const;

export function maxItemsOf(terms: Terms): number {
  const closed = terms.filter(({ items }) => kindsOf(termsOf(items)).length === 0);
  return Math.min(
    ...terms.map(term => term.maxItems ?? Infinity),
    ...closed.map(term => term.prefixItems?.length ?? 0),
  );
}

export function stricterLimits(reader: Term, writer: Terms, kinds: readonly Kind[]): Stricter[] {
  const found: Stricter[] = [];
  const demand = (keyword: keyof Term, isPromised: (term: Term) => boolean) => {
    if (reader[keyword] === undefined || [{}, ...writer].some(isPromised)) return;
    found.push({ keyword, isAdded: writer.every(term => term[keyword] === undefined) });
  };
  for (const [kind, min, max] of SIZES) {
    if (!kinds.includes(kind)) continue;
    const required = kind === 'object' ? new Set(writer.flatMap(term => term.required ?? [])).size : 0;
    demand(min, term => Math.max(term[min] ?? 0, required) >= reader[min]!);
    demand(max, term => (kind === 'array' ? maxItemsOf(writer) : (term[max] ?? Infinity)) <= reader[max]!);
  }
  if (kinds.includes('string')) demand('pattern', term => term.pattern === reader.pattern);
  if (kinds.includes('array')) {
    demand('uniqueItems', term => term.uniqueItems === true || maxItemsOf(writer) <= 1);
    const containing = ({ contains, minContains, maxContains }: Term) => [contains, minContains, maxContains];
    demand('contains', term => isSame(containing(term), containing(reader)));
  }
  if (!kinds.includes('integer') && !kinds.includes('number')) return found;
  const isWhole = !kinds.includes('number');
  for (const [sign, closed, open] of [
    [1, 'minimum', 'exclusiveMinimum'],
    [-1, 'maximum', 'exclusiveMaximum'],
  ] as const) {
    // With the sign, both bounds are lower ones.
    const boundOf = (term: Term, key: typeof closed | typeof open) =>
      term[key] === undefined ? -Infinity : sign * term[key];
    const reached = (term: Term) =>
      isWhole
        ? Math.max(Math.ceil(boundOf(term, closed)), Math.floor(boundOf(term, open)) + 1)
        : boundOf(term, closed);
    demand(closed, term => Math.max(reached(term), boundOf(term, open)) >= boundOf(reader, closed));
    demand(
      open,
      term => reached(term) > boundOf(reader, open) || boundOf(term, open) >= boundOf(reader, open),
    );
  }
  demand('multipleOf', ({ multipleOf = isWhole ? 1 : Number.NaN }) =>
    Number.isInteger(multipleOf / reader.multipleOf!),
  );
  return found;
}
