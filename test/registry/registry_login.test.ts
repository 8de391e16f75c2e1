import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerParts } from '../../src/broker/broker_parts.ts';
import { isClosed } from '../../src/console/registry/registry_login.ts';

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
