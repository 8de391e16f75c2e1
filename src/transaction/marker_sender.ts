import { WriteTxnMarkers } from '../messages/27_write_txn_markers.ts';
import { type ErrorCode, Errors, errorText } from '../model/error_codes.ts';
import { failed } from '../model/failure.ts';
import type { LeaderEpoch, NodeId } from '../model/ids.ts';
import type { Clock, Logger } from '../model/ports.ts';
import type { Endpoint, PeerSender } from '../peers/peer_sender.ts';
import type { MessageInput, MessageOf } from '../protocol/schema.ts';
import type { PartitionsByTopic, Transaction } from './transaction.ts';

/** The leaders of partitions and their addresses. */
export interface MarkerCluster {
  /** @returns undefined while the partition has no leader, `gone` when the topic was deleted */
  leader(topic: string, partition: number): NodeId | 'gone' | undefined;
  endpoint(id: NodeId): Endpoint | undefined;
}

interface MarkerSenderOptions {
  readonly cluster: MarkerCluster;
  readonly peers: PeerSender;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A transaction whose partitions need their markers. */
interface MarkerTask {
  readonly id: string;
  readonly transaction: Transaction;
  /** The leader epoch of the coordinator's partition. Partitions refuse markers of older coordinators. */
  readonly coordinatorEpoch: LeaderEpoch;
  /** Called once when every partition has its marker. */
  readonly done: () => void;
}

type Request = MessageInput<typeof WriteTxnMarkers.request>;
type Marker = Request['markers'][number];
type Response = MessageOf<typeof WriteTxnMarkers.response>;

interface RunningTask extends MarkerTask {
  /** The partitions that lack their marker, by `topic-partition`. */
  readonly missing: Map<string, { readonly topic: string; readonly partition: number }>;
}

interface BrokerQueue {
  /** The partitions whose markers go with the next request, by task. */
  readonly waiting: Map<RunningTask, Set<string>>;
  isSending: boolean;
}

const REQUEST_TIMEOUT_MS = 10_000;
const RETRY_MS = 50;
/** In one request. */
const MAX_MARKERS = 1_000;

/** The producer has a newer epoch, or the transaction has a newer coordinator, which sends the markers. */
const FENCED: ReadonlySet<number> = new Set([
  Errors.INVALID_PRODUCER_EPOCH,
  Errors.TRANSACTION_COORDINATOR_FENCED,
]);
/** The partition has a message format without transactions, so it needs no marker. */
const NEEDLESS: ReadonlySet<number> = new Set([
  Errors.UNSUPPORTED_VERSION,
  Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT,
]);

/**
 * Sends the markers that end transactions to the leaders of their partitions, again and again until they are written.
 * Each broker gets one request at a time, with the markers of all transactions that ended since the last one.
 */
export class MarkerSender {
  readonly #options: MarkerSenderOptions;
  readonly #tasks = new Map<string, RunningTask>();
  readonly #queues = new Map<NodeId, BrokerQueue>();
  #isClosed = false;

  constructor(options: MarkerSenderOptions) {
    this.#options = options;
  }

  /** Number of transactions with partitions that lack a marker. */
  get taskCount(): number {
    return this.#tasks.size;
  }

  /** Number of markers whose partition has no leader. */
  get homelessCount(): number {
    let count = 0;
    for (const { missing } of this.#tasks.values()) {
      for (const { partition, topic } of missing.values())
        if (this.#options.cluster.leader(topic, partition) === undefined) count++;
    }
    return count;
  }

  /** The partitions of an ending transaction that still lack their marker: all of them before {@link send}. */
  withoutMarker(id: string, transaction: Transaction): PartitionsByTopic {
    const task = this.#tasks.get(id);
    if (task?.transaction !== transaction) return transaction.partitions;
    const partitions = new Map<string, Set<number>>();
    for (const { topic, partition } of task.missing.values()) {
      const indexes = partitions.get(topic);
      if (indexes === undefined) partitions.set(topic, new Set([partition]));
      else indexes.add(partition);
    }
    return partitions;
  }

  send(task: MarkerTask): void {
    const missing: RunningTask['missing'] = new Map();
    for (const [topic, partitions] of task.transaction.partitions) {
      for (const partition of partitions) missing.set(`${topic}-${partition}`, { topic, partition });
    }
    const running = { missing, ...task };
    this.#tasks.set(task.id, running);
    this.#enqueue(running, [...missing.keys()]);
    this.#finish(running);
  }

  /** Ends the tasks whose transactional id has another coordinator now. */
  drop(isDropped: (id: string) => boolean): void {
    for (const id of this.#tasks.keys()) if (isDropped(id)) this.#tasks.delete(id);
  }

  close(): void {
    this.#isClosed = true;
    this.#tasks.clear();
  }

  #isWanted(task: RunningTask): boolean {
    return !this.#isClosed && this.#tasks.get(task.id) === task;
  }

  #enqueue(task: RunningTask, keys: readonly string[]): void {
    const homeless: string[] = [];
    for (const key of keys) {
      const place = task.missing.get(key);
      if (place === undefined) continue;
      const leader = this.#options.cluster.leader(place.topic, place.partition);
      if (leader === 'gone') task.missing.delete(key);
      else if (leader === undefined) homeless.push(key);
      else this.#queue(leader, task, key);
    }
    if (homeless.length > 0) this.#retry(task, homeless);
  }

