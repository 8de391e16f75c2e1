import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_ACLS, createAcls, deleteAcls, listAcls } from '../../src/client/admin/acls.ts';
import { encodePrincipal } from '../../src/handlers/authorization/principal.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { DescribeAcls } from '../../src/messages/29_describe_acls.ts';
import { CreateAcls } from '../../src/messages/30_create_acls.ts';
import { DeleteAcls } from '../../src/messages/31_delete_acls.ts';
import { Envelope } from '../../src/messages/58_envelope.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { FRAME_SIZE_BYTES } from '../../src/protocol/codec.ts';
import { decodeResponse, encodeRequest } from '../../src/protocol/framing.ts';
import type { Api, MessageInput, MessageOf } from '../../src/protocol/schema.ts';
import { aclText } from '../../src/security/acl/acl.ts';
import { aclOf } from '../support/acls.ts';
import { ok } from '../support/log_world.ts';
import { SingleNode } from '../support/single_node.ts';

const AUTHORIZER = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer';
const ACLS = [
  'ALLOW User:bob CREATE on Topic:PREFIXED:bob- from *',
  'DENY User:bob CREATE on Topic:LITERAL:bob-2 from *',
  'ALLOW User:eve ALTER on Cluster:LITERAL:kafka-cluster from 10.0.0.1',
];

/** Sends a request to the controller as a broker forwards it for a user. */
async function forward<A extends Api>(
  node: SingleNode,
  { user, host = [10, 0, 0, 9] }: { user: string; host?: readonly number[] },
  [api, version, request]: readonly [A, number, MessageInput<A['request']>],
): Promise<MessageOf<A['response']>> {
  const { chunks } = encodeRequest(api, version, { correlationId: 1, clientId: '' }, request);
  const envelope = {
    requestData: Buffer.concat(chunks).subarray(FRAME_SIZE_BYTES),
    requestPrincipal: encodePrincipal(`User:${user}`),
    clientHostAddress: Buffer.from(host),
  };
  const { errorCode, responseData } = await node.send(Envelope, 0, envelope, { to: 'controller' });
  assert.equal(errorCode, Errors.NONE);
  return ok(decodeResponse(api, version, responseData!)) as MessageOf<A['response']>;
}

const topicNamed = (name: string) =>
  [
    CreateTopics,
    7,
    {
      topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
      timeoutMs: 1_000,
    },
  ] as const;

test('ACLs that a client adds decide what users may do, also after a restart', async () => {
  const node = await SingleNode.start([AUTHORIZER, 'super.users=User:ANONYMOUS']);
  const client = node.openClient();
  const added = ok(await node.time.run(createAcls(client, ACLS.map(aclOf))));
  assert.deepEqual(
    added.map(({ failure }) => failure),
    [undefined, undefined, undefined],
  );
  const create = async (name: string) => {
    const { topics } = await forward(node, { user: 'bob' }, topicNamed(name));
    return topics[0]!.errorCode;
  };
  const { NONE, TOPIC_AUTHORIZATION_FAILED } = Errors;
  assert.deepEqual([await create('bob-1'), await create('bob-2')], [NONE, TOPIC_AUTHORIZATION_FAILED]);
  await node.restart();
  assert.deepEqual([await create('bob-3'), await create('eve-1')], [NONE, TOPIC_AUTHORIZATION_FAILED]);

  const listed = ok(await node.time.run(listAcls(client, ALL_ACLS)));
  assert.deepEqual(listed.map(aclText).sort(), [...ACLS].sort());
  const removed = ok(await node.time.run(deleteAcls(client, [{ ...ALL_ACLS, principal: 'User:bob' }])));
  assert.deepEqual(removed.map(({ name }) => name).sort(), ACLS.slice(0, 2).sort());
  assert.equal(await create('bob-4'), TOPIC_AUTHORIZATION_FAILED);
  assert.deepEqual(
    node.logger.lines
      .filter(({ message }) => message === 'ACLs changed')
      .map(({ fields }) => fields['resource']),
    ACLS.slice(0, 2),
  );
  client.close();
  await node.stop();
});

test('only users with ALTER on the cluster change ACLs, and every version has them', async () => {
  const node = await SingleNode.start([AUTHORIZER, 'super.users=User:ANONYMOUS']);
  const client = node.openClient();
  ok(await node.time.run(createAcls(client, ACLS.map(aclOf))));
  for (const version of [1, 2, 3]) {
    const { patternType, ...acl } = aclOf(`ALLOW User:v${version} READ on Topic:PREFIXED:x from *`);
    const creation = [
      CreateAcls,
      version,
      { creations: [{ ...acl, resourcePatternType: patternType }] },
    ] as const;
    const eve = { user: 'eve', host: [10, 0, 0, 1] };
    const code = async (who: typeof eve) => (await forward(node, who, creation)).results[0]!.errorCode;
    assert.equal(await code({ ...eve, host: [10, 0, 0, 2] }), Errors.CLUSTER_AUTHORIZATION_FAILED);
    assert.equal(await code(eve), Errors.NONE);
    const filter = {
      resourceTypeFilter: 1,
      resourceNameFilter: 'xyz',
      patternTypeFilter: 2,
      principalFilter: null,
      hostFilter: null,
      operation: 1,
      permissionType: 1,
    };
    const described = await node.send(DescribeAcls, version, filter);
    const own = { principal: `User:v${version}`, host: '*', operation: 3, permissionType: 3 };
    assert.deepEqual(described.resources, [
      { resourceType: 2, resourceName: 'x', patternType: 4, acls: [own] },
    ]);
    const deleted = await forward(node, eve, [DeleteAcls, version, { filters: [filter] }]);
    assert.equal(deleted.filterResults[0]!.matchingAcls[0]!.principal, `User:v${version}`);
  }
  client.close();
  await node.stop();
});

test('without an authorizer requests about ACLs fail with SECURITY_DISABLED', async () => {
  const node = await SingleNode.start();
  const client = node.openClient();
  for (const answer of [
    await node.time.run(listAcls(client, ALL_ACLS)),
    await node.time.run(deleteAcls(client, [ALL_ACLS])),
  ]) {
    assert.ok(failed(answer));
    assert.equal(answer.code, Errors.SECURITY_DISABLED);
  }
  const [added] = ok(await node.time.run(createAcls(client, [aclOf(ACLS[0]!)])));
  assert.equal(added!.failure?.code, Errors.SECURITY_DISABLED);
  client.close();
  await node.stop();
});
