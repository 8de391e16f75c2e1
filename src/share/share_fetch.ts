import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { PartitionIndex, Uuid } from '../model/ids.ts';
import type { Timer } from '../model/ports.ts';
import { FetchOperation, type FetchPorts } from '../replica/fetch_operation.ts';
import type { FetchedPartition } from '../replica/fetched_partition.ts';
import { batchesWith, type PlacedBatch, readBatches } from './partitions/read_batches.ts';
import type { SharePartition, ShareWatcher } from './partitions/share_partition.ts';
import type { AcquiredRange } from './partitions/share_table.ts';

/** The most bytes that are read of one partition: members get its records by their number, and few need more. */
const MAX_PARTITION_BYTES = 1024 * 1024;

export interface ShareFetchTarget {
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  /** The partition as the group reads it, or the reason why the member can't read it. */
  readonly share: SharePartition | Failure;
}

export interface ShareFetchBounds {
  readonly memberId: string;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly maxWaitMs: number;
  readonly maxRecords: number;
  /** Whether batches are divided to keep to {@link maxRecords}. */
  readonly isExact: boolean;
  /** Whether the member is gone, so that it must not get records any more. */
  readonly isGone: () => boolean;
}

export interface ShareFetched {
  readonly failure?: Failure;
  /** The batches that have acquired records. They may have others too. */
  readonly records: readonly Buffer[];
  readonly acquired: readonly AcquiredRange[];
}

/** A partition that was read, and whose records no other fetch can get until they are acquired or left. */
interface Reading {
  readonly at: number;
  readonly share: SharePartition;
  readonly from: bigint;
  readonly operation: FetchOperation;
  readonly fetched: FetchedPartition;
  readonly batches: readonly PlacedBatch[];
}

const NOTHING: ShareFetched = { records: [], acquired: [] };

/**
 * One fetch of a member of a share group. It reads the partitions that have records for it, and acquires these. If
 * there are too few, it waits for new, released and expired ones.
 */
export class ShareFetchOperation implements ShareWatcher {
  readonly #targets: readonly ShareFetchTarget[];
  readonly #bounds: ShareFetchBounds;
  readonly #ports: FetchPorts;
  readonly #results: ShareFetched[];
  /** The reads whose records are in the results. */
  readonly #held: FetchOperation[] = [];
  /** How each partition had changed when it had too little for this fetch. */
  readonly #tried = new Map<SharePartition, number>();
  #isTrying = false;
  #hasProgress = false;
  #isOver = false;
  #timer: Timer | undefined;
  #answer: ((results: readonly ShareFetched[]) => void) | undefined;

  constructor(targets: readonly ShareFetchTarget[], bounds: ShareFetchBounds, ports: FetchPorts) {
    this.#targets = targets;
    this.#bounds = bounds;
    this.#ports = ports;
    this.#results = targets.map(({ share }) => (failed(share) ? refused(share) : NOTHING));
  }

