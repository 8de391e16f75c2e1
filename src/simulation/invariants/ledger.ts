import type { EpochEntry } from '../../log/leader_epochs.ts';

/** A follower's log that is being truncated, as it was before that. */
export interface Truncation {
  readonly epochs: readonly EpochEntry[];
  readonly logStartOffset: bigint;
  /** The epoch of the leader whose log the follower adopts. */
  readonly leaderEpoch: number;
  /** Whether that leader has the follower's next record only in the tier, so that the follower has to drop its log. */
  readonly isBehindTier: boolean;
}

/** The history of a partition, which its replicas must not contradict. */
export interface Ledger {
  readonly name: string;
  /** The offset after the last record that a leader reported as committed. */
  committedEnd: bigint;
  /** The highest high watermark of any replica, also before records were given up, and before a disaster. */
  everCommittedEnd: bigint;
  /**
   * The highest log start offset or expiry mark of any leader that `log_start/` has found rightful. A follower that ends
   * below it starts over.
   */
  deletedEnd: bigint;
  /** By leader epoch: the end of the records that its leader has left to the tier, and that were found in the store. */
  readonly tieredEnds: Map<number, bigint>;
  /** The leader epochs of the committed records, from the start of the log. */
  epochs: EpochEntry[];
  /**
   * The leader epochs in the order in which the first node learned of each, with the end of what was committed then.
   */
  epochsLearned: { readonly leaderEpoch: number; readonly committedEnd: bigint }[];
  /** Leaders before this epoch can't commit any more, because records were given up since ({@link giveUp}). */
  firstEpoch: number;
  /** By leader epoch: the leader. */
  readonly leaders: Map<number, number>;
  /**
   * By node: up to where its replica is known to be on its disk, or in its cache with `write.caching`. A new process
   * reports less at first.
   */
  readonly durable: Map<number, bigint>;
  /**
   * By node whose log is being truncated, or failed during that. The next process may find the log before or after
   * the truncation.
   */
  readonly truncations: Map<number, Truncation>;
  /**
   * By node whose replica has lost records or was deleted: the newest leader epoch at that time. Leaders up to it may
   * still count those records.
   */
  readonly lost: Map<number, number>;
  /** The nodes with flipped bits in their replica. */
  readonly damaged: Set<number>;
}

/** The ledgers of all partitions that ever existed. */
export class Ledgers {
  /** By topic id and index. */
  readonly #ledgers = new Map<string, Ledger>();
  readonly #beforeDisaster: Ledgers | undefined;

  constructor(beforeDisaster?: Ledgers) {
    this.#beforeDisaster = beforeDisaster;
  }

  find(topicId: string, index: number): Ledger | undefined {
    return this.#ledgers.get(`${topicId} ${index}`);
  }

  /** @param name the partition's name, for messages */
  of(topicId: string, index: number, name: string): Ledger {
    let ledger = this.find(topicId, index);
    if (ledger === undefined) {
      ledger = {
        name,
        committedEnd: 0n,
        everCommittedEnd: this.#beforeDisaster?.find(topicId, index)?.everCommittedEnd ?? 0n,
        deletedEnd: 0n,
        tieredEnds: new Map(),
        epochs: [],
        epochsLearned: [],
        firstEpoch: 0,
        leaders: new Map(),
        durable: new Map(),
        truncations: new Map(),
        lost: new Map(),
        damaged: new Set(),
      };
      this.#ledgers.set(`${topicId} ${index}`, ledger);
    }
    return ledger;
  }

  all(): Iterable<Ledger> {
    return this.#ledgers.values();
  }
}

/**
 * The end of the records that were committed before any node learned of a later leader epoch. The leader of
 * `leaderEpoch` must have all of them.
 */
export function committedBefore({ epochsLearned, committedEnd }: Ledger, leaderEpoch: number): bigint {
  return epochsLearned.find(each => each.leaderEpoch > leaderEpoch)?.committedEnd ?? committedEnd;
}

/** From this leader epoch on, nothing that was committed earlier is promised. */
export function giveUp(ledger: Ledger, leaderEpoch: number): void {
  ledger.committedEnd = 0n;
  ledger.epochs = [];
  ledger.epochsLearned = [];
  ledger.firstEpoch = leaderEpoch;
}
