import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { LeaderEpoch, PartitionIndex } from '../../model/ids.ts';

/** The answer to a commit that may be late. The connection is closed with it, so a client that means it sends it on another. */
export const LATE_COMMIT = new Failure(
  Errors.NOT_COORDINATOR,
  'A commit would lower an offset, on a connection from before the coordinator changed: connect again',
);

/** A broker's time as the coordinator of one partition of `__consumer_offsets`. */
export interface Term {
  readonly partition: PartitionIndex;
  readonly epoch: LeaderEpoch;
}

/**
 * Connections that may still deliver old commits. When a network fails, a member gives its connection up and goes on at
 * another coordinator. TCP delivers its last requests up to minutes later, when the first broker may coordinate again.
 */
export class LateCommits {
  /** By connection and partition: the epoch of a member's first request, or of its last commit that was not late. */
  readonly #epochs = new Map<string, Map<PartitionIndex, LeaderEpoch>>();

  /** Called when a request of a member has arrived. */
  used(connectionId: string, { epoch, partition }: Term): void {
    const epochs = this.#epochs.get(connectionId) ?? new Map<PartitionIndex, LeaderEpoch>();
    if (!epochs.has(partition)) this.#epochs.set(connectionId, epochs.set(partition, epoch));
  }

  isLate(connectionId: string, { epoch, partition }: Term, lowersOffset: () => boolean): boolean {
    const epochs = this.#epochs.get(connectionId);
    if ((epochs?.get(partition) ?? epoch) === epoch) return false;
    if (lowersOffset()) return true;
    epochs!.set(partition, epoch);
    return false;
  }

  closed(connectionId: string): void {
    this.#epochs.delete(connectionId);
  }
}
