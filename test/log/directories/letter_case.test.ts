import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DirectoriesWorld, identityOf, OTHER_TOPIC_ID } from '../../support/directories_world.ts';
import { append, batchOf, DEFAULT_CONFIG, ok } from '../../support/log_world.ts';

const OTHER = { topic: 'Events', topicId: OTHER_TOPIC_ID };

test('of two spellings that are created at once, the second can neither take nor delete the directory', async () => {
  const world = new DirectoriesWorld({}, { ignoresCase: true });
  const directories = await world.start();
  const opening = [{}, OTHER].map(each => directories.openLog(identityOf(each), DEFAULT_CONFIG));
  const [first, second] = await world.run(Promise.all(opening));
  assert.match(
    String(second),
    /Cannot store Events-0 in \/data: its disk ignores letter case, and events-0 is there/,
  );
  append(ok(first!), batchOf('kept'));
  await world.delete(OTHER);
  assert.match(String(await world.tryLog(OTHER)), /ignores letter case/);
  assert.match(String(await world.tryLog({ topic: '__Cluster_Metadata' })), /ignores letter case/);
  await world.shutDown();
  await world.start();
  assert.equal((await world.log()).endOffset, 1n);
});

test('a log whose directory came back in another letter case keeps its records', async () => {
  const world = new DirectoriesWorld({}, { ignoresCase: true });
  await world.start();
  append(await world.log(), batchOf('kept'));
  await world.shutDown();
  world.disk.rename('/data/events-0', '/backup');
  world.disk.rename('/backup', '/data/EVENTS-0');
  await world.start();
  assert.equal((await world.log()).endOffset, 1n);
  assert.ok(world.list('/data').includes('events-0'));
});

test('a log does not move to a directory that has another spelling of its name', async () => {
  const world = new DirectoriesWorld({ 'log.dirs': '/a,/b' }, { ignoresCase: true });
  const directories = await world.start();
  assert.equal((await world.log()).directory, '/a/events-0');
  assert.equal((await world.log(OTHER)).directory, '/b/Events-0');
  assert.match(
    String(await world.run(directories.moveLog(OTHER.topic, identityOf().index, '/a'))),
    /ignores letter case/,
  );
});
