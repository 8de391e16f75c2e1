import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAcls } from '../../src/client/admin/acls.ts';
import { setPassword } from '../../src/client/admin/users.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { FindCoordinator } from '../../src/messages/10_find_coordinator.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { aclOf } from '../support/acls.ts';
import { ClusterWorld } from '../support/cluster_world.ts';
import { ok } from '../support/log_world.ts';
import { ADMIN, openClient, securitySettings } from '../support/secured_world.ts';

const AUTHORIZER = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer';
/** A broker that is not the controller. */
const OTHER = { node: asNodeId(2) };

test('a node that may do nothing at the controller says which setting is missing', async () => {
  const cluster = new ClusterWorld({ controllers: 1, brokers: 1, settings: [AUTHORIZER] });
  for (const machine of cluster.all) void machine.start();
  const broker = cluster.machine(2);
  const errors = () => broker.logger.lines.filter(({ level }) => level === 'error');
  await cluster.time.runUntil(() => errors().length > 0);
  await cluster.time.advance(30_000);
  assert.equal(errors().length, 1);
  const { error } = errors()[0]!.fields;
  assert.match(String(error), /must be in super.users of all nodes. Without a login, that is User:ANONYMOUS/);
  const warnings = broker.logger.lines.filter(({ level }) => level === 'warn').length;
  assert.ok(warnings < 10, `${warnings} warnings`);
});

test('super users run a cluster with an authorizer', async () => {
  const settings = [AUTHORIZER, 'super.users=User:ANONYMOUS', 'offsets.topic.num.partitions=1'];
  const cluster = new ClusterWorld({ controllers: 2, brokers: 2, settings });
  await cluster.start();
  // The broker asks the controller to create the topic for groups.
  const wanted = { key: '', keyType: 0, coordinatorKeys: ['group'] };
  const { coordinators } = await cluster.ask(3, FindCoordinator, wanted);
  assert.equal(coordinators[0]!.errorCode, Errors.NONE);
  const { topics } = cluster.machine(4).broker!.image;
  await cluster.time.runUntil(() => topics.byName('__consumer_offsets')?.partitions[0]?.isr.length === 2);
});

test('the controller decides by the user whose request a broker forwards, and by the node for its own', async () => {
  const cluster = new ClusterWorld({ combined: 1, brokers: 2 });
  for (const machine of cluster.all) {
    machine.settings = securitySettings(machine, 'secured', { hasSecureQuorum: true });
  }
  await cluster.start();
  const admin = openClient(cluster, 'admin', ADMIN);
  assert.equal(await cluster.time.run(setPassword(admin, 'bob', 'secret')), undefined);
  const rights = ['CREATE on Topic:PREFIXED:bob-', 'DESCRIBE on Group:LITERAL:bob'];
  const acls = rights.map(right => aclOf(`ALLOW User:bob ${right} from *`));
  ok(await cluster.time.run(createAcls(admin, acls)));

  const bob = openClient(cluster, 'bob', { ...ADMIN, username: 'bob', password: 'secret' });
  const named = ['bob-1', 'eve-1'].map(name => ({ name, numPartitions: 1, replicationFactor: 1 }));
  const topics = named.map(topic => ({ ...topic, assignments: [], configs: [] }));
  const created = await cluster.time.run(bob.request(OTHER, CreateTopics, { topics, timeoutMs: 5_000 }));
  assert.deepEqual(
    ok(created).topics.map(({ errorCode }) => errorCode),
    [Errors.NONE, Errors.TOPIC_AUTHORIZATION_FAILED],
  );
  // Bob may not create the topic for groups: the broker does.
  const wanted = { key: '', keyType: 0, coordinatorKeys: ['bob'] };
  const { coordinators } = ok(await cluster.time.run(bob.request(OTHER, FindCoordinator, wanted)));
  assert.equal(coordinators[0]!.errorCode, Errors.NONE);
  for (const client of [admin, bob]) client.close();
});

test('only a node can keep tombstones from expiring with the fetch of a repair', async context => {
  const cluster = new ClusterWorld({ combined: 1 });
  const machine = cluster.machine(1);
  machine.settings = securitySettings(machine, 'secured', { hasSecureQuorum: true });
  await cluster.start();
  const admin = openClient(cluster, 'admin', ADMIN);
  assert.equal(await cluster.time.run(setPassword(admin, 'bob', 'secret')), undefined);
  ok(await cluster.time.run(createAcls(admin, [aclOf('ALLOW User:bob READ on Topic:LITERAL:t from *')])));
  const topics = [{ name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
  ok(await cluster.time.run(admin.request('any', CreateTopics, { topics, timeoutMs: 5_000 })));
  await cluster.time.advance(1_000);
  const log = [...machine.services!.directories.logs()].find(({ topic }) => topic === 't')!;
  const noteCopy = context.mock.method(log.expiry, 'noteCopy');

  const bob = openClient(cluster, 'bob', { ...ADMIN, username: 'bob', password: 'secret' });
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000 }];
  const fetch = {
    maxWaitMs: 0,
    minBytes: 0,
    isolationLevel: 1,
    topics: [{ topicId: log.topicId!, partitions }],
    forgottenTopicsData: [],
    isAdopting: true,
  };
  for (const [client, count] of [
    [bob, 0],
    [admin, 1],
  ] as const) {
    const { responses } = ok(await cluster.time.run(client.request('any', Fetch, fetch)));
    assert.equal(responses[0]!.partitions[0]!.errorCode, Errors.NONE);
    assert.equal(noteCopy.mock.callCount(), count);
    client.close();
  }
});
