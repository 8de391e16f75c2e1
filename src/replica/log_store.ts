import type { PartitionLog } from '../log/partition_log.ts';
import type { BranchFolder } from '../log/trash/branch_folder.ts';
import type { Failure } from '../model/failure.ts';
import type { Offset, PartitionIndex, Uuid } from '../model/ids.ts';
import type { TopicSettings } from '../settings/topic_settings.ts';

export interface LogIdentity {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  /** The replica's log directory in the metadata (KIP-858), if it is known. */
  readonly directoryId?: Uuid;
  /** Whether no other replica is known to have all records. */
  readonly isLastCopy?: boolean;
  /** Whether the replica is new, so that it can't have a log yet. */
  readonly isNew?: boolean;
}

/** The logs of this broker's replicas, as `LogDirectories` provides them. */
export interface LogStore {
  /** Opens the partition's log, or creates it. */
  openLog(identity: LogIdentity, config: TopicSettings): Promise<PartitionLog | Failure>;
  /** Deletes the partition's log. Readers lose it at once, its files are deleted later. */
  deleteLog(identity: LogIdentity): Promise<Failure | undefined>;
  /** Stores the start of a log durably: records before it stay deleted after a crash. */
  storeLogStart(log: PartitionLog): Promise<Failure | undefined>;
  /** The offset up to which a log is compacted, also in part by a run that was interrupted; 0 if it never was. */
  cleanedOffsetOf(log: PartitionLog): Offset;
  /** Prepares the trash for committed records that a follower gives up. @returns undefined if it does not take them */
  takeBranch(log: PartitionLog, startOffset: Offset): Promise<BranchFolder | Failure | undefined>;
}
