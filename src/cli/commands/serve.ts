import { type Command, Option } from 'commander';
import type { ServeOptions } from '../node/serve_options.ts';
import { collect, type Session } from '../run_action.ts';

export function declareServe(
  program: Command,
  session: Session,
  serve: (options: ServeOptions) => Promise<number>,
): void {
  const command = program
    .command('serve')
    .description('run a node, or the brokers of num.brokers, in the foreground')
    .argument('[file]', 'the same as --config')
    .option('-c, --config <file>', 'a file in the format of server.properties')
    .option(
      '--override <key=value>',
      'a setting that takes precedence over the file; may be repeated',
      collect,
      [],
    )
    .option('--log-level <level>', 'the lowest level to log: debug, info, warn or error', 'info')
    .option('--hints', 'print commands to try next')
    .option(
      '--until-stdin-ends',
      'shut down when standard input ends, for example because the parent process has ended',
    )
    .addOption(new Option('--one-of-several').hideHelp());
  // Without the context of other commands, which takes time to load.
  command.action(async (file: string | undefined, { config = file, ...options }: ServeOptions) => {
    if (file !== undefined && config !== file)
      command.error(`odradek: choose one file: ${file} or ${config}`);
    const chosen = config === undefined ? {} : { config };
    session.exitCode = await serve({ ...options, ...chosen, keepCode: session.keepCode });
  });
}
