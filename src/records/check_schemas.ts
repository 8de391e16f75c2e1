/* Checks that keys and values name schemas that the registry has for their topic. Payloads are not decoded. */

import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { MAX_BATCH_SCHEMAS } from '../model/limits.ts';
import type { RecordView } from './record_view.ts';
import { schemaFrame } from './schema_frame.ts';

type Part = 'key' | 'value';
const PARTS = ['key', 'value'] as const;

/** The schemas that each part may have, as frames name them. A part without a set may have anything. */
export type SchemaRules = { readonly [Key in Part]?: ReadonlySet<string> } & {
  /** Set once the registry was asked about this batch: its reasons, by part and schema. */
  readonly refusals?: ReadonlyMap<string, string>;
};

export interface Unverified {
  readonly part: Part;
  readonly schema: string;
}

/** The failure for a batch about whose schemas the registry has to be asked first. Clients never get it. */
export class UnverifiedSchemasFailure extends Failure {
  readonly schemas: readonly Unverified[];

  constructor(schemas: readonly Unverified[]) {
    super(
      Errors.INVALID_RECORD,
      'The schemas of the batch are not verified yet, so nothing was written: try again',
    );
    this.schemas = schemas;
  }
}

export function validatedParts(config: {
  readonly confluentKeySchemaValidation: boolean;
  readonly confluentValueSchemaValidation: boolean;
}): Part[] {
  return PARTS.filter(part =>
    part === 'key' ? config.confluentKeySchemaValidation : config.confluentValueSchemaValidation,
  );
}

/** Looks at the records of one batch. */
export class SchemaCheck {
  readonly #rules: SchemaRules;
  readonly #parts: readonly Part[];
  readonly #unverified = new Map<string, Unverified>();
  /** The id in front of the last accepted part. Most records have that of the one before. */
  readonly #accepted: Record<Part, Buffer | undefined> = { key: undefined, value: undefined };

  constructor(rules: SchemaRules) {
    this.#rules = rules;
    this.#parts = PARTS.filter(part => rules[part] !== undefined);
  }

  /** Counts only if no record has an error. */
  get failure(): UnverifiedSchemasFailure | undefined {
    return this.#unverified.size === 0
      ? undefined
      : new UnverifiedSchemasFailure([...this.#unverified.values()]);
  }

  /** @returns why the record is refused */
  errorOf(record: RecordView): string | undefined {
    const { refusals } = this.#rules;
    for (const part of this.#parts) {
      const accepted = this.#accepted[part];
      if (accepted !== undefined && record.beginsPlainly(part, accepted)) continue;
      const bytes = record[part];
      if (bytes === null) continue;
      const frame = schemaFrame({ part, bytes, headers: record.headers });
      if (frame === undefined)
        return `The ${part} has no schema id, but the topic has confluent.${part}.schema.validation: write it with the serializer of a schema registry`;
      const { indexes, schema } = frame;
      if (this.#rules[part]!.has(schema)) {
        if (indexes === undefined)
          this.#accepted[part] = bytes.subarray(0, bytes.length - frame.bytes.length);
        continue;
      }
      const key = `${part} ${schema}`;
      if (refusals?.has(key) === true) return refusals.get(key);
      if (this.#unverified.size < MAX_BATCH_SCHEMAS) this.#unverified.set(key, { part, schema });
    }
    return undefined;
  }
}
