import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { PartitionIndex, Uuid } from '../../model/ids.ts';
import { LOST_DIRECTORY, UNASSIGNED_DIRECTORY } from '../../model/uuid.ts';
import type { LogDirectory } from './log_directory.ts';

/** Identifies the log of a replica. */
export interface LogIdentity {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  /** The log directory that the metadata assigns to the replica (KIP-858), if any. */
  readonly directoryId?: Uuid;
  /** Whether this may be the only replica that has the records. */
  readonly isLastCopy?: boolean;
  readonly isOnlyReplica?: boolean;
  /** Whether the replica is new, so that this broker can't have a log of it. */
  readonly isNew?: boolean;
  /** The other topics whose names differ only in letter case, and whose partition of this index this broker has too. */
  readonly caseVariants?: readonly string[];
}

/**
 * Chooses the directory for a log that was not found: the one that the metadata assigns, else the one with the fewest
 * logs that is neither full nor slow.
 *
 * An empty log must not take the place of one that has records. So while a directory is offline, the log is created
 * only if it can't be there. If the assigned directory is missing in `log.dirs`, and no other replica has the records,
 * the log is not created either: the directory may have been left out by mistake, or not be mounted.
 * @param cordoned directories that take no new logs, as long as there are others
 * @returns KAFKA_STORAGE_ERROR if the log must not be created
 */
export function placeLog(
  identity: LogIdentity,
  directories: readonly LogDirectory[],
  cordoned: ReadonlySet<string>,
): LogDirectory | Failure {
  const online = directories.filter(directory => directory.isOnline);
  const offline = directories.find(directory => !directory.isOnline);
  const assigned = online.find(({ id }) => id !== undefined && id === identity.directoryId);
  if (assigned !== undefined) return assigned;
  const isMeantForAnother =
    identity.directoryId !== undefined &&
    identity.directoryId !== UNASSIGNED_DIRECTORY &&
    identity.directoryId !== LOST_DIRECTORY;
  if (offline !== undefined && (isMeantForAnother || identity.isNew !== true || online.length === 0)) {
    return new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `The log of ${identity.topic}-${identity.index} may be in the log directory ${offline.path}, which is offline. Repair the directory and restart the broker.`,
    );
  }
  if (isMeantForAnother && identity.isLastCopy === true) {
    return new Failure(
      Errors.KAFKA_STORAGE_ERROR,
      `The log of ${identity.topic}-${identity.index} is in the log directory with the id ${identity.directoryId}, which is missing in log.dirs, and no other replica has its records. Add the directory to log.dirs and restart the broker. If the directory is lost, an unclean election for this partition creates an empty log.`,
    );
  }
  const allowed = preferring(online, ({ path }) => !cordoned.has(path));
  const withRoom = preferring(allowed, ({ room }) => !room.isFull);
  const candidates = preferring(withRoom, ({ isSlow }) => !isSlow);
  return candidates.reduce((least, each) => (countOf(each) < countOf(least) ? each : least));
}

function preferring(
  directories: LogDirectory[],
  isGood: (directory: LogDirectory) => boolean,
): LogDirectory[] {
  return directories.some(isGood) ? directories.filter(isGood) : directories;
}

function countOf({ logs, unopenedLogs, creating }: LogDirectory): number {
  return logs.size + unopenedLogs.size + creating.size;
}
