import type { Outcome } from '../../client/admin/answers.ts';
import { listTrash, purgeItem } from '../../client/admin/trash.ts';
import { counted } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { TrashItem } from '../../model/trash_item.ts';
import { FINAL_DELETIONS } from '../cluster/deletion_notes.ts';
import { Misuse } from '../exit_codes.ts';
import { table } from '../output/blocks.ts';
import { formatCount, formatSize, formatTime } from '../output/units.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes, reportProposal } from './report_outcomes.ts';

interface Options {
  readonly id?: string;
  readonly purge?: boolean;
  readonly all?: boolean;
  readonly execute?: boolean;
}

export const topicTrash: Action<[names: string[]], Options> = async (context, [names], options) => {
  const { all = false, execute = false, id, purge = false } = options;
  if (purge && all === (names.length > 0 || id !== undefined))
    return new Misuse('Say what to purge: either names of topics or --id, or --all');
  const client = await context.connect();
  if (failed(client)) return client;
  const trash = await listTrash(client);
  if (failed(trash)) return trash;
  const items = trash.items.filter(
    item => (names.length === 0 || names.includes(item.topic)) && (id === undefined || item.id === id),
  );
  if (!purge) {
    await context.output.show(items, itemTable(items, names.length === 0 && id === undefined));
    if (trash.retentionMs === 0) context.note(FINAL_DELETIONS);
    return undefined;
  }
  const unknown = [...names, ...(id === undefined ? [] : [id])].filter(
    word => !items.some(item => item.topic === word || item.id === word),
  );
  const outcomes: Outcome[] = unknown.map(name => ({
    name,
    failure: new Failure(Errors.RESOURCE_NOT_FOUND, `"${name}" is not in the trash`),
  }));
  for (const [at, item] of items.entries()) {
    if (execute)
      context.progress.show(`Purging ${formatCount(at + 1)} of ${formatCount(items.length)}: ${item.topic}`);
    outcomes.push({ name: item.topic, failure: execute ? await purgeItem(client, item) : undefined });
  }
  context.progress.end();
  if (execute) return await reportOutcomes(context, outcomes, { noun: 'topic', done: 'purged' });
  return await reportProposal(context, outcomes, {
    noun: 'topic',
    done: 'would be purged',
    nothingYet: 'Nothing was purged yet',
  });
};

function itemTable(items: readonly TrashItem[], isAll: boolean) {
  const time = (ms: number) => formatTime(ms).replace(/\.\d+Z$/, 'Z');
  return table(
    [
      { header: 'TOPIC', value: item => item.topic },
      { header: 'KIND', value: item => item.kind },
      { header: 'RECORDS', value: item => formatCount(item.offsets), isRight: true },
      { header: 'SIZE', value: item => formatSize(item.sizeBytes), isRight: true },
      { header: 'DELETED', value: item => time(item.deletedMs) },
      { header: 'EXPIRES', value: item => time(item.expiresMs) },
      { header: 'ID', value: item => item.id },
      {
        header: 'PROBLEM',
        isOptional: true,
        value: ({ missingPartitions }, paint) =>
          missingPartitions === 0
            ? ''
            : paint.bad(`${counted(missingPartitions, 'partition')} on no running broker`),
      },
    ],
    items,
    { empty: isAll ? 'The trash is empty.' : 'Nothing in the trash matches.' },
  );
}
