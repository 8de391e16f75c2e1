import type { Clock, Timer } from '../model/ports.ts';
import type { Transaction } from './transaction.ts';
import type { TransactionShard } from './transaction_shard.ts';

/** A commit waits at most this long for its markers to be sent. Then the hold ends by itself. */
const MAX_HOLD_MS = 1_000;

/** The commits that are decided at one moment, and may have only some of their markers. */
export class RunningCommits {
  readonly shards: readonly TransactionShard[];
  readonly #commits = new Map<Transaction, { readonly id: string; readonly shard: TransactionShard }>();

  constructor(shards: readonly TransactionShard[]) {
    this.shards = shards;
    for (const shard of shards) {
      for (const [id, transaction] of shard.transactions) {
        if (transaction.state === 'PrepareCommit') this.#commits.set(transaction, { id, shard });
      }
    }
  }

  has(transaction: Transaction): boolean {
    return this.#commits.has(transaction);
  }

  /** The transactional id of a commit that is not complete yet. */
  get unfinishedId(): string | undefined {
    for (const [transaction, { id, shard }] of this.#commits) {
      if (shard.transactions.get(id) === transaction) return id;
    }
    return undefined;
  }
}

/**
 * Delays the markers of new commits for a moment. Once the running commits are complete, each transaction of these
 * shards has all of its commit markers or none, until the hold ends.
 */
export class CommitHold {
  readonly running: RunningCommits;
  readonly #clock: Clock;
  /** Undefined once the hold has ended. */
  #delayed: (() => void)[] | undefined = [];
  #timer: Timer | undefined;

  constructor(running: RunningCommits, clock: Clock) {
    this.running = running;
    this.#clock = clock;
  }

  /** @returns whether the markers have to wait. `send` is then called at the end of the hold */
  delays(transaction: Transaction, send: () => void): boolean {
    if (this.#delayed === undefined) return false;
    if (transaction.state !== 'PrepareCommit' || this.running.has(transaction)) return false;
    this.#postpone(send);
    return true;
  }

  /** Resolves at the end of the hold. */
  ended(): Promise<void> {
    return new Promise(resolve => this.#postpone(resolve));
  }

  #postpone(resume: () => void): void {
    if (this.#delayed === undefined) {
      resume();
      return;
    }
    this.#delayed.push(resume);
    this.#timer ??= this.#clock.startTimer(MAX_HOLD_MS, () => this.release());
  }

  /** @returns whether the hold has lasted until now */
  release(): boolean {
    const delayed = this.#delayed;
    this.#delayed = undefined;
    this.#timer?.cancel();
    for (const send of delayed ?? []) send();
    return delayed !== undefined;
  }
}
