import { acceptLoss, listLosses } from '../../client/admin/losses.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { readCommitted } from '../../client/consumer/read_committed.ts';
import { commitOffsets, fetchOffsets } from '../../client/group/group_offsets.ts';
import { Producer } from '../../client/producer/producer.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex, offsetAfter } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import { ensureTopic } from '../scenarios/scenario.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

export const LEDGER = 'ledger';
export const ACCOUNTS = 'accounts';
const GROUP = { groupId: 'readers' };
const POLL_MS = 100;
const SMALL_SEGMENTS = { 'internal.segment.bytes': '1024' };
const partition = asPartitionIndex(0);

/** The records and the offset that clients read from a ledger and its accounts. */
export interface Contents {
  /** Values by offset. */
  readonly ledger: ReadonlyMap<bigint, string>;
  /** The last values of the keys, in their order. */
  readonly accounts: string;
  readonly committedOffset: bigint | undefined;
}

/** A cluster of one node, and its clients. They connect for each step, since the node's epochs may go back between two. */
export class LoneNode {
  readonly world: World;
  readonly node: WorldNode;
  readonly machine: ClientMachine;
  #writtenCount = 0;
  #createdCount = 0;

  constructor(world: World) {
    this.world = world;
    this.node = world.node(1);
    this.machine = new ClientMachine(world, `${this.node.name}-clients`);
  }

  async until(holds: () => boolean | Promise<boolean>): Promise<void> {
    while (!(await holds())) await wait(this.machine.clock, POLL_MS);
  }

  /** Repeats a step until it succeeds. */
  async insist<Result>(step: (client: ClusterClient) => Promise<Result | Failure>): Promise<Result> {
    for (; ; await wait(this.machine.clock, POLL_MS)) {
      const client = this.machine.connect('lone');
      const result = await step(client);
      client.close();
      if (!failed(result)) return result;
    }
  }

  async open(): Promise<void> {
    await this.start();
    await this.createTopic(LEDGER, SMALL_SEGMENTS);
    await this.createTopic(ACCOUNTS, {
      ...SMALL_SEGMENTS,
      'cleanup.policy': 'compact',
      'min.cleanable.dirty.ratio': '0',
    });
  }

  async start(): Promise<void> {
    this.node.start();
    await this.until(() => this.node.isServing);
  }

  createTopic(name = `other${this.#createdCount++}`, configs: Record<string, string> = {}): Promise<void> {
    const { machine, world } = this;
    return this.insist(client =>
      ensureTopic({ client, clock: machine.clock, world }, { name, partitionCount: 1, configs }),
    );
  }

  /** Writes a value that no other record has to the ledger, sets or deletes an account, and commits the ledger's offset. */
  book(account: number, isSet: boolean): Promise<unknown> {
    return this.insist(async client => {
      const producer = new Producer(client, { lingerMs: 0 });
      const value = Buffer.from(`entry ${this.#writtenCount++}`.padEnd(150));
      const key = Buffer.from(String(account));
      const [entry, change] = await Promise.all([
        producer.send({ topic: LEDGER, partition, key: null, value }),
        producer.send({ topic: ACCOUNTS, partition, key, value: isSet ? value : null }),
      ]);
      if (failed(entry) || failed(change)) return failed(entry) ? entry : change;
      const offsets = [{ topic: LEDGER, partition, offset: offsetAfter(entry.offset, 1) }];
      return await commitOffsets(client, GROUP, offsets);
    });
  }

  /** @param suffix ends the names of the topics */
  read(suffix = ''): Promise<Contents> {
    const [ledger, accounts] = [LEDGER + suffix, ACCOUNTS + suffix];
    return this.insist(async client => {
      const records = await readCommitted(
        client,
        [ledger, accounts].map(topic => ({ topic, partition })),
      );
      if (failed(records)) return records;
      const offsets = await fetchOffsets(client, GROUP.groupId, [{ topic: ledger, partition }]);
      if (failed(offsets)) return offsets;
      const [entries, table] = [new Map<bigint, string>(), new Map<string, string>()];
      for (const { key, offset, topic, value } of records) {
        if (topic === ledger) entries.set(offset, String(value).trim());
        else if (value === null) table.delete(String(key));
        else table.set(String(key), String(value).trim());
      }
      return {
        ledger: entries,
        accounts: [...table].sort().join('; '),
        committedOffset: [...offsets.values()][0]?.offset,
      };
    });
  }

  /** Reads the ledger, which finds its damage, and gives the damaged records up. */
  acceptLosses(): Promise<unknown> {
    return this.insist(async client => {
      const read = await readCommitted(client, [{ topic: LEDGER, partition }], 500);
      const losses = await listLosses(client);
      if (failed(losses)) return losses;
      for (const loss of losses) {
        const failure = await acceptLoss(client, loss);
        if (failure !== undefined) return failure;
      }
      return read;
    });
  }
}
