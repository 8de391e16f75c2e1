import type { RecordHeader } from '../../records/record.ts';

/** The headers of a dead letter that say where its record came from, named as in KIP-1191. */
export function originHeaders(facts: Readonly<Record<string, string | number | bigint>>): RecordHeader[] {
  return Object.entries(facts).map(([name, value]) => ({
    key: `__dlq.errors.${name}`,
    value: Buffer.from(String(value)),
  }));
}
