import type { AbortedTransaction } from '../log/indexes/transaction_index.ts';
import type { LogRead } from '../log/log_types.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import type { ReadBounds } from '../log/segments/tail_cache.ts';
import type { Remote } from '../log/tiering/remote_part.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { Offset } from '../model/ids.ts';
import type { Partition } from './partition.ts';

/** The number of reads that one fetch starts. More would push each other out of the cache. */
const MAX_STARTED_READS = 16;

interface RemoteRead {
  readonly read: LogRead;
  readonly abortedTransactions: readonly AbortedTransaction[] | undefined;
}

type Readers = Set<(result: RemoteRead | Failure) => void>;

/** The reads that wait for the store. A consumer that also gets local records asks for the same one again and again. */
const UNDER_WAY = new WeakMap<PartitionLog, Map<string, Readers>>();

/**
 * The reads of one fetch from tiered storage. The fetch never awaits them: a partition has no records until its download
 * ends, as if they had not been written yet. So a slow or failing object delays no other partition, and clients get no
 * error that would make them drop a whole response.
 */
export class RemoteReads {
  readonly #isReadCommitted: boolean;
  readonly #arrived: (partition: Partition) => void;
  readonly #results = new Map<Partition, { readonly offset: Offset; readonly result: RemoteRead }>();
  readonly #leaves: (() => void)[] = [];
  #startedCount = 0;
  /** The time for which the fetch should wait for downloads; 0 if it needs none. */
  waitMs = 0;

  constructor(isReadCommitted: boolean, arrived: (partition: Partition) => void) {
    this.#isReadCommitted = isReadCommitted;
    this.#arrived = arrived;
  }

  /** @returns undefined if the records are not there yet */
  read(partition: Partition, offset: Offset, bounds: ReadBounds): RemoteRead | undefined {
    const log = partition.log!;
    const earlier = this.#results.get(partition);
    if (earlier?.offset === offset && fits(earlier.result.read, bounds)) return earlier.result;
    const underWay = UNDER_WAY.get(log) ?? new Map<string, Readers>();
    UNDER_WAY.set(log, underWay);
    const key = `${offset}:${this.#isReadCommitted}:${bounds.needsRecords}`;
    const readers: Readers = underWay.get(key) ?? new Set();
    if (!underWay.has(key)) {
      if (this.#startedCount >= MAX_STARTED_READS) return undefined;
      const reading = this.#start(log, offset, bounds);
      if (!(reading instanceof Promise) && !failed(reading)) return reading;
      this.#startedCount += reading instanceof Promise ? 1 : 0;
      underWay.set(key, readers);
      void Promise.resolve(reading).then(result => {
        underWay.delete(key);
        for (const reader of readers) reader(result);
      });
    }
    const reader = (result: RemoteRead | Failure) => {
      if (failed(result)) return;
      this.#results.set(partition, { offset, result });
      this.#arrived(partition);
    };
    readers.add(reader);
    this.#leaves.push(() => readers.delete(reader));
    this.waitMs = log.tiering.remote?.fetchWaitMs ?? 0;
    return undefined;
  }

  #start(log: PartitionLog, offset: Offset, bounds: ReadBounds): Remote<RemoteRead> {
    return after<LogRead>(log.read(offset, bounds), read => {
      if (!this.#isReadCommitted) return { read, abortedTransactions: undefined };
      const aborted =
        read.sizeBytes === 0 ? [] : log.tiering.remote!.abortedTransactions(offset, read.nextOffset);
      return after<readonly AbortedTransaction[]>(aborted, abortedTransactions => ({
        read,
        abortedTransactions,
      }));
    });
  }

  /** The fetch is answered. Its downloads go on, and fill the cache for the next one. */
  leave(): void {
    for (const leave of this.#leaves) leave();
  }
}

/** Whether a read with other bounds can be used. */
function fits({ nextOffset, sizeBytes }: LogRead, { maxBytes, upTo }: ReadBounds): boolean {
  return sizeBytes > 0 && sizeBytes <= maxBytes && nextOffset <= upTo;
}

function after<T>(value: Remote<T>, next: (value: T) => Remote<RemoteRead>): Remote<RemoteRead> {
  if (value instanceof Promise) return value.then(result => after<T>(result, next));
  return failed(value) ? value : next(value as T);
}
