import { createAcls } from '../client/admin/acls.ts';
import { electLeaders } from '../client/admin/cluster.ts';
import { type DescribedGroup, describeGroup } from '../client/admin/describe_group.ts';
import { groupPositions } from '../client/admin/group_positions.ts';
import { listGroups } from '../client/admin/groups.ts';
import { alterReassignments } from '../client/admin/reassignments.ts';
import { createTopics } from '../client/admin/topics.ts';
import { describeTransaction } from '../client/admin/transactions.ts';
import { setPassword } from '../client/admin/users.ts';
import { ClusterClient } from '../client/cluster_client.ts';
import type { PartitionMetadata } from '../client/cluster_metadata.ts';
import { Consumer } from '../client/consumer/consumer.ts';
import { findLogBounds } from '../client/log_bounds.ts';
import type { ProducerRecord } from '../client/producer/delivery.ts';
import { Producer } from '../client/producer/producer.ts';
import { partitionKey, type TopicPartition } from '../client/topic_partition.ts';
import { Errors, isRetriable } from '../model/error_codes.ts';
import { Failure, failed, orThrow } from '../model/failure.ts';
import { asOffset, asPartitionIndex } from '../model/ids.ts';
import type { Clock, Logger, Network, Random } from '../model/ports.ts';
import { Deadline } from '../model/tasks/deadline.ts';
import { wait } from '../model/wait.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import type { AclOptions, Group, StoredRecord, TopicOptions } from './api.ts';
import { OWN_CLIENT_ID } from './client_traffic.ts';
import { aclsOf } from './helpers/acls.ts';
import { newTopic } from './helpers/options.ts';
import type { UnsettledWrites } from './helpers/unsettled_writes.ts';

const POLL_MS = 1_000;
/** The time for which a call waits for brokers that are down. */
export const PATIENCE_MS = 20_000;
/** Time for followers to copy a write with acks=1. It may also be lost with its leader. */
const REPLICATION_MS = 2_000;
/** A poll that only passes markers returns at its timeout. */
const READ_POLL_MS = 5;
const RETRY_MS = 20;
const MANY_RECORDS = 10_000;

interface ClusterReaderOptions {
  readonly ports: {
    readonly clock: Clock;
    readonly random: Random;
    readonly network: Network;
    readonly logger: Logger;
  };
  readonly unsettled: UnsettledWrites;
  readonly bootstrapServers: readonly Endpoint[];
  /** The partitions of a topic in the newest metadata of all brokers. */
  readonly partitionsOf: (topic: string) => readonly Leadership[];
}

type Leadership = Pick<PartitionMetadata, 'leader' | 'leaderEpoch'>;

/** A client of the cluster that reads records and groups, and creates topics. */
export class ClusterReader {
  readonly #options: ClusterReaderOptions;
  #client: ClusterClient;

  constructor(options: ClusterReaderOptions) {
    this.#options = options;
    this.#client = this.#connect();
  }

