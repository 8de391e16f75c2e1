import type { DiskOperation } from '../disk_faults.ts';

interface JournalStep {
  readonly kind: DiskOperation['kind'];
  readonly path: RegExp;
  /** Whether the step is one of a start after a crash. */
  readonly isReplay?: boolean;
}

const COMMITS = /\/\.journal-\d$/;
const MARKS = /(807\.snapshot\.deleted|\/\.write-caching)$/;
const SEGMENTS = /(?<!__cluster_metadata-0)\/\d{20}\.log$/;

/** The steps at which a power cut is aimed. It comes within about a sync of one. */
export const JOURNAL_STEPS: Readonly<Record<string, JournalStep>> = {
  commit: { kind: 'sync', path: COMMITS },
  head: { kind: 'write', path: /\/\.journal-head$/ },
  join: { kind: 'open', path: MARKS },
  leave: { kind: 'remove', path: MARKS },
  trim: { kind: 'sync', path: SEGMENTS },
  'replay of frames': { kind: 'write', path: SEGMENTS, isReplay: true },
  'replay of marks': { kind: 'remove', path: MARKS, isReplay: true },
  'end of a replay': { kind: 'remove', path: COMMITS, isReplay: true },
};
