import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodePrincipal } from '../../src/handlers/authorization/principal.ts';
import { CreateDelegationToken } from '../../src/messages/38_create_delegation_token.ts';
import { Envelope } from '../../src/messages/58_envelope.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { FRAME_SIZE_BYTES } from '../../src/protocol/codec.ts';
import { decodeResponse, encodeRequest } from '../../src/protocol/framing.ts';
import { ClusterWorld, CONTROLLER_PORT } from '../support/cluster_world.ts';

interface Wish {
  readonly requester: string;
  readonly owner?: string;
  readonly renewerType?: string;
  /** Whether the client has logged in with a delegation token. */
  readonly byToken?: boolean;
}

/** Sends a client's request to the controller, as the client's broker would. */
async function create(cluster: ClusterWorld, wish: Wish): Promise<readonly unknown[]> {
  const { byToken = false, owner = null, renewerType = 'User', requester } = wish;
  const request = {
    ownerPrincipalType: owner === null ? null : 'User',
    ownerPrincipalName: owner,
    renewers: [{ principalType: renewerType, principalName: 'carl' }],
    maxLifetimeMs: -1n,
  };
  const { chunks } = encodeRequest(CreateDelegationToken, 3, { correlationId: 1, clientId: '' }, request);
  const envelope = {
    requestData: Buffer.concat(chunks).subarray(FRAME_SIZE_BYTES),
    requestPrincipal: encodePrincipal(`User:${requester}`, byToken),
    clientHostAddress: Buffer.from([10, 0, 0, 1]),
  };
  const answer = await cluster.ask(1, Envelope, envelope, { port: CONTROLLER_PORT });
  const response = decodeResponse(CreateDelegationToken, 3, answer.responseData!);
  assert.ok(!failed(response), String(response));
  const { errorCode, principalName, tokenRequesterPrincipalName } = response;
  return [errorCode, principalName, tokenRequesterPrincipalName];
}

test('users get tokens for themselves, and for others only with the right to create them', async () => {
  const cluster = new ClusterWorld({
    combined: 1,
    settings: [
      'delegation.token.secret.key=hush',
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users=User:ANONYMOUS;User:root',
    ],
  });
  await cluster.start();
  assert.deepEqual(await create(cluster, { requester: 'ann' }), [Errors.NONE, 'ann', 'ann']);
  assert.deepEqual(await create(cluster, { requester: 'root', owner: 'bob' }), [Errors.NONE, 'bob', 'root']);
  assert.deepEqual(await create(cluster, { requester: 'ann', owner: 'bob' }), [
    Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED,
    'bob',
    'ann',
  ]);
  assert.deepEqual(await create(cluster, { requester: 'ann', byToken: true }), [
    Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
    'ann',
    'ann',
  ]);
  assert.deepEqual(await create(cluster, { requester: 'ann', renewerType: 'Group' }), [
    Errors.INVALID_PRINCIPAL_TYPE,
    'ann',
    'ann',
  ]);
});
