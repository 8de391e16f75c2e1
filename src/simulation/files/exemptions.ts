import type { Finding } from './errand.ts';
import type { Damage } from './file_faults.ts';
import type { ActionTrial, FileTrial } from './trial.ts';

/* All exemptions of the file sweep. */

const SHORT_LIVED = 'exists only for some milliseconds, between two steps of the node';
const REAL_PROCESSES = 'only real processes write it, outside of the disk port';
const AFTER_DISASTER =
  'only `odradek cluster recover` leads to it, which the profiles `recovery` and `ruins` test';
const ONLY_READ = 'only Apache Kafka or an earlier release writes it';
const TWO_DIRECTORIES = 'needs a second log directory, and the nodes of a trial have one';
const AFTER_MOVE = 'needs a replica that was moved or deleted while its broker was away';

/** The listed names that no trial finds on a disk, with the reason. */
export const NEVER_FOUND: Readonly<Record<string, string>> = {
  '*.checkpoint.part': SHORT_LIVED,
  '*.cleaned': SHORT_LIVED,
  '*.swap': SHORT_LIVED,
  '*.tmp': SHORT_LIVED,
  '*.deleted': 'a start removes such files unread, and the nodes of a trial have just started',
  '.restoring': 'exists only while a topic is restored from the trash',
  '.http-port': REAL_PROCESSES,
  '.lock-': REAL_PROCESSES,
  brokers: REAL_PROCESSES,
  'broker-': REAL_PROCESSES,
  'ca.pem': REAL_PROCESSES,
  'ca.key': REAL_PROCESSES,
  'dev.pid': REAL_PROCESSES,
  '*.forked':
    'needs a loss of acknowledged records on three replicas. It is empty, and its removal accepts that loss',
  '.replacing-voter': 'needs a quorum whose voters can change, and those of a trial are fixed',
  '.keep': AFTER_DISASTER,
  '.recovery': AFTER_DISASTER,
  '.superseded': AFTER_DISASTER,
  'before-recovery-': AFTER_DISASTER,
  'report.json': AFTER_DISASTER,
  '.checked': ONLY_READ,
  '.set-aside': ONLY_READ,
  'bootstrap.checkpoint': ONLY_READ,
  '*-future': TWO_DIRECTORIES,
  '.probe': TWO_DIRECTORIES,
  '*-stray': AFTER_MOVE,
  '.set-stray': AFTER_MOVE,
  '.founding-': 'needs a configured cluster id',
};

export interface Refusal {
  readonly applies: (trial: FileTrial) => boolean;
  readonly reason: string;
  /** The operator's answer, after which the whole verdict applies. A single node's trial ends with the refusal. */
  readonly remedy: 'restart' | 'restore the file';
}

const isMetadataLog = ({ target }: FileTrial) =>
  target.place === 'metadata' && (target.isFolder || ['*.log', '*.checkpoint'].includes(target.name));

/** The trials in which the victim may end by itself, or refuse to serve. */
export const REFUSALS: readonly Refusal[] = [
  {
    applies: ({ target }) => target.name === 'meta.properties',
    reason:
      'the directory seems to be that of another node or cluster, or an empty one (docs/operations/replace.md)',
    remedy: 'restore the file',
  },
  {
    applies: trial => isMetadataLog(trial) && trial.shape === 'single',
    reason: 'no other controller can give the metadata (docs/concepts/damage.md)',
    remedy: 'restore the file',
  },
  {
    applies: trial => isMetadataLog(trial) && trial.timing === 'running',
    reason:
      'a running node that reads damaged metadata stops, and repairs it at its next start (docs/concepts/damage.md)',
    remedy: 'restart',
  },
];

/** The losses of a single replica that nothing tells from a torn write. Trials avoid them, so all others must be reported. */
export const LIKE_TORN_WRITES = {
  /** A log notes an fsync in `.synced` up to this much later. The last writes before the damage are older. */
  newestWritesMs: 1_000,
};

/** By file: the alert that its damage may raise on a single node although nothing is lost. */
export const FAIR_ALERTS: Readonly<Record<string, string>> = {
  // A later time in the file can't be told from a clock that has gone back. The alert reports no loss.
  '.trusted-time': 'ClockInDoubt',
};

/** The same after a kill. A node can't know that the page cache has kept the records of a damaged journal, so its health is yellow. */
export const FAIR_AFTER_KILL: typeof FAIR_ALERTS = {
  ...FAIR_ALERTS,
  '.journal-0': 'DamagedFiles',
  '.journal-1': 'DamagedFiles',
  '.journal-head': 'DamagedFiles',
};

/** Removing a `*.lost` file is a documented way to accept its loss, so the records may then be missing without a report. */
export const acceptsLoss = ({ path, text }: Damage): boolean => path.endsWith('.lost') && text === 'removed';

const isLiveCopy = ({ action }: ActionTrial) => action === 'live-copy';
export const lacksJournal = ({ action, timing }: ActionTrial) =>
  action === 'no-dotfiles' && timing === 'power-cut';
/** Whether the logs of a copy end at different moments. */
const hasSeveralEnds = (trial: ActionTrial) => isLiveCopy(trial) || lacksJournal(trial);

export const isInvalidBatch = ({ kind, text }: Finding): boolean =>
  kind === 'wrong' && /checksum|no records/.test(text);
export const isOfTransactionInDoubt = ({ kind, text }: Finding): boolean =>
  kind !== 'wrong' || text.includes('the aborted record');

/** The facts that nodes can't know when all of them start from copies, and the trials in which the verdict allows for that. */
export const CANNOT_KNOW = {
  /**
   * A log whose files agree on an earlier end looks like one that got no further records. Their loss needs no report
   * unless a file of a copy shows that they existed (`copied_log.ts`). In all actions, only such offsets must stay unused.
   */
  laterRecords: hasSeveralEnds,
  /** The same holds for the offsets that groups have committed during the trial. */
  laterCommits: hasSeveralEnds,
  /**
   * Such a log is complete, so it may lead. If it does, the further records of other replicas look as if they were never acknowledged. A replica
   * that has compacted in favour of these records lacks their keys afterwards.
   */
  longerReplicas: isLiveCopy,
  /**
   * The coordinator and the partition may disagree about a transaction and its producer's epoch. So a transaction may hang, or have the
   * wrong outcome ({@link isOfTransactionInDoubt}), and a new batch may be taken for the retry of an old batch.
   */
  transactions: hasSeveralEnds,
  /**
   * The metadata, the folder and the checkpoints may each belong to the former topic or to the new topic, and checkpoints have no topic id.
   * Until the operator has created the topic again, its batches only have to be valid.
   */
  recreatedTopic: (trial: ActionTrial) => isLiveCopy(trial) && trial.interlude === 'recreated',
  /** A majority may elect a leader without the metadata of a later copy, whose node must then stop (`outvoted_copy.ts`). */
  laterMetadata: isLiveCopy,
  /** Metadata from before a broker took a block of producer ids gives the ids out again. So brokers take their blocks before the copy. */
  laterProducerIds: isLiveCopy,
  /** Without the journal a kill looks like a power cut, so the node may report a loss although it has all records. */
  pageCacheSurvived: ({ action, timing }: ActionTrial) => action === 'no-dotfiles' && timing === 'kill',
};
