import { electLeaders } from '../client/admin/cluster.ts';
import { describeGroup } from '../client/admin/describe_group.ts';
import { groupPositions } from '../client/admin/group_positions.ts';
import { listGroups } from '../client/admin/groups.ts';
import { alterReassignments } from '../client/admin/reassignments.ts';
import { createTopics } from '../client/admin/topics.ts';
import { setPassword } from '../client/admin/users.ts';
import { ClusterClient } from '../client/cluster_client.ts';
import type { PartitionMetadata } from '../client/cluster_metadata.ts';
import { Consumer } from '../client/consumer/consumer.ts';
import { findLogBounds } from '../client/log_bounds.ts';
import { partitionKey, type TopicPartition } from '../client/topic_partition.ts';
import { Errors } from '../model/error_codes.ts';
import { type Failure, failed } from '../model/failure.ts';
import { asPartitionIndex } from '../model/ids.ts';
import type { Clock, Logger, Network, Random } from '../model/ports.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import type { Group, StoredRecord, TopicOptions } from './api.ts';
import { OWN_CLIENT_ID } from './client_traffic.ts';

const POLL_MS = 1_000;
const MANY_RECORDS = 10_000;

interface ClusterReaderOptions {
  readonly ports: {
    readonly clock: Clock;
    readonly random: Random;
    readonly network: Network;
    readonly logger: Logger;
  };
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

  async createTopics(topics: readonly (readonly [name: string, options: TopicOptions])[]): Promise<void> {
    const created = orThrow(
      await createTopics(
        this.#client,
        topics.map(([name, { partitions = 1, replicas = -1, settings = {} }]) => ({
          name,
          partitionCount: partitions,
          replicationFactor: replicas,
          configs: Object.fromEntries(Object.entries(settings).map(([key, value]) => [key, String(value)])),
        })),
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

  /** Reads a topic up to its current end. */
  async records(topic: string, partition: number | undefined): Promise<StoredRecord[]> {
    const targets = await this.#partitionsOf(topic, partition);
    const ends = new Map<string, bigint>();
    const isolationLevel = 'read_committed';
    for (const [key, found] of await findLogBounds(this.#client, targets, { isolationLevel })) {
      const { earliest, latest } = orThrow(found);
      if (latest > earliest) ends.set(key, latest);
    }
    const consumer = new Consumer(this.#client, { isolationLevel });
    consumer.assign(
      targets
        .filter(target => ends.has(partitionKey(target)))
        .map(target => ({ ...target, start: 'earliest' })),
    );
    const records: StoredRecord[] = [];
    try {
      while (isBefore(consumer, targets, ends)) {
        const polled = orThrow(await consumer.poll({ timeoutMs: POLL_MS, maxRecords: MANY_RECORDS }));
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
      (await this.#client.refreshAllTopics()) ?? (await this.#client.waitForTopic(topic, POLL_MS));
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

  async groups(): Promise<Group[]> {
    const listed = orThrow(await listGroups(this.#client));
    const groups = await Promise.all(listed.map(({ groupId }) => this.group(groupId)));
    return groups.filter(group => group !== undefined);
  }

  async group(id: string): Promise<Group | undefined> {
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
      offsets: offsets.map(({ lag, offset, partition, topic }) => {
        const found = bounds.get(partitionKey({ topic, partition }));
        const end = found === undefined || failed(found) ? offset : found.latest;
        return {
          topic,
          partition,
          offset: Number(offset),
          lag: Number(lag ?? (end > offset ? end - offset : 0n)),
        };
      }),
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

const HIDDEN_BYTES = { keyBytes: { enumerable: false }, valueBytes: { enumerable: false } };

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
  const bytes = { keyBytes: key && Buffer.from(key), valueBytes: value && Buffer.from(value) };
  return Object.defineProperties({ ...text, ...bytes }, HIDDEN_BYTES);
}

const textOf = (bytes: Buffer | null): string | null => (bytes === null ? null : bytes.toString());

function orThrow<T>(result: T | Failure): T {
  if (failed(result)) throw new Error(result.message);
  return result;
}
