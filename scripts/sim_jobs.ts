/* Shares the seeds of `npm run sim` among processes, each of which is this program with the same arguments. */
import { type ChildProcess, fork } from 'node:child_process';
import { TaskSlots } from '../src/model/tasks/task_slots.ts';

const JOB_VARIABLE = 'ODRADEK_SIM_SEEDS_JOB';
/** A seed that fails takes several times as long as others. The other processes go on for so many seeds each. */
const SEEDS_AHEAD = 16;

export const isJob = process.env[JOB_VARIABLE] !== undefined;

/** Runs the seeds that the parent sends, until it ends this process. */
export function serveSeeds<Result extends object>(run: (seed: number) => Promise<Result>): void {
  process.on('message', async (seed: number) => process.send!(await run(seed)));
}

/** Yields the results in the order of the seeds, so that a report does not depend on the number of processes. */
export async function* runInJobs<Result>(seeds: Iterable<number>, count: number): AsyncIterable<Result> {
  const env = { ...process.env, [JOB_VARIABLE]: 'yes' };
  const children = Array.from({ length: count }, () =>
    fork(process.argv[1]!, process.argv.slice(2), { env, serialization: 'advanced' }),
  );
  const idle = [...children];
  const slots = new TaskSlots(() => count);
  const run = async (seed: number) => {
    const child = idle.pop();
    if (child === undefined) throw new Error(`No process is left for seed ${seed}`);
    const result = await resultOf<Result>(child, seed);
    idle.push(child);
    return result;
  };
  const results: Promise<Result>[] = [];
  try {
    for (const seed of seeds) {
      results.push(slots.run(() => run(seed)));
      // It is reported in its turn, or not at all if the caller has enough by then.
      results.at(-1)!.catch(() => {});
      if (results.length === count * SEEDS_AHEAD) yield await results.shift()!;
    }
    for (const result of results) yield await result;
  } finally {
    idle.length = 0;
    for (const child of children) child.kill();
  }
}

function resultOf<Result>(child: ChildProcess, seed: number): Promise<Result> {
  return new Promise((resolve, reject) => {
    const ended = (code: number | null, signal: string | null) =>
      reject(new Error(`The process that ran seed ${seed} ended with ${signal ?? code}`));
    child.once('exit', ended).once('message', result => {
      child.off('exit', ended);
      resolve(result as Result);
    });
    child.send(seed);
  });
}
