import type { BrokerParts } from '../../../broker/broker_parts.ts';
import { MAX_ALERTS_OF_RULE } from '../../../model/limits.ts';
import type { Clock } from '../../../model/ports.ts';
import { hasTimedOut, isEnding, type Transaction } from '../../../transaction/transaction.ts';
import { FirstOfMany } from '../../first_of_many.ts';
import type { HangingTransaction } from '../rules/node_rules.ts';
import { openAtCoordinators } from './open_at_coordinators.ts';

/** A partition with an open transaction, the oldest if there are several. */
interface HeldPartition {
  readonly topic: string;
  readonly partition: number;
  readonly producerId: bigint;
  readonly firstOffset: bigint;
  /** Since when this transaction is the oldest; monotonic, as `askedMs`. */
  readonly sinceMs: number;
  askedMs: number;
  /** Whether no coordinator knew the transaction when they were last asked. */
  isOrphan: boolean;
}

export type WatchedParts = Pick<BrokerParts, 'metadata' | 'node' | 'peers' | 'replicas' | 'transactions'>;

/**
 * Coordinators abort late transactions within seconds, and write markers within milliseconds. Only longer delays count.
 */
const LATE_MS = 60_000;
/** Coordinators are not asked about the same partition more often. */
const ASK_AGAIN_MS = 60_000;
/** Partitions that coordinators are asked about at once. */
const ASKED_AT_ONCE = 100;

/**
 * Finds hanging transactions: those that this node coordinates and does not get finished, and those in partitions that
 * it leads and that no coordinator knows any more. Coordinators are asked only about transactions that have been open
 * in a partition for a minute.
 */
export class HangingTransactions {
  readonly #clock: Clock;
  #held: ReadonlyMap<string, HeldPartition> = new Map();
  #isAsking = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  look(parts: WatchedParts): FirstOfMany<HangingTransaction> {
    this.#held = this.#findHeld(parts);
    void this.#ask(parts);
    const found = new FirstOfMany<HangingTransaction>(MAX_ALERTS_OF_RULE);
    for (const transaction of this.#late(parts)) found.add(transaction);
    for (const transaction of this.#orphans()) found.add(transaction);
    return found;
  }

  #findHeld({ replicas }: WatchedParts): Map<string, HeldPartition> {
    const nowMs = this.#clock.monotonicMs();
    const held = new Map<string, HeldPartition>();
    for (const { config, index, isLeader, log, topic } of replicas.partitions()) {
      // The transactions of an imported topic have no coordinator here. Its source or its seal ends them.
      const oldest = isLeader && config.importStatus === undefined ? log?.oldestTransaction : undefined;
      if (oldest === undefined) continue;
      const key = `${topic}-${index}`;
      const before = this.#held.get(key);
      const isSame = before?.producerId === oldest.producerId && before.firstOffset === oldest.firstOffset;
      held.set(
        key,
        isSame
          ? before
          : {
              ...oldest,
              topic,
              partition: index,
              sinceMs: nowMs,
              askedMs: Number.NEGATIVE_INFINITY,
              isOrphan: false,
            },
      );
    }
    return held;
  }

  async #ask(parts: WatchedParts): Promise<void> {
    if (this.#isAsking) return;
    const nowMs = this.#clock.monotonicMs();
    const asked: HeldPartition[] = [];
    for (const held of this.#held.values()) {
      if (nowMs - held.sinceMs < LATE_MS || nowMs - held.askedMs < ASK_AGAIN_MS) continue;
      held.askedMs = nowMs;
      if (asked.push(held) === ASKED_AT_ONCE) break;
    }
    if (asked.length === 0) return;
    this.#isAsking = true;
    const open = await openAtCoordinators(parts, new Set(asked.map(({ producerId }) => producerId)));
    this.#isAsking = false;
    if (open === undefined) return;
    for (const held of asked) {
      const { partition, producerId, topic } = held;
      held.isOrphan = open.get(producerId)?.has(`${topic}-${partition}`) !== true;
    }
  }

  *#orphans(): Iterable<HangingTransaction> {
    const nowMs = this.#clock.monotonicMs();
    for (const { isOrphan, partition, producerId, sinceMs, topic } of this.#held.values()) {
      if (!isOrphan) continue;
      const partitions = [{ topic, partition }];
      yield { producerId, transactionalId: undefined, partitions, isEnding: false, openMs: nowMs - sinceMs };
    }
  }

  *#late({ transactions }: WatchedParts): Iterable<HangingTransaction> {
    const nowMs = this.#clock.nowMs();
    for (const shard of transactions?.shards ?? []) {
      for (const [transactionalId, transaction] of shard.unfinished()) {
        if (!isLate(transaction, nowMs)) continue;
        yield {
          producerId: transaction.producerId,
          transactionalId,
          partitions: Array.from(transaction.partitions, ([topic, indexes]) =>
            Array.from(indexes, partition => ({ topic, partition })),
          ).flat(),
          isEnding: isEnding(transaction),
          openMs: nowMs - transaction.startedMs,
        };
      }
    }
  }
}

function isLate(transaction: Transaction, nowMs: number): boolean {
  const untilMs = nowMs - LATE_MS;
  return isEnding(transaction) ? transaction.updatedMs < untilMs : hasTimedOut(transaction, untilMs);
}
