/* Compaction. */

import { boolean, double, int, long, MAX_LONG, table } from '../setting.ts';
import { NO_CLEANER_SWITCH, NO_THREADS } from './unused.ts';

export const CLEANER_SETTINGS = table({
  'log.cleaner.enable': boolean(true, {
    importance: 'medium',
    unused: NO_CLEANER_SWITCH,
    doc: 'Whether logs are compacted.',
  }),
  'log.cleaner.threads': int(1, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    unused: NO_THREADS,
    doc: 'Threads that compact logs.',
  }),
  'log.cleaner.io.max.bytes.per.second': double('1.7976931348623157E308', {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Maximum number of bytes a second that compaction reads and writes, over all logs.',
  }),
  'log.cleaner.dedupe.buffer.size': long(134_217_728, {
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Memory for the keys of the log that is being compacted. It must be above 1048576 (1 MiB).',
  }),
  'log.cleaner.io.buffer.size': int(524_288, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Memory for the records that compaction reads and writes.',
  }),
  'log.cleaner.io.buffer.load.factor': double(0.9, {
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Part of log.cleaner.dedupe.buffer.size that may be filled with keys. Values above 0.75 count as 0.75.',
  }),
  'log.cleaner.backoff.ms': long(15_000, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Pause when no log needs compaction.',
  }),
  'log.cleaner.min.cleanable.ratio': double(0.5, {
    atLeast: 0,
    atMost: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Part of a log, from 0 to 1, that must be new since the last compaction before the log is compacted again.',
  }),
  'log.cleaner.delete.retention.ms': long(86_400_000, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'How long tombstones are kept after compaction.',
  }),
  'log.cleaner.min.compaction.lag.ms': long(0, {
    atLeast: 0,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Age that a record must have before it is compacted.',
  }),
  'log.cleaner.max.compaction.lag.ms': long(MAX_LONG, {
    atLeast: 1,
    importance: 'medium',
    update: 'cluster-wide',
    doc: 'Age at which a record must be compacted.',
  }),
});