  #connect(): ClusterClient {
    return new ClusterClient({ ...this.#options, clientId: OWN_CLIENT_ID });
  }

  /** Forgets the metadata, because the cluster was replaced by a snapshot. */
  reset(): void {
    this.#client.close();
    this.#client = this.#connect();
  }

  close(): void {
    this.#client.close();
  }

  async setPasswords(users: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, password] of Object.entries(users)) {
      orThrow(await setPassword(this.#client, name, password));
    }
  }

  async allow(rules: readonly AclOptions[]): Promise<void> {
    for (const { failure } of orThrow(await createAcls(this.#client, rules.flatMap(aclsOf))))
      orThrow(failure);
  }

  async createTopics(topics: readonly (readonly [name: string, options: TopicOptions])[]): Promise<void> {
    const created = orThrow(
      await createTopics(
        this.#client,
        topics.map(([name, options]) => newTopic(name, options)),
      ),
    );
    for (const { failure } of created) if (failure !== undefined) throw new Error(failure.message);
    for (const [name] of topics) {
      const failure = await this.#client.waitForTopic(name);
      if (failure !== undefined) throw new Error(failure.message);
    }
  }

  /** Starts to move the replicas of a partition. @param replicas the preferred leader first */
  async placeReplicas(target: TopicPartition, replicas: readonly number[]): Promise<void> {
    const [outcome] = orThrow(await alterReassignments(this.#client, [{ ...target, replicas }]));
    if (outcome?.failure !== undefined) throw new Error(outcome.failure.message);
  }

  /** Elects the preferred leader of a partition, if it is in sync. */
  async elect(topic: string, partition: number): Promise<void> {
    await electLeaders(this.#client, [{ topic, partition: asPartitionIndex(partition) }], {
      isUnclean: false,
    });
  }

  async produce(topic: string, records: readonly ProducerRecord[]): Promise<void> {
    const client = this.#client;
    await this.#partitionsOf(topic, undefined);
    const producer = new Producer(client, {
      lingerMs: 0,
      maxBlockMs: PATIENCE_MS,
      deliveryTimeoutMs: PATIENCE_MS,
    });
    const results = await Promise.all(records.map(record => producer.send(record)));
    await producer.close();
    for (const result of results) orThrow(result);
  }

  /** Waits until the transactions that clients have ended have their markers. */
  async #settleTransactions(): Promise<void> {
    const {
      ports: { clock },
      unsettled: { transactions },
    } = this.#options;
    const deadline = new Deadline(clock, PATIENCE_MS);
    for (const [id, end] of [...transactions]) {
      for (;;) {
        const found = await describeTransaction(this.#client, id);
        if (failed(found) && found.code === Errors.TRANSACTIONAL_ID_NOT_FOUND) break;
        const { state } = orThrow(found);
        if (!state.startsWith('Prepare')) break;
        if (deadline.isOver)
          throw new Error(
            `The transaction of "${id}" stays in ${state}: start or heal the brokers of its partitions`,
          );
        await wait(clock, 1);
      }
      if (transactions.get(id) === end) transactions.delete(id);
    }
  }

  /** Waits until the writes with acks=1 are below the high watermark. */
  async #settleOffsets(targets: readonly TopicPartition[]): Promise<void> {
    const {
      ports: { clock },
      unsettled: { offsets },
    } = this.#options;
    const deadline = new Deadline(clock, REPLICATION_MS);
    for (const target of targets) {
      const key = partitionKey(target);
      const offset = offsets.get(key);
      if (offset === undefined) continue;
      while (!deadline.isOver) {
        const bounds = await findLogBounds(this.#client, [target], { isolationLevel: 'read_uncommitted' });
        if (orThrow(bounds.get(key)!).latest > offset) break;
        await wait(clock, 1);
      }
      if (offsets.get(key) === offset) offsets.delete(key);
    }
  }

  /** Reads a topic up to its current end. */
  async records(topic: string, partition: number | undefined): Promise<StoredRecord[]> {
    await this.#settleTransactions();
    return await this.#read(await this.#partitionsOf(topic, partition));
  }

  /** A sentence for each partition in which an open transaction hides records. */
  async hidden(topic: string, partition?: number): Promise<string[]> {
    await this.#settleTransactions();
    const targets = await this.#partitionsOf(topic, partition);
    const all = await findLogBounds(this.#client, targets, { isolationLevel: 'read_uncommitted' });
    const stable = await findLogBounds(this.#client, targets, { isolationLevel: 'read_committed' });
    return targets.flatMap(target => {
      const { latest } = orThrow(stable.get(partitionKey(target))!);
      if (latest >= orThrow(all.get(partitionKey(target))!).latest) return [];
      return `An open transaction hides ${topic}-${target.partition} from offset ${latest} on: commit or abort it`;
    });
  }

  /** The partitions in which a group has records left, also those without a committed offset. */
  async behind({ members, offsets, type }: Group): Promise<string[]> {
    const lines: string[] = [];
    for (const topic of new Set(
      [...offsets, ...members.flatMap(each => each.partitions)].map(each => each.topic),
    )) {
      for (const target of await this.#partitionsOf(topic, undefined)) {
        const found = offsets.find(each => each.topic === topic && each.partition === target.partition);
        // A description also has a lag of 0 for a partition that it could not read.
        const isKnown = found !== undefined && (found.lag > 0 || type === 'share');
        const lag = isKnown ? found.lag : (await this.#read([target], BigInt(found?.offset ?? 0))).length;
        if (lag > 0)
          lines.push(
            `${topic}-${target.partition} has a lag of ${lag}${found ? '' : ' and no committed offset'}`,
          );
      }
    }
    return lines;
  }

  async #read(targets: readonly TopicPartition[], from = 0n): Promise<StoredRecord[]> {
    const client = this.#client;
    await this.#settleOffsets(targets);
    const ends = new Map<string, bigint>();
    const isolationLevel = 'read_committed';
    const bounds = await findLogBounds(client, targets, { isolationLevel });
    const assigned = targets.flatMap(target => {
      const { earliest, latest } = orThrow(bounds.get(partitionKey(target))!);
      if (latest <= earliest || latest <= from) return [];
      ends.set(partitionKey(target), latest);
      return [{ ...target, start: from > earliest ? { offset: asOffset(from) } : ('earliest' as const) }];
    });
    const consumer = new Consumer(client, { isolationLevel });
    consumer.assign(assigned);
    let deadline = new Deadline(client.ports.clock, PATIENCE_MS);
    const records: StoredRecord[] = [];
    try {
      while (isBefore(consumer, targets, ends)) {
        if (client.isClosed)
          throw new Error('The cluster was stopped or restored while its records were read');
        if (deadline.isOver)
          throw new Error(`Cannot read the topic "${targets[0]!.topic}": start or heal its brokers`);
        const polled = orThrow(await consumer.poll({ timeoutMs: READ_POLL_MS, maxRecords: MANY_RECORDS }));
        if (polled.length > 0) deadline = new Deadline(client.ports.clock, PATIENCE_MS);
        for (const record of polled)
          if (record.offset < ends.get(partitionKey(record))!) records.push(stored(record));
      }
    } finally {
      consumer.close();
    }
    return records.sort((one, other) => one.partition - other.partition || one.offset - other.offset);
  }

  async #partitionsOf(topic: string, partition: number | undefined): Promise<TopicPartition[]> {
    const failure =
      (await this.#throughRestarts(client => client.refreshAllTopics())) ??
      (await this.#client.waitForTopic(topic, POLL_MS));
    if (failure !== undefined) throw new Error(`Cannot read the topic "${topic}": ${failure.message}`);
    const count = this.#client.metadata.topic(topic)!.partitions.length;
    if (partition !== undefined && !(partition >= 0 && partition < count)) {
      throw new RangeError(
        `The topic "${topic}" has no partition ${partition}: the last one is ${count - 1}`,
      );
    }
    // The metadata may come from a broker that was cut off, or that hung, and still takes itself for the leader.
    for (const [index, { leader, leaderEpoch }] of this.#options.partitionsOf(topic).entries()) {
      const target = { topic, partition: asPartitionIndex(index) };
      this.#client.metadata.learnLeader({ ...target, leader, leaderEpoch });
    }
    const indexes =
      partition === undefined ? Array.from({ length: count }, (_, index) => index) : [partition];
    return indexes.map(index => ({ topic, partition: asPartitionIndex(index) }));
  }

  /** Repeats a question that the client does not repeat by itself while brokers are down. */
  async #throughRestarts<T>(ask: (client: ClusterClient) => Promise<T | Failure>): Promise<T | Failure> {
    const client = this.#client;
    const deadline = new Deadline(client.ports.clock, PATIENCE_MS);
    for (;;) {
      const answer = await ask(client);
      if (!failed(answer) || client.isClosed) return answer;
      if (!isRetriable(answer.code) && answer.code !== Errors.BROKER_NOT_AVAILABLE) return answer;
      if (deadline.isOver)
        return new Failure(
          answer.code,
          `The brokers did not answer within ${PATIENCE_MS} ms: start or heal them`,
        );
      await wait(client.ports.clock, RETRY_MS);
    }
  }

  async groups(): Promise<Group[]> {
    const listed = orThrow(await this.#throughRestarts(listGroups));
    const groups = await Promise.all(listed.map(({ groupId }) => this.group(groupId)));
    return groups.filter(group => group !== undefined);
  }

  async members(id: string): Promise<DescribedGroup['members']> {
    const described = await describeGroup(this.#client, id);
    return failed(described) && described.code === Errors.GROUP_ID_NOT_FOUND
      ? []
      : orThrow(described).members;
  }

  async group(id: string): Promise<Group | undefined> {
    await this.#settleTransactions();
    const described = await describeGroup(this.#client, id);
    if (failed(described) && described.code === Errors.GROUP_ID_NOT_FOUND) return undefined;
    const { members, state, type } = orThrow(described);
    const offsets = [...orThrow(await groupPositions(this.#client, { groupId: id, type })).values()];
    const bounds = await findLogBounds(this.#client, offsets, { isolationLevel: 'read_committed' });
    return {
      id,
      type,
      state,
      members: members.map(({ clientId, memberId, partitions }) => ({ id: memberId, clientId, partitions })),
      offsets: await Promise.all(
        offsets.map(async ({ lag, offset, partition, topic }) => {
          const target = { topic, partition };
          const found = bounds.get(partitionKey(target));
          // Records are counted, because markers, aborted and compacted records take offsets too.
          const left =
            lag ?? (found === undefined || failed(found) ? 0 : (await this.#read([target], offset)).length);
          return { topic, partition, offset: Number(offset), lag: Number(left) };
        }),
      ),
    };
  }
}

function isBefore(
  consumer: Consumer,
  targets: readonly TopicPartition[],
  ends: ReadonlyMap<string, bigint>,
): boolean {
  return targets.some(target => {
    const end = ends.get(partitionKey(target));
    return end !== undefined && (consumer.position(target) ?? -1n) < end;
  });
}

type Consumed = Exclude<Awaited<ReturnType<Consumer['poll']>>, Failure>[number];

const HIDDEN_BYTES = {
  keyBytes: { enumerable: false },
  valueBytes: { enumerable: false },
  headerBytes: { enumerable: false },
};

function stored({ headers, key, offset, partition, timestamp, topic, value }: Consumed): StoredRecord {
  const text = {
    topic,
    partition,
    offset: Number(offset),
    timestamp: Number(timestamp),
    key: textOf(key),
    value: textOf(value),
    headers: Object.fromEntries(headers.map(header => [header.key, textOf(header.value)])),
  };
  // Not enumerable, so that assertions compare and print only the text. Copies, because the consumer's buffers are
  // views of whole responses.
  const bytes = {
    keyBytes: key && Buffer.from(key),
    valueBytes: value && Buffer.from(value),
    headerBytes: headers.map(each => ({ key: each.key, value: each.value && Buffer.from(each.value) })),
  };
  return Object.defineProperties({ ...text, ...bytes }, HIDDEN_BYTES);
}

const textOf = (bytes: Buffer | null): string | null => (bytes === null ? null : bytes.toString());
