import type { PartitionLog } from '../../log/partition_log.ts';
import { ReadShareGroupState } from '../../messages/84_read_share_group_state.ts';
import { WriteShareGroupState } from '../../messages/85_write_share_group_state.ts';
import { assert } from '../../model/assert.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { LeaderEpoch } from '../../model/ids.ts';
import type { Clock, Logger, Timer } from '../../model/ports.ts';
import type { AppendWatcher, Partition } from '../../replica/partition.ts';
import type { GroupSettings } from '../../settings/group_settings.ts';
import type { DeadLetterQueue } from '../dead_letters/dead_letter_queue.ts';
import type { ShareStates } from '../share_states.ts';
import type { ShareStatistics } from '../share_statistics.ts';
import {
  type Acknowledgement,
  type AcquiredRange,
  type AcquireRequest,
  type DeliveryRules,
  ShareTable,
  type TableWrite,
} from './share_table.ts';
import { startOffsetOf } from './start_offset.ts';

/** Told when a share partition may have records for a member. `progressed` must not throw. */
export interface ShareWatcher {
  progressed(): void;
}

export interface SharePartitionPorts {
  readonly states: ShareStates;
  readonly deadLetters: Pick<DeadLetterQueue, 'counts' | 'isUsedBy' | 'write'>;
  readonly statistics: ShareStatistics;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The current settings of a group. */
  readonly settingsOf: (groupId: string) => GroupSettings;
  /** Called once, when the partition must not be used any more. */
  readonly closed: (partition: SharePartition) => void;
}

type Done = (failure: Failure | undefined) => void;

/** The pause after a failed write. Acknowledgements don't wait for it. */
const RETRY_MS = 1000;

/**
 * A partition as a share group reads it, at the partition's leader. Stores each change of the {@link ShareTable} with
 * the share coordinator. One write is under way at a time, and the next one has everything that changes meanwhile.
 *
 *     loading → open     the stored state is known
 *     loading → closed   it can't be read
 *     open → closed      another broker leads, or a newer state was stored
 *
 * A closed one is forgotten. The next fetch makes another, which loads the state again.
 */
export class SharePartition implements AppendWatcher {
  readonly groupId: string;
  readonly partition: Partition;
  readonly #leaderEpoch: LeaderEpoch;
  readonly #ports: SharePartitionPorts;
  /** Set once the state is loaded. */
  #table: ShareTable | undefined;
  #stateEpoch = 0;
  #closed: Failure | undefined;
  /** Rises with each change that may give a member more records. */
  #changeCount = 0;
  /** Whether a fetch is reading. Others wait, so that each finds the records that are left. */
  #isReading = false;
  readonly #watchers = new Set<ShareWatcher>();
  /** The acknowledgements that the next write answers. */
  #unanswered: Done[] = [];
  #isWriting = false;
  #isArchiving = false;
  #isRetired = false;
  #retryTimer: Timer | undefined;
  #lockTimer: Timer | undefined;
  /** When {@link #lockTimer} ends; Infinity without one. */
  #lockTimerMs = Number.POSITIVE_INFINITY;

  constructor(groupId: string, partition: Partition, ports: SharePartitionPorts) {
    this.groupId = groupId;
    this.partition = partition;
    this.#leaderEpoch = partition.leaderEpoch;
    this.#ports = ports;
    partition.watchers.watch(this, 'committed');
    void this.#load();
  }

  get name(): string {
    return `${this.partition.name} of share group ${this.groupId}`;
  }

  get changeCount(): number {
    return this.#changeCount;
  }

  /** Undefined until the state is loaded. */
  get table(): ShareTable | undefined {
    return this.#table;
  }

  /** Why the partition is closed; undefined while it is not. */
  get failure(): Failure | undefined {
    return this.#closed;
  }

  get rules(): DeliveryRules {
    const settings = this.#ports.settingsOf(this.groupId);
    return {
      maxDeliveries: settings.shareDeliveryCountLimit,
      maxLocks: settings.sharePartitionMaxRecordLocks,
      lockMs: settings.shareRecordLockDurationMs,
      hasDeadLetters: this.#ports.deadLetters.isUsedBy(this.groupId),
    };
  }

  get isReadCommitted(): boolean {
    return this.#ports.settingsOf(this.groupId).shareIsolationLevel === 'read_committed';
  }