  /** Runs the fetch. The results are in the order of the targets. Their memory counts as used until {@link release}. */
  run(): Promise<readonly ShareFetched[]> {
    const { maxWaitMs } = this.#bounds;
    return new Promise(resolve => {
      this.#answer = resolve;
      for (const { share } of this.#targets) if (!failed(share)) share.watch(this);
      this.#isOver = maxWaitMs <= 0;
      if (!this.#isOver) {
        this.#timer = this.#ports.clock.startTimer(maxWaitMs, () => this.end());
      }
      void this.#try();
    });
  }

  /** Ends the wait: the fetch answers with what is there. */
  end(): void {
    this.#isOver = true;
    this.progressed();
  }

  /** Releases the memory of the results. Call it when they are sent, or no longer needed. */
  release(): void {
    for (const operation of this.#held.splice(0)) operation.release();
  }

  progressed(): void {
    if (this.#answer === undefined) return;
    this.#hasProgress = true;
    if (!this.#isTrying) void this.#try();
  }

  async #try(): Promise<void> {
    this.#isTrying = true;
    do {
      this.#hasProgress = false;
      const isLast = this.#isOver;
      if ((await this.#readAll(isLast)) || isLast) {
        this.#finish();
        return;
      }
    } while (this.#hasProgress);
    this.#isTrying = false;
  }

  #finish(): void {
    this.#timer?.cancel();
    for (const { share } of this.#targets) if (!failed(share)) share.unwatch(this);
    const answer = this.#answer!;
    this.#answer = undefined;
    answer(this.#results);
  }

  /** Reads partitions until there are enough records, and acquires them. @returns whether the fetch is complete */
  async #readAll(isLast: boolean): Promise<boolean> {
    const { isGone, maxBytes, maxRecords, minBytes } = this.#bounds;
    const readings: Reading[] = [];
    let sizeBytes = 0;
    let recordCount = 0;
    let isUrgent = false;
    for (const [at, { share }] of this.#targets.entries()) {
      if (sizeBytes >= maxBytes || recordCount >= maxRecords || isGone()) break;
      const problem = failed(share) ? share : share.failure;
      if (problem !== undefined) this.#results[at] = refused(problem);
      isUrgent ||= problem !== undefined && !canWait(problem);
      if (problem !== undefined || failed(share)) continue;
      const from = share.readableFrom();
      if (from === undefined || (!isLast && this.#tried.get(share) === share.changeCount)) continue;
      this.#tried.set(share, share.changeCount);
      share.beginRead();
      const reading = await this.#read(at, share, { from, maxBytes: maxBytes - sizeBytes });
      readings.push(reading);
      const { failure, sizeBytes: readBytes } = reading.fetched;
      if (failure !== undefined) this.#results[at] = refused(failure);
      isUrgent ||= failure !== undefined;
      sizeBytes += readBytes;
      recordCount += countFrom(from, reading.batches);
    }
    const isEnough = sizeBytes >= minBytes || recordCount >= maxRecords || isUrgent || isLast;
    let isFilled = false;
    let left = maxRecords;
    for (const reading of readings) {
      const count = isEnough && left > 0 && !isGone() ? this.#acquire(reading, left) : this.#leave(reading);
      left -= count;
      isFilled ||= count > 0;
    }
    return isFilled || isUrgent || isGone();
  }

  async #read(
    at: number,
    share: SharePartition,
    { from, maxBytes }: { readonly from: bigint; readonly maxBytes: number },
  ): Promise<Reading> {
    const { topicId, index } = this.#targets[at]!;
    const want = {
      topic: '',
      topicId,
      index,
      fetchOffset: from,
      maxBytes: Math.min(maxBytes, MAX_PARTITION_BYTES),
      currentLeaderEpoch: -1,
      lastFetchedEpoch: -1,
      logStartOffset: -1n,
    };
    const operation = new FetchOperation(
      [{ want, partition: share.partition }],
      {
        minBytes: 0,
        maxBytes,
        maxWaitMs: 0,
        isReadCommitted: share.isReadCommitted,
        sendsFiles: false,
        mayReadFollowers: false,
        mayLeaveOut: false,
        downloaded: () => {
          this.#tried.delete(share);
          this.progressed();
        },
      },
      this.#ports,
    );
    const [fetched] = await operation.run();
    return { at, share, from, operation, fetched: fetched!, batches: readBatches(fetched!) };
  }

  /** @returns the number of acquired records */
  #acquire({ at, share, from, operation, batches }: Reading, maxRecords: number): number {
    const { isExact, memberId } = this.#bounds;
    const acquired = share.endRead({ memberId, from, batches, maxRecords, isExact });
    if (acquired.length === 0) {
      operation.release();
      return 0;
    }
    this.#held.push(operation);
    this.#results[at] = { records: batchesWith(acquired, batches), acquired };
    return acquired.reduce((sum, { first, last }) => sum + Number(last - first) + 1, 0);
  }

  /** Leaves the records to others. */
  #leave({ share, operation }: Reading): number {
    operation.release();
    share.endRead(undefined);
    return 0;
  }
}

/** Errors that consumers know in this response. They would fail with others, such as those of the share coordinator. */
const KNOWN: ReadonlySet<ErrorCode> = new Set([
  Errors.NOT_LEADER_OR_FOLLOWER,
  Errors.KAFKA_STORAGE_ERROR,
  Errors.CORRUPT_MESSAGE,
  Errors.TOPIC_AUTHORIZATION_FAILED,
  Errors.UNKNOWN_TOPIC_ID,
  Errors.UNKNOWN_TOPIC_OR_PARTITION,
]);

function refused(failure: Failure): ShareFetched {
  if (KNOWN.has(failure.code)) return { ...NOTHING, failure };
  return { ...NOTHING, failure: new Failure(Errors.UNKNOWN_SERVER_ERROR, failure.message) };
}

/** Whether the client can learn of the error when the wait is over: it may be gone with the next request. */
function canWait({ code }: Failure): boolean {
  return !KNOWN.has(code) || code === Errors.UNKNOWN_TOPIC_ID || code === Errors.UNKNOWN_TOPIC_OR_PARTITION;
}

function countFrom(offset: bigint, batches: readonly PlacedBatch[]): number {
  return batches.reduce((sum, { first, last, isHidden, recordCount }) => {
    return isHidden ? sum : sum + Math.min(recordCount, Number(last - (first > offset ? first : offset)) + 1);
  }, 0);
}
