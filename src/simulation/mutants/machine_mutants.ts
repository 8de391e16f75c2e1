import { PROFILES } from '../run/profiles.ts';
import { CLOCKS } from './hunting_grounds.ts';
import type { Mutant } from './mutant.ts';

/** Code that goes by the machine's clock, although that is in doubt. */
const credulous = (name: string, what: string, file: string, before = ''): Mutant => ({
  name,
  bug: `${what} by a clock that is in doubt`,
  file,
  find: `${before}clock.trustedNowMs()`,
  replace: `${before}clock.machineNowMs!()`,
  profile: CLOCKS,
});

/** Bugs with wrong clocks and full disks. */
export const MACHINE_MUTANTS: readonly Mutant[] = [
  credulous(
    'clock-deletes-records',
    'retention deletes records',
    'log/retention/log_retention.ts',
    'nowMs: core.services.',
  ),
  credulous('clock-expires-producers', 'producers expire', 'log/partition_log.ts', 'services.'),
  credulous('clock-drops-producers', 'a start drops producers', 'log/producers/producer_loader.ts'),
  credulous('clock-expires-tombstones', 'tombstones expire', 'log/compaction/log_compaction.ts'),
  credulous('clock-expires-offsets', 'committed offsets expire', 'group/offsets/offset_operations.ts'),
  credulous('clock-expires-ids', 'transactional ids expire', 'transaction/transaction_shard.ts', 'since = ('),
  credulous(
    'clock-expires-tokens',
    'delegation tokens expire',
    'controller/controller_tasks.ts',
    'const nowMs = this.#',
  ),
  {
    name: 'clock-trusted-at-start',
    bug: 'a node trusts its clock before it has compared it',
    file: 'broker/clock/guarded_clock.ts',
    find: "#state: ClockState = 'unconfirmed';",
    replace: "#state: ClockState = 'trusted';",
    profile: CLOCKS,
  },
  {
    name: 'clock-stamps-the-past',
    bug: 'timestamps come from a clock that is behind, so things expire when it is fixed',
    file: 'broker/clock/guarded_clock.ts',
    find: 'return isReliable ? expectedMs : Math.max(machineMs, expectedMs);',
    replace: 'return machineMs;',
    profile: CLOCKS,
  },
  {
    name: 'records-use-reserve',
    bug: 'leaders accept records on a full disk',
    file: 'replica/admission.ts',
    find: "origin === 'coordinator' ? undefined : 'new'",
    replace: 'undefined',
    profile: PROFILES.space,
  },
  {
    name: 'full-disk-refuses-markers',
    bug: 'a full disk refuses transaction markers',
    file: 'replica/admission.ts',
    find: "origin === 'coordinator' ? undefined : 'new'",
    replace: "'new'",
    profile: PROFILES.space,
  },
  {
    name: 'follower-uses-reserve',
    bug: 'a follower that nobody waits for copies records to a full disk',
    file: 'replica/disk_room.ts',
    find: "if (!isAwaited) return 'new';",
    replace: 'if (!isAwaited) return undefined;',
    profile: PROFILES.space,
  },
  {
    name: 'full-follower-ignored',
    bug: 'a leader accepts records for which too few replicas have room',
    file: 'replica/disk_room.ts',
    find: 'full.length === 0 ||',
    replace: 'true ||',
    profile: PROFILES.space,
  },
  {
    name: 'full-follower-awaited',
    bug: 'commits wait for a full follower that has left the in-sync replicas',
    file: 'replica/partition_leadership.ts',
    find: 'fullReplicas(this.#state).includes(follower.id)',
    replace: 'fullReplicas(this.#state).length < 0',
    profile: PROFILES.space,
  },
  {
    name: 'reserve-file-unused',
    bug: 'a node stops serving when another program fills its disk',
    file: 'log/space/reserve_file.ts',
    find: 'if (sizeBytes <= 2 * neededBytes) return false;',
    replace: 'if (sizeBytes >= 0) return false;',
    profile: PROFILES.space,
  },
  {
    name: 'full-for-ever',
    bug: 'writes do not resume when a disk has room again',
    file: 'log/space/directory_room.ts',
    find: 'const RESUMES = 1.25;',
    replace: 'const RESUMES = Infinity;',
    profile: PROFILES.space,
  },
];
