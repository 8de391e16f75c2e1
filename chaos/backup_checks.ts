/* The backup of a cluster whose brokers run different releases. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { THIS_BUILD } from '../harness/engines.ts';
import { hostOf } from './chaos_cluster.ts';
import type { Session } from './session.ts';

const POINT_WITHIN_MS = 30_000;
const LOOK_MS = 1_000;

const urlIn = (folder: string) => pathToFileURL(join(folder, 'backup')).href;

/** Rounds are so frequent that each mixture of releases merges extents. */
export const backupSettings = (folder: string) => [`backup.url=${urlIn(folder)}`, 'backup.interval.ms=500'];

/** Runs `backup SUBCOMMAND URL`. */
async function run(
  { cluster, folder }: Session,
  program: string,
  [subcommand, ...flags]: readonly [string, ...string[]],
): Promise<{ readonly isGood: boolean; readonly output: string }> {
  const command = { file: program, args: ['backup', subcommand, urlIn(folder), ...flags] };
  const { args, file } = cluster.lab.on(hostOf(1), command);
  return await promisify(execFile)(file, args).then(
    ({ stdout }) => ({ isGood: true, output: stdout }),
    ({ stderr, stdout }: Record<'stderr' | 'stdout', string>) => ({ isGood: false, output: stdout + stderr }),
  );
}

/** Waits for a restore point from after now, in a backup without gaps and differences. @returns what is wrong, if anything */
export async function checkBackupGrows(session: Session): Promise<string | undefined> {
  const startedMs = Date.now();
  for (;;) {
    await sleep(LOOK_MS);
    const { isGood, output } = await run(session, THIS_BUILD, ['status', '-o', 'json']);
    if (isGood) {
      const { problems, restorePoints } = JSON.parse(output) as {
        problems: string[];
        restorePoints: { timeMs: number }[];
      };
      if (problems.length > 0) return `the backup reports: ${problems.join(' ')}`;
      if (restorePoints[0]!.timeMs > startedMs) return undefined;
    }
    if (Date.now() > startedMs + POINT_WITHIN_MS) return `the backup has no new restore point: ${output}`;
  }
}

/** Both programs read the newest restore point, and this build compares it with the cluster. @returns what is wrong, if anything */
export async function checkBackupIsIntact(
  session: Session,
  earlierProgram: string,
): Promise<string | undefined> {
  const results = [
    await run(session, earlierProgram, ['verify']),
    await run(session, THIS_BUILD, ['verify', '--compare', '-B', session.cluster.address]),
  ];
  return results.find(({ isGood }) => !isGood)?.output;
}
