import assert from 'node:assert/strict';
import { test } from 'node:test';
import { accessOf } from '../../../src/handlers/authorization/access.ts';
import type { RequestContext } from '../../../src/handlers/request_context.ts';
import { Errors } from '../../../src/model/error_codes.ts';
import { API_TABLE } from '../../../src/node/features/all_features.ts';
import { StandardAuthorizer } from '../../../src/security/acl/standard_authorizer.ts';
import { NO_AUDIT } from '../../../src/security/audit.ts';

test('clients turn to another node until this one has loaded the ACLs', () => {
  const authorizer = new StandardAuthorizer({
    superUsers: new Set(['User:node']),
    allowsUncovered: true,
    acls: () => undefined,
    audit: NO_AUDIT,
  });
  const checkFor = (principal: string) => {
    const client = { principal, host: '10.0.0.1', listenerName: 'CONTROLLER' };
    const context = { client, handler: API_TABLE[0] } as unknown as RequestContext;
    const access = accessOf(context, { authorizer });
    return [access.check('ALTER Cluster')?.code, access.check('CLUSTER_ACTION Cluster')?.code];
  };
  assert.deepEqual(checkFor('User:node'), [undefined, undefined]);
  assert.deepEqual(checkFor('User:bob'), [Errors.NOT_CONTROLLER, Errors.CLUSTER_AUTHORIZATION_FAILED]);
});
