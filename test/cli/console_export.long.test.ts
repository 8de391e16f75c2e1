import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '../../src/testing/index.ts';
import { run } from '../support/command_line.ts';

test("the console's export is imported with the same bytes, headers and times", async context => {
  const cluster = await startCluster({ console: true, schemaRegistry: true, topics: ['from', 'to'] });
  context.after(() => cluster.stop());
  const cli = async (line: string, input?: string) => {
    const { code, stderr, stdout } = await run([...line.split(' '), '-B', cluster.bootstrapServers], {
      input,
    });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const schema = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'int' }] });
  await fetch(`${cluster.schemaRegistryUrl}/subjects/from-value/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema }),
  });
  await cli(`produce from --value-subject --registry ${cluster.schemaRegistryUrl}`, '{"id":7}\n');
  const manyHeaders = Object.fromEntries(Array.from({ length: 120 }, (_, at) => [`h${at}`, `${at}`]));
  await cluster.produce('from', [
    {
      key: Buffer.of(255, 0),
      value: '{ "id": 1 }',
      headers: { bytes: Buffer.of(254, 1), long: 'x'.repeat(5_000) },
    },
    { key: 'ff00', value: null, headers: manyHeaders },
    { value: Buffer.of(255, 254, 0, 1) },
  ]);
  const file = await (
    await fetch(new URL('/api/v1/topics/from/export?from=start', cluster.consoleUrl))
  ).text();
  assert.match(file, /"valueForm":"avro"/);
  await cli('produce to --json', file);
  const content = (topic: string) =>
    cli(`consume ${topic} -e -f %d|%K|%k{hex}|%V|%v{hex}|%h{%k=%v{hex},}\\n`);
  assert.equal(await content('to'), await content('from'));
});
