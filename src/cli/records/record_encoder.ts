import type { ProducerRecord } from '../../client/producer/delivery.ts';
import { NodeClock } from '../../io/node_clock.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { SchemaProblem } from '../../schema/schema_problem.ts';
import { SchemaProcess } from '../../schema/schema_process.ts';
import { type SubjectEncoder, subjectEncoder } from '../../schema/subject_encoder.ts';
import type { CommandContext } from '../command_context.ts';
import { Misuse } from '../exit_codes.ts';
import { RegistryApi, type RegistryOptions } from '../schema/registry_api.ts';
import { asText } from './record_text.ts';

export interface EncodingOptions extends Pick<RegistryOptions, 'registry'> {
  readonly keySubject?: string | true;
  readonly valueSubject?: string | true;
  readonly message?: string;
}

/** Replaces keys and values in JSON by what a registry's serializer would write. */
export class RecordEncoder {
  readonly #process = new SchemaProcess({ clock: new NodeClock() });
  readonly #parts = new Map<'key' | 'value', SubjectEncoder>();

  static async open(
    context: CommandContext,
    topic: string,
    options: EncodingOptions,
  ): Promise<RecordEncoder | Failure> {
    const api = await RegistryApi.forRecords(context, options.registry);
    if (failed(api)) return api;
    const encoder = new RecordEncoder();
    for (const part of ['key', 'value'] as const) {
      const given = options[`${part}Subject`];
      if (given === undefined) continue;
      const tools = { schemas: api.schemas, process: encoder.#process };
      const encode = await subjectEncoder(
        tools,
        given === true ? `${topic}-${part}` : given,
        part === 'value' ? options.message : undefined,
      );
      if (encode instanceof SchemaProblem) return new Failure(Errors.UNKNOWN_SERVER_ERROR, encode.message);
      encoder.#parts.set(part, encode);
    }
    return encoder;
  }

  async encode(record: ProducerRecord): Promise<ProducerRecord | Failure> {
    const encoded = { ...record };
    for (const [part, encode] of this.#parts) {
      const bytes = record[part];
      if (bytes == null) continue;
      const json = asText(bytes);
      if (json === undefined)
        return new Misuse(
          `the ${part} is not JSON text. If it is encoded already, leave out --${part}-subject`,
        );
      const result = await encode(json);
      if (result instanceof SchemaProblem && result.kind === 'unavailable')
        return new Failure(Errors.UNKNOWN_SERVER_ERROR, result.message);
      if (result instanceof SchemaProblem) return new Misuse(`the ${part} is refused. ${result.message}`);
      encoded[part] = result;
    }
    return encoded;
  }

  close(): void {
    this.#process.close();
  }
}
