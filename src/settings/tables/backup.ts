/* Continuous backup to an object store. */

import { failed } from '../../model/failure.ts';
import { parseStoreUrl } from '../../model/store_location.ts';
import { int, list, long, string, table } from '../setting.ts';

export const BACKUP_SETTINGS = table({
  'backup.url': string('', {
    ours: true,
    importance: 'high',
    doc: 'Location of the continuous backup: `s3://BUCKET/PREFIX`, or `file:///FOLDER` with a folder that all brokers share. All brokers need the same value. Empty for no backup.',
  }),
  'backup.topics': list('*', {
    ours: true,
    nonEmpty: true,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Topics in the backup: names, or prefixes followed by `*`. An entry that starts with `!` excludes topics, as in `*,!logs.*`.',
  }),
  'backup.interval.ms': int(5_000, {
    atLeast: 100,
    ours: true,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Time between two restore points.',
  }),
  'backup.retention.ms': long(604_800_000, {
    atLeast: 1_000,
    ours: true,
    importance: 'high',
    update: 'cluster-wide',
    doc: 'How far back the cluster can be restored. The newest restore point is always kept, with all records that the topics had then.',
  }),
  'backup.hold.max.ms': long(21_600_000, {
    atLeast: 0,
    ours: true,
    importance: 'low',
    update: 'cluster-wide',
    doc: 'How long the retention of topics waits for a backup that makes no restore points. After that, or when a disk is low on space, records expire without a backup.',
  }),
  'backup.rehearsal.bytes.per.second': long(4_194_304, {
    atLeast: 0,
    ours: true,
    importance: 'low',
    update: 'cluster-wide',
    doc: 'Rate at which the brokers read the backup back, to prove that it can be restored. A request counts as at least 128 KiB. 0 turns that off.',
  }),
  'internal.backup.max.extents': int(1_000_000, {
    atLeast: 1,
    ours: true,
    hidden: true,
    importance: 'low',
    doc: 'For tests: the number of extents at which the backup stops copying. Each takes about 200 bytes of memory.',
  }),
});

export function backupUrlProblem(url: string): string | undefined {
  const location = url === '' ? undefined : parseStoreUrl(url);
  return failed(location) ? `backup.url is invalid. ${location.message}` : undefined;
}
