import type { Registry } from '../../registry/registry.ts';
import type { SchemaType } from '../../registry/schema_judge.ts';
import { qualified } from '../../registry/subject_name.ts';
import { quoteLargeNumbers } from '../../schema/json_text.ts';
import { OwnSchemas } from '../../schema/own_schemas.ts';
import { PartDecoder } from '../../schema/part_decoder.ts';
import { SchemaProblem } from '../../schema/schema_problem.ts';
import type { SchemaProcess } from '../../schema/schema_process.ts';
import { subjectEncoder } from '../../schema/subject_encoder.ts';
import type * as api from '../api.ts';
import { PATIENCE_MS } from '../cluster_reader.ts';
import type { TestNode } from '../test_node.ts';
import type { Lifetime } from './lifetime.ts';
import { warnOfUnknownKeys } from './options.ts';

const PARTS = ['key', 'value'] as const;

/** The cluster's schema registry, as the helpers use it: without HTTP, a login, or the faults of clients. */
export class TestSchemas {
  readonly #nodes: readonly TestNode[];
  readonly #process: SchemaProcess;
  readonly #lifetime: Lifetime;
  readonly #schemas = new OwnSchemas(() => ({
    known: this.#node?.broker?.parts.registry.known,
    read: answer => this.#use(registry => registry.read(answer)),
  }));

  constructor(nodes: readonly TestNode[], process: SchemaProcess, lifetime: Lifetime) {
    this.#nodes = nodes;
    this.#process = process;
    this.#lifetime = lifetime;
  }

  get #node(): TestNode | undefined {
    return this.#nodes.find(({ isAnswering }) => isAnswering);
  }

  /** Repeats the call if its node is killed or shuts down, so the call must be idempotent. */
  async #use<Answer>(use: (registry: Registry) => Promise<Answer>): Promise<Answer> {
    for (;;) {
      const node = this.#node;
      if (node === undefined) {
        await this.#lifetime.until(
          () => this.#node,
          PATIENCE_MS,
          () => `The schema registry had no running broker for ${PATIENCE_MS} ms: start or resume a broker`,
        );
        continue;
      }
      const used = await node.unlessKilled(use(node.broker!.parts.registry)).catch(error => {
        if (node.isAnswering) throw error;
      });
      if (used !== undefined) return used.answer;
    }
  }

  async register(subject: string, schema: string | object, options: api.SchemaOptions): Promise<number> {
    warnOfUnknownKeys('registerSchema', options, ['type', 'references']);
    const { references = [], type = 'avro' } = options;
    if (!['avro', 'protobuf', 'json'].includes(type))
      throw new TypeError(`type is "${type}": use avro, protobuf or json`);
    const request = {
      subject: qualified(subject),
      schema: typeof schema === 'string' ? schema : JSON.stringify(schema),
      schemaType: type.toUpperCase() as SchemaType,
      references: references.map(({ version = -1, ...names }) => ({ ...names, version })),
    };
    const { id } = await this.#use(registry => registry.register(request));
    return id;
  }

  /** Replaces the keys and values that have a subject by their bytes. */
  async encode(
    given: readonly (api.NewRecord | string | Uint8Array)[],
    options: api.ProduceOptions,
  ): Promise<api.NewRecord[]> {
    const records = given.map(each =>
      typeof each === 'string' || ArrayBuffer.isView(each) ? { value: each } : { ...each },
    );
    for (const part of PARTS) {
      const subject = options[`${part}Subject`];
      if (subject === undefined) continue;
      const tools = { schemas: this.#schemas, process: this.#process };
      const encode = orThrow(
        await subjectEncoder(tools, subject, part === 'value' ? options.message : undefined),
      );
      for (const [at, record] of (records as { [Part in typeof part]?: unknown }[]).entries()) {
        if (record[part] == null) continue;
        const json = JSON.stringify(record[part], (_, each) =>
          typeof each === 'bigint' ? String(each) : each,
        );
        record[part] = orThrow(await encode(json), `Cannot produce the ${part} of record ${at}. `);
      }
    }
    return records;
  }

  /** @param how the option `decode` */
  async decode(records: api.StoredRecord[], how: api.RecordsOptions['decode']): Promise<api.StoredRecord[]> {
    if (typeof how === 'string' && how !== 'plain')
      throw new TypeError(`decode is "${how}": use true or 'plain'`);
    if (how !== true && how !== 'plain') return records;
    const unions = how === 'plain' ? how : 'wrapped';
    const encoded = records.map(({ keyBytes, valueBytes, headerBytes }) => ({
      key: keyBytes as Buffer | null,
      value: valueBytes as Buffer | null,
      headers: headerBytes as never,
    }));
    for (const part of PARTS) {
      const decoder = new PartDecoder(part, { process: this.#process, schemas: this.#schemas, unions });
      for (const [at, record] of records.entries()) {
        await decoder.decode(encoded, at);
        const result = decoder.resultOf(encoded[at]!);
        // Binary keys often begin with a zero byte, without being a schema's.
        if (
          result === undefined ||
          (part === 'key' && result instanceof SchemaProblem && result.kind === 'unknown')
        )
          continue;
        const { text } = orThrow(
          result,
          `Cannot decode the ${part} at offset ${record.offset} of partition ${record.partition}. `,
        );
        Object.assign(record, { [part]: text, [`${part}Data`]: JSON.parse(quoteLargeNumbers(text)) });
      }
    }
    return records;
  }

  close(): void {
    this.#process.close();
  }
}

function orThrow<Value>(value: Value | SchemaProblem, prefix = ''): Value {
  if (value instanceof SchemaProblem) throw new Error(prefix + value.message);
  return value;
}
