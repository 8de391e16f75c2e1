import { SICK_DISKS_AND_LINKS } from './hunting_grounds.ts';
import type { Mutant } from './mutant.ts';

/** Bugs in the handling of slow disks and links. */
export const SICKNESS_MUTANTS: readonly Mutant[] = [
  {
    name: 'stall-unnoticed',
    bug: 'a disk call that hangs counts only as a slow one',
    file: 'model/stalls.ts',
    find: "if (oldestMs >= STALL_MS) return 'stalled';",
    replace: '',
    profile: SICK_DISKS_AND_LINKS,
  },
  {
    name: 'short-stall-demotes',
    bug: 'a single stall of two seconds demotes a broker',
    file: 'model/stalls.ts',
    find: 'STALL_MS = 3_000;',
    replace: 'STALL_MS = 2_000;',
    profile: SICK_DISKS_AND_LINKS,
  },
  {
    name: 'slow-like-all-demotes',
    bug: 'a broker is demoted although its peers are as slow',
    file: 'controller/demotion/demotion_judge.ts',
    find: '!isOutlier(disk, peersMs)',
    replace: 'false',
    profile: SICK_DISKS_AND_LINKS,
  },
  {
    name: 'demoted-follower-awaited',
    bug: 'leaders keep waiting for a demoted follower',
    file: 'replica/partition_leadership.ts',
    find: 'if (cluster.isKeptOut(follower.id, this.#state, minIsr)) return false;',
    replace: '',
    profile: SICK_DISKS_AND_LINKS,
  },
  {
    name: 'stalled-node-uninformed',
    bug: 'a node whose metadata log hangs does not learn that it was replaced',
    file: 'metadata/metadata_publisher.ts',
    find: 'readsAhead = true;',
    replace: 'readsAhead = false;',
    profile: SICK_DISKS_AND_LINKS,
  },
];
