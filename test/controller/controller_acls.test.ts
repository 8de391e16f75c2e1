import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CreateAclsRequest, CreateAclsResponse } from '../../src/messages/30_create_acls.ts';
import { DeleteAclsRequest, DeleteAclsResponse } from '../../src/messages/31_delete_acls.ts';
import { MetadataImage } from '../../src/metadata/image/metadata_image.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { MAX_METADATA_BATCH_RECORDS } from '../../src/model/limits.ts';
import { type Acl, ANY, aclText, MATCH } from '../../src/security/acl/acl.ts';
import type { AclFilter } from '../../src/security/acl/acl_filter.ts';
import { aclOf } from '../support/acls.ts';
import { answered, Harness, request } from './harness.ts';

async function create(harness: Harness, acls: readonly Acl[]): Promise<[number, string | null][]> {
  const creations = acls.map(({ patternType, ...acl }) => ({ ...acl, resourcePatternType: patternType }));
  const asked = request(CreateAclsRequest, { creations });
  const answer = answered(CreateAclsResponse, await harness.time.run(harness.controller.createAcls(asked)));
  await harness.settle();
  return answer.results.map(({ errorCode, errorMessage }) => [errorCode, errorMessage]);
}

const EVERY = { resourceType: ANY, patternType: ANY, operation: ANY, permissionType: ANY };

function filters(wanted: readonly Partial<AclFilter>[]) {
  return request(DeleteAclsRequest, {
    filters: wanted.map(({ resourceName = null, principal = null, host = null, ...others }) => {
      const { resourceType, patternType, operation, permissionType } = { ...EVERY, ...others };
      return {
        resourceTypeFilter: resourceType,
        resourceNameFilter: resourceName,
        patternTypeFilter: patternType,
        principalFilter: principal,
        hostFilter: host,
        operation,
        permissionType,
      };
    }),
  });
}

async function remove(harness: Harness, ...wanted: readonly Partial<AclFilter>[]): Promise<string[][]> {
  const answer = answered(DeleteAclsResponse, await harness.controller.deleteAcls(filters(wanted)));
  await harness.settle();
  return answer.filterResults.map(({ matchingAcls }) => matchingAcls.map(aclText));
}

const texts = (image: MetadataImage) =>
  Array.from(image.acls.records(), ({ value }) => aclText(value as never));

const READ = 'ALLOW User:bob READ on Topic:LITERAL:orders from *';
const WRITE = 'ALLOW User:bob WRITE on Topic:LITERAL:orders from *';
const DENY = 'DENY User:* ALL on Topic:PREFIXED:ord from 10.0.0.1';
const GROUP = 'ALLOW User:eve READ on Group:LITERAL:* from *';

test('ACLs are added once and removed by filters, without their neighbours', async () => {
  const harness = await new Harness().lead();
  const added = await create(harness, [READ, WRITE, READ, DENY, GROUP].map(aclOf));
  assert.deepEqual(added, Array(5).fill([Errors.NONE, null]));
  await create(harness, [aclOf(READ)]);
  assert.deepEqual(texts(harness.image), [READ, WRITE, DENY, GROUP]);

  const exact = { ...aclOf(READ), resourceName: 'orders' };
  assert.deepEqual(await remove(harness, { ...exact, host: '10.0.0.1' }), [[]]);
  assert.deepEqual(await remove(harness, exact), [[READ]]);
  assert.deepEqual(texts(harness.image), [WRITE, DENY, GROUP]);

  const snapshot = new MetadataImage();
  for (const record of harness.image.records()) snapshot.replay(record, harness.image.lastOffset);
  assert.deepEqual(texts(snapshot), texts(harness.image));
  assert.equal(snapshot.acls.index.covers('Topic', 'ordinary'), true);

  const covering = { resourceType: 2, resourceName: 'orders', patternType: MATCH };
  assert.deepEqual(await remove(harness, covering, { principal: 'User:*' }), [[WRITE, DENY], [DENY]]);
  assert.deepEqual(texts(harness.image), [GROUP]);
});

test('an ACL that makes no sense is refused without the others', async () => {
  const harness = await new Harness().lead();
  const good = aclOf(READ);
  const refused: readonly (readonly [Partial<Acl>, RegExp])[] = [
    [{ resourceType: 0 }, /0 is not a type of resources/],
    [{ resourceType: ANY }, /1 is not a type/],
    [{ resourceType: 99 }, /99 is not a type/],
    [{ patternType: ANY }, /pattern type 1 is neither LITERAL nor PREFIXED/],
    [{ patternType: MATCH }, /pattern type 2/],
    [{ operation: ANY }, /1 is not an operation/],
    [{ permissionType: ANY }, /permission 1 is neither ALLOW nor DENY/],
    [{ resourceName: '' }, /name of the resource is empty/],
    [{ resourceType: 4, resourceName: 'mine' }, /called kafka-cluster, not "mine"/],
    [{ host: '10.0.0.0/33' }, /10.0.0.0.33 is not a network such as/],
    [{ principal: 'bob' }, /"bob" has no type, as in User:alice/],
  ];
  const results = await create(harness, [...refused.map(([change]) => ({ ...good, ...change })), good]);
  for (const [index, [change, text]] of refused.entries()) {
    assert.equal(results[index]![0], Errors.INVALID_REQUEST, JSON.stringify(change));
    assert.match(results[index]![1]!, text);
  }
  assert.deepEqual([results.at(-1), texts(harness.image)], [[Errors.NONE, null], [READ]]);
});

test('thousands of ACLs are added in steps, and not removed with one request', async () => {
  const harness = await new Harness().lead();
  const many = Array.from({ length: MAX_METADATA_BATCH_RECORDS + 1 }, (_, index) => ({
    ...aclOf(READ),
    resourceName: index % 2 === 0 ? `topic${index}` : '',
  }));
  const results = await create(
    harness,
    [...many, ...many.map(acl => ({ ...acl, principal: 'User:eve' }))].slice(0, 20_000),
  );
  // The results have no names, so their order counts.
  assert.ok(
    results.every(
      ([code], index) => (code === Errors.NONE) === (many[index % many.length]!.resourceName !== ''),
    ),
  );
  await create(
    harness,
    many.map((acl, index) => ({ ...acl, resourceName: `other${index}` })),
  );
  const answer = await harness.time.run(harness.controller.deleteAcls(filters([{}])));
  assert.ok(failed(answer));
  assert.equal(answer.code, Errors.INVALID_REQUEST);
  assert.match(answer.message, /Cannot remove more than 10000 ACLs at once/);
});
