import type { PlannedDeletion } from '../../admin/deletion_preview.ts';
import type { ConfigChange } from '../../client/admin/configs.ts';
import { listTrash } from '../../client/admin/trash.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { counted } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { CommandContext } from '../command_context.ts';
import { formatCount, formatSize, formatTime } from '../output/units.ts';

/** Says what a change of settings deletes. The notes go to stderr, so scripts read the same output as ever. */
export function noteDeletions(
  context: CommandContext,
  planned: readonly PlannedDeletion[] | Failure,
  { dryRun }: { readonly dryRun: boolean },
): void {
  const deletes = dryRun ? 'would delete' : 'will delete';
  if (failed(planned)) {
    context.note(`Cannot tell how much this ${deletes}: ${planned.message}`);
    return;
  }
  for (const { records, sizeBytes, startsCompaction, topic, totalRecords } of planned) {
    if (totalRecords === 0) continue;
    const all = `the ${counted(totalRecords, 'record')} of ${topic}`;
    const size = sizeBytes === null ? '' : ` (about ${formatSize(sizeBytes)})`;
    if (records > 0) context.note(`Retention ${deletes} up to ${formatCount(records)} of ${all}${size}.`);
    if (startsCompaction)
      context.note(`Compaction ${deletes} all but the last of each key from ${all}. That cannot be undone.`);
    else if (records === 0) context.note(`Retention ${deletes} none of ${all} now.`);
  }
}

/** Tells a person at a terminal how to undo a deletion, if the trash has it. */
export async function noteUndo(
  context: CommandContext,
  client: ClusterClient,
  topics: readonly string[],
): Promise<void> {
  if (context.terminal.stderr.isTTY !== true || topics.length === 0) return;
  const trash = await listTrash(client, topics.length === 1 ? topics[0] : undefined);
  for (const topic of topics) {
    const item = failed(trash) ? undefined : trash.items.find(each => each.topic === topic);
    if (item === undefined) continue;
    const command = `odradek topic restore ${topic}${item.kind === 'records' ? ' --as OTHER' : ''}`;
    context.note(`To undo this until ${formatTime(item.expiresMs)}: "${command}"`);
  }
}

export const FINAL_DELETIONS =
  'Deletions are final: trash.retention.ms is 0, or a broker runs an older release.';

/** Warns if the cluster keeps nothing that is deleted now. Scripts get no warning from clusters without the feature. */
export async function noteIfFinal(
  context: CommandContext,
  client: ClusterClient,
  topic: string,
): Promise<void> {
  const trash = await listTrash(client, topic);
  if (!failed(trash)) {
    if (trash.retentionMs === 0) context.note(FINAL_DELETIONS);
  } else if (trash.code === Errors.UNSUPPORTED_VERSION && context.terminal.stderr.isTTY === true) {
    context.note('Deletions may be final: a node runs Apache Kafka or an older release.');
  }
}

/** The number of items in the trash that these changes of the brokers' settings expire. To be called before them. */
export async function countExpiring(
  client: ClusterClient,
  changes: readonly ConfigChange[],
): Promise<number> {
  const value = changes.find(
    ({ key, operation }) => key === 'trash.retention.ms' && operation === 'set',
  )?.value;
  const trash = typeof value === 'string' ? await listTrash(client) : undefined;
  if (trash === undefined || failed(trash)) return 0;
  const nowMs = client.ports.clock.nowMs();
  return trash.items.filter(({ deletedMs }) => Math.max(0, nowMs - deletedMs) >= Number(value)).length;
}

/** Warns after a purge if the trash still has earlier topics with these names. */
export async function noteUnpurged(
  context: CommandContext,
  client: ClusterClient,
  topics: readonly string[],
): Promise<void> {
  const trash = await listTrash(client, topics.length === 1 ? topics[0] : undefined);
  const kept = new Set(failed(trash) ? [] : trash.items.map(({ topic }) => topic));
  for (const topic of topics.filter(each => kept.has(each)))
    context.note(
      `The trash still has an earlier ${topic}: "odradek topic trash ${topic} --purge" erases it.`,
    );
}
