/* `group skip` in a cluster with replicas and ACLs. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type Cluster, startCluster } from '../../src/testing/index.ts';
import { run } from '../support/command_line.ts';
import { until } from '../support/until.ts';

let cluster: Cluster;

const cli = (user: string, words: string) =>
  run([
    ...words.split(' '),
    ...['-B', cluster.bootstrap.join(), '-X', 'retry.backoff.ms=5'],
    ...['-X', 'security.protocol=SASL_PLAINTEXT', '-X', 'sasl.mechanism=PLAIN'],
    ...['-X', `sasl.username=${user}`, '-X', 'sasl.password=secret'],
  ]);

const skip = (words: string) => cli('alice', `group skip billing -t orders:0 --execute ${words}`);

async function committed(): Promise<number> {
  const [group] = JSON.parse((await cli('root', 'group describe billing -o json')).stdout);
  return group.partitions[0].committedOffset;
}

async function allow(operation: string, topic: string): Promise<void> {
  const { code, stderr } = await cli(
    'root',
    `acl add --allow-principal alice --operation ${operation} -t ${topic}`,
  );
  assert.equal(code, 0, stderr);
}

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    topics: { orders: 1, strict: { settings: { 'min.insync.replicas': 3 } } },
    users: { root: 'secret', alice: 'secret', bob: 'secret' },
    settings: { 'super.users': 'User:root' },
    acls: [
      { user: 'alice', allow: 'read', topic: 'orders' },
      { user: 'alice', allow: 'read', group: 'billing' },
      { user: 'bob', allow: 'all', topic: '*' },
      { user: 'bob', allow: 'describe', group: 'billing' },
    ],
  });
  await cli('root', 'produce orders --value a --value b --value c');
  await cli('root', 'group seek billing -t orders --to start --execute');
});
after(() => cluster.stop());

test('a user who may not commit writes no dead letter', async () => {
  const { code, stderr } = await cli('bob', 'group skip billing -t orders:0 --offset 0 --execute');
  assert.equal(code, 1);
  assert.doesNotMatch((await cli('root', 'topic list')).stdout, /dlq/);
  assert.match(stderr, /needs the right Read on the group "billing"/);
});

test('the ACLs of the manual are enough, and the offset stays without them', async () => {
  await allow('Describe', 'dlq.orders');
  assert.match((await skip('--offset 0')).stderr, /dlq\.orders/);
  await allow('Create', 'dlq.orders');
  await until(async () =>
    /has no acknowledged copy, so nothing was skipped/.test((await skip('--offset 0')).stderr),
  );
  assert.equal(await committed(), 0);
  await allow('Write', 'dlq.orders');
  assert.match((await skip('--offset 0')).stderr, /Cannot read the settings/);
  await allow('DescribeConfigs', 'dlq.orders');
  await until(async () => (await skip('--offset 0')).code === 0);
  assert.equal(await committed(), 1);
  const [topic] = JSON.parse((await cli('root', 'topic describe dlq.orders -o json')).stdout);
  assert.equal(topic.partitions[0].replicas.length, 3);
});

test('the offset stays while the copy lacks replicas', async () => {
  const offset = await committed();
  await cluster.broker(3).stop();
  const { code, stderr } = await cli(
    'root',
    `group skip billing -t orders:0 --offset ${offset} --dead-letter-topic strict --execute -X default.api.timeout.ms=1500`,
  );
  assert.equal(code, 1);
  assert.match(stderr, /has no acknowledged copy, so nothing was skipped/);
  assert.equal(await committed(), offset);
});
