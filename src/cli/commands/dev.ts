import type { Command } from 'commander';
import type { DevOptions } from '../node/dev.ts';
import { collect, runs, type Session } from '../run_action.ts';

export function declareDev(program: Command, session: Session): void {
  const command = program
    .command('dev')
    .description('run a cluster on this machine, with one process per broker')
    .option('--brokers <number>', 'number of brokers', '3')
    .option('--port <number>', 'port of the first broker; the others have the following ports', '9092')
    .option('--data <folder>', 'folder for data, settings and logs', 'data')
    .option('--override <key=value>', 'a setting for every broker; may be repeated', collect, [])
    .option(
      '--memory',
      'for tests: run in one process, with data in memory and on free ports; print the addresses as JSON, and end with the parent process',
    );
  const isGiven = (option: string) => command.getOptionValueSource(option) === 'cli';
  runs(session, command, async () => {
    return async (_context, _args: [], options: DevOptions & { readonly memory?: boolean }) => {
      if (options.memory !== true) return await (await import('../node/dev.ts')).dev(options);
      const { devInMemory } = await import('../node/dev_in_memory.ts');
      return await devInMemory({ ...options, port: isGiven('port') ? options.port : '0' });
    };
  });
}
