/*
 * The time that `startCluster` takes after the import, beside `node -e 0`, and the memory that a cluster of one takes.
 * Each figure is the median of five processes. Needs `npm run build`.
 */

import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { benchmark } from './runner/options.ts';
import { median } from './runner/statistics.ts';

const TIMES = 5;
const MODULE = pathToFileURL(path.resolve('dist/testing.js')).href;

const program = (brokers: number) => `
const { startCluster } = await import(${JSON.stringify(MODULE)});
gc();
const memory = process.memoryUsage().rss;
const startedMs = performance.now();
const cluster = await startCluster({ brokers: ${brokers} });
const ms = performance.now() - startedMs;
gc();
console.log(JSON.stringify({ ms, mb: (process.memoryUsage().rss - memory) / 2 ** 20 }));
await cluster.stop();`;

function run(code: string): string {
  const args = ['--expose-gc', '--input-type=module', '-e', code];
  const { status, stderr, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(stderr);
  return stdout;
}

benchmark('testing').parse();
const empty: number[] = [];
const started = new Map([1, 3].map(brokers => [brokers, [] as { ms: number; mb: number }[]]));
// In turn, so that the machine is as busy for one as for the others.
for (let time = 0; time < TIMES; time++) {
  const startedMs = performance.now();
  run('0');
  empty.push(performance.now() - startedMs);
  for (const [brokers, runs] of started) runs.push(JSON.parse(run(program(brokers))));
}
const emptyMs = median(empty)!;
console.log(`node -e 0: ${emptyMs.toFixed(0)} ms`);
for (const [brokers, runs] of started) {
  const ms = median(runs.map(each => each.ms))!;
  const mb = median(runs.map(each => each.mb))!;
  console.log(
    `${brokers} brokers: ${ms.toFixed(0)} ms, ${(ms / emptyMs).toFixed(1)} times that, ${mb.toFixed(0)} MB`,
  );
}
