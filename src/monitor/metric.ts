/** Label values by name. */
export type Labels = Readonly<Record<string, string>>;

export interface Sample {
  /** Appended to the family's name: `_count`. */
  readonly suffix?: string;
  readonly labels: Labels;
  readonly value: number | bigint;
}

/**
 * The samples of a counter are named `…_total`, while the name of its family has no suffix. The samples of a summary
 * are its quantiles, `…_count` and `…_sum`.
 */
type MetricType = 'gauge' | 'counter' | 'summary';

/** All samples of one metric. They are read during the iteration, so that a large scrape can be written in pieces. */
export interface MetricFamily {
  readonly name: string;
  readonly type: MetricType;
  readonly help: string;
  readonly samples: Iterable<Sample>;
}

export const NO_LABELS: Labels = Object.freeze({});

interface FamilyFacts {
  readonly name: string;
  readonly help: string;
}

/** A gauge with a single sample. */
export function gauge(facts: FamilyFacts, value: number | bigint): MetricFamily {
  return { ...facts, type: 'gauge', samples: [{ labels: NO_LABELS, value }] };
}

export function gauges(facts: FamilyFacts, samples: Iterable<Sample>): MetricFamily {
  return { ...facts, type: 'gauge', samples };
}

/** A counter with a single sample. Its name has no `_total`. */
export function counter(facts: FamilyFacts, value: number | bigint): MetricFamily {
  return { ...facts, type: 'counter', samples: [{ labels: NO_LABELS, value }] };
}

export function counters(facts: FamilyFacts, samples: Iterable<Sample>): MetricFamily {
  return { ...facts, type: 'counter', samples };
}

/** The full name of a sample, with its suffix. */
export function sampleName({ name, type }: MetricFamily, { suffix }: Sample): string {
  return `${name}${suffix ?? (type === 'counter' ? '_total' : '')}`;
}
