import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DescribeClientQuotas } from '../../src/messages/48_describe_client_quotas.ts';
import { AlterClientQuotas } from '../../src/messages/49_alter_client_quotas.ts';
import { SingleNode } from '../support/single_node.ts';

test('responses name the client-id of a quota before its user, whatever the order of the request', async () => {
  const node = await SingleNode.start();
  const user = { entityType: 'user', entityName: 'ann' };
  const entries = [
    [user, { entityType: 'client-id', entityName: 'app' }],
    [{ entityType: 'client-id', entityName: null }, user],
  ].map(entity => ({ entity, ops: [{ key: 'producer_byte_rate', value: 1_000, remove: false }] }));
  const altered = await node.send(AlterClientQuotas, 1, { entries, validateOnly: false });
  const described = await node.send(DescribeClientQuotas, 1, { components: [], strict: false });
  for (const response of [altered, described]) {
    const names = response.entries?.map(({ entity }) => entity.map(part => part.entityName));
    assert.deepEqual(names, [
      ['app', 'ann'],
      [null, 'ann'],
    ]);
  }
});
