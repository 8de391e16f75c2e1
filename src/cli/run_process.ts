import process from 'node:process';
import { type Command, CommanderError } from 'commander';
import { exitProcess } from '../io/exit_process.ts';
import { failed } from '../model/failure.ts';
import { ExitCode, type Misuse } from './exit_codes.ts';
import { guardedTerminal } from './output/guarded_terminal.ts';
import { asCalled } from './program_name.ts';
import type { Session } from './run_action.ts';
import { processTerminal } from './terminal.ts';

type BuildProgram = (session: Session) => Command;

export interface RunOptions {
  /** Rewrites the command line into one that the program understands. */
  readonly translate?: (program: Command, args: readonly string[]) => readonly string[] | Misuse;
  /** Runs a line that the program does not parse. @returns false for any other line */
  readonly runOther?: (session: Session, args: readonly string[]) => Promise<boolean>;
  /** Called when the command runs a node, and V8 has compiled the code of its start. */
  readonly keepCode?: (() => void) | undefined;
}

/** Runs the command line of this process and ends it. @param argv in the form of `process.argv` */
export async function runProcess(
  argv: readonly string[],
  build: BuildProgram,
  options: RunOptions = {},
): Promise<void> {
  // A reader such as `head` may close the pipe early, which is not an error.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(ExitCode.ok);
    throw error;
  });
  const session = { ...options, terminal: processTerminal(), exitCode: ExitCode.ok };
  const code = await runArguments(argv.slice(2), { build, session, ...options });
  for (const stream of [process.stdout, process.stderr]) {
    await new Promise<void>(resolve => {
      stream.write('', () => resolve());
    });
  }
  exitProcess(code);
}

interface LineOptions extends Pick<RunOptions, 'runOther' | 'translate'> {
  readonly session: Session;
  readonly build: BuildProgram;
}

/** Runs one command line. @returns its exit code */
export async function runArguments(
  args: readonly string[],
  { build, runOther, session: given, translate = (_program, line) => line }: LineOptions,
): Promise<number> {
  const session = { ...given, terminal: guardedTerminal(given.terminal) };
  try {
    if ((await runOther?.(session, args)) === true) return session.exitCode;
    const program = build(session);
    const line = translate(program, args);
    if (failed(line)) {
      session.terminal.stderr.write(`odradek: ${asCalled(line.message, session.terminal.program)}\n`);
      return ExitCode.misused;
    }
    await program.parseAsync([...line], { from: 'user' });
    return session.exitCode;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return error.exitCode === 0 ? ExitCode.ok : ExitCode.misused;
  }
}
