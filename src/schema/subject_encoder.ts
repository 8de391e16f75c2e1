import { isJson } from '../registry/schema_content.ts';
import type { SchemaLookup } from './schema_lookup.ts';
import { SchemaProblem } from './schema_problem.ts';
import type { SchemaProcess } from './schema_process.ts';
import { schemaSource } from './schema_task.ts';

/** Turns JSON into the bytes that a registry's serializer would write. */
export type SubjectEncoder = (json: string) => Promise<Buffer | SchemaProblem>;

/** Encodes with the latest version of a subject. @param messageType of a Protobuf schema; by default its first one */
export async function subjectEncoder(
  { process, schemas }: { readonly schemas: SchemaLookup; readonly process: SchemaProcess },
  subject: string,
  messageType?: string,
): Promise<SubjectEncoder | SchemaProblem> {
  const latest = await schemas.latest(subject);
  if (latest instanceof SchemaProblem) return latest;
  const { id, ruleSet } = latest;
  // One may encrypt a field, which would be written in the clear.
  const rule = Object.values(ruleSet ?? {})
    .flat()
    .filter(isJson)
    .find(({ disabled, mode }) => disabled !== true && String(mode).startsWith('WRITE'));
  if (rule !== undefined)
    return new SchemaProblem(
      `${subject} has the rule ${JSON.stringify(rule['name'])} for writing, which only its serializers run: use one of them`,
      'invalid',
    );
  const found = await schemas.get(`ids/${id}`);
  if (found instanceof SchemaProblem) return found;
  const { key: _, ...source } = found;
  const schema = schemaSource({ ...source, messageType });
  const prefix = Buffer.alloc(5);
  prefix.writeInt32BE(id, 1);
  return async json => {
    const payload = await process.encode(schema, json);
    if (!(payload instanceof SchemaProblem)) return Buffer.concat([prefix, payload]);
    const verdict = payload.kind === 'mismatch' ? 'It does not match' : 'Cannot use';
    return new SchemaProblem(`${verdict} the latest schema of ${subject}: ${payload.message}`, payload.kind);
  };
}
