/* Does a log have the records that its replica has acknowledged? A start, the trash and a disaster recovery all ask here. */
import { asOffset, maxOffset, type Offset, offsetAfter } from '../../model/ids.ts';
import type { Loss } from '../damage/damage_files.ts';
import { type Row, verdictOf } from './decision_table.ts';
import type { LogEvidence, StoredFacts } from './log_evidence.ts';

/** The end of the valid batches in a log's segments. */
export interface FoundEnd {
  readonly offset: Offset;
  /** `bytes` are invalid bytes in the same file. `segments` follow behind a gap. */
  readonly followedBy: 'nothing' | 'bytes' | 'segments';
}

export interface LogFacts {
  readonly shutdown: 'clean' | 'crash';
  /** `elsewhere` is the page cache or the journal. After a whole replay, the journal's records count as in the segments. */
  readonly acknowledgedFrom: 'segments' | 'elsewhere';
  /** The log ends before offsets that were synced, or before stored offsets that don't prove a sync. */
  readonly end: 'before synced' | 'before stored' | 'torn' | 'intact';
  readonly isMarkedIncomplete: boolean;
}

/**
 * - `unproven`: nothing shows that records are missing, but nothing would.
 * - `short`: records seem to be missing at the end.
 * - `lost end`: they are missing for certain. The loss raises an alert, and a leader skips its offsets.
 *
 * The controller takes each log that is not `complete` for suspect.
 */
export type Completeness = 'complete' | 'unproven' | 'short' | 'lost end';

const LONG_ENOUGH = ['torn', 'intact'] as const;
const UNMARKED = { isMarkedIncomplete: [false] };

export const LOG_TABLE: readonly Row<LogFacts, Completeness>[] = [
  { name: 'a clean stop', when: { ...UNMARKED, shutdown: ['clean'], end: ['intact'] }, verdict: 'complete' },
  {
    name: 'a crash, which tears only records that were not acknowledged',
    when: { ...UNMARKED, shutdown: ['crash'], acknowledgedFrom: ['segments'], end: LONG_ENOUGH },
    verdict: 'complete',
  },
  {
    name: 'a crash with write caching, or without the journal',
    when: { ...UNMARKED, shutdown: ['crash'], acknowledgedFrom: ['elsewhere'], end: LONG_ENOUGH },
    verdict: 'unproven',
  },
  {
    name: 'a closed log has changed',
    when: { ...UNMARKED, shutdown: ['clean'], end: ['torn'] },
    verdict: 'short',
  },
  {
    name: 'the cluster does not know of an earlier finding yet',
    when: { isMarkedIncomplete: [true], end: LONG_ENOUGH },
    verdict: 'short',
  },
  {
    name: 'a checkpoint is wrong, or the log was truncated in a gap',
    when: { acknowledgedFrom: ['segments'], end: ['before stored'] },
    verdict: 'short',
  },
  {
    name: 'committed records were only in the page cache, or in a journal that is gone',
    when: { shutdown: ['crash'], acknowledgedFrom: ['elsewhere'], end: ['before stored'] },
    verdict: 'lost end',
  },
  {
    name: 'files are missing, truncated or older copies',
    when: { end: ['before synced'] },
    verdict: 'lost end',
  },
  {
    name: 'a clean stop syncs all segments',
    when: { shutdown: ['clean'], acknowledgedFrom: ['elsewhere'], end: ['before stored'] },
    verdict: 'impossible',
  },
];

interface Assessment {
  readonly completeness: Completeness;
  /** The offsets of a `lost end`. */
  readonly loss: Loss | undefined;
}

