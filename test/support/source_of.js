/** The programs that `npm test` writes: of a job, and of a bundled test file. */
const JOB = /^.*\/tests-[^/]+\/jobs\/\d+\/(.+)\.mjs$/;
const BUNDLED = /^.*\/tests-[^/]+\/(.+)\.mjs$/;

/**
 * The test file or the folder from which a program was made.
 * @param {string} path
 */
export function sourceOf(path) {
  return path.replace(JOB, '$1').replace(BUNDLED, '$1.ts');
}
