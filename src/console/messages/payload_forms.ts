import { isJson } from '../../schema/json_text.ts';
import type { FormChoice, Payload } from '../api/messages.ts';

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/** Larger payloads are not checked for JSON. */
const MAX_JSON_BYTES = 1024 * 1024;
/** The maximum length of a character in UTF-8. */
const BYTES_A_CHARACTER = 4;

/** Decodes UTF-8. @returns undefined for invalid bytes */
export function asText(bytes: Uint8Array): string | undefined {
  try {
    return UTF8.decode(bytes);
  } catch {
    return undefined;
  }
}

type PlainForm = Exclude<FormChoice, 'avro' | 'protobuf'>;

/** Formats bytes without a schema. */
export class PayloadForm {
  readonly #choice: PlainForm;

  constructor(choice: PlainForm) {
    this.#choice = choice;
  }

  /** @param maxChars the maximum length of the text */
  view(bytes: Uint8Array | null, maxChars: number): Payload | null {
    if (bytes === null) return null;
    return payloadOf(this.#shown(bytes, maxChars), { maxChars, sizeBytes: bytes.length });
  }

  /** The full text for filters. It does not detect the format, because the text is the same. */
  searchText(bytes: Uint8Array | null): string {
    if (bytes === null) return '';
    if (this.#choice === 'hex' || this.#choice === 'base64') {
      return this.#shown(bytes, Infinity).text;
    }
    return asText(bytes) ?? hex(bytes, Infinity);
  }

  #shown(bytes: Uint8Array, maxChars: number): Shown {
    switch (this.#choice) {
      case 'hex':
        return { form: 'hex', ...hexShown(bytes, maxChars) };
      case 'base64':
        return { form: 'base64', text: Buffer.from(bytes).toString('base64') };
      case 'text':
        return (
          textShown(bytes, maxChars) ?? {
            form: 'hex',
            ...hexShown(bytes, maxChars),
            problem: 'Not valid UTF-8',
          }
        );
      case 'json':
      case 'auto':
        return this.#guessed(bytes, maxChars);
    }
  }

  #guessed(bytes: Uint8Array, maxChars: number): Shown {
    const isWanted = this.#choice === 'json';
    const text = bytes.length <= MAX_JSON_BYTES ? asText(bytes) : undefined;
    if (text !== undefined && isJson(text)) return { form: 'json', text };
    const shown: Shown = (text === undefined ? textShown(bytes, maxChars) : { form: 'text', text }) ?? {
      form: 'hex',
      ...hexShown(bytes, maxChars),
    };
    if (!isWanted) return shown;
    const why =
      bytes.length > MAX_JSON_BYTES
        ? `Larger than ${MAX_JSON_BYTES} bytes, so not parsed as JSON`
        : 'Not valid JSON';
    return { ...shown, problem: why };
  }
}

/** Shortens the text of a payload. */
export function payloadOf(
  { form, isCut = false, problem, text: whole }: Shown,
  { maxChars, sizeBytes }: { readonly maxChars: number; readonly sizeBytes: number },
): Payload {
  const text = whole.length > maxChars ? whole.slice(0, maxChars) : whole;
  const isShort = text.length < whole.length || isCut;
  return { form, text, sizeBytes, isCut: isShort, ...(problem !== undefined && { problem }) };
}

interface Shown {
  readonly form: Payload['form'];
  readonly text: string;
  /** The text was shortened already. */
  readonly isCut?: boolean;
  readonly problem?: string;
}

function textShown(bytes: Uint8Array, maxChars: number): Shown | undefined {
  const most = maxChars * BYTES_A_CHARACTER;
  if (bytes.length <= most) {
    const text = asText(bytes);
    return text === undefined ? undefined : { form: 'text', text };
  }
  // The limit may split a character, so up to three more bytes are left out.
  for (let end = most; end > most - BYTES_A_CHARACTER; end--) {
    const text = asText(bytes.subarray(0, end));
    if (text !== undefined) return { form: 'text', text, isCut: true };
  }
  return undefined;
}

function hexShown(bytes: Uint8Array, maxChars: number): { readonly text: string; readonly isCut: boolean } {
  const text = hex(bytes, maxChars);
  return { text, isCut: text.length < bytes.length * 2 };
}

function hex(bytes: Uint8Array, maxChars: number): string {
  const most = Math.min(bytes.length, Math.ceil(maxChars / 2));
  return Buffer.from(bytes.subarray(0, most)).toString('hex');
}
