import { ShareGroupHeartbeat } from '../../messages/76_share_group_heartbeat.ts';
import { ShareFetch, type ShareFetchResponse } from '../../messages/78_share_fetch.ts';
import { ShareAcknowledge } from '../../messages/79_share_acknowledge.ts';
import { Errors, isRetriable } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, asPartitionIndex, type NodeId } from '../../model/ids.ts';
import { randomUuid } from '../../model/uuid.ts';
import { wait } from '../../model/wait.ts';
import { answeredFailure } from '../admin/answers.ts';
import type { ClusterClient } from '../cluster_client.ts';
import type { ConsumedRecord } from '../consumer/consumer.ts';
import { FetchedRecords } from '../consumer/fetched_records.ts';

const WAIT_MS = 200;
const FETCH_TIMEOUT_MS = 5_000;
const MAX_FETCH_BYTES = 8 * 1024 ** 2;
const [GAP, ACCEPT, RELEASE] = [0, 1, 2];
const RECORD_LIMIT_MODE = 1;

interface Acknowledgements {
  readonly topicId: string;
  readonly partitions: {
    partitionIndex: number;
    acknowledgementBatches: { firstOffset: bigint; lastOffset: bigint; acknowledgeTypes: number[] }[];
  }[];
}

/**
 * A member of a share group (KIP-932). Each poll asks one leader, in turn, in a session of its own. The next poll or
 * the close accepts the returned records and ends that session, so records are delivered at least once.
 */
export class ShareConsumer {
  readonly #client: ClusterClient;
  readonly #member: { readonly groupId: string; readonly memberId: string };
  readonly #topics: readonly string[];
  #epoch = 0;
  #turn = 0;
  #assigned: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = [];
  #session: { readonly node: NodeId; readonly topics: Acknowledgements[] } | undefined;

  constructor(client: ClusterClient, groupId: string, topics: readonly string[]) {
    this.#client = client;
    this.#member = { groupId, memberId: randomUuid(client.ports.random) };
    this.#topics = topics;
  }

