import { assert } from '../../model/assert.ts';

/** A row applies if each fact that it names has one of the listed values. */
export interface Row<Facts, Verdict> {
  readonly name: string;
  readonly when: { readonly [Fact in keyof Facts]?: readonly Facts[Fact][] };
  /** `impossible` declares that the code which reads the facts never returns this combination. */
  readonly verdict: Verdict | 'impossible';
}

export function applies<Facts>({ when }: Row<Facts, unknown>, facts: Facts): boolean {
  return (Object.keys(when) as (keyof Facts)[]).every(fact => when[fact]!.includes(facts[fact]));
}

/** The verdict of the only row that applies. The order of the rows means nothing. */
export function verdictOf<Facts, Verdict>(table: readonly Row<Facts, Verdict>[], facts: Facts): Verdict {
  const [row, other] = table.filter(each => applies(each, facts));
  if (row === undefined || other !== undefined || row.verdict === 'impossible')
    assert(false, `no single row decides about a log with ${JSON.stringify(facts)}`);
  return row.verdict;
}
