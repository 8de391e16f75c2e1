import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { createAcls, deleteAcls } from '../../src/client/admin/acls.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import { removeUser, setPassword } from '../../src/client/admin/users.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import type { ApiError } from '../../src/console/api/common.ts';
import { PATTERN_TYPES, PERMISSION_TYPES } from '../../src/security/acl/acl.ts';
import { CLUSTER_NAME, OPERATIONS, RESOURCE_TYPES } from '../../src/security/operations.ts';
import { parseHostPort } from '../../src/settings/address.ts';
import { EventReader } from '../support/event_reader.ts';
import { MonitoredNode } from '../support/monitored_node.ts';

const PASSWORD = 'correct horse';

describe('open tails, event streams and exports', () => {
  let node: MonitoredNode;
  let client: ClusterClient;
  let producer: Producer;

  const produce = (text: string) => producer.send({ topic: 'pay', key: null, value: Buffer.from(text) });
  const create = (name: string) =>
    createTopics(client, [{ name, partitionCount: 1, replicationFactor: 1, configs: {} }]);

  before(async () => {
    node = await MonitoredNode.start(
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users=User:ANONYMOUS',
    );
    const bootstrapServers = [parseHostPort(node.bootstrap)!];
    client = new ClusterClient({ ports: node.ports, bootstrapServers, clientId: 'test' });
    producer = new Producer(client, { lingerMs: 0 });
    await create('pay');
    // Each record is one piece of an export.
    for (let count = 0; count < 5; count++) await produce('x'.repeat(70_000));
  });
  after(async () => {
    client.close();
    await node.stop();
  });

  const aclsOf = (user: string) =>
    [
      { resourceType: RESOURCE_TYPES.Topic, resourceName: 'pay', operation: OPERATIONS.READ },
      { resourceType: RESOURCE_TYPES.Cluster, resourceName: CLUSTER_NAME, operation: OPERATIONS.DESCRIBE },
    ].map(acl => ({
      ...acl,
      patternType: PATTERN_TYPES.LITERAL,
      principal: `User:${user}`,
      host: '*',
      permissionType: PERMISSION_TYPES.ALLOW,
    }));

  async function authorizationOf(user: string, scheme: string): Promise<string> {
    if (scheme === 'Basic') return `Basic ${Buffer.from(`${user}:${PASSWORD}`).toString('base64')}`;
    const answer = await node.send('POST', '/api/v1/login', { user, password: PASSWORD, wantsToken: true });
    return `Bearer ${((await answer.json()) as { token: string }).token}`;
  }

  type Ask = (path: string, options?: RequestInit) => Promise<Response>;
  const LOSSES: [
    what: string,
    scheme: string,
    reason: RegExp,
    (user: string, ask: Ask) => Promise<unknown>,
  ][] = [
    ['the user is removed', 'Bearer', /login has ended/, user => removeUser(client, user)],
    ['the password changes', 'Basic', /login has ended/, user => setPassword(client, user, 'another horse')],
    ['the ACL is removed', 'Basic', /needs the right/, user => deleteAcls(client, aclsOf(user))],
    ['the token is logged out', 'Bearer', /login has ended/, (_, ask) => ask('logout', { method: 'POST' })],
  ];
  for (const [index, [what, scheme, reason, lose]] of LOSSES.entries()) {
    test(`end when ${what}`, async () => {
      const user = `user${index}`;
      await setPassword(client, user, PASSWORD);
      await createAcls(client, aclsOf(user));
      await node.monitor.parts!.channel.caughtUp();
      const headers = {
        authorization: await authorizationOf(user, scheme),
        'content-type': 'application/json',
      };
      const ask: Ask = async (path, options) =>
        await node.app.request(`/api/v1/${path}`, { headers, ...options });
      const tail = await EventReader.open(signal => ask('topics/pay/tail', { signal }));
      const events = await EventReader.open(signal => ask('events', { signal }));
      const download = await ask('topics/pay/export?from=start');
      assert.equal(download.status, 200);

      await lose(user, ask);
      await node.monitor.parts!.channel.caughtUp();
      await produce('secret');
      await create(`secret-of-${user}`);
      await assert.rejects(download.text(), reason);
      for (const stream of [tail, events])
        assert.match((await stream.next<ApiError>('problem')).error, reason);
      assert.equal(tail.received.length, 1);
      assert.ok(!JSON.stringify(events.received).includes(`secret-of-${user}`));
      assert.equal((await ask('topics/pay/messages')).ok, false);
    });
  }
});
