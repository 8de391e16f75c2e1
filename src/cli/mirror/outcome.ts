import type { MirrorResponse } from '../../messages/mirror/mirror_calls.ts';
import { listed } from '../../model/counted.ts';
import type { CommandContext } from '../command_context.ts';
import { facts, text, titled } from '../output/blocks.ts';

const MAX_NAMED = 20;

interface Outcome extends Pick<MirrorResponse, 'groups' | 'topics' | 'warnings'> {
  readonly mirror: string;
  readonly executed: boolean;
  /** Only a recopy has them. */
  readonly partitions?: readonly string[] | undefined;
}

/** Prints the result of a command that changes a mirror, or would. */
export async function showOutcome(
  { output }: CommandContext,
  { executed, groups, mirror, partitions = [], topics, warnings }: Outcome,
  sentences: readonly string[],
): Promise<undefined> {
  const lists = Object.entries({ Topics: topics, Partitions: partitions, Groups: groups }).filter(
    ([, names]) => names.length > 0,
  );
  await output.show(
    { mirror, executed, topics, ...(partitions.length > 0 && { partitions }), groups, warnings },
    ...(lists.length === 0
      ? []
      : [
          facts(
            lists.map(([title, names]) => [
              title,
              listed(names, output.format === 'wide' ? names.length : MAX_NAMED),
            ]),
          ),
        ]),
    ...(warnings.length === 0
      ? []
      : [titled('Warnings', text(warnings.map(warning => `- ${warning}`).join('\n')))]),
    text(sentences.join('\n')),
  );
  return undefined;
}
