import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { run } from '../support/command_line.ts';
import { RealBroker } from '../support/real_broker.ts';

let broker: RealBroker;

before(async () => {
  broker = await RealBroker.start();
});
after(() => broker.stop());

const odradek = (words: string, isTTY = false) => run([...words.split(' '), '-B', broker.address], { isTTY });
const trash = async () =>
  (JSON.parse((await odradek('topic trash -o json')).stdout) as { topic: string }[]).map(item => item.topic);

test('a deleted topic is listed and undeleted, past an empty one of the same name', async () => {
  await odradek('produce orders --value a --value b');
  assert.match(
    (await odradek('topic delete orders', true)).stderr,
    /To undo this until .*topic restore orders/,
  );
  assert.match((await odradek('topic trash')).stdout, /^orders +topic +2 /m);
  await odradek('topic create orders');
  const refused = await odradek('topic restore orders');
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /already exists.*--as OTHER/s);
  assert.equal((await odradek('topic delete orders')).stderr, '');
  assert.match(
    (await odradek('topic restore orders')).stdout,
    /^Restored the topic orders.* 0 +0 +2 +complete/s,
  );
  assert.equal((await odradek('consume orders -e')).stdout, 'a\nb\n');
});

test('a deleted __consumer_offsets gives groups their offsets back, and names those that it does not', async () => {
  await odradek('produce billed --value a --value b');
  for (const group of ['lacks', 'moved']) await odradek(`group seek ${group} -t billed --to 1 --execute`);
  await odradek('topic delete __consumer_offsets');
  await odradek('group seek moved -t billed --to 2 --execute');
  const { code, stderr, stdout } = await odradek('topic restore __consumer_offsets');
  assert.equal(code, 0, stderr);
  assert.match(
    stdout,
    /^Restored 1 offset of 1 group, deleted at .*\nmoved +billed +0 +1 +the group keeps its offset 2\n$/s,
  );
  assert.match(stderr, /may have skipped records/);
  assert.match((await odradek('group describe lacks')).stdout, /billed +0 +1 +2 +1/);
  assert.doesNotMatch((await odradek('topic list --internal')).stdout, /restored/);
});

test('a purge names what it erases', async () => {
  await odradek('topic trash --purge --all');
  await odradek('topic create a b c');
  await odradek('topic delete a b');
  assert.equal((await odradek('topic delete c --purge')).stderr, '');
  assert.match((await odradek('topic delete a --purge --if-exists')).stderr, /still has an earlier a/);
  assert.equal((await odradek('topic trash --purge')).code, 2);
  assert.equal((await odradek('topic trash c --purge')).code, 1);
  assert.match((await odradek('topic trash a --purge --dry-run')).stdout, /would be purged/);
  assert.deepEqual(await trash(), ['b', 'a']);
  assert.equal((await odradek('topic trash a --purge')).code, 0);
  assert.deepEqual(await trash(), ['b']);
});

test('a purge shows its progress on a terminal, and only there', async () => {
  await odradek('topic trash --purge --all');
  await odradek('topic create d e f');
  await odradek('topic delete d e f');
  assert.doesNotMatch((await odradek('topic trash --purge --all --dry-run', true)).stderr, /Purging/);
  assert.equal((await odradek('topic trash f --purge')).stderr, '');
  const { stderr } = await odradek('topic trash --purge --all', true);
  assert.match(stderr, /Purging 1 of 2: [de]/);
  assert.ok(stderr.endsWith('\r\u001b[K'), 'the line is removed');
  assert.deepEqual(await trash(), []);
});

test('changes of settings say what they delete, and ask nothing', async () => {
  await odradek('produce kept --value a --value b');
  assert.match(
    (await odradek('topic alter kept -c retention.bytes=0 --dry-run')).stderr,
    /would delete up to 2 of the 2 records of kept \(about \d+ B\)/,
  );
  const changed = await odradek('config set topic/kept cleanup.policy=compact');
  assert.match(changed.stderr, /Compaction will delete all but the last of each key from the 2 records/);
  assert.match(changed.stdout, /done/);
});

test('turning the trash off says what it erases, and later deletions warn that they are final', async () => {
  await odradek('topic create first second');
  await odradek('topic delete first');
  const off = 'config set broker trash.retention.ms=0';
  assert.match((await odradek(`${off} --dry-run`)).stderr, /would erase \d items? of the trash/);
  await odradek(off);
  assert.match((await odradek('topic delete second --dry-run')).stderr, /Deletions are final/);
  assert.match((await odradek('topic delete second')).stderr, /Deletions are final/);
});
