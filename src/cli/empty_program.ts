import { Command } from 'commander';
import { COMMIT, VERSION } from '../model/version.ts';
import type { Session } from './run_action.ts';

/** The program without its commands. */
export function emptyProgram(session: Session): Command {
  const { program: name, stderr, stdout } = session.terminal;
  return new Command(name)
    .description('A fault-tolerant distributed log that speaks Kafka on every surface.')
    .version(`${VERSION} (commit ${COMMIT})`, '-v, --version', 'print the version')
    .helpOption('-h, --help', 'print this help')
    .showHelpAfterError('Run with --help to see the commands and options.')
    .configureOutput({
      writeOut: text => stdout.write(text),
      writeErr: text => stderr.write(text),
      outputError: (text, write) => write(text.replace(/^error: /, 'odradek: ')),
    })
    .exitOverride()
    .allowExcessArguments(false)
    .action((_options: unknown, command: Command) => command.help({ error: true }));
}
