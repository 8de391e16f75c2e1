import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { commitOffsets } from '../../src/client/group/group_offsets.ts';
import { TransactionalProducer } from '../../src/client/transaction/transactional_producer.ts';
import type { GroupDetails } from '../../src/console/api/groups.ts';
import type { TrimPreview } from '../../src/console/api/topics.ts';
import type { DeletionPreview } from '../../src/console/api/trash.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { startCluster } from '../../src/testing/index.ts';
import { run } from '../support/command_line.ts';
import { realPorts } from '../support/real_broker.ts';
import { until } from '../support/until.ts';

let cluster: Awaited<ReturnType<typeof startCluster>>;
let client: ClusterClient;

before(async () => {
  const settings = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 };
  cluster = await startCluster({ brokers: 3, console: true, settings });
  const [host, port] = cluster.bootstrap[0]!.split(':');
  const bootstrapServers = [{ host: host!, port: Number(port) }];
  client = new ClusterClient({ ports: realPorts, bootstrapServers, clientId: 'shop' });
});
after(async () => {
  client.close();
  await cluster.stop();
});

const cli = (line: string) => run([...line.split(' '), '-B', cluster.bootstrap[0]!]);
const advised = (stderr: string) =>
  Array.from(stderr.matchAll(/^ {2}odradek (.*)$/gm), ([, words]) => words!);

async function api<Body>(path: string, body?: object): Promise<Body> {
  const post = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  };
  return (await (await fetch(`${cluster.consoleUrl}/api/v1/${path}`, body && post)).json()) as Body;
}

const write = (topic: string, count: number, partition = 0) =>
  cluster.produce(
    topic,
    Array.from({ length: count }, () => ({ value: 'order', partition })),
  );

async function commit(groupId: string, topic: string, ...offsets: readonly bigint[]): Promise<void> {
  await client.waitForTopic(topic);
  const committed = offsets.map((offset, at) => ({
    topic,
    partition: asPartitionIndex(at),
    offset: asOffset(offset),
  }));
  assert.deepEqual(await commitOffsets(client, { groupId }, committed), new Map());
}

test('a trim and a lower retention name the groups that have not read the records', async () => {
  await cli('topic create orders -p 2');
  for (const partition of [0, 1]) await write('orders', 20, partition);
  await commit('billing', 'orders', 5n, 19n);
  await commit('caught-up', 'orders', 20n, 20n);
  await commit('console-consumer-7', 'orders', 0n, 0n);
  const planned = /Group billing has yet to read up to 16 records to be deleted from 2 partitions of orders/;
  for (const line of [
    'topic trim orders --before end',
    'topic alter orders -c retention.ms=0',
    'config set topic/orders retention.ms=0',
  ]) {
    const { stderr } = await cli(`${line} --dry-run`);
    assert.match(stderr, planned);
    assert.deepEqual(advised(stderr), ['group describe billing']);
  }
  const previews = [
    await api<TrimPreview>('topics/orders/trim/preview', { before: 'end' }),
    await api<DeletionPreview>('topics/orders/configs/preview', { set: { 'retention.ms': '0' } }),
  ];
  for (const { misses } of previews) assert.match(misses!.map(({ text }) => text).join(), planned);

  const { stderr } = await cli('topic trim orders --before 15 --execute');
  assert.match(stderr, /Group billing misses up to 10 records of orders-0/);
  const described = await cli('group describe billing');
  assert.match(described.stdout, /Misses:? +up to 10 records.*10 deleted/s);
  assert.deepEqual(advised(described.stderr), advised(stderr));
  assert.equal((await cli(`${advised(stderr)[0]} --execute`)).code, 0);
  assert.equal((await cli('group describe billing')).stderr, '');
});

test('a trim of markers and aborted records names no group', async () => {
  await cli('topic create payments');
  const producer = new TransactionalProducer(client, { transactionalId: 'shop', timeoutMs: 60_000 });
  for (const ending of ['commit', 'abort'] as const) {
    await producer.begin();
    await producer.send({ topic: 'payments', key: null, value: Buffer.from('paid') });
    assert.equal(await producer[ending](), undefined);
  }
  await commit('ledger', 'payments', 1n);
  await commit('late', 'payments', 0n);
  const { stderr } = await cli('topic trim payments --before end --dry-run');
  assert.deepEqual(advised(stderr), ['group describe late']);
});

test('an offset beyond the end is shown, and a reset does not copy it', async () => {
  await cli('topic create mails');
  await write('mails', 10);
  await commit('mailer', 'mails', 25n);
  assert.match((await cli('group describe mailer')).stdout, /15 beyond the end/);
  const { misses, partitions, status } = await api<GroupDetails>('groups/mailer');
  assert.deepEqual(
    [status, partitions[0]!.status, misses?.map(({ command, records }) => [records, command])],
    ['miss', 'miss', [['15', 'odradek group seek -t mails:0 --to 10 mailer']]],
  );
  await cli('group seek second --to-group mailer --execute');
  assert.equal((await api<GroupDetails>('groups/second')).partitions[0]!.offset, '10');
});

test('an unclean election names the groups that have read further than the new leader', async () => {
  await cli('topic create events --assignment 2:3 -c min.insync.replicas=1');
  await write('events', 10);
  await commit('slow', 'events', 10n);
  await cluster.broker(3).stop();
  await write('events', 10);
  await commit('fast', 'events', 20n);
  await cluster.broker(2).kill();
  await cluster.broker(3).start();
  await until(async () =>
    (await cli('cluster elect --unclean -t events --dry-run')).stdout.includes('events-0'),
  );
  const { stderr } = await cli('cluster elect --unclean -t events --execute');
  assert.match(stderr, /Group fast is at offset 20 of events-0, beyond offset 10/);
  assert.deepEqual(advised(stderr), ['group seek -t events:0 --to 10 fast']);
});