  #queue(leader: NodeId, task: RunningTask, key: string): void {
    let queue = this.#queues.get(leader);
    if (queue === undefined) {
      queue = { waiting: new Map(), isSending: false };
      this.#queues.set(leader, queue);
    }
    const keys = queue.waiting.get(task);
    if (keys === undefined) queue.waiting.set(task, new Set([key]));
    else keys.add(key);
    if (queue.isSending) return;
    queue.isSending = true;
    // After the present turn of the event loop, so that all transactions that end in it share a request.
    void Promise.resolve().then(() => this.#drain(leader, queue));
  }

  async #drain(leader: NodeId, queue: BrokerQueue): Promise<void> {
    while (!this.#isClosed && queue.waiting.size > 0) {
      const batch = takeBatch(queue.waiting).filter(([task]) => this.#isWanted(task));
      if (batch.length > 0) await this.#sendBatch(leader, batch);
    }
    queue.isSending = false;
  }

  async #sendBatch(
    leader: NodeId,
    batch: readonly (readonly [RunningTask, readonly string[]])[],
  ): Promise<void> {
    const { cluster, peers } = this.#options;
    const endpoint = cluster.endpoint(leader);
    const request = { markers: batch.map(([task, keys]) => markerOf(task, keys)) };
    const response =
      endpoint === undefined
        ? undefined
        : await peers.send(endpoint, WriteTxnMarkers, request, { timeoutMs: REQUEST_TIMEOUT_MS });
    const errors = response === undefined || failed(response) ? undefined : errorsIn(response);
    for (const [task, keys] of batch) {
      if (this.#isWanted(task)) this.#answered(task, keys, errors?.get(task.transaction.producerId));
    }
  }

  /** @param errors by `topic-partition`; undefined if the broker did not answer */
  #answered(
    task: RunningTask,
    keys: readonly string[],
    errors: ReadonlyMap<string, number> | undefined,
  ): void {
    const again: string[] = [];
    for (const key of keys) {
      const code = errors?.get(key);
      if (code === Errors.NONE || (code !== undefined && NEEDLESS.has(code))) task.missing.delete(key);
      else if (code !== undefined && FENCED.has(code)) {
        this.#options.logger.info('Stopped sending the markers of a fenced transaction', {
          transactionalId: task.id,
          partition: key,
          reason: errorText(code as ErrorCode),
        });
        this.#tasks.delete(task.id);
        return;
      } else again.push(key);
    }
    if (again.length > 0) this.#retry(task, again);
    this.#finish(task);
  }

  #retry(task: RunningTask, keys: readonly string[]): void {
    this.#options.clock.startTimer(RETRY_MS, () => {
      if (!this.#isWanted(task)) return;
      this.#enqueue(task, keys);
      this.#finish(task);
    });
  }

  #finish(task: RunningTask): void {
    if (task.missing.size > 0 || !this.#isWanted(task)) return;
    this.#tasks.delete(task.id);
    task.done();
  }
}

function takeBatch(waiting: BrokerQueue['waiting']): (readonly [RunningTask, readonly string[]])[] {
  const batch: (readonly [RunningTask, readonly string[]])[] = [];
  let count = 0;
  for (const [task, keys] of waiting) {
    if (count > 0 && count + keys.size > MAX_MARKERS) break;
    count += keys.size;
    waiting.delete(task);
    batch.push([task, [...keys]]);
  }
  return batch;
}

function markerOf({ coordinatorEpoch, missing, transaction }: RunningTask, keys: readonly string[]): Marker {
  const topics = new Map<string, number[]>();
  for (const key of keys) {
    const place = missing.get(key);
    if (place === undefined) continue;
    const indexes = topics.get(place.topic);
    if (indexes === undefined) topics.set(place.topic, [place.partition]);
    else indexes.push(place.partition);
  }
  return {
    producerId: transaction.producerId,
    producerEpoch: transaction.producerEpoch,
    transactionResult: transaction.state === 'PrepareCommit',
    topics: Array.from(topics, ([name, partitionIndexes]) => ({ name, partitionIndexes })),
    coordinatorEpoch,
    transactionVersion: transaction.protocol === 'v2' ? 2 : 0,
  };
}

/** @returns error codes by producer id, then by `topic-partition` */
function errorsIn({ markers }: Response): Map<bigint, Map<string, number>> {
  const errors = new Map<bigint, Map<string, number>>();
  for (const { producerId, topics } of markers) {
    const byPartition = errors.get(producerId) ?? new Map<string, number>();
    errors.set(producerId, byPartition);
    for (const { name, partitions } of topics) {
      for (const { errorCode, partitionIndex } of partitions)
        byPartition.set(`${name}-${partitionIndex}`, errorCode);
    }
  }
  return errors;
}
