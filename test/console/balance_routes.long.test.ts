import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { createAcls } from '../../src/client/admin/acls.ts';
import { alterReassignments } from '../../src/client/admin/reassignments.ts';
import { setPassword } from '../../src/client/admin/users.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import type { Brokers } from '../../src/console/api/cluster.ts';
import type { Page } from '../../src/console/api/common.ts';
import type { RebalancePreview, RunningMove } from '../../src/console/api/moves.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import type { MoveReason } from '../../src/model/move_reason.ts';
import { parseHostPort } from '../../src/settings/address.ts';
import type { Cluster } from '../../src/testing/api.ts';
import { startCluster } from '../../src/testing/index.ts';
import { aclOf } from '../support/acls.ts';
import { realPorts } from '../support/real_broker.ts';
import { until } from '../support/until.ts';

const PASSWORD = 'correct horse';
const TOPICS = ['orders', 'secret'];

describe('the routes for brokers, running moves and the plan', () => {
  let cluster: Cluster;
  let client: ClusterClient;

  before(async () => {
    cluster = await startCluster({
      brokers: 3,
      console: true,
      topics: TOPICS.map(name => ({ name, partitions: 4, replicationFactor: 1 })),
      settings: {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': 'User:ANONYMOUS;User:root',
        'min.insync.replicas': 1,
      },
    });
    client = new ClusterClient({
      ports: realPorts,
      bootstrapServers: [parseHostPort(cluster.bootstrap[0]!)!],
      clientId: 'test',
    });
    for (const user of ['root', 'alice']) await setPassword(client, user, PASSWORD);
    const resources = ['Cluster:LITERAL:kafka-cluster', 'Topic:LITERAL:orders'];
    await createAcls(
      client,
      resources.map(each => aclOf(`ALLOW User:alice DESCRIBE on ${each} from *`)),
    );
    for (const topic of TOPICS) for (const partition of [0, 1, 2, 3]) await move(topic, partition, 1);
    await until(
      async () => (await ask<Brokers>('root', 'brokers')).brokers[0]?.logDirs?.[0]?.partitions === 8,
    );
    await until(async () => (await running('root')).total === 0);
  });
  after(async () => {
    client.close();
    await cluster.stop();
  });

  async function move(topic: string, index: number, to: number, moveReason?: MoveReason): Promise<void> {
    const partition = asPartitionIndex(index);
    const outcomes = await alterReassignments(client, [
      { topic, partition, replicas: [to], ...(moveReason && { moveReason }) },
    ]);
    assert.deepEqual(outcomes, [{ name: `${topic}-${index}`, failure: undefined }]);
  }

  async function ask<T>(user: string, path: string, method = 'GET'): Promise<T> {
    const authorization = `Basic ${btoa(`${user}:${PASSWORD}`)}`;
    const headers = { authorization, 'content-type': 'application/json' };
    const response = await fetch(`${cluster.consoleUrl}/api/v1/${path}`, { method, headers });
    assert.ok(response.ok, `${path} answers ${response.status}: ${await response.clone().text()}`);
    return (await response.json()) as T;
  }

  const running = (user: string, query = '') => ask<Page<RunningMove>>(user, `moves${query}`);

  test('a drained broker is marked, and the plan says that it gets nothing', async () => {
    const { brokers } = await ask<Brokers>('alice', 'brokers');
    assert.deepEqual(
      brokers.map(({ share }) => share),
      [null, 'drained', 'drained'],
    );
    const { remarks, total } = await ask<RebalancePreview>('alice', 'rebalance/preview', 'POST');
    assert.equal(total, 0);
    assert.match(remarks[0]!, /^Broker 2 gets nothing, because it was drained/);
  });

  test('a shared plan shows each user only the topics that the user may describe', async () => {
    await move('orders', 3, 2);
    await until(async () => (await running('root')).total === 0);
    const plan = (user: string) => ask<RebalancePreview>(user, 'rebalance/preview', 'POST');
    const [all, own] = await Promise.all([plan('root'), plan('alice')]);
    assert.ok(all.moves.some(({ reason, topic }) => topic === 'secret' && reason === 'share'));
    assert.deepEqual(own, { ...all, moves: all.moves.filter(({ topic }) => topic === 'orders') });
    assert.ok(all.brokers[0]!.after.replicas < all.brokers[0]!.before.replicas);
    assert.equal((await running('root')).total, 0, 'a plan moves nothing');
  });

  test('running moves have their reasons, and only visible topics are listed', async () => {
    await cluster.brokers[2]!.stop();
    await move('orders', 0, 3, 'bytes');
    await move('orders', 1, 3);
    await move('secret', 0, 3);
    await until(async () => (await running('root')).total === 3);
    const common = { topic: 'orders', before: [1], replicas: [3], bytes: '0', copiedBytes: '0' };
    const items = [
      { ...common, partition: 0, reason: 'bytes' },
      { ...common, partition: 1, reason: null },
    ];
    assert.deepEqual(await running('alice'), { items, total: 2, offset: 0 });
    assert.deepEqual((await running('root', '?offset=1&limit=1')).items, [items[1]]);
    assert.equal((await ask<Brokers>('alice', 'brokers')).brokers[2]?.logDirs, null);
  });
});