export function assessLog(evidence: LogEvidence, found: FoundEnd): Assessment {
  const { config, highWatermark, isClean, listed, logStartOffset, recoveryPoint } = evidence.stored;
  const acknowledgedFrom = sourceOf(evidence);
  const lostEnd = maxOffset(lostSyncedEnd(evidence, found), lostListedEnd(evidence));
  const storedEnd = maxOffset(highWatermark, recoveryPoint);
  let end: LogFacts['end'] =
    found.followedBy === 'nothing' && found.offset >= logStartOffset ? 'intact' : 'torn';
  const nextOffset = maxOffset(found.offset, logStartOffset);
  if (nextOffset < storedEnd) end = 'before stored';
  if (nextOffset < lostEnd) end = 'before synced';
  const { isMarkedIncomplete } = evidence;
  const completeness = verdictOf(LOG_TABLE, {
    shutdown: isClean ? 'clean' : 'crash',
    acknowledgedFrom,
    end,
    isMarkedIncomplete,
  });
  if (completeness !== 'lost end') return { completeness, loss: undefined };
  const endOffset = acknowledgedFrom === 'elsewhere' ? maxOffset(lostEnd, storedEnd) : lostEnd;
  const isOfCache = end === 'before stored' && config.writeCaching;
  const cause = listed?.isCopy === true ? 'copy' : isOfCache ? 'cache' : undefined;
  return { completeness, loss: { offset: found.offset, endOffset, ...(cause && { cause }) } };
}

/** Judges a log that has neither a folder nor an entry in the inventory. Without stored offsets, it had not been created yet. */
export function assessNewLog({
  config,
  highWatermark,
  isClean,
  logStartOffset,
  recoveryPoint,
}: StoredFacts): Completeness {
  return verdictOf(LOG_TABLE, {
    shutdown: isClean ? 'clean' : 'crash',
    acknowledgedFrom: config.writeCaching && !isClean ? 'elsewhere' : 'segments',
    end: logStartOffset < maxOffset(highWatermark, recoveryPoint) ? 'before stored' : 'intact',
    isMarkedIncomplete: false,
  });
}

/** Whether a log seems to lack records at its end. */
export const isShort = (completeness: Completeness): boolean =>
  completeness !== 'complete' && completeness !== 'unproven';

function sourceOf({ stored: { config, isClean }, wasCaching }: LogEvidence): LogFacts['acknowledgedFrom'] {
  // Earlier releases leave no mark of write caching, so the setting counts without it.
  return !isClean && (wasCaching || config.writeCaching) ? 'elsewhere' : 'segments';
}

/** No crash can have torn the log below this offset. */
export function syncedEndOf({ mark, stored, wasCaching }: LogEvidence): Offset {
  const committed = wasCaching || stored.config.writeCaching ? [] : [stored.highWatermark];
  return [mark.offset, stored.recoveryPoint, stored.syncedEnd, ...committed].reduce(maxOffset);
}

/** Whether the log may have been truncated in a gap that compaction has left, so that it ends before its stored offsets. */
export const mayEndInGap = ({ stored: { config, listed } }: LogEvidence): boolean =>
  config.cleanupPolicy.compact && listed?.isTruncated !== false;

/** The offset that the log has reached for certain. The high watermark has no checksum, so it needs a second sign of a loss. */
function lostSyncedEnd(evidence: LogEvidence, { followedBy, offset }: FoundEnd): Offset {
  const { lacksListedEnd, mark, stored } = evidence;
  if (lacksListedEnd)
    return maxOffset(syncedEndOf(evidence), offsetAfter(maxOffset(offset, stored.logStartOffset), 1));
  if (followedBy === 'bytes') return syncedEndOf(evidence);
  return mayEndInGap(evidence)
    ? asOffset(0n)
    : [mark.offset, stored.recoveryPoint, stored.syncedEnd].reduce(maxOffset);
}

/** The end of a loss that only the inventory knows of, because the folder was replaced; else 0. */
function lostListedEnd({ losses, stored }: LogEvidence): Offset {
  const lostEnd = stored.listed?.lostEnd ?? 0n;
  return asOffset(losses.some(loss => !loss.isFork && loss.endOffset >= lostEnd) ? 0n : lostEnd);
}

/** Whether a log that was closed without the records of a loss has got them while no broker ran. */
export function isPutBack(
  { stored }: LogEvidence,
  loss: Loss,
  log: { readonly logStartOffset: Offset; readonly endOffset: Offset },
): boolean {
  const wasMissing = stored.isClean && stored.recoveryPoint <= maxOffset(loss.offset, log.logStartOffset);
  return wasMissing && !loss.isFork && loss.endOffset > log.logStartOffset && loss.endOffset <= log.endOffset;
}
