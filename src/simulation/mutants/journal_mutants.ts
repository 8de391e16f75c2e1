import type { Profile } from '../run/plan.ts';
import type { Mutant } from './mutant.ts';

const CUTS: Profile = {
  faults: [{ 'aimed power cut': 3, blackout: 1, kill: 1 }],
  faultEveryMs: [4_000],
  load: { writeEveryMs: 150 },
};

export const JOURNAL_MUTANTS: readonly Mutant[] = [
  {
    name: 'journal-before-sync',
    bug: 'frames count as durable before the sync of their commit',
    file: 'log/journal/journal.ts',
    find: 'this.#committing = file.sync().then(',
    replace: 'void file.sync().catch(() => {});\n    this.#committing = Promise.resolve().then(',
    profile: CUTS,
  },
  {
    name: 'journal-not-replayed',
    bug: 'a start removes the journal without writing its frames',
    file: 'log/journal/replay_journal.ts',
    find: 'if (runs.length > 0) await rewrite(disk, path, runs);',
    replace: '',
    profile: CUTS,
  },
  {
    name: 'replay-without-sync',
    bug: 'a replay removes the journal while the segments have its frames only in the cache',
    file: 'log/journal/replay_journal.ts',
    find: 'await file.sync();',
    replace: '',
    profile: CUTS,
  },
  {
    name: 'journal-trimmed-early',
    bug: 'the journal gives up frames whose segments are not synced',
    file: 'log/journal/journal.ts',
    find: 'Math.min(this.#pins.firstSequence ?? Infinity, this.#endSequence)',
    replace: 'this.#endSequence',
    profile: CUTS,
  },
  {
    name: 'journal-file-overwritten',
    bug: 'a file of the journal is used again while logs need its frames',
    file: 'log/journal/journal_files.ts',
    find: 'this.#firstSequence >= this.#fileSequence && this.#position > 0',
    replace: 'this.#position > 0',
    profile: { ...CUTS, faults: [{ 'slow disk': 2, 'crawling disk': 1, blackout: 1 }] },
  },
  {
    name: 'ticket-not-synced',
    bug: 'a log uses the journal before its ticket is on the disk',
    file: 'log/journal/journal_member.ts',
    find: 'await file.sync();',
    replace: '',
    profile: CUTS,
  },
  {
    name: 'journal-overtakes-sync',
    bug: 'a small append counts as durable although the large one before it is not',
    file: 'log/durability.ts',
    find: 'this.#syncedOffset < this.#directOffset || offset <= this.#safeOffset',
    replace: 'offset <= this.#safeOffset',
    profile: { ...CUTS, faults: [{ 'slow disk': 3, blackout: 1 }], load: { writeEveryMs: 30 } },
  },
  {
    name: 'frames-outlive-truncation',
    bug: 'a log is truncated while the journal has its frames',
    file: 'log/log_truncation.ts',
    find: 'await this.#core.journalMember.leave();',
    replace: '',
    profile: { ...CUTS, faults: [{ partition: 3, 'one-way partition': 2, 'power cut': 2 }] },
  },
  {
    name: 'frames-of-another-segment',
    bug: 'appends to a new segment go into the journal under the ticket of the one before',
    file: 'log/journal/journal_member.ts',
    find: 'if (this.#membership?.segment !== this.#log.segments.active) await this.leave();',
    replace:
      'if (this.#membership !== undefined) Object.assign(this.#membership, { segment: this.#log.segments.active });',
    profile: { ...CUTS, scenarios: ['trims'] },
  },
];
