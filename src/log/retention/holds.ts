import type { Offset } from '../../model/ids.ts';
import { asOffset } from '../../model/ids.ts';
import type { LogConfig } from '../log_config.ts';
import type { LogCore } from '../log_core.ts';
import type { Hold, RetainedSegment, RetentionLimits } from './retention_plan.ts';

/** The facts that only tiered storage knows. A tiered log keeps everything without them. */
export interface TierView {
  /** The segments that have the records from the log start to the first local segment. */
  readonly remote: () => readonly RetainedSegment[];
  readonly localLimits: RetentionLimits;
  /** Whether the catalog is current, and this broker leads for certain. */
  readonly mayExpire: () => boolean;
  /** The store has the records below this offset. */
  readonly storedEnd: () => Offset;
  /** Whether the disk is almost full, so that features no longer hold local copies. */
  readonly needsRoom: boolean;
}

/** The parts of a log that its holds depend on. */
interface HeldLog {
  readonly topic: string;
  readonly config: LogConfig;
  /** Whether another replica decides where the log starts. */
  readonly isFollower: boolean;
}

/** The parts of a log's state that its holds depend on. */
export type HeldState = Pick<
  LogCore,
  'highWatermark' | 'logStartOffset' | 'options' | 'persistence' | 'segments' | 'services'
>;

/** All reasons to keep segments of a log now. */
export function holdsOf(log: HeldLog, core: HeldState, tier: TierView | undefined): Hold[] {
  const { highWatermark, logStartOffset, options, persistence, segments, services } = core;
  const { config, isFollower } = log;
  const holds: Hold[] = [
    { name: 'uncommitted records', offset: highWatermark, keeps: 'both' },
    { name: 'the tier lacks them', offset: tier?.storedEnd() ?? asOffset(0n), keeps: 'copies' },
    // The leader epochs and the producer snapshot at the next segment are stored below it.
    { name: 'the recovery point', offset: persistence.recoveryPoint, keeps: 'copies' },
    { name: 'the active segment', offset: segments.active.baseOffset, keeps: 'copies' },
  ];
  const keepStart = (name: string) => holds.push({ name, offset: logStartOffset, keeps: 'records' });
  // Neither the clock nor the settings of a follower cost records.
  if (isFollower) keepStart('the leader decides');
  if (config.isMirrored === true) keepStart("the mirror's source decides");
  if (config.remoteStorageEnable === true && tier?.mayExpire() !== true) keepStart('the tier decides');
  // New records go before those of features when the disk is almost full.
  if (isFollower || options.owner.room?.isLow === true) return holds;
  for (const source of services.holds ?? []) {
    const offset = source.retentionLimit(log);
    if (offset !== undefined)
      holds.push({ name: source.name, offset, keeps: tier?.needsRoom === true ? 'records' : 'both' });
  }
  return holds;
}
