import type { ProducerRecord } from '../../client/producer/delivery.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import type { NewRecord } from '../api.ts';
import { warnOfUnknownKeys } from './options.ts';

export function producerRecord(topic: string, given: NewRecord | string | Uint8Array): ProducerRecord {
  const record: NewRecord = typeof given === 'string' || ArrayBuffer.isView(given) ? { value: given } : given;
  if (record?.value === undefined) {
    throw new TypeError(
      `A record for "${topic}" has no value: use a string or { value }, with null for a tombstone`,
    );
  }
  warnOfUnknownKeys('produce', record, ['key', 'value', 'headers', 'partition', 'timestamp']);
  const { headers = {}, key, partition, timestamp, value } = record;
  return {
    topic,
    key: bytesOf(key),
    value: bytesOf(value),
    headers: Object.entries(headers).map(([name, each]) => ({ key: name, value: bytesOf(each) })),
    ...(partition !== undefined && { partition: asPartitionIndex(partition) }),
    ...(timestamp !== undefined && { timestamp: BigInt(Number(timestamp)) }),
  };
}

function bytesOf(value: unknown): Buffer | null {
  if (value === undefined || value === null) return null;
  if (ArrayBuffer.isView(value))
    return Buffer.from(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
  return Buffer.from(typeof value === 'object' ? JSON.stringify(value) : String(value));
}
