import { median } from './statistics.ts';
import { rounded, tableRow } from './table.ts';

/** Something that was measured: what, of which unit, and whether less is better. */
export interface Measure {
  readonly what: string;
  readonly unit: 's' | 'MB' | 'MB/s' | 'CPU s/GB' | 'ms' | 'µs' | '1/s' | '% of a core';
}

/** The measurements of some engines, from any number of runs. */
export class Report {
  readonly #engines: readonly string[];
  /** By measure, in the order in which they came: the values by engine. */
  readonly #rows = new Map<string, { readonly measure: Measure; readonly values: Map<string, number[]> }>();

  constructor(engines: readonly string[]) {
    this.#engines = engines;
  }

  note(engine: string, measure: Measure, value: number): void {
    let row = this.#rows.get(measure.what);
    if (row === undefined) {
      row = { measure, values: new Map() };
      this.#rows.set(measure.what, row);
    }
    const values = row.values.get(engine);
    if (values === undefined) row.values.set(engine, [value]);
    else values.push(value);
  }

  /** A table in Markdown: the medians, and with two engines the first's share of the second's. */
  table(): string {
    const hasRatio = this.#engines.length === 2;
    const heads = ['', 'unit', ...this.#engines, ...(hasRatio ? [`${this.#engines.join(' / ')}`] : [])];
    const lines = [heads, heads.map((_, index) => (index < 2 ? '---' : '--:'))];
    for (const { measure, values } of this.#rows.values()) {
      const medians = this.#engines.map(engine => median(values.get(engine) ?? []));
      const [ours, theirs] = medians;
      const ratio = ours === undefined || !theirs ? '' : (ours / theirs).toFixed(2);
      lines.push([
        measure.what,
        measure.unit,
        ...medians.map((value, index) => shown(value, values.get(this.#engines[index]!))),
        ...(hasRatio ? [ratio] : []),
      ]);
    }
    return lines.map(cells => tableRow(cells)).join('\n');
  }

  toJSON(): unknown {
    return [...this.#rows.values()].map(({ measure, values }) => ({
      ...measure,
      values: Object.fromEntries(values),
    }));
  }
}

/** The median, and behind it how far the runs were apart. */
function shown(value: number | undefined, values: readonly number[] = []): string {
  if (value === undefined) return '–';
  const text = rounded(value);
  if (values.length < 2) return text;
  return `${text} (${rounded(Math.min(...values))}–${rounded(Math.max(...values))})`;
}
