/* Earlier releases, built from the history of this repository. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { build, MissingTool, requireTool, TOOLS, type Workshop } from './toolchain.ts';

/**
 * The commits of earlier releases: two builds of 0.1.0, then 0.2.0 and 0.3.0. This build must work beside each of them,
 * and on their data.
 */
export const RELEASES = { first: '932f649', second: '0867ca3', third: '769b36e', last: '66154769' } as const;
export type Release = keyof typeof RELEASES;

const repository = join(import.meta.dirname, '..');

/** Builds a release, once. @returns its program @throws {MissingTool} when the history does not have it */
export async function buildRelease(workshop: Workshop, release: Release): Promise<string> {
  const commit = RELEASES[release];
  await requireTool(TOOLS.npm);
  const known = spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: repository });
  if (known.status !== 0) {
    throw new MissingTool(`the commit ${commit} is missing: clone the repository with its whole history`);
  }
  const into = join(workshop.cache, `${release}-release`);
  const archive = join(into, 'release.tar');
  await build(workshop, {
    what: `building the ${release} release (${commit})`,
    into,
    sources: [import.meta.filename],
    steps: [
      { file: 'git', args: ['archive', '--output', archive, commit], cwd: repository },
      { file: 'tar', args: ['-xf', archive], cwd: into },
      // Its `prepare` script builds it.
      { file: 'npm', args: ['ci', '--no-audit', '--no-fund'], cwd: into },
    ],
  });
  return join(into, 'bin/odradek');
}
