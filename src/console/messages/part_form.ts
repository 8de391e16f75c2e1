import type { ConsumedRecord } from '../../client/consumer/consumer.ts';
import type { PartDecoder } from '../../schema/part_decoder.ts';
import { SchemaProblem } from '../../schema/schema_problem.ts';
import type { Payload } from '../api/messages.ts';
import { type PayloadForm, payloadOf } from './payload_forms.ts';

/** How a request shows keys and values. */
export interface MessageForms {
  readonly key: PartForm;
  readonly value: PartForm;
}

/** Formats the keys or the values of the records that one request reads. */
export class PartForm {
  readonly #part: 'key' | 'value';
  readonly #form: PayloadForm;
  readonly #decoder: PartDecoder | undefined;

  /** @param decoder decodes what was written with its schemas; `form` is for everything else */
  constructor(part: 'key' | 'value', form: PayloadForm, decoder?: PartDecoder) {
    this.#part = part;
    this.#form = form;
    this.#decoder = decoder;
  }

  /** Prepares the record at an index for {@link view} and {@link searchText}. */
  decode(records: readonly ConsumedRecord[], at: number): Promise<void> | undefined {
    return this.#decoder?.decode(records, at);
  }

  /** @param maxChars the maximum length of the text */
  view(record: ConsumedRecord, maxChars: number): Payload | null {
    const bytes = record[this.#part];
    const decoded = this.#decoder?.resultOf(record);
    if (bytes === null || decoded === undefined) return this.#form.view(bytes, maxChars);
    if (decoded instanceof SchemaProblem)
      return { ...this.#form.view(bytes, maxChars)!, problem: decoded.message };
    return {
      ...payloadOf(decoded, { maxChars, sizeBytes: bytes.length }),
      ...(decoded.schema !== undefined && { schema: decoded.schema }),
    };
  }

  /** The full text for filters. */
  searchText(record: ConsumedRecord): string {
    const decoded = this.#decoder?.resultOf(record);
    return decoded === undefined || decoded instanceof SchemaProblem
      ? this.#form.searchText(record[this.#part])
      : decoded.text;
  }
}
