import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failed } from '../../src/model/failure.ts';
import type { S3Location } from '../../src/model/object_store.ts';
import { describeLocation, parseStoreUrl, providerAt } from '../../src/model/store_location.ts';

test('spellings of one location give the same result', () => {
  for (const [text, url] of [
    [' S3://bucket//a/b/ ', 's3://bucket/a/b'],
    ['s3://bucket?endpoint=http://127.0.0.1:9000&path-style=TRUE', 's3://bucket'],
    ['file:///mnt/my%20backup/', 'file:///mnt/my backup'],
    ['file://localhost/mnt/100%', 'file:///mnt/100%'],
    ['file://C:\\data\\backup', 'file:///C:/data/backup'],
  ] as const) {
    const location = parseStoreUrl(text);
    assert.equal(failed(location) ? location : describeLocation(location), url);
  }
});

test('a wrong URL gets its reason, without its secrets', () => {
  for (const [text, reason] of [
    ['/mnt/backup', /file:\/\/\/FOLDER/],
    ['file://backup', /absolute path/],
    ['s3://key:hunter2/x@bucket', /credentials/],
    ['s3://bucket?secret=hunter2', /unknown option/],
    ['s3://host:9000/bucket', /endpoint=URL/],
    ['s3://bucket?endpoint=host:9000', /https:/],
    ['s3://bucket?provider=hunter2', /s3 or gcs/],
    ['s3://bucket/a/../b', /prefix/],
  ] as const) {
    assert.match(String(parseStoreUrl(text)), reason);
    assert.doesNotMatch(String(parseStoreUrl(text)), /hunter2/);
  }
});

test('the provider is named, or follows from the host', () => {
  assert.equal((parseStoreUrl('s3://bucket?provider=GCS') as S3Location).provider, 'gcs');
  for (const host of ['storage.googleapis.com', 'storage.europe-west3.rep.googleapis.com:443/'])
    assert.equal(providerAt(`https://${host}`), 'gcs');
  for (const endpoint of [undefined, 'no URL', 'https://s3.example/storage.googleapis.com'])
    assert.equal(providerAt(endpoint), 's3');
});
