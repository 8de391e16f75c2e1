/* run.ts SCRIPT [SUBCOMMAND] [ARGUMENTS]: the entry of each npm script that has subcommands (npm_scripts.ts). */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { SCRIPTS } from './npm_scripts.ts';
import { choose, type Program, ROOT } from './subcommands.ts';

/** @returns the exit code */
async function runInChild({ file, nodeOptions = [] }: Program, args: readonly string[]): Promise<number> {
  const all = [...nodeOptions, ...process.execArgv, path.join(ROOT, file), ...args];
  const child = spawn(process.execPath, all, { stdio: 'inherit' });
  const forward = (signal: NodeJS.Signals) => child.kill(signal);
  process.on('SIGINT', forward).on('SIGTERM', forward);
  const [code] = await once(child, 'exit');
  process.off('SIGINT', forward).off('SIGTERM', forward);
  return code ?? 1;
}

async function runProgram(program: Program, args: readonly string[]): Promise<void> {
  if (program.buildsFirst && (await runInChild(SCRIPTS['build']!.main!, [])) !== 0) process.exit(1);
  if (program.nodeOptions !== undefined) process.exit(await runInChild(program, args));
  const file = path.join(ROOT, program.file);
  process.argv = [process.execPath, file, ...args];
  await import(pathToFileURL(file).href);
}

function misused(problem: string): never {
  console.error(problem);
  process.exit(2);
}

const [name = '', ...args] = process.argv.slice(2);
if (!Object.hasOwn(SCRIPTS, name))
  misused(`There is no script "${name}". Choose one of ${Object.keys(SCRIPTS).join(', ')}.`);
const { misuse, help, run } = choose(name, SCRIPTS[name]!, args);
if (misuse !== undefined) misused(misuse);
if (help !== undefined) console.log(help);
if (run !== undefined) await runProgram(run.program, run.args);
