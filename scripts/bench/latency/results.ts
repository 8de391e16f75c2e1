import type { Engine } from '../../../harness/engines.ts';
import type { BenchCluster } from '../clusters/bench_cluster.ts';
import { machineTicks } from '../clusters/process_cost.ts';
import { median, quantile } from '../runner/statistics.ts';
import { tableRow } from '../runner/table.ts';
import type { WarmUp } from './warm_up.ts';

/** With less idle CPU time than this, latencies measure the wait for a core. */
const MIN_IDLE_PERCENT = 25;

/** The figures of one run. */
export interface Figures {
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** The CPU time of all brokers, divided by the duration. */
  readonly cores?: number;
  /** The idle time of the whole machine. */
  readonly idlePercent?: number;
  /** The throughput of a producer. */
  readonly mbPerSecond?: number;
  /** A further figure, of which less is better. */
  readonly value?: number;
}

export interface Row {
  readonly title: string;
  readonly runs: readonly Figures[];
  /** The unit of `value`. */
  readonly unit?: 'CPU s/GB' | 'CPU ms' | 'MB' | 'ms' | 'writes/s';
  readonly warmUp?: WarmUp;
}

export interface Results {
  readonly machine: string;
  /** Rows by their id and the name of the engine. */
  readonly rows: Record<string, Record<string, Row>>;
}

/** The measurement of one engine. */
export interface Run {
  readonly engine: Engine;
  readonly folder: string;
  readonly seconds: number;
  /** The number of runs for each row. */
  readonly runs: number;
  readonly maxWarmUpSeconds: number;
  wants(id: string): boolean;
  note(id: string, row: Row): void;
  progress(text: string): void;
}

/** @param work returns the latencies of its operations in milliseconds */
export async function measure(cluster: BenchCluster, work: () => Promise<readonly number[]>) {
  // The exact count would miss the JVM's compiler threads that exit meanwhile.
  const before = cluster.cost().cpuSeconds;
  const ticksBefore = machineTicks();
  const startedMs = performance.now();
  const latencies = await work();
  const seconds = (performance.now() - startedMs) / 1000;
  const ticks = machineTicks();
  const cpuSeconds = cluster.cost().cpuSeconds - before;
  const figures = {
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
    cores: cpuSeconds / seconds,
    idlePercent: (100 * (ticks.idle - ticksBefore.idle)) / (ticks.all - ticksBefore.all),
  };
  return { figures, count: latencies.length, seconds, cpuSeconds };
}

const shown = (value: number): string =>
  value.toLocaleString('en', { maximumSignificantDigits: value < 100 ? 2 : 3 });

const valuesOf = (row: Row | undefined, key: keyof Figures): number[] =>
  row?.runs.flatMap(run => run[key] ?? []) ?? [];

export const medianOf = (row: Row | undefined, key: keyof Figures): number | undefined =>
  median(valuesOf(row, key));

/** Whether one of the engines left too little of the CPU idle for a comparison of latencies. A lone engine is not compared. */
export const isSaturated = (rows: readonly (Row | undefined)[]): boolean =>
  rows.length > 1 && rows.some(row => (medianOf(row, 'idlePercent') ?? 100) < MIN_IDLE_PERCENT);

/** The median and the range for each engine. A median is bold if all its runs beat all runs of the other engines. */
function cellOf(rows: readonly (Row | undefined)[], key: keyof Figures, better?: 'less' | 'more'): string {
  const all = rows.map(row => valuesOf(row, key));
  const measured = all.filter(values => values.length > 0);
  const beats = (value: number, other: number) =>
    shown(value) !== shown(other) && (better === 'more' ? value > other : value < other);
  const texts = all.map(values => {
    if (values.length === 0) return '–';
    const others = measured.filter(each => each !== values).flat();
    const isBest =
      better !== undefined &&
      others.length > 0 &&
      values.every(value => others.every(other => beats(value, other)));
    const middle = isBest ? `**${shown(median(values)!)}**` : shown(median(values)!);
    const [least, most] = [shown(Math.min(...values)), shown(Math.max(...values))];
    return least === most ? middle : `${middle} (${least}–${most})`;
  });
  return measured.length === 0 ? '' : texts.join(' / ');
}

function cellsOf(rows: readonly (Row | undefined)[], unit: Row['unit']): string[] {
  const saturated = isSaturated(rows);
  const latencies = saturated
    ? ['saturated', '']
    : [cellOf(rows, 'p50Ms', 'less'), cellOf(rows, 'p99Ms', 'less')];
  const hasFixedRate = unit === 'writes/s';
  const throughput =
    saturated || !hasFixedRate ? cellOf(rows, 'mbPerSecond', hasFixedRate ? undefined : 'more') : '';
  const further = cellOf(rows, 'value', 'less');
  return [
    rows.some(row => medianOf(row, 'idlePercent') !== undefined)
      ? rows.map(row => medianOf(row, 'idlePercent')?.toFixed(0) ?? '–').join(' / ')
      : '',
    ...latencies,
    // Without a fixed rate a faster engine does more work, so its cores say nothing alone.
    cellOf(rows, 'cores', hasFixedRate ? 'less' : undefined),
    throughput === '' ? further && `${further} ${unit}` : `${throughput} MB/s`,
  ];
}

/** A table in Markdown. Each cell has the figures of all engines. */
export function tableOf({ rows }: Results, engines: readonly string[]): string {
  const lines = [
    tableRow([engines.join(' / '), 'idle, %', 'p50, ms', 'p99, ms', 'CPU, cores', 'other']),
    '|---|--:|--:|--:|--:|--:|',
  ];
  for (const byEngine of Object.values(rows)) {
    const { title, unit } = Object.values(byEngine)[0]!;
    const cells = cellsOf(
      engines.map(engine => byEngine[engine]),
      unit,
    );
    if (cells.some(cell => cell !== '')) lines.push(tableRow([title, ...cells]));
  }
  return lines.join('\n');
}
