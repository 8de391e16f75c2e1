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

/** The requests of a connection that was given up arrive together, and the first response resets it. */
const PROOF_OF_LIFE_MS = 3_000;

/** The use of one connection for the groups of one partition. */
interface Use {
  /** The last epoch in which the connection was certainly in use. */
  readonly epoch: LeaderEpoch;
  /** Its first request in the latest epoch, if another broker may have coordinated between the two. */
  readonly resumed?: { readonly epoch: LeaderEpoch; readonly atMs: number };
}

/**
 * Connections that may still deliver old commits. When a network fails, a member gives its connection up and goes on at
 * another coordinator. TCP delivers its last requests up to minutes later, when the first broker may coordinate again.
 * The doubt must be short: kafkajs commits each `seek`, and forgets one whose commit is refused.
 */
export class LateCommits {
  /** By connection and partition. */
  readonly #uses = new Map<string, Map<PartitionIndex, Use>>();

  /** Called when a request of a member has arrived. */
  used(connectionId: string, { epoch, partition }: Term, nowMs: number): void {
    const uses = this.#uses.get(connectionId) ?? new Map<PartitionIndex, Use>();
    const use = uses.get(partition);
    if (use?.epoch === epoch) return;
    const atMs = use?.resumed?.epoch === epoch ? use.resumed.atMs : nowMs;
    const isCertain = use === undefined || isUnbroken(use, epoch) || nowMs - atMs >= PROOF_OF_LIFE_MS;
    uses.set(partition, isCertain ? { epoch } : { epoch: use.epoch, resumed: { epoch, atMs } });
    this.#uses.set(connectionId, uses);
  }

  /** Called with a SyncGroup request. A member sends its next commit only when it has the response. */
  synced(connectionId: string, { epoch, partition }: Term): void {
    this.#uses.get(connectionId)?.set(partition, { epoch });
  }

  isLate(connectionId: string, { epoch, partition }: Term, lowersOffset: () => boolean): boolean {
    const uses = this.#uses.get(connectionId);
    const use = uses?.get(partition);
    if (use === undefined || isUnbroken(use, epoch)) return false;
    if (lowersOffset()) return true;
    uses!.set(partition, { epoch });
    return false;
  }

  closed(connectionId: string): void {
    this.#uses.delete(connectionId);
  }
}

/** Whether no epoch lies between, in which another broker could have been the coordinator. */
const isUnbroken = (use: Use, epoch: LeaderEpoch): boolean => epoch - use.epoch <= 1;
