import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Answer, check, MockBucket, s3Error } from './mock_bucket.ts';
import { kindOf } from './store_contract.ts';

const BYTES = Buffer.from('0123456789');
const DENIED = s3Error(403, 'AccessDenied');

test('a policy that lists only its prefix hides no missing object', async t => {
  const bucket = new MockBucket(({ key, method, url }, { objects }) => {
    const isAllowed = key === '' ? url.searchParams.get('prefix')?.startsWith('p/') : objects.has(key);
    return method !== 'GET' || isAllowed ? undefined : DENIED;
  });
  const store = await bucket.open(t);
  assert.equal(await check(store), undefined);
  await store.put('a1', BYTES);
  assert.equal(kindOf(await store.get('a')), 'missing');
  assert.equal(kindOf(await store.get('a', { position: 1, length: 2 })), 'missing');
});

test('a denial is no missing object, unless a whole list lacks the key', async t => {
  const page = (content: string): Answer => [200, `<ListBucketResult>${content}</ListBucketResult>`];
  const truncated = page('<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>');
  for (const [list, kind] of [
    [undefined, 'refused'],
    [truncated, 'refused'],
    [page('<IsTruncated>true</IsTruncated><Contents><Key>p/a1</Key></Contents>'), 'refused'],
    [DENIED, 'refused'],
    [[200, '<html><p>Welcome</p></html>'], 'refused'],
    [s3Error(404, 'NoSuchKey'), 'refused'],
    [s3Error(409, 'OperationAborted'), 'unavailable'],
  ] as const) {
    const bucket = new MockBucket(({ key, url }) => {
      if (key !== '') return DENIED;
      return url.searchParams.has('continuation-token') ? undefined : list;
    });
    bucket.objects.set('p/a', BYTES);
    assert.equal(kindOf(await (await bucket.open(t)).get('a')), kind, String(list));
  }
});

test('an object that appears between the read and the list is returned', async t => {
  const bucket = new MockBucket((_, { objects }) => {
    if (objects.has('p/a')) return undefined;
    objects.set('p/a', BYTES);
    return DENIED;
  });
  assert.deepEqual(await (await bucket.open(t)).get('a'), BYTES);
});

test('errors of KMS name the key as their cause', async t => {
  for (const [answer, kind, message] of [
    [
      s3Error(403, 'AccessDenied', 'No policy allows the kms:Decrypt action'),
      'refused',
      /Allow kms:Generate/,
    ],
    [s3Error(400, 'KMS.DisabledException'), 'refused', /KMS key is enabled/],
    [s3Error(400, 'KMS.NotFoundException'), 'refused', /KMS key is enabled/],
    [s3Error(400, 'KMS.ThrottlingException'), 'unavailable', /Bucket Key/],
  ] as const) {
    const bucket = new MockBucket(({ key }) => (key === '' ? undefined : answer));
    bucket.objects.set('p/a', BYTES);
    const store = await bucket.open(t);
    for (const failure of [await store.get('a'), await store.put('a', BYTES)]) {
      assert.equal(kindOf(failure), kind);
      assert.match(String(failure), message);
    }
  }
});
