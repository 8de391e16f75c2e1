/*
 * Test files are divided into jobs, each of which is one process. The files of a folder share a job, because loading and
 * compiling the sources takes longer than most tests: one job for the pure files, and one for those that use real sockets,
 * timers or processes. A file runs alone if it, or one of its helpers, uses state of the whole process.
 */
import path from 'node:path';

export interface TestFile {
  /** The path from the project's root, with slashes. */
  readonly file: string;
  /** The texts of the file and of all that it imports, except the product. */
  readonly sources: readonly string[];
  /** Such a file runs alone, because a shared job loads its files synchronously. */
  readonly hasTopLevelAwait: boolean;
}

export interface Job {
  /** The file, or the folder of several. */
  readonly name: string;
  readonly files: readonly string[];
}

const SYSTEM = [
  /'node:(child_process|worker_threads|net|tls|https?|dns)\b/,
  /src\/(io\/node_|testing\/(index|start_cluster))/,
  /'playwright-core'|\/http_server\.ts'/,
];

const PROCESS_STATE = [
  /'node:(v8|inspector|async_hooks)\b/,
  /\b(globalThis|process\.(on|once|chdir|umask|cpuUsage|memoryUsage|getActiveResourcesInfo))\b/,
  /\bprocess\.env\S* =(?!=)|(Object\.assign\(|delete )process\.env/,
  // Mocks of a test's context end with the test; these don't.
  /(?<!\.)\bmock\.(method|timers)/,
];

/** The assumed time of a file that has not run here yet. */
const USUAL_MS = { shared: 500, alone: 2_000, long: 20_000 };

export const isLong = (file: string): boolean => file.endsWith('.long.test.ts');

const uses = ({ sources }: TestFile, patterns: readonly RegExp[]): boolean =>
  sources.some(source => patterns.some(pattern => pattern.test(source)));

export const isPure = (test: TestFile): boolean => !uses(test, SYSTEM) && !uses(test, PROCESS_STATE);

interface JobOptions {
  /** Whether each file runs alone. */
  readonly isolate: boolean;
  /** The times of files in earlier runs. They change the order of jobs, never what shares one. */
  readonly timesMs: Readonly<Record<string, number>>;
}

/** @returns the jobs, the longest first, so that no core idles at the end */
export function planJobs(tests: readonly TestFile[], { isolate, timesMs }: JobOptions): Job[] {
  const groups = new Map<string, { name: string; files: string[]; timeMs: number }>();
  for (const test of tests) {
    const { file } = test;
    const isShared = !isolate && !isLong(file) && !test.hasTopLevelAwait && !uses(test, PROCESS_STATE);
    const name = isShared ? path.posix.dirname(file).split('/', 2).join('/') : file;
    const key = `${name} ${isPure(test)}`;
    const group = groups.get(key) ?? { name, files: [], timeMs: 0 };
    groups.set(key, group);
    group.files.push(file);
    const aloneMs = isLong(file) ? USUAL_MS.long : USUAL_MS.alone;
    group.timeMs += timesMs[file] ?? (isShared && isPure(test) ? USUAL_MS.shared : aloneMs);
  }
  return [...groups.values()]
    .sort((a, b) => b.timeMs - a.timeMs)
    .map(({ name, files }) => ({ name: files.length === 1 ? files[0]! : name, files }));
}
