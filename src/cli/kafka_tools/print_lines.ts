import { printable } from '../../model/printable.ts';
import type { CommandContext } from '../command_context.ts';

/** Prints lines that scripts read, with tabs between their fields. */
export async function printLines(
  { output }: CommandContext,
  lines: readonly (string | readonly string[])[],
): Promise<undefined> {
  await output.raw(lines.map(line => `${[line].flat().map(printable).join('\t')}\n`).join(''));
  return undefined;
}
