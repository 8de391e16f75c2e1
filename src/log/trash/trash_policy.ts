import type { Failure } from '../../model/failure.ts';
import type { LeaderEpoch, Offset, PartitionIndex, Uuid } from '../../model/ids.ts';
import type { LogDirectory } from '../directories/log_directory.ts';
import type { PartitionLog } from '../partition_log.ts';
import type { Branch } from './branch_folder.ts';

/** The state of a log directory, compared with what the controller knew of it at a deletion. */
export type DiskStanding =
  /** This process was registered then, so the in-sync replicas tell the truth about its logs. */
  | 'registered'
  /** An earlier process was registered, and the disk is neither a new one nor stale. */
  | 'unchanged'
  | 'unknown';

/** The way in which an undeleted partition takes its log out of the trash. */
export interface Adoption {
  readonly entryId: string;
  readonly formerTopic: string;
  readonly formerTopicId: string;
  /** Whether the replica started in sync. All such copies are equal. Others follow the leader from what they have. */
  readonly isInSync: boolean;
  /** The leader epoch and the time of the markers that abort open transactions. */
  readonly markerEpoch: LeaderEpoch;
  readonly markerMs: bigint;
}

/** The answers of the metadata to the trash of a broker. */
export interface TrashPolicy {
  /** The fate of a deleted topic's log; undefined if the trash knows nothing of the topic. */
  fateOf(
    topicId: Uuid,
    directory: LogDirectory,
  ): { readonly entryId: string; readonly standing: DiskStanding } | 'purged' | undefined;
  /** Undefined unless the topic was undeleted, and this broker's copy may be used. */
  adoptionOf(topicId: Uuid, index: PartitionIndex): Adoption | undefined;
  /**
   * Whether the segments below an offset go to the trash. `isNewRange` says that a lowered retention deletes them,
   * which the catalog has to learn.
   */
  rangeOf(
    log: PartitionLog,
    endOffset: Offset,
  ): { readonly entryId: string; readonly isNewRange: boolean } | undefined;
  /**
   * Lists the branch of a log that its follower gives up.
   * @returns its entry; undefined if the trash does not take it; a failure if the controller does not answer
   */
  listBranch(log: PartitionLog): Promise<Omit<Branch, 'startOffset'> | Failure | undefined>;
  /** Called when the trash has grown. */
  filled(): void;
}
