import { partitionOf } from '../../coordinator/partition_of.ts';
import { orThrow } from '../../model/failure.ts';
import type { ProducerId } from '../../model/ids.ts';
import { TRANSACTION_STATE_TOPIC } from '../../model/topic_name.ts';
import type { Partition } from '../../replica/partition.ts';
import { isEnding } from '../../transaction/transaction.ts';
import type { BrokerProcess } from '../broker_process.ts';
import type { WorldNode } from '../world/world_node.ts';
import type { Ledger, Ledgers } from './ledger.ts';

/** A coordinator has decided to end a transaction. */
interface Decision {
  readonly startedMs: number;
  /** The partition of __transaction_state that gets the decision. */
  readonly ledger: Ledger;
  /** The decision is not committed while the committed records end below this offset. */
  readonly leastEnd: bigint;
}

interface Open {
  readonly producerId: ProducerId;
  /** The number of decisions about the producer before the leader had this transaction. The next one ends it. */
  readonly decisionCount: number;
}

/** The transactions in a leader's log after the last event that changed it. */
interface Led {
  readonly leaderEpoch: number;
  readonly endOffset: bigint;
  /** By first offset. */
  readonly open: ReadonlyMap<bigint, Open>;
  /** The transactions whose marker is not committed yet. The marker is at `markerFrom` or after it. */
  readonly ended: readonly { readonly firstOffset: bigint; readonly markerFrom: bigint }[];
}

/**
 * A transaction ends in this order: its coordinator commits the decision, its partitions commit their markers, and only
 * then may consumers with `read_committed` read its records.
 */
export class TransactionInvariants {
  readonly #fail: (text: string) => void;
  readonly #ledgers: Ledgers;
  readonly #decisions = new Map<ProducerId, Decision[]>();
  readonly #led = new WeakMap<Partition, Led>();

  constructor(fail: (text: string) => void, ledgers: Ledgers) {
    this.#fail = fail;
    this.#ledgers = ledgers;
  }

  /** Runs after each event of a node, before the ledgers learn what the event has committed. */
  noteDecisions({ services }: BrokerProcess): void {
    for (const shard of services!.transactions.shards) {
      for (const [id, transaction] of shard.unfinished()) {
        const { producerId, startedMs } = transaction;
        if (!isEnding(transaction)) continue;
        const decisions = this.#decisionsAbout(producerId);
        if (decisions.some(each => each.startedMs === startedMs)) continue;
        const topic = services!.metadata.image.topics.byName(TRANSACTION_STATE_TOPIC)!;
        const index = partitionOf(id, topic.partitions.length);
        const ledger = this.#ledgers.find(topic.id, index)!;
        // A shard shows only what is in its log. After a disaster recovery, all of that may be committed when it is
        // first seen.
        const { log } = orThrow(services!.replicas.partition(topic.name, index));
        const isCommitted = log!.endOffset === ledger.committedEnd;
        decisions.push({ startedMs, ledger, leastEnd: ledger.committedEnd + (isCommitted ? 0n : 1n) });
      }
    }
  }

  #decisionsAbout(producerId: ProducerId): Decision[] {
    if (!this.#decisions.has(producerId)) this.#decisions.set(producerId, []);
    return this.#decisions.get(producerId)!;
  }

  /** Runs after each event that has changed the log of a leader. */
  checkLeader(node: WorldNode, partition: Partition): void {
    const { leaderEpoch, name } = partition;
    const { endOffset, highWatermark, lastStableOffset, logStartOffset, producers } = partition.log!;
    const last = this.#led.get(partition);
    const before = last?.leaderEpoch === leaderEpoch ? last : undefined;
    const open = new Map<bigint, Open>();
    for (const { producerId, transactionFirstOffset: firstOffset } of producers) {
      if (firstOffset === undefined) continue;
      const decisionCount = this.#decisionsAbout(producerId).length;
      open.set(firstOffset, before?.open.get(firstOffset) ?? { producerId, decisionCount });
    }
    const ended = before === undefined ? [] : this.#endedSince(before, open, partition);
    const uncommitted = ended.filter(({ markerFrom }) => markerFrom >= highWatermark);
    this.#led.set(partition, { leaderEpoch, endOffset, open, ended: uncommitted });
    for (const firstOffset of [...open.keys(), ...uncommitted.map(each => each.firstOffset)]) {
      if (lastStableOffset <= firstOffset || lastStableOffset <= logStartOffset) continue;
      this.#fail(
        `${node.name} shows ${name} as stable up to ${lastStableOffset}, but the transaction from ${firstOffset} on has no committed marker`,
      );
    }
  }

  #endedSince(before: Led, open: Led['open'], { config, name }: Partition): Led['ended'] {
    const ended = [...before.ended];
    for (const [firstOffset, { decisionCount, producerId }] of before.open) {
      if (open.has(firstOffset)) continue;
      ended.push({ firstOffset, markerFrom: before.endOffset });
      // Imported markers and those of a seal have no coordinator here. Its producer with that id is another one.
      if (config.importStatus !== undefined) continue;
      const decision = this.#decisionsAbout(producerId)[decisionCount];
      if (decision !== undefined && decision.ledger.committedEnd < decision.leastEnd)
        this.#fail(
          `${name} has a marker for producer ${producerId}, whose coordinator has not committed the decision`,
        );
    }
    return ended;
  }
}
