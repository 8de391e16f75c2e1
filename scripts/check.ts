/*
 * npm run check: types, lint and format, and the rules of structure (scripts/check/structure.ts). Says all that is
 * wrong, not only the first, and exits 1 if anything is.
 */
import { spawnSync } from 'node:child_process';
import { checkFile } from './check/structure.ts';
import { checkWording } from './check/wording.ts';
import { globSync, readFileSync } from './files.ts';

function run(what: string, command: string, args: readonly string[]): boolean {
  const { status, signal, error } = spawnSync(command, args, {
    stdio: 'inherit',
    shell: process.platform === 'win32',
  });
  if (error) console.error(`Cannot run ${command}: ${error.message}`);
  if (signal !== null) console.error(`${command} was ended by ${signal}`);
  console.log(`${status === 0 ? 'ok' : 'FAILED'}: ${what}`);
  return status === 0;
}

function checkStructure(): boolean {
  const paths = [...globSync('src', '.ts'), ...globSync('src', '.tsx')];
  const findings = paths.flatMap(path => checkFile(path, readFileSync(path)));
  for (const { path, line, text } of findings) console.error(`${path}:${line}: ${text}`);
  console.log(`${findings.length === 0 ? 'ok' : 'FAILED'}: the modules, their imports and their purity`);
  return findings.length === 0;
}

/** Warns of comments that are hard to read, and fails nothing. */
function warnOfWording(): void {
  const folders = ['src', 'test', 'scripts', 'chaos', 'conformance'];
  const paths = folders.flatMap(folder => [...globSync(folder, '.ts'), ...globSync(folder, '.tsx')]);
  const findings = paths
    .filter(path => !path.includes('/node_modules/'))
    .flatMap(path => checkWording(path, readFileSync(path)));
  for (const { path, line, text } of findings) console.log(`warning: ${path}:${line}: ${text}`);
}

const results = [
  run('types', 'npx', ['tsc', '--project', '.']),
  run("types of the console's page", 'npx', ['tsc', '--project', 'src/console/page']),
  run('lint and format', 'npx', ['biome', 'check', '--error-on-warnings', '.']),
  checkStructure(),
];
warnOfWording();
const failed = results.filter(result => !result).length;
console.log(`${results.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
