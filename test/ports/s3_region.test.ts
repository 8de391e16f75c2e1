import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Answer, check, MockBucket } from './mock_bucket.ts';

const BYTES = Buffer.from('0123456789');
const movedTo = (region: string): Answer => [
  301,
  '<Error><Code>PermanentRedirect</Code></Error>',
  { 'x-amz-bucket-region': region },
];
const inIreland = (answer: Answer) =>
  new MockBucket(({ headers }) => (headers.authorization?.includes('/eu-west-1/') ? undefined : answer));
const misdirected = ({ requests }: MockBucket) =>
  requests.filter(({ status }) => [301, 400].includes(status));

test('the region of a bucket is learned once', async t => {
  const malformed = '<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>';
  for (const answer of [movedTo('eu-west-1'), [400, malformed] as const]) {
    const bucket = inIreland(answer);
    assert.equal(await check(await bucket.open(t)), undefined);
    assert.equal(misdirected(bucket).length, 1);
  }
});

test('calls that began together all follow the redirect', async t => {
  const bucket = inIreland(movedTo('eu-west-1'));
  const store = await bucket.open(t);
  const putAll = () => Promise.all(['a', 'b', 'c', 'd'].map(key => store.put(key, BYTES)));
  assert.deepEqual([...(await putAll()), ...(await putAll())], Array(8).fill(undefined));
  assert.ok(misdirected(bucket).length <= 4);
});

test('a call follows one redirect, and only to the name of a region', async t => {
  const restless = new MockBucket((_, { requests }) => movedTo(`region-${requests.length}`));
  assert.match(String(await (await restless.open(t)).get('a')), /Set the bucket's region/);
  assert.equal(restless.requests.length, 2);
  const odd = new MockBucket(() => movedTo('no.region/'));
  assert.match(String(await (await odd.open(t)).get('a')), /Set the bucket's region/);
  assert.equal(odd.requests.length, 1);
});
