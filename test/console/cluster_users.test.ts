import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { inspect } from 'node:util';
import { createAcls, deleteAcls } from '../../src/client/admin/acls.ts';
import { removeUser, setPassword } from '../../src/client/admin/users.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import type { AclPage, ClusterUser, Explained } from '../../src/console/api/access.ts';
import type { Page } from '../../src/console/api/common.ts';
import type { Me } from '../../src/console/api/session.ts';
import type { Topic } from '../../src/console/api/topics.ts';
import type { DeletionPreview, Trash } from '../../src/console/api/trash.ts';
import { declaredRoutes } from '../../src/console/needs.ts';
import { failed } from '../../src/model/failure.ts';
import { PATTERN_TYPES, PERMISSION_TYPES } from '../../src/security/acl/acl.ts';
import { OPERATIONS, RESOURCE_TYPES } from '../../src/security/operations.ts';
import { parseHostPort } from '../../src/settings/address.ts';
import { aclOf } from '../support/acls.ts';
import { MonitoredNode } from '../support/monitored_node.ts';

const HOST = 'broker.example:9080';
const PASSWORD = 'correct horse';

describe('users of the cluster at the console', () => {
  let node: MonitoredNode;
  let client: ClusterClient;

  before(async () => {
    node = await MonitoredNode.start(
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users=User:ANONYMOUS;User:root',
    );
    client = new ClusterClient({
      ports: node.ports,
      bootstrapServers: [parseHostPort(node.bootstrap)!],
      clientId: 'test',
    });
    for (const name of ['root', 'alice', 'bob', '#node']) {
      assert.equal(await setPassword(client, name, PASSWORD), undefined);
    }
    for (const name of ['orders', 'payments']) {
      assert.equal(
        (await ask('/api/v1/topics', { user: 'root', method: 'POST', body: { name } })).status,
        201,
      );
    }
    const acl = {
      resourceType: RESOURCE_TYPES.Topic,
      resourceName: 'orders',
      patternType: PATTERN_TYPES.LITERAL,
      principal: 'User:alice',
      host: '*',
      operation: OPERATIONS.READ,
      permissionType: PERMISSION_TYPES.ALLOW,
    };
    const added = await createAcls(client, [acl]);
    assert.ok(!failed(added) && added[0]?.failure === undefined, 'the ACL was refused');
    await node.monitor.parts!.channel.caughtUp();
  });
  after(async () => {
    client.close();
    await node.stop();
  });

  interface Asked {
    readonly user?: string;
    readonly password?: string;
    readonly method?: string;
    readonly body?: unknown;
    readonly signal?: AbortSignal;
  }

  async function ask(path: string, { body, method = 'GET', password = PASSWORD, signal, user }: Asked = {}) {
    const credentials = Buffer.from(`${user}:${password}`).toString('base64');
    return await node.app.request(`http://${HOST}${path}`, {
      method,
      headers: {
        host: HOST,
        'content-type': 'application/json',
        ...(user !== undefined && { authorization: `Basic ${credentials}` }),
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
      ...(signal !== undefined && { signal }),
    });
  }

  const errorOf = async (answer: Response) => ((await answer.json()) as { error: string }).error;

  test('with an authorizer a local request needs a login too', async () => {
    const headers = { host: 'localhost:9080', 'content-type': 'application/json' };
    const local = { incoming: { socket: { remoteAddress: '127.0.0.1', localAddress: '127.0.0.1' } } };
    const request = { method: 'POST', headers, body: '{"name":"new"}' };
    assert.equal((await node.app.request('http://localhost:9080/api/v1/topics', request, local)).status, 401);
    assert.equal((await ask('/api/v1/topics')).status, 401);
  });

  test('a user logs in with the SCRAM password, and with no other', async () => {
    const login = (user: string, password: string) =>
      ask('/api/v1/login', { method: 'POST', body: { user, password } });
    const me = (await (await login('alice', PASSWORD)).json()) as Me;
    assert.deepEqual([me.user, me.role, me.hasAcls, me.readOnly], ['alice', 'viewer', true, false]);
    assert.equal(((await (await login('root', PASSWORD)).json()) as Me).role, 'admin');
    assert.equal((await login('alice', 'wrong horse')).status, 401);
    assert.equal((await login('nobody', PASSWORD)).status, 401);
    // Sessions of other nodes have this name.
    assert.equal((await login('#node', PASSWORD)).status, 401);
  });

  test('the trash shows what the user may describe, and an undelete needs all its ACLs', async () => {
    const post = (path: string, user: string, body: unknown) =>
      ask(`/api/v1/${path}`, { user, method: 'POST', body });
    const items = async (user: string) =>
      ((await (await ask('/api/v1/trash', { user })).json()) as Trash).items;
    await setPassword(client, 'dora', PASSWORD);
    await post('topics', 'root', { name: 'lost' });
    await ask('/api/v1/topics/lost', { user: 'root', method: 'DELETE' });
    const path = `trash/lost/${(await items('root'))[0]!.id}/restore`;
    assert.deepEqual(await items('dora'), []);
    const acls = ['READ', 'DELETE', 'CREATE'].map(each =>
      aclOf(`ALLOW User:dora ${each} on Topic:LITERAL:lost from *`),
    );
    for (const acl of acls) {
      assert.equal((await post(path, 'dora', {})).status, 403);
      await createAcls(client, [acl]);
    }
    assert.equal((await post(path, 'dora', {})).status, 201);
    const preview = await post('topics/lost/configs/preview', 'root', { set: { 'retention.ms': '7' } });
    assert.equal(((await preview.json()) as DeletionPreview).topics[0]!.topic, 'lost');
    await ask('/api/v1/topics/lost', { user: 'dora', method: 'DELETE' });
    await ask(`/api/v1/trash/lost/${(await items('dora'))[0]!.id}`, { user: 'dora', method: 'DELETE' });
    assert.deepEqual(await items('root'), []);
    await deleteAcls(client, acls);
    await removeUser(client, 'dora');
  });

  test('lists show what the user may describe', async () => {
    const names = async (user: string) => {
      const page = (await (await ask('/api/v1/topics', { user })).json()) as Page<Topic>;
      return page.items.map(({ name }) => name);
    };
    assert.deepEqual(await names('root'), ['orders', 'payments']);
    assert.deepEqual(await names('alice'), ['orders']);
    assert.deepEqual(await names('bob'), []);
  });

  test('a user may do what the ACLs allow, and learns which right is missing', async () => {
    assert.equal((await ask('/api/v1/topics/orders/messages', { user: 'alice' })).status, 200);
    for (const [method, path, right] of [
      ['GET', '/api/v1/topics/payments/messages', 'READ on the topic "payments"'],
      ['GET', '/api/v1/topics/none/messages', 'READ on the topic "none"'],
      ['DELETE', '/api/v1/topics/orders', 'DELETE on the topic "orders"'],
      ['GET', '/api/v1/quorum', 'DESCRIBE on the cluster'],
    ] as const) {
      const answer = await ask(path, { user: 'alice', method });
      assert.equal(answer.status, 403, path);
      assert.equal((await errorOf(answer)).split(': ')[0], `alice needs the right ${right}`);
    }
    for (const [path, body] of [
      ['/api/v1/topics', { name: 'new' }],
      ['/api/v1/topics/orders/messages/reproduce', { partition: 0, offset: '0' }],
    ] as const) {
      assert.equal((await ask(path, { user: 'alice', method: 'POST', body })).status, 403, path);
    }
  });

  test('each route refuses a user without rights, unless it leaves out what the user may not see', async () => {
    for (const { method, path, right, role } of declaredRoutes(node.app)) {
      const isOpen = role === 'nobody' || right === 'login' || (right === 'by resource' && method === 'GET');
      for (const user of ['root', 'bob']) {
        const ending = new AbortController();
        const answer = await ask(path.replace(/:\w+(\{[^}]+\})?/g, '7'), {
          user,
          method,
          signal: ending.signal,
          ...(method !== 'GET' && method !== 'DELETE' && { body: { name: 'orders' } }),
        });
        ending.abort();
        const what = `${user}: ${method} ${path} answers ${answer.status}`;
        assert.equal(answer.status === 403, !isOpen && user === 'bob', what);
      }
    }
  });

  test('an administrator adds and removes users and ACLs, and asks why', async () => {
    const admin = (path: string, method = 'GET', body?: unknown) => ask(path, { user: 'root', method, body });
    assert.equal((await admin('/api/v1/users', 'POST', { name: 'carol', password: PASSWORD })).status, 204);
    const acl = {
      principal: 'User:carol',
      permission: 'ALLOW',
      operation: 'WRITE',
      type: 'Topic',
      pattern: 'PREFIXED',
      resource: 'pay',
      host: '*',
    };
    assert.equal((await admin('/api/v1/acls', 'PATCH', { add: [acl] })).status, 204);
    const { items } = (await (await admin('/api/v1/acls?user=carol')).json()) as AclPage;
    assert.deepEqual(items, [acl]);
    const covering = await admin('/api/v1/acls?type=Topic&resource=payments');
    assert.deepEqual(((await covering.json()) as AclPage).items, [acl]);
    const users = (await (await admin('/api/v1/users')).json()) as Page<ClusterUser>;
    assert.deepEqual(
      users.items.map(({ acls, isSuperUser, mechanisms, name }) => [
        name,
        mechanisms.length,
        isSuperUser,
        acls,
      ]),
      [
        ['#node', 2, false, 0],
        ['ANONYMOUS', 0, true, 0],
        ['alice', 2, false, 1],
        ['bob', 2, false, 0],
        ['carol', 2, false, 1],
        ['root', 2, true, 0],
      ],
    );
    const explain = async (query: string) => {
      const answer = await admin(`/api/v1/acls/explain?type=Topic&resource=payments&${query}`);
      return (await answer.json()) as Explained;
    };
    assert.deepEqual(await explain('user=carol&operation=DESCRIBE'), {
      isAllowed: true,
      why: 'ALLOW User:carol WRITE on Topic:PREFIXED:pay from *',
      acl,
    });
    assert.deepEqual(await explain('user=alice&operation=READ'), {
      isAllowed: false,
      why: 'no ACL allows it',
      acl: null,
    });
    for (const wrong of [
      { ...acl, principal: 'carol' },
      { ...acl, operation: 'CLUSTER_ACTION' },
      { ...acl, type: 'Any' },
    ]) {
      assert.equal((await admin('/api/v1/acls', 'PATCH', { add: [wrong] })).status, 400);
    }
    assert.equal((await admin('/api/v1/acls', 'PATCH', { remove: [acl] })).status, 204);
    assert.equal((await explain('user=carol&operation=WRITE')).isAllowed, false);
    assert.equal((await admin('/api/v1/users/carol', 'DELETE')).status, 204);
    assert.equal((await ask('/api/v1/topics', { user: 'carol' })).status, 401);
  });

  test('the audit log has logins and changes, and no password', async () => {
    const lines = node.ports.logger.lines.map(({ fields, message }) => ({ message, ...fields }));
    const find = (wanted: Record<string, string>) => {
      const isLine = (line: (typeof lines)[number]) =>
        Object.entries(wanted).every(([key, value]) => line[key as 'message'] === value);
      assert.ok(lines.some(isLine), `no line has ${inspect(wanted)}`);
    };
    const created = { message: 'Changed in the console', principal: 'User:root', resource: 'Topic:orders' };
    find({ ...created, operation: 'CREATE', request: 'POST /api/v1/topics' });
    const denied = {
      message: 'Change in the console refused',
      principal: 'User:alice',
      resource: 'Topic:orders',
    };
    find({ ...denied, operation: 'DELETE', request: 'DELETE /api/v1/topics/orders' });
    find({ message: 'Login accepted', principal: 'User:alice', listener: 'HTTP' });
    find({ message: 'Login refused', principal: 'User:nobody' });
    assert.ok(!inspect(lines, { depth: 9, maxArrayLength: null }).includes('horse'), 'a password is logged');
  });

  test('a session ends with a new password, and when the user is deleted', async () => {
    const body = { user: 'bob', password: PASSWORD, wantsToken: true };
    const { token } = (await (await ask('/api/v1/login', { method: 'POST', body })).json()) as {
      token: string;
    };
    const status = async () => {
      const headers = { host: HOST, authorization: `Bearer ${token}` };
      return (await node.app.request(`http://${HOST}/api/v1/topics`, { headers })).status;
    };
    assert.equal(await status(), 200);
    assert.equal(await setPassword(client, 'bob', 'another horse'), undefined);
    await node.monitor.parts!.channel.caughtUp();
    assert.equal(await status(), 401);
    assert.equal((await ask('/api/v1/topics', { user: 'bob' })).status, 401);
    assert.equal(await removeUser(client, 'bob'), undefined);
    await node.monitor.parts!.channel.caughtUp();
    assert.equal((await ask('/api/v1/topics', { user: 'bob', password: 'another horse' })).status, 401);
  });
});
