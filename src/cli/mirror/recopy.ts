import { callMirrors } from '../../client/admin/mirrors.ts';
import { counted, listed } from '../../model/counted.ts';
import { failed } from '../../model/failure.ts';
import { parsePartitions } from '../input/parse.ts';
import type { Action } from '../run_action.ts';
import { showOutcome } from './outcome.ts';

interface Options {
  readonly topics?: string;
  readonly partition?: string;
  readonly execute?: boolean;
}

export const mirrorRecopy: Action<[name: string], Options> = async (context, [mirror], options) => {
  const indexes = options.partition === undefined ? [] : parsePartitions(options.partition);
  if (failed(indexes)) return indexes;
  const client = await context.connect();
  if (failed(client)) return client;
  const executed = options.execute === true;
  const topicPattern = options.topics ?? null;
  const answer = await callMirrors(client, {
    operation: 'recopy',
    mirror,
    topicPattern,
    indexes,
    isDryRun: !executed,
  });
  if (failed(answer)) return answer;
  const { groups, partitions, topics } = answer;
  const what = Object.entries({ partition: partitions, topic: topics })
    .flatMap(([noun, names]) => (names.length === 0 ? [] : counted(names.length, noun)))
    .join(' and ');
  const kept = `These groups keep their offsets, since they are used in this cluster or the source has none for them, so they may skip or repeat records: ${listed(groups, 10)}. Check them when the copy has caught up.`;
  const warnings = [...answer.warnings, ...(groups.length > 0 ? [kept] : [])];
  const outcome = { mirror, executed, topics, partitions, groups: [], warnings };
  if (what === '')
    return await showOutcome(context, outcome, ['Nothing has stopped there, so nothing is copied again.']);
  return await showOutcome(
    context,
    outcome,
    executed
      ? [`Copying ${what} again. "odradek topic trash" lists the earlier copies, until they expire.`]
      : [
          `This would move ${what} to the trash, and copy again what the source has. Stop their consumers in this cluster first.`,
          ...context.proposes('Nothing was changed yet'),
        ],
  );
};
