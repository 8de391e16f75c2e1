import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ListMultipartUploadsCommand, PutBucketVersioningCommand } from '@aws-sdk/client-s3';
import { S3Store } from '../../src/io/stores/s3_store.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { checkStore } from '../../src/store/check_store.ts';
import { skipWithout, startS3Server } from '../support/s3_servers.ts';
import { keysOf, kindOf, STORE_CONTRACT } from './store_contract.ts';

for (const program of ['weed', 'moto_server'] as const) {
  test(`the S3 store on ${program}`, { skip: skipWithout(program) }, async t => {
    const { client, location, stop } = await startS3Server(program);
    t.after(stop);
    for (const [at, [name, check]] of Object.entries(STORE_CONTRACT).entries()) {
      await t.test(name, () => check(new S3Store({ ...location, prefix: `${at}/` })));
    }
    await t.test('leaves no unfinished upload', async () => {
      const { Uploads = [] } = await client.send(
        new ListMultipartUploadsCommand({ Bucket: location.bucket }),
      );
      assert.deepEqual(Uploads, []);
    });
    await t.test('does not take a missing bucket for a missing object', async () => {
      const failure = await new S3Store({ ...location, bucket: 'missing' }).get('a');
      assert.equal(kindOf(failure), 'refused');
      assert.match(String(failure), /NoSuchBucket.*Create the bucket/);
    });
    if (program !== 'weed') {
      const VersioningConfiguration = { Status: 'Enabled' } as const;
      await client.send(new PutBucketVersioningCommand({ Bucket: location.bucket, VersioningConfiguration }));
      await t.test('passes the check in a versioned bucket', () =>
        STORE_CONTRACT['passes the check, which leaves nothing']!(
          new S3Store({ ...location, prefix: 'versioned/' }),
        ),
      );
      return;
    }
    await t.test('names a wrong secret', async () => {
      const credentials = { accessKeyId: 'dummy-key', secretAccessKey: 'wrong' };
      assert.match(String(await new S3Store({ ...location, credentials }).get('a')), /AWS_SECRET_ACCESS_KEY/);
    });
    await t.test('lists and deletes more than a page', async () => {
      const store = new S3Store(location);
      const keys = Array.from({ length: 1_010 }, (_, at) => `${at % 3}/${at}`).sort();
      for (const key of keys) await store.put(key, Buffer.from(key));
      assert.deepEqual(await keysOf(store, ''), keys);
      assert.equal(await store.delete(keys), undefined);
      assert.deepEqual(await keysOf(store, ''), []);
    });
  });
}

test('the check finds that rclone ignores conditions, and lists by age', {
  skip: skipWithout('rclone'),
}, async t => {
  const { location, stop } = await startS3Server('rclone');
  t.after(stop);
  const check = (conditionalPut: boolean) =>
    checkStore(new S3Store(location), new SeededRandom(1), { conditionalPut });
  assert.match(String(await check(true)), /ignores conditional writes/);
  assert.match(String(await check(false)), /in the order of their keys/);
});
