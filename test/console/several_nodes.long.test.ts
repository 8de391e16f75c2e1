import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Cluster } from '../../src/console/api/cluster.ts';
import type { ApiError } from '../../src/console/api/common.ts';
import type { BrokerChange, LeaderChanges, Snapshot } from '../../src/console/api/events.ts';
import type { History } from '../../src/console/api/history.ts';
import type { Messages } from '../../src/console/api/messages.ts';
import type { Election, Moves } from '../../src/console/api/moves.ts';
import type { TopicDetails } from '../../src/console/api/topics.ts';
import { clusterPort } from '../support/cluster_port.ts';
import { EventReader } from '../support/event_reader.ts';
import { type NodeProcess, Workplace } from '../support/node_process.ts';
import { until } from '../support/until.ts';

const place = await Workplace.make();

describe('the console of a cluster of three', { skip: process.platform === 'win32' }, () => {
  let cluster: NodeProcess;
  /** By broker, from 1. */
  let nodes: { readonly url: string; readonly pid: number }[];

  before(async () => {
    cluster = place.run(['dev', '--port', String(await clusterPort(3)), '--data', place.path('console')]);
    await cluster.prints(/Ctrl-C stops all/);
    nodes = [...cluster.stdout.matchAll(/^ {2}\d {2,}\S+ +(http:\S+) +(\d+) +\S+$/gm)].map(
      ([, url, pid]) => ({
        url: url!,
        pid: Number(pid),
      }),
    );
  });
  after(async () => {
    cluster.signal('SIGINT');
    await cluster.ended();
  });

  async function get<T>(broker: number, path: string): Promise<T> {
    const response = await fetch(`${nodes[broker - 1]!.url}${path}`);
    assert.ok(response.ok, `${path} answers ${response.status}: ${await response.clone().text()}`);
    return (await response.json()) as T;
  }

  async function post<T>(broker: number, path: string, body: unknown): Promise<T> {
    const response = await fetch(`${nodes[broker - 1]!.url}${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    assert.ok(response.ok, `${path} answers ${response.status}: ${await response.clone().text()}`);
    return (await response.json()) as T;
  }

  test('each node knows the consoles of the others and reads their history', async () => {
    for (const broker of [1, 2, 3]) {
      await until(async () => {
        const { brokers } = await get<Cluster>(broker, '/api/v1/cluster');
        return brokers.every(({ httpAddress }) => httpAddress !== null);
      });
      const { brokers } = await get<Cluster>(broker, '/api/v1/cluster');
      assert.deepEqual(
        brokers.map(({ httpAddress }) => `http://${httpAddress}`),
        nodes.map(({ url }) => url),
      );
    }
    const history = await get<History>(2, '/api/v1/history');
    assert.deepEqual(
      history.nodes.map(({ problem }) => problem),
      [null, null, null],
    );
  });

  test('the built program encodes and decodes with a schema', async () => {
    const schema = { text: 'syntax = "proto3"; message Order { uint64 id = 1; }' };
    const text = '{"id":"18446744073709551615"}';
    await post(1, '/api/v1/topics', { name: 'typed', partitions: 1 });
    await post(1, '/api/v1/topics/typed/messages/produce', { value: { text, encoding: 'protobuf', schema } });
    const { messages } = await post<Messages>(1, '/api/v1/topics/typed/messages', {
      valueForm: 'protobuf',
      valueSchema: schema,
    });
    assert.equal(messages[0]?.value?.text, text);
    await fetch(`${nodes[0]!.url}/api/v1/topics/typed`, { method: 'DELETE' });
  });

  test("another broker's page shows a broker's death and the new leaders, and still reads records", async () => {
    await post(2, '/api/v1/topics', { name: 'orders', partitions: 6, replicationFactor: 3 });
    for (let index = 0; index < 20; index++) {
      await post(2, '/api/v1/topics/orders/messages/produce', {
        value: { text: String(index) },
        key: { text: `k${index}` },
      });
    }
    const events = await EventReader.open(signal => fetch(`${nodes[1]!.url}/api/v1/events`, { signal }));
    const snapshot = await events.next<Snapshot>('snapshot');
    const led = snapshot.cluster.brokers.find(({ id }) => id === 1)!.leaders;
    assert.ok(led > 0, 'broker 1 leads something');
    process.kill(nodes[0]!.pid, 'SIGKILL');
    const change = await events.next<BrokerChange>('broker', ({ id, what }) => id === 1 && what === 'fenced');
    assert.equal(change.broker?.isFenced, true);
    const moved = await events.next<LeaderChanges>('leaders', ({ moves }) =>
      moves.some(({ from }) => from === 1),
    );
    assert.ok(moved.moves.every(({ to }) => to === 2 || to === 3));
    const view = await events.next<Cluster>('cluster', ({ brokers }) => brokers[0]?.leaders === 0);
    assert.equal(view.health.status, 'yellow');
    assert.equal(view.counts.offline, 0);
    await until(async () => {
      const { messages } = await get<Messages>(2, '/api/v1/topics/orders/messages?from=start&limit=100');
      return messages.length === 20;
    });
    const { nodes: asked } = await get<History>(2, '/api/v1/history');
    assert.match(asked.find(({ id }) => id === 1)?.problem ?? '', /does not answer|is not alive/);
    events.close();
  });

  test('replicas leave a dead broker, which is then unregistered', async () => {
    const url = nodes[1]!.url;
    const remove = (path: string) =>
      fetch(`${url}${path}`, { method: 'DELETE', headers: { 'content-type': 'application/json' } });
    const refused = await remove('/api/v1/brokers/1');
    assert.equal(refused.status, 400);
    assert.match(((await refused.json()) as ApiError).error, /broker 1: it has replicas of \d+ partitions/);
    const { brokers } = await get<Cluster>(2, '/api/v1/cluster');
    assert.equal(brokers[0]?.isFenced, true);
    const request = { brokers: [2, 3], replicationFactor: 2 };
    const preview = await post<Moves>(2, '/api/v1/topics/orders/moves', request);
    assert.equal(preview.isExecuted, false);
    assert.ok(preview.partitions.every(({ replicas }) => replicas.toSorted().join() === '2,3'));
    assert.deepEqual(
      (await get<TopicDetails>(2, '/api/v1/topics/orders')).partitionDetails[0]?.replicas.length,
      3,
      'a preview changes nothing',
    );
    await post(2, '/api/v1/topics/orders/moves', { ...request, execute: true });
    await until(async () => {
      const { partitionDetails } = await get<TopicDetails>(2, '/api/v1/topics/orders');
      return partitionDetails.every(({ replicas }) => !replicas.includes(1));
    });
    assert.deepEqual(await post<Election>(2, '/api/v1/elect-leaders', { topic: 'orders' }), {
      failed: 0,
      failures: [],
    });
    const removed = await remove('/api/v1/brokers/1');
    assert.equal(removed.status, 204, await removed.text());
    const left = await get<Cluster>(2, '/api/v1/cluster');
    assert.deepEqual(
      left.brokers.map(({ id }) => id),
      [2, 3],
    );
    assert.match(
      ((await (await remove('/api/v1/quorum/voters/9')).json()) as ApiError).error,
      /is not a voter/,
    );
  });
});
