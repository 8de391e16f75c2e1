import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { LeaderEpoch, PartitionIndex } from '../model/ids.ts';
import { RecentHistogram } from '../model/recent_histogram.ts';
import type { CoordinatorResult, CoordinatorShard } from './coordinator_shard.ts';
import type { TransactionEnd } from './end_marker.ts';
import type { CoordinatorRuntimeOptions } from './runtime_options.ts';
import { ShardHost } from './shard_host.ts';

/**
 * Runs the shards of one kind of coordinator: loads a shard when this broker becomes leader of its partition, drops it
 * when another broker does, and writes the records of its operations to the partition. The operations on a shard run
 * one after the other, in the order of the calls.
 */
export class CoordinatorRuntime<Shard extends CoordinatorShard> {
  readonly #options: CoordinatorRuntimeOptions<Shard>;
  /** By the partitions that this broker leads. */
  readonly #hosts = new Map<PartitionIndex, ShardHost<Shard>>();
  /** Time that partitions took to load, in milliseconds. */
  readonly loadTimes: RecentHistogram;

  constructor(options: CoordinatorRuntimeOptions<Shard>) {
    this.#options = options;
    this.loadTimes = new RecentHistogram(options.clock.monotonicMs());
  }

  /** Called when this broker leads the partition in `epoch`: loads the shard. An older epoch is ignored. */
  lead(partition: PartitionIndex, epoch: LeaderEpoch): void {
    const current = this.#hosts.get(partition);
    if (current !== undefined && current.epoch >= epoch) return;
    current?.stop('the partition has a newer leader epoch');
    const loaded = (tookMs: number) => this.loadTimes.record(tookMs, this.#options.clock.monotonicMs());
    const host = new ShardHost({ ...this.#options, partition, epoch, loaded });
    this.#hosts.set(partition, host);
    void host.load();
  }

  /** Called when this broker no longer leads the partition, or the topic was deleted. */
  resign(partition: PartitionIndex): void {
    const host = this.#hosts.get(partition);
    this.#hosts.delete(partition);
    host?.stop('the partition moved to another broker');
  }

  /** Called when this broker is isolated from the other brokers, so another one may lead the partition. */
  isolated(partition: PartitionIndex): void {
    this.#hosts.get(partition)?.isolated();
  }

  /**
   * Runs an operation that may change the shard. The response waits until the records of this operation and of earlier
   * ones are committed, so that no client learns of a change that may still be lost.
   * @returns NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, or the failure of the operation or of the log
   */
  write<Response>(
    partition: PartitionIndex,
    operation: (shard: Shard) => CoordinatorResult<Response> | Failure,
  ): Promise<Response | Failure> {
    const host = this.#hosts.get(partition);
    if (host === undefined) return Promise.resolve(this.#notCoordinator(partition));
    return host.write(operation);
  }

  /** Writes the marker that ends a producer's transaction. Resolves when the shard has the transaction's outcome. */
  async endTransaction(partition: PartitionIndex, end: TransactionEnd): Promise<Failure | undefined> {
    const host = this.#hosts.get(partition);
    return host === undefined ? this.#notCoordinator(partition) : await host.endTransaction(end);
  }

  /** Runs an operation that only reads. Its response waits for earlier operations, whose changes it may contain. */
  read<Response>(
    partition: PartitionIndex,
    operation: (shard: Shard) => Response | Failure,
  ): Promise<Response | Failure> {
    return this.write(partition, shard => {
      const response = operation(shard);
      return failed(response) ? response : { records: [], response };
    });
  }

  /** Resolves when the partition's load ends, or after `maxMs`. Undefined unless it is being loaded. */
  loading(partition: PartitionIndex, maxMs: number): Promise<void> | undefined {
    return this.#hosts.get(partition)?.loading(maxMs);
  }

  /** The partitions that this broker leads, including those that are still loading. */
  get partitions(): PartitionIndex[] {
    return [...this.#hosts.keys()];
  }

  /** All shards, including those that are still loading. */
  get shards(): Shard[] {
    return Array.from(this.#hosts.values(), host => host.shard);
  }

  /** The shard of a partition without the wait for commits: for metrics. Undefined unless it is loaded. */
  peek(partition: PartitionIndex): Shard | undefined {
    return this.#hosts.get(partition)?.activeShard;
  }

  close(): void {
    for (const partition of this.partitions) this.resign(partition);
  }

  #notCoordinator(partition: PartitionIndex): Failure {
    return new Failure(
      Errors.NOT_COORDINATOR,
      `This broker does not lead partition ${partition} of the coordinators' topic: look the coordinator up again`,
    );
  }
}