  async poll(maxRecords: number): Promise<ConsumedRecord[] | Failure> {
    const result =
      (await this.#acknowledge()) ?? (await this.#heartbeat()) ?? (await this.#fetch(maxRecords));
    if (!failed(result)) return result;
    if (result.code === Errors.UNKNOWN_MEMBER_ID || result.code === Errors.FENCED_MEMBER_EPOCH)
      this.#epoch = 0;
    else if (!isRetriable(result.code) && result.code !== Errors.INVALID_RECORD_STATE) return result;
    if (result.code === Errors.CORRUPT_MESSAGE) return result;
    return await this.#idle();
  }

  /** @returns why the last records were not accepted */
  async close(): Promise<Failure | undefined> {
    const failure = await this.#acknowledge();
    if (this.#epoch > 0) {
      this.#epoch = -1;
      await this.#heartbeat();
    }
    return failure;
  }

  async #idle(): Promise<[] | Failure> {
    await wait(this.#client.ports.clock, WAIT_MS);
    return (await this.#client.refreshAllTopics()) ?? [];
  }

  #failureOf(...parts: { errorCode: number; errorMessage: string | null }[]): Failure | undefined {
    const part = parts.find(({ errorCode }) => errorCode !== Errors.NONE);
    return (
      part &&
      answeredFailure(
        part.errorCode,
        part.errorMessage,
        `Cannot read in the share group "${this.#member.groupId}"`,
      )
    );
  }

  async #heartbeat(): Promise<Failure | undefined> {
    const response = await this.#client.request(
      { coordinatorOf: { type: 'group', key: this.#member.groupId } },
      ShareGroupHeartbeat,
      { ...this.#member, memberEpoch: this.#epoch, subscribedTopicNames: this.#topics },
      { errorOf: each => this.#failureOf(each) },
    );
    if (failed(response)) return response;
    this.#epoch = response.memberEpoch;
    this.#assigned = response.assignment?.topicPartitions ?? this.#assigned;
    return undefined;
  }

  #topic(id: string) {
    return this.#topics.map(name => this.#client.metadata.topic(name)).find(each => each?.topicId === id);
  }

  async #fetch(maxRecords: number): Promise<ConsumedRecord[] | Failure> {
    const leaderOf = (id: string, index: number) => this.#topic(id)?.partitions[index]?.leader;
    const leaders = [
      ...new Set(this.#assigned.flatMap(each => each.partitions.map(index => leaderOf(each.topicId, index)))),
    ];
    const node = leaders[this.#turn++ % leaders.length];
    if (node === undefined || node < 0) return await this.#idle();
    const topics = this.#assigned.map(({ partitions, topicId }) => ({
      topicId,
      partitions: partitions
        .filter(index => leaderOf(topicId, index) === node)
        .map(partitionIndex => ({ partitionIndex, partitionMaxBytes: 0, acknowledgementBatches: [] })),
    }));
    const response = await this.#client.request(
      { node },
      ShareFetch,
      {
        ...this.#member,
        shareSessionEpoch: 0,
        maxWaitMs: WAIT_MS,
        minBytes: 1,
        maxBytes: MAX_FETCH_BYTES,
        maxRecords,
        batchSize: maxRecords,
        shareAcquireMode: RECORD_LIMIT_MODE,
        topics,
        forgottenTopicsData: [],
      },
      { timeoutMs: FETCH_TIMEOUT_MS },
    );
    if (failed(response)) return response;
    return this.#failureOf(response) ?? this.#take(node, response, maxRecords);
  }

  #take(node: NodeId, { responses }: ShareFetchResponse, maxRecords: number): ConsumedRecord[] | Failure {
    const taken: ConsumedRecord[] = [];
    const topics: Acknowledgements[] = [];
    for (const { partitions, topicId } of responses) {
      const topic = this.#topic(topicId)?.name ?? topicId;
      const acknowledged: Acknowledgements = { topicId, partitions: [] };
      for (const { acquiredRecords, partitionIndex, records } of partitions) {
        if (acquiredRecords.length === 0) continue;
        const batches = acquiredRecords.map(({ firstOffset, lastOffset }) => ({
          firstOffset,
          lastOffset,
          acknowledgeTypes: new Array<number>(Number(lastOffset - firstOffset) + 1).fill(GAP),
        }));
        const fetched = new FetchedRecords({
          name: `${topic}-${partitionIndex}`,
          bytes: Buffer.concat(records ?? []),
          abortedTransactions: null,
          position: asOffset(0n),
          checksCrcs: true,
        });
        for (let record = fetched.next(); record !== undefined; record = fetched.next()) {
          if (failed(record)) return record;
          const { offset } = record;
          const batch = batches.find(each => each.firstOffset <= offset && offset <= each.lastOffset);
          if (batch === undefined) continue;
          const isWanted = taken.length < maxRecords;
          batch.acknowledgeTypes[Number(offset - batch.firstOffset)] = isWanted ? ACCEPT : RELEASE;
          if (isWanted)
            taken.push({
              ...record,
              topic,
              partition: asPartitionIndex(partitionIndex),
              leaderEpoch: fetched.epoch,
            });
        }
        acknowledged.partitions.push({ partitionIndex, acknowledgementBatches: batches });
      }
      topics.push(acknowledged);
    }
    this.#session = { node, topics };
    return taken.length > 0 ? taken : (this.#failureOf(...responses.flatMap(each => each.partitions)) ?? []);
  }

  async #acknowledge(): Promise<Failure | undefined> {
    if (this.#session === undefined) return undefined;
    const { node, topics } = this.#session;
    this.#session = undefined;
    const response = await this.#client.request(
      { node },
      ShareAcknowledge,
      { ...this.#member, shareSessionEpoch: -1, topics },
      { timeoutMs: FETCH_TIMEOUT_MS },
    );
    return failed(response)
      ? response
      : this.#failureOf(response, ...response.responses.flatMap(each => each.partitions));
  }
}
