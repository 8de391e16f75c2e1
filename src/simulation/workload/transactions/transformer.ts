import type { ClusterClient } from '../../../client/cluster_client.ts';
import type { ConsumedRecord } from '../../../client/consumer/consumer.ts';
import { GroupConsumer } from '../../../client/group/group_consumer.ts';
import { fetchOffsets, type GroupOffset } from '../../../client/group/group_offsets.ts';
import type { GroupProtocol } from '../../../client/group/group_options.ts';
import { partitionKey } from '../../../client/topic_partition.ts';
import type { TransactionProtocol } from '../../../client/transaction/transaction_identity.ts';
import { TransactionalProducer } from '../../../client/transaction/transactional_producer.ts';
import { Errors } from '../../../model/error_codes.ts';
import { failed } from '../../../model/failure.ts';
import { asPartitionIndex, offsetAfter } from '../../../model/ids.ts';
import { wait } from '../../../model/wait.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { ClientMachine } from '../client_machine.ts';
import type { WorkloadTopic } from '../workload_topic.ts';

interface TransformerOptions {
  readonly name: string;
  readonly groupId: string;
  readonly groupProtocol: GroupProtocol;
  readonly machine: ClientMachine;
  readonly random: SeededRandom;
  readonly source: WorkloadTopic;
  readonly target: WorkloadTopic;
  readonly protocol: TransactionProtocol;
}

const POLL_MS = 1_000;
const MAX_POLL_RECORDS = 50;
const RETRY_MS = 300;
const TIMEOUT_MS = 8_000;
const HANG_CHANCE = 0.05;
/** The longest time that a program hangs: long enough for the other member to get its partitions. */
const MAX_HANG_MS = 4_000;

/**
 * A group member that copies each record exactly once: it commits the copies and its offsets in one transaction.
 * Sometimes the program hangs with records that it has read, or with a transaction that has their offsets. The group
 * replaces the member meanwhile, and the program then goes on as if it were still in the group.
 */
export class Transformer {
  readonly #options: TransformerOptions;
  readonly #client: ClusterClient;
  #consumer: GroupConsumer;
  #producer: TransactionalProducer;
  readonly #working: Promise<void>;
  #isEnding = false;

  constructor(options: TransformerOptions) {
    this.#options = options;
    this.#client = options.machine.connect(options.name);
    this.#consumer = this.#join();
    this.#producer = this.#startProducer();
    this.#working = this.#work();
  }

  #join(): GroupConsumer {
    const { groupId, groupProtocol, source } = this.#options;
    return new GroupConsumer(this.#client, {
      groupId,
      protocol: groupProtocol,
      topics: [source.name],
      commitsByItself: false,
      sessionTimeoutMs: 10_000,
      heartbeatIntervalMs: 1_000,
      // A join that has lost its coordinator waits for this long.
      maxPollIntervalMs: 12_000,
      consumer: { isolationLevel: 'read_committed', offsetReset: 'earliest', fetchMaxWaitMs: 500 },
    });
  }

  #startProducer(): TransactionalProducer {
    const { name, protocol } = this.#options;
    return new TransactionalProducer(this.#client, {
      transactionalId: name,
      timeoutMs: TIMEOUT_MS,
      protocol,
      producer: { lingerMs: 1, maxBlockMs: 4_000, deliveryTimeoutMs: 6_000 },
    });
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.#consumer.consumer.wake();
    await this.#working;
    await this.#consumer.close();
    await this.#producer.close();
    this.#client.close();
  }

  async #work(): Promise<void> {
    while (!this.#isEnding) {
      const records = await this.#consumer.poll({ timeoutMs: POLL_MS, maxRecords: MAX_POLL_RECORDS });
      if (!failed(records) && records.length === 0) continue;
      if (!failed(records) && (await this.#copy(records))) continue;
      await wait(this.#options.machine.clock, RETRY_MS);
      await this.#rewind();
    }
  }

  /** The group replaces the member while the program hangs. The program joins again when it polls next. */
  async #hang(): Promise<void> {
    const { machine, random } = this.#options;
    const replaced = this.#consumer;
    this.#consumer = this.#join();
    // The coordinator treats a member that leaves as one whose session has timed out.
    void replaced.close();
    await wait(machine.clock, MAX_HANG_MS * random.fraction());
  }

  /** Returns whether the records were copied. */
  async #copy(records: readonly ConsumedRecord[]): Promise<boolean> {
    const { groupId, random, target } = this.#options;
    // As of the poll: if the member is replaced meanwhile, its offsets must be refused.
    const { generation, memberId } = this.#consumer;
    if (generation < 0) return false;
    if (random.chance(HANG_CHANCE)) await this.#hang();
    const refused = await this.#producer.begin();
    // After a timeout, as in Kafka: only a new producer can go on.
    if (refused?.code === Errors.PRODUCER_FENCED) this.#producer = this.#startProducer();
    if (refused !== undefined) return false;
    const next = new Map<string, GroupOffset>();
    for (const record of records) {
      const { offset, partition, topic, value } = record;
      next.set(partitionKey(record), { topic, partition, offset: offsetAfter(offset, 1) });
      void this.#producer.send({
        topic: target.name,
        partition: asPartitionIndex(partition % target.partitions),
        key: null,
        value,
      });
    }
    await this.#producer.sendOffsets({ groupId, generation, memberId }, [...next.values()]);
    if (random.chance(HANG_CHANCE)) await this.#hang();
    return (await this.#producer.commit()) === undefined;
  }

  /** Goes back to the committed offsets of the group, because what was read since may have been copied or not. */
  async #rewind(): Promise<void> {
    while (!this.#isEnding) {
      const { assignment, consumer } = this.#consumer;
      const offsets = await fetchOffsets(this.#client, this.#options.groupId, assignment, { isStable: true });
      if (failed(offsets)) {
        await wait(this.#options.machine.clock, RETRY_MS);
        continue;
      }
      for (const partition of assignment) {
        const committed = offsets.get(partitionKey(partition));
        consumer.seek(partition, committed === undefined ? 'earliest' : { offset: committed.offset });
      }
      return;
    }
  }
}
