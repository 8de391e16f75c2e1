import { type Command, Option } from 'commander';
import { type Failure, failed } from '../model/failure.ts';
import type { CommandContext } from './command_context.ts';
import { hintFor } from './error_hints.ts';
import { ExitCode, Misuse } from './exit_codes.ts';
import { OUTPUT_FORMATS } from './output/output.ts';
import { asCalled } from './program_name.ts';
import type { Terminal } from './terminal.ts';
import type { TerminalOptions } from './terminal_context.ts';

/** The work of a command. @returns a failure, or an exit code if it is not 0 */
export type Action<Args extends readonly unknown[], Options> = (
  context: CommandContext,
  args: Args,
  options: Options,
) => Promise<number | Failure | undefined>;

export const collect = (value: string, before: readonly string[]): string[] => [...before, value];

/** The option with which one of Kafka's console tools is told the format of records. */
export const kafkaProperties = (name: string): Option =>
  new Option(`${name} <key=value>`)
    .argParser((value, before: string[] = []) => collect(value, before))
    .hideHelp();

/** Adds the options of all commands that print a result. */
export function withOutput(command: Command): Command {
  return command.addOption(
    new Option('-o, --output <format>', 'the format of the result').choices(OUTPUT_FORMATS).default('table'),
  );
}

/** Adds the options of all commands that connect to a cluster. */
export function withConnection(command: Command): Command {
  return withOutput(command)
    .option('-B, --bootstrap-server <host:port,…>', 'addresses of brokers (default: localhost:9092)')
    .option(
      '-X <key=value>',
      "a setting of Kafka's clients, such as client.id=me; may be repeated",
      collect,
      [],
    )
    .option('--profile <name>', 'a file with client settings: a path, or a name in ~/.config/odradek')
    .addOption(new Option('--command-config <file>', 'the same as --profile, as in Kafka').hideHelp());
}

/** The run of one command line, with its terminal and its exit code. */
export interface Session {
  readonly terminal: Terminal;
  exitCode: number;
  /** Called when this process runs a node, and V8 has compiled the code of its start. */
  readonly keepCode?: (() => void) | undefined;
}

/**
 * Sets the work of a command. `load` imports its code only when the command runs, so that other commands start fast.
 */
export function runs<Args extends readonly unknown[], Options>(
  session: Session,
  command: Command,
  load: () => Promise<Action<Args, Options>>,
): void {
  command.action(async (...given: unknown[]) => {
    const options = given.at(-2) as Options;
    const args = given.slice(0, -2) as unknown as Args;
    await runAction(session, options as object, async context => (await load())(context, args, options));
  });
}

/** Does the work of a command with a context of its own, and sets the session's exit code. */
export async function runAction(
  session: Session,
  options: Partial<TerminalOptions>,
  work: (context: CommandContext) => Promise<number | Failure | undefined>,
): Promise<void> {
  const { TerminalContext } = await import('./terminal_context.ts');
  const context = new TerminalContext(session.terminal, { X: [], output: 'table', ...options });
  try {
    const result = await work(context);
    session.exitCode = failed(result) ? complain(session, result) : (result ?? ExitCode.ok);
  } finally {
    context.close();
  }
}

/** Prints an error, and what the user can try. */
function complain({ terminal }: Session, failure: Failure): ExitCode {
  const hint = failure instanceof Misuse ? undefined : hintFor(failure);
  const text = `${failure.message}\n${hint === undefined ? '' : `Try: ${hint}\n`}`;
  terminal.stderr.write(`odradek: ${asCalled(text, terminal.program)}`);
  return failure instanceof Misuse ? ExitCode.misused : ExitCode.failed;
}
