/* Mocks of providers that lack If-None-Match on writes. They follow the providers' documentation and their users' reports. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { googleAuthorization } from '../../src/io/stores/google_writes.ts';
import { type BucketRequest, check, MockBucket, s3Error } from './mock_bucket.ts';
import { kindOf, STORE_CONTRACT } from './store_contract.ts';

const KEYS = { accessKeyId: 'dummy', secretAccessKey: 'dummy' };
const sha256 = (bytes: string | Buffer) => createHash('sha256').update(bytes).digest('hex');

function hasGoogleSignature({ body, headers, method, url }: BucketRequest): boolean {
  const request = { method, path: url.pathname, headers: headers as Record<string, string> };
  return (
    url.search === '' &&
    headers['x-goog-content-sha256'] === sha256(body) &&
    headers.authorization === googleAuthorization(request, KEYS)
  );
}

/** Cloud Storage ignores If-None-Match on a write, and refuses its own headers beside Amazon's. */
const googleBucket = () =>
  new MockBucket((request, bucket) => {
    const { 'if-none-match': _, ...headers } = request.headers;
    const has = (family: string) => Object.keys(headers).some(name => name.startsWith(family));
    if (has('x-goog-') && has('x-amz-')) return s3Error(400, 'ExcessHeaderValues');
    if (has('x-goog-') && !hasGoogleSignature(request)) return s3Error(403, 'SignatureDoesNotMatch');
    if (headers['x-goog-if-generation-match'] === '0' && bucket.objects.has(request.key))
      return s3Error(412, 'PreconditionFailed');
    return bucket.answer({ ...request, headers });
  });

test('Cloud Storage keeps conditional writers apart', async t => {
  const store = await googleBucket().open(t, { provider: 'gcs' });
  assert.equal(await check(store), undefined);
  await STORE_CONTRACT['lets one of several conditional writers win']!(store);
  assert.equal(await store.put('a b/ü+%&', Buffer.alloc(0), { ifAbsent: true }), undefined);
});

test('a provider that does not fit its store fails the check', async t => {
  assert.match(String(await check(await googleBucket().open(t))), /ignores conditional writes/);
  const plain = await new MockBucket().open(t, { provider: 'gcs' });
  assert.match(String(await check(plain)), /ignores conditional writes/);
});

test('Backblaze B2 takes a tier, and says why it takes no backup', async t => {
  const bucket = new MockBucket(({ headers }) =>
    'if-none-match' in headers ? s3Error(501, 'NotImplemented') : undefined,
  );
  const store = await bucket.open(t);
  assert.equal(await check(store, false), undefined);
  const failure = await check(store);
  assert.equal(kindOf(failure), 'refused');
  assert.match(String(failure), /no conditional writes.*Back up to another store/);
  assert.equal(bucket.objects.size, 0);
});

test('the signature for Google equals that of curl --aws-sigv4 goog:goog:auto:storage', () => {
  const headers = {
    host: '127.0.0.1:28050',
    'x-goog-if-generation-match': '0',
    'x-goog-date': '20261231T150135Z',
    'x-goog-content-sha256': sha256('0123456789'),
    'content-type': 'application/octet-stream',
    'content-length': '10',
  };
  assert.equal(
    googleAuthorization(
      { method: 'PUT', path: '/bucket/p/a%20b', headers },
      { ...KEYS, secretAccessKey: 'secret' },
    ),
    'GOOG4-HMAC-SHA256 Credential=dummy/20261231/auto/storage/goog4_request, ' +
      'SignedHeaders=content-type;host;x-goog-content-sha256;x-goog-date;x-goog-if-generation-match, ' +
      'Signature=7ec2f14e102e408838c37966f155fa34303a325428192eb16e38c6bbf9b10321',
  );
});
