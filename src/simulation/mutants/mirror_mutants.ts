import type { Mutant } from './mutant.ts';

/** Bugs of mirrors. */
export const MIRROR_MUTANTS: readonly Mutant[] = [
  {
    name: 'mirror-splices-logs',
    bug: 'a mirror goes on after the source has replaced copied records',
    file: 'mirror/copy/partition_copy.ts',
    find: '!continues(expected, first)',
    replace: 'false',
    profile: 'divergence',
  },
  {
    name: 'mirror-epoch-goes-back',
    bug: "a switch ignores the source's leader epochs",
    file: 'controller/mirror/mirrored_topics.ts',
    find: 'beginSeal(context, owned(call))',
    replace: 'beginSeal(context, { ...owned(call), sourceEpoch: 0 })',
    profile: 'divergence',
  },
  {
    name: 'mirror-reverse-keeps-tail',
    bug: 'a reversal keeps the records that the new source lacks',
    file: 'mirror/switch/reverse.ts',
    find: "hasLaterRecords ? 'discard' : 'keep'",
    replace: "'keep'",
    profile: 'divergence',
  },
];
