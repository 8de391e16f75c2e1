import assert from 'node:assert/strict';
import { test } from 'node:test';
import { build } from 'esbuild';
import { lateMessages } from '../../scripts/build_messages.ts';
import { APIS } from '../../src/messages/apis.ts';
import type { Api, Message } from '../../src/protocol/schema.ts';

const declared = ({ name, key, versions, flexible, fields }: Message) => ({
  name,
  key,
  versions,
  flexible,
  fields,
});

test('the messages in the program of a node are those of the declarations, with fields that come later', async () => {
  const { outputFiles } = await build({
    entryPoints: ['src/messages/apis.ts'],
    bundle: true,
    format: 'esm',
    plugins: [lateMessages],
    write: false,
  });
  const built: readonly Api[] = (
    await import(`data:text/javascript,${encodeURIComponent(outputFiles[0]!.text)}`)
  ).APIS;
  const messagesOf = (apis: readonly Api[]) => apis.flatMap(({ request, response }) => [request, response]);
  assert.deepEqual(messagesOf(built).map(declared), messagesOf(APIS).map(declared));
  for (const message of messagesOf(built)) {
    assert.ok(!Object.hasOwn(message, 'fields'), `${message.name} declares its fields at once`);
    assert.ok(Object.is(message.fields, message.fields), `${message.name} declares its fields twice`);
  }
});
