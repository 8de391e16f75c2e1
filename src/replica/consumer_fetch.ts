import { failed } from '../model/failure.ts';
import type { Offset } from '../model/ids.ts';
import { type FetchBounds, FetchOperation, type FetchPorts, type FetchTarget } from './fetch_operation.ts';
import type { FetchedPartition } from './fetched_partition.ts';
import type { Partition } from './partition.ts';

/**
 * A consumer's fetch. If its result would tell the consumer that a partition ends before records that were acknowledged
 * when the fetch began, it waits for their fsync and reads again: see acknowledged_end.ts. Consumers that are further
 * behind never wait.
 */
export class ConsumerFetch {
  readonly #bounds: FetchBounds;
  readonly #ports: FetchPorts;
  /** The targets whose acknowledged records were not durable at the first read. */
  readonly #unsynced: { readonly at: number; readonly partition: Partition; readonly offset: Offset }[] = [];
  #operation: FetchOperation;

  constructor(targets: Iterable<FetchTarget>, bounds: FetchBounds, ports: FetchPorts) {
    this.#bounds = bounds;
    this.#ports = ports;
    this.#operation = new FetchOperation(this.#noteUnsynced(targets), bounds, ports);
  }

  *#noteUnsynced(targets: Iterable<FetchTarget>): Iterable<FetchTarget> {
    let at = 0;
    for (const target of targets) {
      const { partition } = target;
      if (!failed(partition)) {
        const offset = partition.unsyncedAcknowledgedOffset;
        if (offset !== undefined) this.#unsynced.push({ at, partition, offset });
      }
      at++;
      yield target;
    }
  }

  /** See {@link FetchOperation.targets}. */
  get targets(): readonly FetchTarget[] {
    return this.#operation.targets;
  }

  /** See {@link FetchOperation.run}. */
  async run(): Promise<readonly FetchedPartition[]> {
    const results = await this.#operation.run();
    const early = this.#unsynced.filter(({ at, offset }) => endsBefore(results[at]!, offset));
    if (early.length === 0) return results;
    this.#operation.release();
    await Promise.all(early.map(({ partition, offset }) => partition.awaitAcknowledged(offset)));
    const bounds = { ...this.#bounds, maxWaitMs: 0, mayLeaveOut: false };
    this.#operation = new FetchOperation(this.targets, bounds, this.#ports);
    return await this.#operation.run();
  }

  /** See {@link FetchOperation.release}. */
  release(isSent: boolean): void {
    this.#operation.release(isSent);
  }
}

/** Whether the consumer would conclude that the partition ends before `offset`. */
function endsBefore(result: FetchedPartition, offset: Offset): boolean {
  const { failure, hasMore, highWatermark, sizeBytes, want } = result;
  if (failure !== undefined || highWatermark >= offset) return false;
  return sizeBytes > 0 ? !hasMore : want.fetchOffset >= highWatermark;
}
