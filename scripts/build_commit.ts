import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

const HASH = /^[0-9a-f]{7,64}$/;
const SHOWN_DIGITS = 10;

/**
 * The commit of the sources in `root`: from `ODRADEK_COMMIT`, from the file that `git archive` fills in, or from git.
 * Uncommitted changes add `-dirty`. Without any of these it is `unknown`.
 */
export function commitOf(root: string, env = process.env): string {
  const given = env['ODRADEK_COMMIT'];
  if (given) {
    if (!HASH.test(given)) throw new Error(`ODRADEK_COMMIT must be the hash of a commit, not "${given}"`);
    return given.slice(0, SHOWN_DIGITS);
  }
  const stamp = path.join(root, 'scripts/archived_commit.txt');
  const archived = fs.existsSync(stamp) ? fs.readFileSync(stamp, 'utf8').trim() : '';
  if (HASH.test(archived)) return archived.slice(0, SHOWN_DIGITS);
  // A copy inside another project's repository must not report that project's commit.
  if (!fs.existsSync(path.join(root, '.git'))) return 'unknown';
  const git = (...args: string[]) =>
    spawnSync('git', args, { cwd: root, env, encoding: 'utf8' }).stdout?.trim() ?? '';
  const head = git('rev-parse', 'HEAD');
  if (!HASH.test(head)) return 'unknown';
  const changes = git('--no-optional-locks', 'status', '--porcelain', '--', 'src', 'bin', 'scripts');
  return head.slice(0, SHOWN_DIGITS) + (changes === '' ? '' : '-dirty');
}
