import { failed } from '../model/failure.ts';
import { ExitCode } from './exit_codes.ts';
import { translate } from './habits/translate.ts';
import { parseToolLine } from './kafka_tools/tool_line.ts';
import { buildProgram } from './program.ts';
import { runAction, type Session } from './run_action.ts';
import { runArguments, runProcess } from './run_process.ts';
import type { Terminal } from './terminal.ts';

/** Runs a command line and ends the process. @param argv in the form of `process.argv` */
export async function main(argv: readonly string[]): Promise<void> {
  await runProcess(argv, buildProgram, { translate, runOther: runTool });
}

/** Runs one command line. @returns its exit code */
export async function runCommandLine(args: readonly string[], terminal: Terminal): Promise<number> {
  const session = { terminal, exitCode: ExitCode.ok };
  return await runArguments(args, { build: buildProgram, session, translate, runOther: runTool });
}

async function runTool(session: Session, args: readonly string[]): Promise<boolean> {
  const line = parseToolLine(args);
  if (line === undefined) return false;
  if (failed(line)) await runAction(session, {}, async () => line);
  else
    await runAction(session, line.connection, async context => (await line.load())(context, [], line.given));
  return true;
}
