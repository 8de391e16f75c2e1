import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pastedSchema } from '../../src/console/messages/pasted_schema.ts';
import { NodeClock } from '../../src/io/node_clock.ts';
import { SchemaProcess } from '../../src/schema/schema_process.ts';

test('a schema is read as programs save it, and a word processor is named', async context => {
  const process = new SchemaProcess({ clock: new NodeClock() });
  context.after(() => process.close());
  const schema = '{"type":"string"}';
  await pastedSchema(process, 'avro', { text: `\uFEFF${schema}\r\n` });
  await assert.rejects(
    pastedSchema(process, 'avro', { text: schema.replaceAll('"', '”') }),
    /it has the quote ”/,
  );
});
