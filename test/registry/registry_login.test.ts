import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Context } from 'hono';
import type { BrokerParts } from '../../src/broker/broker_parts.ts';
import { isClosed, whyRightsAreUnknown } from '../../src/console/broker_rights.ts';
import { askForLogin } from '../../src/console/registry/registry_login.ts';

function controllerBeside(protocols: readonly number[], aclCount = 0): BrokerParts {
  const current = {
    roles: ['controller'],
    authorizerClassName: '',
    controllerListenerNames: [],
    listeners: [],
  };
  const brokers = new Map(
    protocols.map((securityProtocol, id) => [id, { listeners: [{ securityProtocol }] }]),
  );
  return {
    node: { current },
    metadata: { image: { acls: { size: aclCount }, cluster: { brokers } } },
  } as unknown as BrokerParts;
}

test('a controller asks for a login unless it knows that the brokers do not', () => {
  const worlds = [
    controllerBeside([0, 0]),
    controllerBeside([0, 2]),
    controllerBeside([]),
    controllerBeside([0], 1),
  ];
  assert.deepEqual(worlds.map(isClosed), [false, true, true, true]);
});

test('a controller that knows no broker yet has clients try again', () => {
  assert.match(askForLogin(controllerBeside([])).message, /try again/);
  assert.match(askForLogin(controllerBeside([2])).message, /Log in first/);
});

test('a controller without an authorizer leaves records and schemas of a closed cluster to the brokers', () => {
  const isRefused = (parts: BrokerParts) =>
    [{ user: null }, { user: 'carl', isAllowed: () => true }, { user: 'ops' }].map(
      visitor => whyRightsAreUnknown({ get: () => visitor } as unknown as Context, parts) !== undefined,
    );
  assert.deepEqual(isRefused(controllerBeside([0])), [false, false, false]);
  const parts = controllerBeside([2]);
  assert.deepEqual(isRefused(parts), [true, true, false]);
  Object.assign(parts.node.current, { authorizerClassName: 'StandardAuthorizer' });
  assert.deepEqual(isRefused(parts), [false, false, false]);
});
