/*
 * Test files are divided into jobs, each of which is one process. Pure tests of a folder share a job, because loading and
 * compiling the sources takes longer than most of them. A file runs alone if it, or one of its helpers, uses real sockets,
 * timers or processes, or state of the whole process.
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

const IMPURE = [
  /'node:(child_process|worker_threads|net|tls|https?|dns|v8|inspector|async_hooks)\b/,
  /src\/(io\/node_|testing\/index)/,
  /'playwright-core'|\/http_server\.ts'/,
  /\b(globalThis|process\.(on|once|chdir|umask|cpuUsage|memoryUsage|getActiveResourcesInfo))\b/,
  /\bprocess\.env\S* =(?!=)/,
  // Mocks of a test's context end with the test; these don't.
  /(?<!\.)\bmock\.(method|timers)/,
];

/** The assumed time of a file that has not run here yet. */
const USUAL_MS = { shared: 500, alone: 2_000, long: 20_000 };

export const isLong = (file: string): boolean => file.endsWith('.long.test.ts');

export const isPure = ({ sources }: TestFile): boolean =>
  sources.every(source => IMPURE.every(pattern => !pattern.test(source)));

interface JobOptions {
  /** Whether each file runs alone. */
  readonly isolate: boolean;
  /** The times of files in earlier runs. They change the order of jobs, never what shares one. */
  readonly timesMs: Readonly<Record<string, number>>;
}

/** @returns the jobs, the longest first, so that no core idles at the end */
export function planJobs(tests: readonly TestFile[], { isolate, timesMs }: JobOptions): Job[] {
  const groups = new Map<string, { files: string[]; timeMs: number }>();
  for (const test of tests) {
    const { file } = test;
    const isShared = !isolate && !isLong(file) && !test.hasTopLevelAwait && isPure(test);
    const name = isShared ? path.posix.dirname(file).split('/', 2).join('/') : file;
    const group = groups.get(name) ?? { files: [], timeMs: 0 };
    groups.set(name, group);
    group.files.push(file);
    const aloneMs = isLong(file) ? USUAL_MS.long : USUAL_MS.alone;
    group.timeMs += timesMs[file] ?? (isShared ? USUAL_MS.shared : aloneMs);
  }
  return [...groups]
    .sort(([, a], [, b]) => b.timeMs - a.timeMs)
    .map(([name, { files }]) => ({ name: files.length === 1 ? files[0]! : name, files }));
}
