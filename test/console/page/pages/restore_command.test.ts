import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  NO_CHOICE,
  type RestoreChoice,
  restoreCommand,
} from '../../../../src/console/page/pages/backup/restore_command.ts';
import { failed } from '../../../../src/model/failure.ts';
import { formatStoreUrl, parseStoreUrl } from '../../../../src/model/store_location.ts';

const command = (choice: Partial<RestoreChoice>) =>
  restoreCommand('s3://acme/a?region=b&path-style=true', { ...NO_CHOICE, ...choice }, 'utc');

test('the command of a restore quotes what a shell would read', () => {
  assert.equal(
    command({ time: '2026-11-30 12:00+01:00', topic: 'orders', newName: 'old', broker: 'a; b' }).text,
    "odradek backup restore 's3://acme/a?region=b&path-style=true' --at 2026-11-30T11:00:00.000Z --topic orders --as old -B 'a; b'",
  );
});

test('a wrong field gives no command', () => {
  for (const [key, value] of [
    ['time', 'noon'],
    ['topic', 'a b'],
    ['newName', 'without-topic'],
  ] as const) {
    const { problems, text } = command({ [key]: value });
    assert.deepEqual([text, typeof problems[key]], [undefined, 'string']);
  }
});

test("the command's URL names the same location as backup.url", () => {
  for (const url of [
    's3://acme',
    's3://acme/a%3Fb%2541%20?endpoint=http://store:9000/a%26b%2B&region=eu&path-style=false&provider=gcs',
    'file:///mnt/a%2541?b%20',
    'file:///C:/backup',
  ]) {
    const location = parseStoreUrl(url);
    assert.ok(!failed(location));
    assert.deepEqual(parseStoreUrl(formatStoreUrl(location)), location);
  }
});
