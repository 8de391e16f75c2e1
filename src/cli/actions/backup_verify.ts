import { loadRestorePoint } from '../../backup/read/restore_point.ts';
import { verifyPoint } from '../../backup/read/verify_point.ts';
import { counted } from '../../model/counted.ts';
import { failed } from '../../model/failure.ts';
import { ExitCode } from '../exit_codes.ts';
import { withBackup } from '../open_backup.ts';
import { text } from '../output/blocks.ts';
import { formatSize, formatTime } from '../output/units.ts';
import { parseTime } from '../parse.ts';
import type { Action } from '../run_action.ts';

export const backupVerify: Action<[url: string], { readonly at?: string }> = async (
  context,
  [url],
  { at },
) => {
  const atMs = at === undefined ? Infinity : parseTime(at, Date.now());
  if (failed(atMs)) return atMs;
  return await withBackup(url, async store => {
    const point = await loadRestorePoint(store, { atMs: Number(atMs) });
    if (failed(point)) return point;
    const { clusterId, sequence, sizeBytes, timeMs, topicCount } = point.header;
    const result = await verifyPoint(store, point, bytes =>
      context.progress.show(`Checked ${formatSize(bytes)} of ${formatSize(sizeBytes)}`),
    );
    context.progress.end();
    if (failed(result)) return result;
    const isIntact = result.damages.length === 0;
    const name = `The restore point of ${formatTime(timeMs)}`;
    const lines = isIntact
      ? [
          `${name} is intact: ${counted(topicCount, 'topic')}, ${formatSize(sizeBytes)}, and the offsets of ${counted(result.groupCount ?? 0, 'group')}.`,
        ]
      : [
          `${name} is damaged:`,
          ...result.damages.map(
            each =>
              `${each.topic}-${each.partition}, offsets ${each.startOffset} to ${each.endOffset - 1n}: ${each.problem}`,
          ),
          'If the cluster still runs, set backup.url to a new prefix or folder. Otherwise try an earlier restore point with --at, or restore the rest with --skip-damaged.',
        ];
    await context.output.show(
      { url: store.url, clusterId, sequence, timeMs, topicCount, isIntact, ...result },
      text(lines.join('\n')),
    );
    return isIntact ? undefined : ExitCode.failed;
  });
};
