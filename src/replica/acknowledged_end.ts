/*
 * Read-your-writes for acks=1 on a leader that is the only in-sync replica. Kafka raises its high watermark with the
 * append there, so clients expect the end offset to include every acknowledged record. Here the high watermark waits
 * for the fsync, and therefore so does each response that reveals it. Producers do not wait.
 */
import type { PartitionLog } from '../log/partition_log.ts';
import { minOffset, type Offset } from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';

/** After this time a response has the high watermark as it is: a disk that hangs must not stop its readers. */
const MAX_FSYNC_WAIT_MS = 2_000;

/** The end of the records that a leader has acknowledged without waiting for their commit. */
export class AcknowledgedEnd {
  readonly #log: PartitionLog;
  readonly #clock: Clock;
  #offset: Offset;
  /** The durable offset when a wait last timed out. No request waits until it has risen. */
  #stalledOffset: Offset | undefined;

  constructor(log: PartitionLog, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
    this.#offset = log.endOffset;
  }

  /** Notes that all records of the log count as acknowledged. */
  advance(): void {
    this.#offset = this.#log.endOffset;
  }

  /** The offset for which a request that arrives now has to wait, if any. */
  get unsyncedOffset(): Offset | undefined {
    const { durableOffset } = this.#log;
    return durableOffset >= this.#offset || durableOffset === this.#stalledOffset ? undefined : this.#offset;
  }

  /** Resolves when the records before `offset` are durable, the log has failed, or the wait has timed out. */
  awaitSynced(offset: Offset): Promise<void> {
    return new Promise(resolve => {
      const timer = this.#clock.startTimer(MAX_FSYNC_WAIT_MS, () => {
        this.#stalledOffset = this.#log.durableOffset;
        resolve();
      });
      // The log may have been truncated since the caller got the offset.
      void this.#log.awaitDurable(minOffset(offset, this.#log.endOffset)).then(() => {
        timer.cancel();
        resolve();
      });
    });
  }
}
