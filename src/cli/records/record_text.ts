import type { ConsumedRecord } from '../../client/consumer/consumer.ts';

const STRICT = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Decodes UTF-8. @returns undefined for bytes that are not valid UTF-8 */
export function asText(bytes: Uint8Array): string | undefined {
  try {
    return STRICT.decode(bytes);
  } catch {
    return undefined;
  }
}

/** A record, whose key or value may have been decoded with its schema. */
export type ShownRecord = ConsumedRecord & { readonly stored?: ConsumedRecord };

/**
 * Converts a record for JSON or YAML. Bytes that are not text are in base64, which a field `…Encoding` indicates. A decoded part
 * has its bytes in `…Stored`, so that an import writes them again.
 */
export function recordData(record: ShownRecord): Record<string, unknown> {
  const { headers, key, offset, partition, timestamp, topic, value } = record;
  return {
    topic,
    partition,
    offset,
    timestamp,
    ...field('key', key),
    ...storedField(record, 'key'),
    ...field('value', value),
    ...storedField(record, 'value'),
    headers: headers.map(header => ({ key: header.key, ...field('value', header.value) })),
  };
}

function storedField(record: ShownRecord, part: 'key' | 'value'): Record<string, unknown> {
  const bytes = (record.stored ?? record)[part];
  return bytes === record[part] ? {} : { [`${part}Stored`]: Buffer.from(bytes!).toString('base64') };
}

function field(name: string, bytes: Uint8Array | null): Record<string, unknown> {
  if (bytes === null) return { [name]: null };
  const text = asText(bytes);
  if (text !== undefined) return { [name]: text };
  return { [name]: Buffer.from(bytes).toString('base64'), [`${name}Encoding`]: 'base64' };
}
