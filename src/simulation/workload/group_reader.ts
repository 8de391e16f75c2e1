import type { ClusterClient } from '../../client/cluster_client.ts';
import { GroupConsumer } from '../../client/group/group_consumer.ts';
import type { GroupOptions } from '../../client/group/group_options.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { isRetriable } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { wait } from '../../model/wait.ts';
import type { ClientMachine } from './client_machine.ts';
import type { Occupant } from './groups/group_seat.ts';
import type { GroupWitness } from './groups/group_witness.ts';
import type { HistoryRecorder } from './history_recorder.ts';
import { pollsOf } from './reader.ts';
import type { WorkloadTopic } from './workload_topic.ts';

interface GroupReaderOptions {
  readonly name: string;
  readonly groupId: string;
  readonly machine: ClientMachine;
  readonly recorder: HistoryRecorder;
  readonly topic: WorkloadTopic;
  /** By key: the offsets that members of the group received. */
  readonly seen: Map<string, Set<number>>;
  readonly group?: Partial<GroupOptions>;
  readonly witness?: GroupWitness;
  /** The time that the member takes for the records of its next poll. */
  readonly workMs?: () => number;
}

const POLL_MS = 2_000;
const MAX_POLL_RECORDS = 100;
const RETRY_MS = 500;

/** A member of a group that shares a topic. It is one process of the history, and its partitions change. */
export class GroupReader implements Occupant {
  readonly #options: GroupReaderOptions;
  readonly #client: ClusterClient;
  readonly #consumer: GroupConsumer;
  /** Keys that were assigned or revoked during the current poll. */
  #rebalanced = new Set<string>();
  #isEnding = false;
  /** Whether the group refuses the member for good. */
  isRefused = false;
  readonly #reading: Promise<void>;

  constructor(options: GroupReaderOptions) {
    this.#options = options;
    const { group, machine, name, topic, groupId, witness } = options;
    this.#client = machine.connect(name, witness);
    const note = (partitions: readonly TopicPartition[]) => {
      for (const partition of partitions) this.#rebalanced.add(partitionKey(partition));
    };
    this.#consumer = new GroupConsumer(
      this.#client,
      {
        groupId,
        topics: [topic.name],
        commitIntervalMs: 1_000,
        ...group,
        consumer: { isolationLevel: 'read_committed', offsetReset: 'earliest', fetchMaxWaitMs: 2_000 },
      },
      { assigned: note, revoked: note },
    );
    this.#reading = this.#read();
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.#consumer.consumer.wake();
    await this.#reading;
    await this.#consumer.close();
    this.#client.close();
  }

  get memberId(): string {
    return this.#consumer.memberId;
  }

  get partitionCount(): number {
    return this.#consumer.assignment.length;
  }

  /** Ends without leaving the group. */
  async crash(): Promise<void> {
    this.#isEnding = true;
    this.#client.close();
    this.#consumer.consumer.wake();
    await this.#reading;
  }

  #see(key: string, records: readonly (readonly [offset: number, value: unknown])[]): void {
    const seen = this.#options.seen.get(key) ?? new Set();
    this.#options.seen.set(key, seen);
    for (const [offset] of records) seen.add(offset);
  }

  async #read(): Promise<void> {
    const { recorder, name, machine } = this.#options;
    while (!this.#isEnding) {
      this.#rebalanced = new Set();
      recorder.invoke(name, 'poll');
      const records = await this.#consumer.poll({ timeoutMs: POLL_MS, maxRecords: MAX_POLL_RECORDS });
      const rebalanced = [...this.#rebalanced];
      if (!failed(records)) {
        const polls = pollsOf(records);
        for (const { key, records: given } of polls) this.#see(key, given);
        recorder.complete(name, 'ok', { polls, rebalanced });
        const workMs = this.#options.workMs?.() ?? 0;
        if (workMs > 0 && !this.#isEnding) await wait(machine.clock, workMs);
        continue;
      }
      recorder.complete(name, 'fail', { error: records.message, rebalanced });
      this.isRefused = !isRetriable(records.code);
      await wait(machine.clock, RETRY_MS);
    }
  }
}
