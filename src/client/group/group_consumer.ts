import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Timer } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { type ConsumedRecord, Consumer, type PollOptions } from '../consumer/consumer.ts';
import { partitionKey, type TopicPartition } from '../topic_partition.ts';
import { ConsumerMember } from './consumer_member.ts';
import { GroupMember } from './group_member.ts';
import { commitOffsets, fetchOffsets, type GroupOffset } from './group_offsets.ts';
import { DEFAULT_GROUP_OPTIONS, type GroupOptions } from './group_options.ts';
import type { Membership } from './membership.ts';

/** A change of the assignment, which takes effect when the program polls next. */
interface Change {
  readonly kind: 'assigned' | 'revoked' | 'lost';
  readonly partitions: readonly TopicPartition[];
  readonly done: () => void;
}

interface GroupConsumerListener {
  /** Called with new partitions. Reading starts at the committed offset, or where `auto.offset.reset` says. */
  assigned?(partitions: readonly TopicPartition[]): void;
  /** Called with partitions that are taken away. All records polled so far count as processed. */
  revoked?(partitions: readonly TopicPartition[]): void;
}

/**
 * Reads topics together with the other members of a group. The assignment changes only during {@link poll}. Each poll
 * means that the program has processed the records of the poll before, so their offsets can be committed.
 */
export class GroupConsumer {
  readonly #client: ClusterClient;
  readonly #options: GroupOptions;
  readonly #listener: GroupConsumerListener;
  readonly #consumer: Consumer;
  readonly #member: Membership;
  /** At most one is pending, because the member waits until it has taken effect. */
  #change: Change | undefined;
  /** The positions at the start of the last poll: the program has processed all records before them. */
  #processed: readonly GroupOffset[] = [];
  readonly #committed = new Map<string, bigint>();
  #nextCommitMs: number;
  #pollTimer: Timer | undefined;
  #isClosed = false;

