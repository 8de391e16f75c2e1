import type { ClusterClient } from '../../client/cluster_client.ts';
import { commitOffsets } from '../../client/group/group_offsets.ts';
import { Producer } from '../../client/producer/producer.ts';
import { TransactionalProducer } from '../../client/transaction/transactional_producer.ts';
import { failed } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import { GROUP_OFFSETS_TOPIC, TRANSACTION_STATE_TOPIC } from '../../model/topic_name.ts';
import { wait } from '../../model/wait.ts';
import type { Errand, Task } from './errand.ts';
import { GROUPS, type Promises, textOf, type WrittenRecord } from './promises.ts';
import { PARTITION, type SampleCluster } from './sample_cluster.ts';
import { DAY_MS, type SampleTopic } from './sample_topics.ts';

export const BATCH_RECORDS = 3;
const PRODUCER = { lingerMs: 1 };
const TRANSACTION_TIMEOUT_MS = 600_000;
/** The records of `aging` in these first rounds have expired. That is one segment, and most of the next. */
const EXPIRED_ROUNDS = 7;
/** The first record of a batch has a key of its own, so compaction leaves something of it. The others share these. */
const KEYS = 12;
/** In `table`, one round in so many deletes the own key of an earlier one, which is often in another segment. */
const TOMBSTONE_EVERY = 4;

interface Transactions {
  readonly producer: TransactionalProducer;
  open?: { readonly records: readonly WrittenRecord[]; readonly commits: boolean } | undefined;
}

/** The applications that write. They keep their producers while nodes restart, and note each answer. */
export class SampleWriter {
  readonly #cluster: SampleCluster;
  readonly #promises: Promises;
  readonly #client: ClusterClient;
  readonly #producer: Producer;
  readonly #transactions = new Map<string, Transactions>();

  constructor(cluster: SampleCluster, promises: Promises) {
    this.#cluster = cluster;
    this.#promises = promises;
    this.#client = cluster.machine.connect('writer');
    this.#producer = new Producer(this.#client, PRODUCER);
  }

  forgetCluster(): void {
    this.#client.forgetCluster();
  }

  close(): void {
    this.#client.close();
  }

  /** Writes one batch to each topic, and commits one offset of the group. */
  startRound(errand: Errand): void {
    const round = this.#promises.rounds++;
    const { topics } = this.#cluster;
    for (const topic of topics) {
      const { kind, name } = topic;
      if (kind === 'payments')
        errand.start(`writing ${name}`, [name, TRANSACTION_STATE_TOPIC], task =>
          this.#transact(task, topic, round),
        );
      else {
        errand.start(`writing ${name}`, [name], async task => {
          const state = kind === 'aging' && round < EXPIRED_ROUNDS ? 'optional' : 'committed';
          await this.#send(task, this.#producer, { topic, round, state });
        });
      }
    }
    errand.start('committing an offset', [GROUP_OFFSETS_TOPIC], task => this.#commit(task, round));
  }

  /** Ends the transaction of the round before, and leaves a new one open. Those of even rounds are aborted. */
  async #transact(task: Task, topic: SampleTopic, round: number): Promise<void> {
    const transactions = this.#transactions.get(topic.name) ?? {
      producer: new TransactionalProducer(this.#client, {
        transactionalId: topic.name,
        timeoutMs: TRANSACTION_TIMEOUT_MS,
        producer: PRODUCER,
      }),
    };
    this.#transactions.set(topic.name, transactions);
    const { open, producer } = transactions;
    const refused = open && (await (open.commits ? producer.commit() : producer.abort()));
    if (refused !== undefined) return task.found('unavailable', refused.message);
    if (open?.commits === true) for (const record of open.records) record.state = 'committed';
    const failure = await producer.begin();
    if (failure !== undefined) return task.found('unavailable', failure.message);
    const commits = round % 2 === 1;
    const records = await this.#send(task, producer, {
      topic,
      round,
      state: commits ? 'optional' : 'aborted',
    });
    transactions.open = { records, commits };
  }

  /** @returns the records that were acknowledged */
  async #send(
    task: Task,
    producer: Pick<Producer, 'send'>,
    {
      topic,
      round,
      state,
    }: { readonly topic: SampleTopic; readonly round: number; readonly state: WrittenRecord['state'] },
  ): Promise<WrittenRecord[]> {
    const { clock } = this.#cluster.machine;
    const log = this.#promises.logs.get(topic.name)!;
    // Each record is later than all before it, so that a lookup by time has one right answer.
    await wait(clock, BATCH_RECORDS);
    const ageMs = topic.kind === 'aging' && round < EXPIRED_ROUNDS ? 8 * DAY_MS : 0;
    const sends = Array.from({ length: BATCH_RECORDS }, async (_, index) => {
      const number = round * BATCH_RECORDS + index;
      const isTombstone = topic.kind === 'table' && index === 1 && round % TOMBSTONE_EVERY === 0 && round > 0;
      const owner = isTombstone ? round - TOMBSTONE_EVERY + 1 : round;
      const key = index === 0 || isTombstone ? `own ${owner}` : `key ${number % KEYS}`;
      const value = isTombstone ? null : `pay ${number}`.padEnd(16, '.');
      const timestamp = BigInt(clock.nowMs() - ageMs + index);
      log.unanswered.add(textOf({ key, value }));
      const delivered = await producer.send({
        topic: topic.name,
        partition: PARTITION,
        key: Buffer.from(key),
        value: value === null ? null : Buffer.from(value),
        timestamp,
      });
      if (!failed(delivered)) return [{ offset: delivered.offset, timestamp, key, value, state }];
      task.found('unavailable', delivered.message);
      return [];
    });
    const records = (await Promise.all(sends)).flat();
    for (const record of records) {
      const { offset } = record;
      if (offset <= (log.records.at(-1)?.offset ?? -1n)) {
        task.found('missing', `offset ${offset} is acknowledged a second time`);
        log.reusedOffset = offset;
        if (offset < log.startOffset) log.startOffset = offset;
        log.records = log.records.filter(each => each.offset < offset);
      }
      log.records.push(record);
      log.unanswered.delete(textOf(record));
    }
    return records;
  }

  async #commit(task: Task, round: number): Promise<void> {
    const { topics } = this.#cluster;
    const group = GROUPS[round < topics.length ? 0 : 1];
    const topic = topics[round % topics.length]!.name;
    const offset = asOffset(BigInt(round));
    const commit = { group, topic, offset, isAcknowledged: false };
    this.#promises.commits.push(commit);
    const refused = await commitOffsets(this.#client, { groupId: group }, [
      { topic, partition: PARTITION, offset },
    ]);
    const failure = failed(refused) ? refused : [...refused.values()][0];
    if (failure === undefined) commit.isAcknowledged = true;
    else task.found('unavailable', failure.message);
  }
}
