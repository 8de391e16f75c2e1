import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type AclOptions,
  aclsOf,
  filtersOf,
  parseOperation,
  parseResource,
} from '../../src/cli/input/acl_words.ts';
import { failed } from '../../src/model/failure.ts';
import { aclText } from '../../src/security/acl/acl.ts';
import { matchesFilter } from '../../src/security/acl/acl_filter.ts';

const NONE: AclOptions = {
  topic: [],
  group: [],
  transactionalId: [],
  delegationToken: [],
  userPrincipal: [],
  allowPrincipal: [],
  denyPrincipal: [],
  allowHost: [],
  denyHost: [],
  operation: [],
};

/** The ACLs as texts, without the parts that are the same in most; or why there are none. */
function texts(options: Partial<AclOptions>): string[] | string {
  const acls = aclsOf({ ...NONE, ...options });
  return failed(acls)
    ? acls.message
    : acls.map(acl => aclText(acl).replace(/^ALLOW User:alice | from \*$/g, ''));
}

const alice = { allowPrincipal: ['alice'] };

test("the roles have the rights of Kafka's tool", () => {
  const producer = { ...alice, producer: true, topic: ['a'], transactionalId: ['x'], idempotent: true };
  assert.deepEqual(texts(producer), [
    'WRITE on Topic:LITERAL:a',
    'DESCRIBE on Topic:LITERAL:a',
    'CREATE on Topic:LITERAL:a',
    'WRITE on TransactionalId:LITERAL:x',
    'DESCRIBE on TransactionalId:LITERAL:x',
    'IDEMPOTENT_WRITE on Cluster:LITERAL:kafka-cluster',
  ]);
  const consumer = { ...alice, consumer: true, topic: ['a'], group: ['g'], resourcePatternType: 'prefixed' };
  assert.deepEqual(texts(consumer), [
    'READ on Topic:PREFIXED:a',
    'DESCRIBE on Topic:PREFIXED:a',
    'READ on Group:PREFIXED:g',
  ]);
  const both = { ...alice, consumer: true, producer: true, topic: ['a'], group: ['g'] };
  assert.equal(texts(both).length, 5);
});

test('operations, users and hosts are combined', () => {
  assert.deepEqual(texts({ ...alice, topic: ['a', 'b'] }), [
    'ALL on Topic:LITERAL:a',
    'ALL on Topic:LITERAL:b',
  ]);
  const denied = { denyPrincipal: ['User:bob'], denyHost: ['10.0.0.1', '10.0.0.2'], cluster: true };
  assert.deepEqual(texts({ ...denied, operation: ['Alter'] }), [
    'DENY User:bob ALTER on Cluster:LITERAL:kafka-cluster from 10.0.0.1',
    'DENY User:bob ALTER on Cluster:LITERAL:kafka-cluster from 10.0.0.2',
  ]);
});

test('combinations that mean nothing are refused', () => {
  const cases: readonly [Partial<AclOptions>, RegExp][] = [
    [alice, /Choose resources with --topic/],
    [{ topic: ['a'] }, /Choose users/],
    [{ ...alice, producer: true }, /--producer needs --topic/],
    [{ ...alice, consumer: true, topic: ['a'] }, /and --group/],
    [{ ...alice, consumer: true, topic: ['a'], group: ['g'], operation: ['Read'] }, /leave out --operation/],
    [{ ...alice, topic: ['a'], denyHost: ['10.0.0.1'] }, /--deny-host needs --deny-principal/],
    [{ ...alice, idempotent: true, cluster: true }, /needs --producer/],
    [{ ...alice, group: ['g'], operation: ['Write'] }, /WRITE is not an operation of the type Group/],
    [{ ...alice, topic: ['a'], operation: ['Fly'] }, /"Fly" is not an operation/],
    [{ ...alice, topic: ['a'], resourcePatternType: 'match' }, /literal or prefixed/],
    [{ ...alice, topic: ['a'], resourcePatternType: 'regex' }, /must be one of literal, prefixed/],
  ];
  for (const [options, text] of cases) assert.match(String(texts(options)), text);
});

test('names are read as Kafka writes them', () => {
  assert.equal(parseOperation('DescribeConfigs'), 'DESCRIBE_CONFIGS');
  assert.equal(parseOperation('describe_configs'), 'DESCRIBE_CONFIGS');
  assert.deepEqual(parseResource('topic/a/b'), { type: 'Topic', name: 'a/b' });
  assert.deepEqual(parseResource('cluster'), { type: 'Cluster', name: 'kafka-cluster' });
  for (const text of ['topic', 'topic/', 'toString/a', 'cluster/a'])
    assert.ok(failed(parseResource(text)), text);
});

test('a missing option selects everything', () => {
  const acls = aclsOf({ ...NONE, ...alice, topic: ['a'], group: ['a'], operation: ['Read', 'Describe'] });
  assert.ok(!failed(acls));
  const selected = (options: Partial<Parameters<typeof filtersOf>[0]>): number => {
    const filters = filtersOf({ ...NONE, principal: [], ...options });
    assert.ok(!failed(filters));
    return acls.filter(acl => filters.some(filter => matchesFilter(acl, filter))).length;
  };
  assert.equal(selected({}), 4);
  assert.equal(selected({ principal: ['alice'] }), 4);
  assert.equal(selected({ principal: ['bob'] }), 0);
  assert.equal(selected({ topic: ['a'], operation: ['read'] }), 1);
  assert.equal(selected({ topic: ['a', 'b'] }), 2);
  assert.equal(selected({ resourcePatternType: 'prefixed' }), 0);
});
