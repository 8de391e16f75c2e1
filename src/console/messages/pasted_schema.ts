/* Schemas that come with a request. */

import { typographicQuotesIn } from '../../model/typographic_quotes.ts';
import { SchemaProblem } from '../../schema/schema_problem.ts';
import type { SchemaProcess } from '../../schema/schema_process.ts';
import { type SchemaSource, schemaSource } from '../../schema/schema_task.ts';
import type { Schema } from '../api/messages.ts';
import { Refusal } from '../refusal.ts';

const MAX_SCHEMA_CHARACTERS = 256 * 1024;

/** Checks the schema of a request. @throws {Refusal} 400 if it is invalid */
export async function pastedSchema(
  process: SchemaProcess,
  form: 'avro' | 'protobuf',
  schema: Schema,
): Promise<SchemaSource> {
  if (schema.text.length > MAX_SCHEMA_CHARACTERS) {
    throw new Refusal(413, `The schema is longer than the maximum of ${MAX_SCHEMA_CHARACTERS} characters`);
  }
  const { framing = 'none', messageType } = schema;
  const text = schema.text.replace(/^\uFEFF/, '');
  const source = schemaSource({ form, text, framing, messageType });
  const problem = await process.check(source);
  if (problem === undefined) return source;
  if (problem.kind !== 'invalid') throw unusable(problem);
  // Comments in Protobuf may have such quotes.
  const quotes = form === 'avro' ? typographicQuotesIn(text) : undefined;
  const why = quotes === undefined ? problem.message : `it ${quotes}`;
  throw new Refusal(400, `The schema is not valid ${form === 'avro' ? 'Avro' : 'Protobuf'}: ${why}`);
}

/** Encodes the JSON of a request's field. @throws {Refusal} 400 if it does not match the schema */
export async function encodeField(
  process: SchemaProcess,
  schema: SchemaSource,
  { json, name }: { readonly name: string; readonly json: string },
): Promise<Buffer> {
  const encoded = await process.encode(schema, json);
  if (!(encoded instanceof SchemaProblem)) return encoded;
  if (encoded.kind !== 'mismatch') throw unusable(encoded);
  throw new Refusal(400, `${name} does not match its schema: ${encoded.message}`);
}

function unusable({ kind, message }: SchemaProblem): Refusal {
  return new Refusal(kind === 'unavailable' ? 503 : 400, `Cannot use the schema: ${message}`);
}
