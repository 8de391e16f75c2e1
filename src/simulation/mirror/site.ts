import type { ClusterClient } from '../../client/cluster_client.ts';
import { Consumer } from '../../client/consumer/consumer.ts';
import type { IsolationLevel } from '../../client/list_offsets.ts';
import { findLogBounds, type LogBounds } from '../../client/log_bounds.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { wait } from '../../model/wait.ts';
import { formatHostPort } from '../../settings/address.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import type { World } from '../world/world.ts';

const RETRY_MS = 300;

export interface ReadLog extends LogBounds {
  /** Values by offset, in the order of the log. */
  readonly values: ReadonlyMap<bigint, string>;
}

/** One of two clusters, with a machine for its clients. */
export class Site {
  readonly name: string;
  readonly world: World;
  readonly machine: ClientMachine;
  readonly client: ClusterClient;
  /** The last failure of {@link insist}, for the message of a run that hangs. */
  lastFailure = '';

  constructor(name: string, world: World) {
    this.name = name;
    this.world = world;
    this.machine = new ClientMachine(world, `${name}-clients`);
    this.client = this.machine.connect(`${name}-operator`);
  }

  get servers(): string {
    return this.world.bootstrapServers.map(formatHostPort).join(',');
  }

  get hosts(): string[] {
    return this.world.nodes.map(({ name }) => name);
  }

  /** Repeats an operation until it succeeds. */
  async insist<Result>(operation: (client: ClusterClient) => Promise<Result | Failure>): Promise<Result> {
    for (; ; await wait(this.machine.clock, RETRY_MS)) {
      const result = await operation(this.client);
      if (!failed(result)) return result;
      this.lastFailure = String(result);
    }
  }

  bounds(target: TopicPartition): Promise<LogBounds> {
    return this.insist(
      async client =>
        (await findLogBounds(client, [target], { isolationLevel: 'read_uncommitted' })).get(
          partitionKey(target),
        )!,
    );
  }

  /** Reads a partition up to its high watermark. With `read_committed` that waits for open transactions. */
  async read(target: TopicPartition, isolationLevel: IsolationLevel = 'read_uncommitted'): Promise<ReadLog> {
    await this.client.refreshMetadata();
    const bounds = await this.bounds(target);
    const consumer = new Consumer(this.client, { isolationLevel, offsetReset: 'earliest' });
    consumer.assign([{ ...target, start: 'earliest' }]);
    const values = new Map<bigint, string>();
    while ((consumer.position(target) ?? 0n) < bounds.latest) {
      for (const { offset, value } of await this.insist(() => consumer.poll({ timeoutMs: 100 })))
        values.set(offset, Buffer.from(value ?? []).toString());
    }
    consumer.close();
    return { ...bounds, values };
  }
}