  constructor(
    client: ClusterClient,
    options: Partial<GroupOptions> & Pick<GroupOptions, 'groupId' | 'topics'>,
    listener: GroupConsumerListener = {},
  ) {
    this.#client = client;
    this.#options = { ...DEFAULT_GROUP_OPTIONS, ...options };
    this.#listener = listener;
    this.#consumer = new Consumer(client, this.#options.consumer);
    const later = (kind: Change['kind']) => (partitions: readonly TopicPartition[]) =>
      new Promise<void>(done => {
        this.#change = { kind, partitions, done };
        this.#consumer.wake();
      });
    const Member = this.#options.protocol === 'consumer' ? ConsumerMember : GroupMember;
    this.#member = new Member(client, this.#options, {
      assigned: later('assigned'),
      revoked: later('revoked'),
      lost: later('lost'),
      refused: () => this.#consumer.wake(),
    });
    this.#nextCommitMs = client.ports.clock.monotonicMs() + this.#options.commitIntervalMs;
  }

  get assignment(): readonly TopicPartition[] {
    return this.#consumer.assignment;
  }

  /** The generation, or the epoch of the consumer protocol; -1 while the consumer is not in the group. */
  get generation(): number {
    return this.#member.generation;
  }

  get memberId(): string {
    return this.#member.memberId;
  }

  /** The consumer of the assigned partitions. */
  get consumer(): Pick<Consumer, 'position' | 'endOffset' | 'seek' | 'pause' | 'resume' | 'wake'> {
    return this.#consumer;
  }

  /**
   * Returns the next records of the assigned partitions, and takes part in rebalances.
   * @returns as {@link Consumer.poll}, or a failure if the group refuses the member
   */
  async poll(options: PollOptions): Promise<ConsumedRecord[] | Failure> {
    const { clock } = this.#client.ports;
    const endMs = clock.monotonicMs() + options.timeoutMs;
    this.#member.start();
    this.#expectPoll();
    this.#processed = this.#positions();
    for (;;) {
      await this.#makeChange();
      await this.#commitWhenDue();
      if (this.#member.failure !== undefined) return this.#member.failure;
      const leftMs = Math.max(0, endMs - clock.monotonicMs());
      const records = await this.#consumer.poll({ ...options, timeoutMs: leftMs });
      // Records fetched before a change of the assignment are still returned: it takes effect at the next poll.
      if (failed(records) || records.length > 0) return records;
      if (this.#change === undefined && this.#member.failure === undefined) return records;
    }
  }

  #positions(): GroupOffset[] {
    return this.#consumer.positions().map(({ leaderEpoch, offset, target }) => ({
      ...target,
      offset,
      leaderEpoch: leaderEpoch as NonNullable<GroupOffset['leaderEpoch']>,
    }));
  }

  /** Makes the member leave the group if the program does not poll again within `max.poll.interval.ms`. */
  #expectPoll(): void {
    const { maxPollIntervalMs } = this.#options;
    this.#pollTimer?.cancel();
    this.#pollTimer = this.#client.ports.clock.startTimer(maxPollIntervalMs, () => {
      this.#client.ports.logger.warn(
        'The consumer has not polled within max.poll.interval.ms and leaves the group',
        {
          group: this.#options.groupId,
          maxPollIntervalMs,
        },
      );
      this.#member.abandon();
    });
  }

  async #makeChange(): Promise<void> {
    const change = this.#change;
    if (change === undefined) return;
    this.#change = undefined;
    const { kind, partitions } = change;
    if (kind === 'assigned') await this.#assign(partitions);
    else await this.#unassign(partitions, kind);
    change.done();
  }

  async #assign(partitions: readonly TopicPartition[]): Promise<void> {
    const { consumer, groupId } = this.#options;
    const isStable = consumer.isolationLevel === 'read_committed';
    for (;;) {
      const offsets =
        partitions.length === 0
          ? new Map<string, GroupOffset>()
          : await fetchOffsets(this.#client, groupId, partitions, { isStable });
      if (failed(offsets)) {
        if (this.#isClosed || this.#client.isClosed) return;
        this.#client.ports.logger.warn('Cannot read the committed offsets of the group: trying again', {
          group: groupId,
          error: offsets.toString(),
        });
        continue;
      }
      const added = partitions.map(partition => {
        const known = offsets.get(partitionKey(partition));
        if (known === undefined) return partition;
        this.#committed.set(partitionKey(partition), known.offset);
        const { leaderEpoch = -1, offset } = known;
        return { ...partition, start: { offset, leaderEpoch: leaderEpoch as never } };
      });
      this.#consumer.assign([...this.#consumer.assignment, ...added]);
      this.#processed = this.#positions();
      if (partitions.length > 0) this.#listener.assigned?.(partitions);
      return;
    }
  }

  async #unassign(partitions: readonly TopicPartition[], kind: 'revoked' | 'lost'): Promise<void> {
    if (kind === 'revoked' && this.#options.commitsByItself) await this.commit();
    const gone = new Set(partitions.map(partitionKey));
    this.#consumer.assign(this.#consumer.assignment.filter(each => !gone.has(partitionKey(each))));
    for (const key of gone) this.#committed.delete(key);
    this.#processed = this.#processed.filter(each => !gone.has(partitionKey(each)));
    if (partitions.length > 0) this.#listener.revoked?.(partitions);
  }

  async #commitWhenDue(): Promise<void> {
    const { clock } = this.#client.ports;
    if (!this.#options.commitsByItself || clock.monotonicMs() < this.#nextCommitMs) return;
    this.#nextCommitMs = clock.monotonicMs() + this.#options.commitIntervalMs;
    const failure = await this.commit();
    if (failure === undefined) return;
    this.#client.ports.logger.warn('Cannot commit the offsets of the group', {
      group: this.#options.groupId,
      error: failure.toString(),
    });
  }

  /**
   * Commits the given offsets, or by default those of all records that were returned before the last poll.
   * @returns a failure if any offset was not committed. After UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, STALE_MEMBER_EPOCH
   *   or REBALANCE_IN_PROGRESS another member may read the records since the last commit again.
   */
  async commit(offsets: readonly GroupOffset[] = this.#processed): Promise<Failure | undefined> {
    const news = offsets.filter(each => this.#committed.get(partitionKey(each)) !== each.offset);
    if (news.length === 0) return undefined;
    const result = await this.#commitAsMember(news);
    if (failed(result)) {
      this.#member.commitRefused(result.code);
      return result;
    }
    for (const each of news) {
      if (!result.has(partitionKey(each))) this.#committed.set(partitionKey(each), each.offset);
    }
    return result.values().next().value;
  }

  async #commitAsMember(offsets: readonly GroupOffset[]): Promise<Map<string, Failure> | Failure> {
    for (;;) {
      const { committer } = this.#member;
      const result = await commitOffsets(this.#client, committer, offsets);
      // A heartbeat that was answered meanwhile may have brought a new epoch.
      const isOutdated = failed(result) && result.code === Errors.STALE_MEMBER_EPOCH;
      if (!isOutdated || committer.generation === this.#member.generation) return result;
    }
  }

  /** Leaves the group. Commits before that if `enable.auto.commit` is set. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#pollTimer?.cancel();
    this.#processed = this.#positions();
    let hasLeft = false;
    const left = this.#member.leave().then(() => {
      hasLeft = true;
      this.#consumer.wake();
    });
    // The program does not poll any more, so changes of the assignment take effect here.
    while (!hasLeft) {
      await this.#makeChange();
      if (!hasLeft) await this.#consumer.poll({ timeoutMs: 1_000, maxRecords: 0 });
      // The polls of a closed client return at once, and would starve the member's timers.
      if (this.#client.isClosed) await wait(this.#client.ports.clock, 1);
    }
    await left;
    this.#consumer.close();
  }
}
