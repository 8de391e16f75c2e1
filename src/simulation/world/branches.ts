/**
 * The rare branches that runs have to reach, each with the entry of the trace that shows it. One without an entry is counted by
 * the invariant that sees it.
 */
export const BRANCHES = {
  'a follower dies while it deletes all its records': undefined,
  'a follower copies its log again after tombstones have expired':
    'warning: A follower copies its log again, because tombstones or markers that it lacks have expired: see delete.retention.ms',
  'a follower gives up committed records':
    'warning: A follower gives up committed records, because its leader has others or none',
  'damaged records are repaired': 'warning: Repaired damaged records with those of another replica',
  'damaged metadata is repaired': 'warning: Repaired the damaged metadata',
  'a lost disk had the last copy, and is found': 'mounts the lost disk',
  'a lost disk had the last copy, and is given up': 'accepts the lost disk',
  'a voter is replaced after the loss of its disk':
    'warning: this voter lost its directory and asks to replace it',
  'a node is so far behind that it fetches a snapshot': 'restarted the log after a snapshot',
  'the leader of the quorum loses its vote': 'the leader resigns because it is no longer a voter',
  'the leader of the quorum resigns for its slow disk':
    'warning: the leader resigns because its metadata disk is far slower than those of the other voters',
  'a broker is demoted': 'warning: demoting a broker',
  'a log directory fails': 'error: a log directory failed',
  'a node runs out of its reserve':
    'error: This node has run out of space, and starts again when there is room',
  'the replicas of a dead broker are rebuilt': 'warning: self-healing moves replicas',
  'a log is restored from the trash': 'restored a log from the trash',
  'the trash gives way to a full disk': 'erased a folder of the trash early',
  'a transaction exceeds its timeout': 'Aborted a transaction that exceeded its timeout',
  'a consumer group becomes a classic one': 'Group becomes a classic group',
  'a clock is in doubt':
    'warning: The clock is in doubt, so nothing is deleted or expires by time: check the date of this machine',
  'a restore point fails': 'warning: The backup could not make a restore point, and tries again',
  'a partial restore point is checked': undefined,
  'a damaged object of a backup is replaced': undefined,
  'a task of the tier fails': 'warning: A task of tiered storage failed, and will be tried again',
  'the catalog of the tier is trimmed': 'Trimmed the catalog of tiered storage',
} as const satisfies Record<string, string | undefined>;

export type Branch = keyof typeof BRANCHES;
