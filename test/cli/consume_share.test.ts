import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '../../src/testing/index.ts';
import { run } from '../support/command_line.ts';

test('consume --share accepts the records that it prints, and no others', async t => {
  const cluster = await startCluster({ topics: ['jobs'] });
  t.after(() => cluster.stop());
  const printed = async (words: string, input?: string) => {
    const { code, stderr, stdout } = await run([...words.split(' '), '-B', cluster.bootstrapServers], {
      input,
    });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  await printed('config set group/queue share.auto.offset.reset=earliest');
  await printed('produce jobs --array', '[1, 2, 3]');
  await printed('produce jobs --csv', '\ufeffa;b\r\n4;"x;y"\r\n');
  assert.equal(await printed('consume jobs --share queue --count 2'), '1\n2\n');
  await assert.rejects(printed('consume jobs --share queue --count 1 --no-commit'), /accepts the records/);
  assert.equal(await printed('consume jobs --share queue --count 2'), '3\n{"a":"4","b":"x;y"}\n');
  await assert.rejects(printed('consume jobs --share queue --from start'), /cannot be combined/);
  await cluster.group('queue').caughtUp();
});
