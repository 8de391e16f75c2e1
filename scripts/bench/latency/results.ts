import type { Engine } from '../../../harness/engines.ts';
import type { BenchCluster } from '../clusters/bench_cluster.ts';
import { quantile } from '../runner/statistics.ts';
import { tableRow } from '../runner/table.ts';
import type { WarmUp } from './warm_up.ts';

interface Row {
  readonly title: string;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** The CPU time of all brokers, divided by the duration. */
  readonly cores?: number;
  /** A further figure. Less is better, except for MB/s. */
  readonly value?: number;
  readonly unit?: 'MB/s' | 'CPU s/GB' | 'CPU ms' | 'MB' | 'ms' | 'writes/s';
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
  /** A row with a producer has the medians of this many runs. */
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
  const startedMs = performance.now();
  const latencies = await work();
  const seconds = (performance.now() - startedMs) / 1000;
  const cpuSeconds = cluster.cost().cpuSeconds - before;
  const figures = {
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
    cores: cpuSeconds / seconds,
  };
  return { figures, count: latencies.length, seconds, cpuSeconds };
}

const shown = (value: number): string =>
  value.toLocaleString('en', { maximumSignificantDigits: value < 100 ? 2 : 3 });

/** A table in Markdown. A cell has the figure of each engine, the best in bold. */
export function tableOf({ rows }: Results, engines: readonly string[]): string {
  const lines = [
    tableRow([engines.join(' / '), 'p50, ms', 'p99, ms', 'CPU, cores', 'other']),
    '|---|--:|--:|--:|--:|',
  ];
  for (const byEngine of Object.values(rows)) {
    const { title, unit } = Object.values(byEngine)[0]!;
    const cells = (['p50Ms', 'p99Ms', 'cores', 'value'] as const).map(key => {
      const values = engines.map(engine => byEngine[engine]?.[key]);
      const known = values.filter(value => value !== undefined);
      if (known.length === 0) return '';
      const best = shown(key === 'value' && unit === 'MB/s' ? Math.max(...known) : Math.min(...known));
      // A faster engine does more work in a row without a fixed rate, so its cores say nothing alone.
      const hasWinner =
        known.some(value => shown(value) !== best) &&
        !(key === 'cores' && unit !== undefined && unit !== 'writes/s');
      const texts = values.map(value => (value === undefined ? '–' : shown(value)));
      const cell = texts.map(text => (hasWinner && text === best ? `**${text}**` : text)).join(' / ');
      return key === 'value' ? `${cell} ${unit}` : cell;
    });
    if (cells.some(cell => cell !== '')) lines.push(tableRow([title, ...cells]));
  }
  return lines.join('\n');
}
