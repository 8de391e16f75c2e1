import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';

/** A name for the code of a checkout: its commit, and a hash of all uncommitted changes in files that git does not ignore. */
export function codeVersion(root: string): string {
  const git = (...args: string[]) =>
    execFileSync('git', ['--no-optional-locks', ...args], { cwd: root, maxBuffer: Infinity, stdio: 'pipe' });
  const commit = git('rev-parse', 'HEAD').toString().slice(0, 12);
  const changes = git('diff', 'HEAD', '--binary', '--no-ext-diff', '--no-textconv');
  const newFiles = git('ls-files', '-z', '--others', '--exclude-standard')
    .toString()
    .split('\0')
    .slice(0, -1);
  if (changes.length === 0 && newFiles.length === 0) return commit;
  const hash = createHash('sha256').update(changes);
  for (const name of newFiles) {
    const content = contentOf(path.join(root, name));
    hash.update(`\0${name}\0${content.length}\0`).update(content);
  }
  return `${commit}-${hash.digest('hex').slice(0, 12)}`;
}

/** Git also lists links, and folders that are repositories of their own. */
function contentOf(file: string): Buffer | string {
  const facts = fs.lstatSync(file, { throwIfNoEntry: false });
  if (facts?.isSymbolicLink()) return fs.readlinkSync(file);
  return facts?.isFile() ? fs.readFileSync(file) : '';
}
