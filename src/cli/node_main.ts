import { declareServe } from './commands/serve.ts';
import { emptyProgram } from './empty_program.ts';
import { serve } from './node/serve.ts';
import { type RunOptions, runProcess } from './run_process.ts';

/**
 * Runs `odradek serve` and ends the process. Nodes have a bundle of their own, in one file, because that starts faster.
 * @param argv in the form of `process.argv`
 */
export async function main(argv: readonly string[], options: RunOptions): Promise<void> {
  const build = (session: Parameters<typeof declareServe>[1]) => {
    const program = emptyProgram(session);
    declareServe(program, session, serve);
    return program;
  };
  await runProcess(argv, build, options);
}