  async #load(): Promise<void> {
    const { clock, states, statistics } = this.#ports;
    const startedMs = clock.monotonicMs();
    const { index, topicId } = this.partition;
    const { results } = await states.send(ReadShareGroupState, {
      groupId: this.groupId,
      topics: [{ topicId, partitions: [{ partition: index, leaderEpoch: this.#leaderEpoch }] }],
    });
    const result = results[0]?.partitions[0];
    if (this.#closed !== undefined) return;
    if (result === undefined || result.errorCode !== Errors.NONE) {
      this.#fail('read', result);
      return;
    }
    this.#stateEpoch = result.stateEpoch;
    const log = this.partition.leaderLog(this.#leaderEpoch);
    const settings = this.#ports.settingsOf(this.groupId);
    const startOffset =
      failed(log) || result.startOffset >= 0n
        ? result.startOffset
        : await startOffsetOf(settings.shareAutoOffsetReset, {
            log,
            partition: this.partition,
            nowMs: clock.nowMs(),
          });
    if (this.#closed !== undefined) return;
    const problem = failed(log) ? log : failed(startOffset) ? startOffset : undefined;
    if (problem !== undefined || failed(startOffset) || failed(log)) {
      this.close(problem!);
      return;
    }
    if (result.startOffset < 0n) {
      // The next leader must begin here too, or it would leave out what is produced until then.
      const failure = await this.#store({ startOffset, stateBatches: [], deliveryCompleteCount: 0 });
      if (this.#closed !== undefined) return;
      if (failure !== undefined) {
        this.close(failure);
        return;
      }
    }
    this.#table = new ShareTable({ startOffset, stateBatches: result.stateBatches }, log.endOffset);
    statistics.loaded(startedMs);
    this.#changed();
    // A leader before this one may have given records up.
    void this.#archive();
    // The last member may be gone by now.
    if (this.#isRetired) void this.#write();
  }

  #fail(
    what: string,
    result: { readonly errorCode: number; readonly errorMessage: string | null } | undefined,
  ) {
    const code = (result?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR) as ErrorCode;
    const text = `Cannot ${what} the state of ${this.name}: ${result?.errorMessage ?? `error ${code}`}`;
    const failure = new Failure(code, text);
    if (isDeposed(code)) this.close(new Failure(Errors.NOT_LEADER_OR_FOLLOWER, text));
    else if (this.#table === undefined) this.close(failure);
    this.#ports.logger.warn(text);
    return failure;
  }

  /** Ends the use of the partition. What waits for it is answered with the reason. */
  close(reason: Failure): void {
    if (this.#closed !== undefined) return;
    this.#closed = reason;
    this.partition.watchers.unwatch(this, 'committed');
    this.#lockTimer?.cancel();
    this.#retryTimer?.cancel();
    this.#ports.closed(this);
    for (const done of this.#unanswered.splice(0)) done(reason);
    this.#wake();
  }

  /** Closes the partition when its changes are stored, unless a fetch needs it before that. */
  retire(): void {
    this.#isRetired = true;
    if (this.#table !== undefined) void this.#write();
  }

  watch(watcher: ShareWatcher): void {
    this.#watchers.add(watcher);
    this.#isRetired = false;
  }

  unwatch(watcher: ShareWatcher): void {
    this.#watchers.delete(watcher);
  }

  /** The partition has new committed records, or a new leader. */
  progressed(): void {
    if (this.#log() !== undefined) this.#changed();
  }

  /** The log. Closes the partition if this broker does not lead it any more, or in another epoch. */
  #log(): PartitionLog | undefined {
    const log = this.partition.leaderLog(this.#leaderEpoch);
    if (!failed(log)) return log;
    const { code, message } = log;
    this.close(
      code === Errors.FENCED_LEADER_EPOCH ? new Failure(Errors.NOT_LEADER_OR_FOLLOWER, message) : log,
    );
    return undefined;
  }

  #changed(): void {
    this.#changeCount++;
    this.#wake();
  }

  /** Tells waiting fetches, in their order, as long as there is something for them. */
  #wake(): void {
    for (const watcher of [...this.#watchers]) {
      if (this.#closed === undefined && this.readableFrom() === undefined) return;
      watcher.progressed();
    }
  }

  /** The offset at which a fetch finds records; undefined if there are none now, or another fetch is reading. */
  readableFrom(): bigint | undefined {
    if (this.#table === undefined || this.#isReading || this.#closed !== undefined) return undefined;
    const log = this.#log();
    if (log === undefined) return undefined;
    this.#table.moveLogStart(log.logStartOffset);
    const offset = this.#table.nextOffset(this.rules);
    const end = this.isReadCommitted ? log.lastStableOffset : log.highWatermark;
    return offset === undefined || offset >= end ? undefined : offset;
  }

  /** Keeps other fetches from reading until {@link endRead}. */
  beginRead(): void {
    assert(!this.#isReading, 'one fetch reads at a time');
    this.#isReading = true;
  }

  /** Ends a read, and gives its records to the member that has asked for them. */
  endRead(request: Omit<AcquireRequest, 'nowMs'> | undefined): AcquiredRange[] {
    this.#isReading = false;
    const { rules } = this;
    const nowMs = this.#ports.clock.monotonicMs();
    let acquired: AcquiredRange[] = [];
    if (request !== undefined && this.#closed === undefined) {
      acquired = this.#table!.acquire({ ...request, nowMs }, rules);
      if (acquired.length > 0) this.#watchLock(nowMs + rules.lockMs);
      // All that was read was hidden. The records behind it are news for this fetch too.
      else if (this.#table!.nextOffset(rules) !== request.from) this.#changeCount++;
      void this.#write();
    }
    this.#wake();
    return acquired;
  }

  /** Takes what a member says of its records. Resolves when it is stored, or with the reason why it does not count. */
  acknowledge(memberId: string, acknowledgements: readonly Acknowledgement[]): Promise<Failure | undefined> {
    if (this.#table === undefined) {
      const text = `${this.name} is still being loaded, so no member has its records`;
      return Promise.resolve(this.#closed ?? new Failure(Errors.INVALID_RECORD_STATE, text));
    }
    const nowMs = this.#ports.clock.monotonicMs();
    const refused = this.#table.acknowledge({ memberId, nowMs }, acknowledgements, this.rules);
    if (refused !== undefined) return Promise.resolve(refused);
    this.#ports.statistics.acknowledge(acknowledgements);
    return new Promise(resolve => {
      this.#unanswered.push(resolve);
      void this.#write();
    });
  }

  /** Takes all records from a member that is gone. */
  release(memberId: string): void {
    if (this.#table === undefined || this.#closed !== undefined) return;
    this.#table.release(memberId, this.rules);
    void this.#write();
    this.#changed();
  }

  /** Takes the records whose locks have ended from their members. */
  #expire(): void {
    const nextMs = this.#table!.expire(this.#ports.clock.monotonicMs(), this.rules);
    if (nextMs !== undefined) this.#watchLock(nextMs);
    void this.#write();
    this.#changed();
  }

  /** Makes sure that the end of a lock is noticed. */
  #watchLock(endsMs: number): void {
    if (endsMs >= this.#lockTimerMs) return;
    const { clock } = this.#ports;
    this.#lockTimer?.cancel();
    this.#lockTimerMs = endsMs;
    this.#lockTimer = clock.startTimer(Math.max(0, endsMs - clock.monotonicMs()), () => {
      this.#lockTimerMs = Number.POSITIVE_INFINITY;
      this.#expire();
    });
  }

  async #write(): Promise<void> {
    if (this.#isWriting) return;
    this.#isWriting = true;
    // Everything that changes in this turn goes into one write.
    await undefined;
    while (this.#closed === undefined) {
      const write = this.#table!.beginWrite();
      const answered = this.#unanswered.splice(0);
      const failure = write && (await this.#store(write));
      if (write !== undefined) this.#table!.endWrite(failure === undefined);
      const reason = this.#closed ?? failure;
      for (const done of answered) done(reason);
      if (this.#closed !== undefined || write === undefined) break;
      this.#changed();
      if (failure === undefined) {
        void this.#archive();
        continue;
      }
      // Locks may have ended during the write.
      this.#expire();
      this.#retryTimer ??= this.#ports.clock.startTimer(RETRY_MS, () => {
        this.#retryTimer = undefined;
        void this.#write();
      });
      break;
    }
    this.#isWriting = false;
    if (this.#isRetired && this.#retryTimer === undefined) {
      this.close(new Failure(Errors.NOT_LEADER_OR_FOLLOWER, `No member reads ${this.name} any more`));
    }
  }

  /** Writes the records that were given up to the dead letter queue, and archives them. */
  async #archive(): Promise<void> {
    if (this.#isArchiving) return;
    this.#isArchiving = true;
    while (this.#closed === undefined) {
      const run = this.#table!.deadLetters;
      if (run === undefined) break;
      const { deliveryCount, first, last } = run;
      await this.#ports.deadLetters.write({
        groupId: this.groupId,
        partition: this.partition,
        first,
        last,
        deliveryCount,
        isRejected: deliveryCount < this.rules.maxDeliveries,
      });
      if (this.#closed !== undefined) return;
      this.#table!.archive(run);
      void this.#write();
    }
    this.#isArchiving = false;
  }

  async #store(write: TableWrite): Promise<Failure | undefined> {
    const { index, topicId } = this.partition;
    const partition = {
      ...write,
      partition: index,
      stateEpoch: this.#stateEpoch,
      leaderEpoch: this.#leaderEpoch,
    };
    const { results } = await this.#ports.states.send(WriteShareGroupState, {
      groupId: this.groupId,
      topics: [{ topicId, partitions: [partition] }],
    });
    const result = results[0]?.partitions[0];
    return result?.errorCode === Errors.NONE ? undefined : this.#fail('store', result);
  }
}

/** Whether the error means that another leader, or a newer state, has replaced this one. */
function isDeposed(code: ErrorCode): boolean {
  return code === Errors.FENCED_LEADER_EPOCH || code === Errors.FENCED_STATE_EPOCH;
}
