import { PROFILES } from '../run/profiles.ts';
import type { Mutant } from './mutant.ts';

/** Bugs of tiered storage. */
export const TIER_MUTANTS: readonly Mutant[] = [
  {
    name: 'tier-deletes-uncopied',
    bug: 'local retention does not wait for the upload',
    file: 'tier/tiered_replica.ts',
    find: 'storedEnd: this.#tieredEnd }',
    replace: 'storedEnd: log.endOffset }',
  },
  {
    name: 'tier-trusts-started',
    bug: 'an unfinished upload counts as a copy',
    file: 'tier/remote_log.ts',
    find: 'state === SegmentState.copied',
    replace: 'state <= SegmentState.copied',
  },
  {
    name: 'tier-counts-twice',
    bug: 'retention counts a segment both on the disk and in the tier',
    file: 'tier/tier_retention.ts',
    find: 'localStart: Offset): RetainedSegment[] {',
    replace:
      'localStart: Offset): RetainedSegment[] {\n  localStart = extents.at(-1)?.endOffset ?? localStart;',
  },
  {
    name: 'tier-ignores-epochs',
    bug: 'records that an unclean election has lost count as part of the log',
    file: 'tier/catalog/extents.ts',
    find: 'minOffset(epochEnd, ends.get(segment.epochs[at]!.leaderEpoch) ?? epochEnd)',
    replace: 'segment.endOffset',
    profile: PROFILES.forks,
  },
  {
    name: 'tier-trusts-store',
    bug: 'downloaded records are not checked',
    file: 'tier/objects/segment_reader.ts',
    find: 'checksums.blocks[at] !== crc32c(value)',
    replace: 'false',
  },
  {
    name: 'tier-misses-late-marker',
    bug: 'a transaction counts as committed if its abort is in a later segment',
    file: 'tier/remote_log.ts',
    find: '({ firstOffset }) => firstOffset < endOffset',
    replace: '() => false',
  },
  {
    name: 'tier-follower-cuts-start',
    bug: 'a new replica takes the local log start for the log start',
    file: 'replica/start_after_tier.ts',
    find: '(state, logStartOffset)',
    replace: '(state, state.offset)',
  },
  {
    name: 'tier-sweeps-live-topic',
    bug: 'the segments of a topic that exists are deleted',
    file: 'metadata/tiered_topics.ts',
    find: 'topics.byId(id) !== undefined',
    replace: 'false',
  },
  {
    name: 'tier-abandons-deletion',
    bug: 'an interrupted deletion is never finished',
    file: 'tier/tiered_replica.ts',
    find: 'if (state >= SegmentState.deleting) return true;',
    replace: 'if (state >= SegmentState.deleting) return false;',
  },
  {
    name: 'tier-trims-snapshot',
    bug: 'a trim of the catalog also deletes the snapshot that lists the live segments',
    file: 'tier/catalog/catalog_trim.ts',
    find: "(startOffset, 'a snapshot')",
    replace: "(whole.position, 'a snapshot')",
  },
].map((mutant): Mutant => ({ profile: { scenarios: ['transactions', 'tier'] }, ...mutant }));
