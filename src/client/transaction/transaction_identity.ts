import { AddPartitionsToTxn } from '../../messages/24_add_partitions_to_txn.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { ClusterClient } from '../cluster_client.ts';
import type { Identity, IdentitySource } from '../producer/producer_identity.ts';
import { groupByTopic, partitionKey, type TopicPartition } from '../topic_partition.ts';

/**
 * How partitions are added to a transaction: in version 1 the client sends AddPartitionsToTxn first, in version 2
 * (KIP-890) it just writes to them.
 */
export type TransactionProtocol = 1 | 2;

/** The newest version of Produce that belongs to transaction protocol 1. */
const LAST_PRODUCE_OF_PROTOCOL_1 = 11;
const LAST_ADD_PARTITIONS_OF_CLIENTS = 3;

interface TransactionIdentityOptions {
  readonly client: ClusterClient;
  readonly transactionalId: string;
  readonly protocol: TransactionProtocol;
  /** Called when a record was not written. The transaction can then only be aborted. */
  readonly broken: (failure: Failure) => void;
}

/** The producer id of a transactional producer, and the partitions of its transaction. */
export class TransactionIdentity implements IdentitySource {
  readonly transactionalId: string;
  readonly maxProduceVersion: number;
  readonly #options: TransactionIdentityOptions;
  #current: Identity | undefined;
  #isBroken = false;
  /** The partitions that the coordinator has added, by {@link partitionKey}. */
  readonly #added = new Set<string>();
  /** The partitions for the next AddPartitionsToTxn request. */
  readonly #wanted = new Map<string, TopicPartition>();
  #isAdding = false;
  #whenAdded: (() => void)[] = [];

  constructor(options: TransactionIdentityOptions) {
    this.#options = options;
    this.transactionalId = options.transactionalId;
    this.maxProduceVersion = options.protocol === 1 ? LAST_PRODUCE_OF_PROTOCOL_1 : Infinity;
  }

  get current(): Identity | undefined {
    return this.#current;
  }

  get usable(): Identity | undefined {
    return this.#isBroken ? undefined : this.#current;
  }

  /** Whether any partition may have been written to. */
  get hasPartitions(): boolean {
    return this.#added.size > 0;
  }

  /** Starts the next transaction. */
  begin(identity: Identity): void {
    this.#current = identity;
    this.#isBroken = false;
    this.#added.clear();
  }

  ask(): void {
    // `begin` provides the id.
  }

  admits(target: TopicPartition, changed: () => void): boolean {
    const key = partitionKey(target);
    if (this.#added.has(key)) return true;
    if (this.#options.protocol === 2) {
      this.#added.add(key);
      return true;
    }
    if (this.#isBroken) return false;
    this.#wanted.set(key, target);
    this.#whenAdded.push(changed);
    if (!this.#isAdding) void this.#add();
    return false;
  }

  async #add(): Promise<void> {
    this.#isAdding = true;
    // Collects all partitions of this turn in one request.
    await Promise.resolve();
    while (this.#wanted.size > 0 && !this.#isBroken) {
      const wanted = new Map(this.#wanted);
      this.#wanted.clear();
      const failure = await this.#request([...wanted.values()]);
      if (failure === undefined) for (const key of wanted.keys()) this.#added.add(key);
      else this.giveUp(failure);
    }
    this.#wanted.clear();
    this.#isAdding = false;
    const waiting = this.#whenAdded;
    this.#whenAdded = [];
    for (const tell of waiting) tell();
  }

  async #request(partitions: readonly TopicPartition[]): Promise<Failure | undefined> {
    const { client, transactionalId } = this.#options;
    const { producerEpoch, producerId } = this.#current!;
    const response = await client.request(
      { coordinatorOf: { type: 'transaction', key: transactionalId } },
      AddPartitionsToTxn,
      {
        transactions: [],
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: Array.from(groupByTopic(partitions), ([name, group]) => ({
          name,
          partitions: group.map(({ partition }) => partition),
        })),
      },
      {
        maxVersion: LAST_ADD_PARTITIONS_OF_CLIENTS,
        errorOf: ({ resultsByTopicV3AndBelow }) => {
          const codes = resultsByTopicV3AndBelow.flatMap(({ resultsByPartition }) =>
            resultsByPartition.map(({ partitionErrorCode }) => partitionErrorCode as ErrorCode),
          );
          // If one partition is refused, the others have an error that only says that they were not attempted.
          const refused = codes.filter(code => code !== Errors.NONE);
          const code = refused.find(each => each !== Errors.OPERATION_NOT_ATTEMPTED) ?? refused[0];
          if (code === undefined) return undefined;
          const text = `Cannot add partitions to the transaction of "${transactionalId}": ${errorText(code)}`;
          return new Failure(code, text);
        },
      },
    );
    return failed(response) ? response : undefined;
  }

  carried(): void {
    // Each transaction has its own batches, so there is nothing to count.
  }

  giveUp(failure: Failure): void {
    if (this.#isBroken) return;
    this.#isBroken = true;
    this.#options.broken(failure);
  }

  dropped(): boolean {
    return false;
  }
}
