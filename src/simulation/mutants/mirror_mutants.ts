import { PROFILES } from '../run/profiles.ts';
import { QUICK_SWITCHES } from './hunting_grounds.ts';
import type { Mutant } from './mutant.ts';

/** Bugs of mirrors. */
export const MIRROR_MUTANTS: readonly Mutant[] = [
  {
    name: 'mirror-splices-logs',
    bug: 'a mirror goes on after the source has replaced copied records',
    file: 'mirror/copy/partition_copy.ts',
    find: '!continues(expected, first, options)',
    replace: 'false',
    profile: {
      ...PROFILES.switches,
      shapes: [[1, 0, 0]],
      faults: [{ 'power cut': 3, 'one-way partition': 1 }],
      faultEveryMs: [5_000],
    },
  },
  {
    name: 'mirror-promotes-behind',
    bug: 'a promotion does not wait for the last records',
    file: 'mirror/switch/promote.ts',
    find: 'report.highWatermark !== end',
    replace: 'false',
    profile: QUICK_SWITCHES,
  },
  {
    name: 'mirror-skips-last-offsets',
    bug: 'a promotion does not copy the offsets of groups once more',
    file: 'mirror/switch/promote.ts',
    find: '{ groups, topics: selection.topics,',
    replace: '{ groups: [], topics: selection.topics,',
    profile: QUICK_SWITCHES,
  },
  {
    name: 'mirror-offset-beyond-end',
    bug: "a group's copied offset may lie beyond the copied records",
    file: 'mirror/sync/sync_offsets.ts',
    find: 'offset < end ? offset : end',
    replace: 'offset',
    profile: QUICK_SWITCHES,
  },
  {
    name: 'mirror-epoch-goes-back',
    bug: "a switch ignores the source's leader epochs",
    file: 'controller/mirror/mirrored_topics.ts',
    find: 'beginSeal(context, owned(call))',
    replace: 'beginSeal(context, { ...owned(call), sourceEpoch: 0 })',
    profile: QUICK_SWITCHES,
  },
  {
    name: 'mirror-reverse-keeps-tail',
    bug: 'a reversal keeps the records that the new source lacks',
    file: 'mirror/switch/reverse.ts',
    find: "hasLaterRecords ? 'discard' : 'keep'",
    replace: "'keep'",
    profile: QUICK_SWITCHES,
  },
  {
    name: 'mirror-reverse-erases',
    bug: 'a reversal erases the records that the new source lacks',
    file: 'controller/mirror/mirrored_topics.ts',
    find: 'trash.keepTopic(topic) ??',
    replace: 'trash.purgeTopic(topic) ??',
    profile: QUICK_SWITCHES,
  },
];
