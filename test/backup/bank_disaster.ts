import assert from 'node:assert/strict';
import { Bank } from '../../src/cli/drill/bank.ts';
import { describeBackup } from '../../src/client/admin/backup.ts';
import { callCluster } from '../../src/client/admin/private_call.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { readCommitted } from '../../src/client/consumer/read_committed.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { asNodeId, asPartitionIndex } from '../../src/model/ids.ts';
import { BACKUP_CALLS } from '../../src/peers/calls/backup_calls.ts';
import { realPorts } from '../support/real_broker.ts';
import { until } from '../support/until.ts';
import { ok } from '../trash/trash_world.ts';

const INPUT = [0, 1, 2].map(index => ({ topic: 'transfers', partition: asPartitionIndex(index) }));
const TRANSFERS = 2_000;

export const SMALL_CLUSTER = [
  'backup.interval.ms=200',
  'offsets.topic.num.partitions=2',
  'transaction.state.log.num.partitions=1',
];

function connect(address: string): ClusterClient {
  const bootstrapServers = address
    .split(',')
    .map(each => ({ host: '127.0.0.1', port: Number(each.split(':')[1]) }));
  return new ClusterClient({
    ports: realPorts,
    bootstrapServers,
    clientId: 'test',
    timeouts: { retryBackoffMs: 20 },
  });
}

/**
 * Waits for a restore point with everything that was written so far: the second from now, since the first may have been
 * cut already. Its age would not tell, because the time of a cluster in a test slows down on a busy machine.
 */
async function backedUp(client: ClusterClient): Promise<void> {
  const target = { node: asNodeId(ok(await describeBackup(client))!.coordinatorId) };
  const points = async () =>
    ok(await callCluster(client, { operation: 'status' }, { family: BACKUP_CALLS, target })).status[0]!
      .points;
  const newest = (await points())[0]?.sequence ?? 0;
  await until(async () => (await points()).filter(({ sequence }) => sequence > newest).length >= 2);
}

/**
 * Runs a bank, has its cluster destroyed in the middle of the work, and lets it finish in a restored one.
 * @param restore returns the address of the restored cluster
 */
export async function surviveDisaster(
  address: string,
  { destroy, restore }: { destroy(): Promise<unknown>; restore(): Promise<string> },
): Promise<void> {
  let client = connect(address);
  const transfers = async () =>
    ok(await readCommitted(client, INPUT))
      .map(({ partition, offset, timestamp, value }) => `${partition} ${offset} ${timestamp} ${value}`)
      .sort();
  try {
    const bank = new Bank(client, INPUT);
    ok(await bank.createTopics());
    ok(
      ok(
        await createTopics(client, [
          { name: 'transfers', partitionCount: 3, replicationFactor: -1, configs: {} },
        ]),
      )[0]!.failure,
    );
    const producer = new Producer(client, {});
    const sent = Array.from({ length: TRANSFERS }, (_, at) =>
      producer.send({ ...INPUT[at % 3]!, key: null, value: Buffer.from(String(at)) }),
    );
    for (const each of sent) ok(await each);
    const before = await transfers();
    assert.equal(before.length, TRANSFERS);
    void bank.run();
    await until(() => bank.booked >= 9);
    const { booked } = bank;
    await backedUp(client);
    client.close();
    await destroy();
    client = connect(await restore());
    assert.deepEqual(await transfers(), before);
    const resumed = new Bank(client, INPUT);
    ok(await resumed.resume(booked));
    assert.ok(resumed.booked > 0);
  } finally {
    client.close();
  }
}
