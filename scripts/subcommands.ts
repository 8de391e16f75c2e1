/* How an npm script declares its subcommands, and what a command line asks of them. */
import fs from 'node:fs';
import path from 'node:path';

export const ROOT = path.join(import.meta.dirname, '..');

/** A file that does its work when it is loaded, and reads its arguments from `process.argv`. */
export interface Program {
  /** The path from the project's root. */
  readonly file: string;
  /** Its line in the list of subcommands. */
  readonly summary: string;
  /** Whether it answers `--help` itself. Otherwise the first comment of its file is its help. */
  readonly hasHelp?: boolean;
  /** Options of Node that it needs. */
  readonly nodeOptions?: readonly string[];
  /** Whether `dist/` is built before it runs. */
  readonly buildsFirst?: boolean;
}

export interface Script {
  /** Runs when no subcommand is named. With `takesPath`, an unknown first word is its argument, and no error. */
  readonly main?: Program & { readonly takesPath?: boolean };
  readonly subcommands: Readonly<Record<string, Program>>;
}

/** The answer to a command line: a misuse, or else a help to print, a program to run, or both. */
interface Choice {
  readonly misuse?: string;
  readonly help?: string;
  readonly run?: { readonly program: Program; readonly args: readonly string[] };
}

export function choose(name: string, script: Script, args: readonly string[]): Choice {
  const { main, subcommands } = script;
  const [first, ...rest] = args;
  if (first !== undefined && Object.hasOwn(subcommands, first))
    return runOrExplain(subcommands[first]!, rest);
  const list = listOf(name, script);
  if (first !== undefined && !first.startsWith('-') && main?.takesPath !== true)
    return { misuse: `npm run ${name} has no subcommand "${first}". Choose one of these.\n\n${list}` };
  if (args.some(isHelp)) {
    const { help = '', ...choice } = main === undefined ? {} : runOrExplain(main, args);
    return { ...choice, help: `${list}\n${help && `\n${help}`}` };
  }
  if (main === undefined) return { misuse: `npm run ${name} needs a subcommand.\n\n${list}` };
  return { run: { program: main, args } };
}

const isHelp = (argument: string): boolean => argument === '--help' || argument === '-h';

function runOrExplain(program: Program, args: readonly string[]): Choice {
  if (!args.some(isHelp)) return { run: { program, args } };
  return program.hasHelp ? { run: { program, args: ['--help'] } } : { help: firstCommentOf(program) };
}

export function firstCommentOf({ file, summary }: Program): string {
  const comment = /^\/\*(.*?)\*\//s.exec(fs.readFileSync(path.join(ROOT, file), 'utf8'))?.[1];
  return comment?.replaceAll(/^ \* ?/gm, '').trim() ?? summary;
}

function listOf(name: string, { main, subcommands }: Script): string {
  const rows = Object.entries({ ...(main && { '(none)': main }), ...subcommands });
  const width = Math.max(...rows.map(([word]) => word.length));
  return [
    `npm run ${name} -- ${main === undefined ? 'SUBCOMMAND' : '[SUBCOMMAND]'} [ARGUMENTS]`,
    ...rows.map(([word, { summary }]) => `  ${word.padEnd(width)}  ${summary}`),
    `"npm run ${name} -- SUBCOMMAND --help" describes one.`,
  ].join('\n');
}
