import { GROUP_MESSAGES, TRANSACTION_MESSAGES } from '../../messages/records.ts';
import { decodeMetadataRecord, type MetadataRecord } from '../../metadata/metadata_record.ts';
import { failed } from '../../model/failure.ts';
import type { Message } from '../../protocol/schema.ts';
import { decodeRecordKey, decodeVersioned, recordTypeOf } from '../../protocol/stored.ts';
import type { Record as LogRecord } from '../../records/record.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { lookUpKey } from '../../settings/known_keys.ts';

/** The internal topics whose records can be decoded. */
export type StoredKind = 'cluster-metadata' | 'offsets' | 'transaction-log';
export const STORED_KINDS: readonly StoredKind[] = ['cluster-metadata', 'offsets', 'transaction-log'];

const TOPICS: readonly (readonly [string, StoredKind])[] = [
  ['__cluster_metadata-', 'cluster-metadata'],
  ['__consumer_offsets-', 'offsets'],
  ['__transaction_state-', 'transaction-log'],
];

/** Finds the internal topic of a file by its directory. @returns undefined for other topics */
export function kindOfPath(path: string): StoredKind | undefined {
  return TOPICS.find(([directory]) => path.includes(directory))?.[1];
}

/** Decodes a record of an internal topic. If that fails, the result has a field `error`. */
export function decodeStored(kind: StoredKind, record: LogRecord): { readonly [field: string]: unknown } {
  if (kind === 'cluster-metadata') {
    if (record.value === null) return { error: 'a record without a value' };
    const decoded = decodeMetadataRecord(record.value);
    if (failed(decoded)) return { error: decoded.message };
    return { type: decoded.type, value: withoutSecrets(decoded) };
  }
  return decodeKeyed(kind === 'offsets' ? GROUP_MESSAGES : TRANSACTION_MESSAGES, record);
}

const HIDDEN = '[hidden]';

/** People send the output to others when they ask for help. */
function withoutSecrets({ type, value }: MetadataRecord): object {
  if (type === 'UserScramCredentialRecord') {
    return { ...value, salt: HIDDEN, storedKey: HIDDEN, serverKey: HIDDEN };
  }
  if (type !== 'ConfigRecord' || value.resourceType !== ConfigResourceType.BROKER) return value;
  const known = lookUpKey(value.name);
  const isPublic = known.kind === 'setting' && known.setting.type !== 'password';
  return isPublic || value.value === null ? value : { ...value, value: HIDDEN };
}

/**
 * The type of a record is in its key. `messages` has the schemas of key and value of each type, one after the other.
 */
function decodeKeyed(messages: readonly Message[], { key, value }: LogRecord): { [field: string]: unknown } {
  const type = key === null ? undefined : recordTypeOf(key);
  const at = messages.findIndex(({ key: recordType, name }) => recordType === type && name.endsWith('Key'));
  const [keyMessage, valueMessage] = [messages[at], messages[at + 1]];
  if (key === null || keyMessage === undefined || valueMessage === undefined) {
    return { error: `a record of the unknown type ${type ?? '(no key)'}` };
  }
  const decodedKey = decodeRecordKey(keyMessage, key);
  const name = keyMessage.name.replace(/Key$/, '');
  if (failed(decodedKey)) return { type: name, error: decodedKey.message };
  if (value === null) return { type: name, key: decodedKey, value: null };
  const decodedValue = decodeVersioned(valueMessage, value);
  if (failed(decodedValue)) return { type: name, key: decodedKey, error: decodedValue.message };
  return { type: name, version: decodedValue.version, key: decodedKey, value: decodedValue.value };
}
