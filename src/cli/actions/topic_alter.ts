import { previewDeletions, previewRetentionMisses } from '../../admin/deletion_preview.ts';
import type { Outcome } from '../../client/admin/answers.ts';
import { alterConfigs, type ConfigChange } from '../../client/admin/configs.ts';
import { failed } from '../../model/failure.ts';
import { noteDeletions } from '../cluster/deletion_notes.ts';
import { noteMisses } from '../cluster/miss_notes.ts';
import { Misuse } from '../exit_codes.ts';
import { parsePairs } from '../input/parse.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes } from './report_outcomes.ts';

interface Options {
  readonly config: readonly string[];
  readonly unset: readonly string[];
  readonly dryRun?: boolean;
}

export const topicAlter: Action<[names: string[]], Options> = async (context, [names], options) => {
  const { config, dryRun = false, unset } = options;
  const pairs = parsePairs(config, '-c');
  if (failed(pairs)) return pairs;
  const changes: ConfigChange[] = [
    ...Object.entries(pairs).map(([key, value]) => ({ key, value, operation: 'set' as const })),
    ...unset.map(key => ({ key, value: null, operation: 'unset' as const })),
  ];
  if (changes.length === 0)
    return new Misuse('Nothing to change: use -c key=value to set a setting, or -d key to unset one');
  const client = await context.connect();
  if (failed(client)) return client;
  const outcomes: Outcome[] = [];
  for (const name of names) {
    const planned = await previewDeletions(client, { type: 'topic', name }, changes);
    const misses = await previewRetentionMisses(client, planned);
    const failure = await alterConfigs(client, { type: 'topic', name }, changes, { validateOnly: dryRun });
    if (failure === undefined) {
      noteDeletions(context, planned, { dryRun });
      noteMisses(context, misses, { isPlanned: true });
    }
    outcomes.push({ name, failure });
  }
  return await reportOutcomes(context, outcomes, {
    noun: 'topic',
    done: dryRun ? 'can be changed' : 'changed',
  });
};
