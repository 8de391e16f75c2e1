/* The records of `_schemas`, in Confluent's format: keys and values are JSON. */

import {
  isJson,
  isMetadata,
  isReferences,
  isTooDeep,
  type Json,
  type SchemaContent,
} from './schema_content.ts';
import type { SchemaType } from './schema_judge.ts';
import { qualified } from './subject_name.ts';

export interface RegistryRecord {
  readonly key: string;
  /** Null removes the key. */
  readonly value: string | null;
}

/** A value in the topic. Compaction compares bytes, so a change has to reach every spelling that its key has had. */
export interface Stored {
  readonly keys: readonly string[];
  /** With the fields that only other registries know. */
  readonly value: Json;
  readonly sizeBytes: number;
}

export interface VersionValue extends SchemaContent {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly deleted: boolean;
}

/** A record that changes the state. The subject of global settings is empty. */
export interface Entry {
  readonly type: string;
  readonly subject: string;
  readonly version: number | undefined;
  readonly context: string | undefined;
  readonly value: Json | null;
}

const isNumber = (value: unknown): value is number => Number.isInteger(value) && (value as number) >= 0;

/** @returns undefined if it is no record of a registry */
export function entryOf(record: RegistryRecord): Entry | undefined {
  let [key, value]: unknown[] = [];
  try {
    key = JSON.parse(record.key);
    value = isJson(key) && key['keytype'] === 'NOOP' ? null : JSON.parse(record.value || 'null');
  } catch {
    return undefined;
  }
  if (!isJson(key) || (value !== null && !isJson(value)) || isTooDeep(value)) return undefined;
  const { context, keytype: type, version } = key;
  const subject = key['subject'] ?? '';
  if (typeof type !== 'string' || typeof subject !== 'string') return undefined;
  return {
    type,
    subject: qualified(subject),
    version: isNumber(version) ? version : undefined,
    context: typeof context === 'string' ? context : undefined,
    value,
  };
}

export function versionIn({ subject, value, version }: Entry): VersionValue | undefined {
  const { deleted, id, metadata, references, ruleSet, schema, schemaType } = value ?? {};
  const [list, type] = [references ?? [], schemaType ?? 'AVRO'];
  if (version === undefined || !isNumber(id) || typeof schema !== 'string') return undefined;
  if (!isReferences(list) || typeof type !== 'string') return undefined;
  return {
    subject,
    version,
    id,
    schemaType: type as SchemaType,
    schema,
    references: list,
    metadata: isMetadata(metadata) ? metadata : undefined,
    ruleSet: isJson(ruleSet) ? ruleSet : undefined,
    deleted: deleted === true,
  };
}

const record = (key: Json, value: Json): RegistryRecord => ({
  key: JSON.stringify(key),
  value: JSON.stringify(value),
});

export function versionRecord(value: VersionValue, guid: string): RegistryRecord {
  const { deleted, id, metadata, references, ruleSet, schema, schemaType, subject, version } = value;
  return record(
    { keytype: 'SCHEMA', subject, version, magic: 1 },
    {
      subject,
      version,
      id,
      guid,
      schemaType: schemaType === 'AVRO' ? undefined : schemaType,
      references: references.length === 0 ? undefined : references,
      metadata,
      ruleSet,
      schema,
      deleted,
    },
  );
}

/** Soft-deletes all versions up to this one. */
export const subjectDeletion = (subject: string, version: number): RegistryRecord =>
  record({ keytype: 'DELETE_SUBJECT', subject, magic: 0 }, { subject, version });

export const contextRecord = (context: string): RegistryRecord =>
  record({ keytype: 'CONTEXT', tenant: 'default', context, magic: 0 }, { tenant: 'default', context });

export function settingRecords(
  keytype: 'CONFIG' | 'MODE',
  subject: string,
  value: Json,
  before: Stored | undefined,
): RegistryRecord[] {
  const own = { subject: subject || undefined };
  if (before !== undefined) return rewritten(before, value);
  return [record({ keytype, subject: subject || null, magic: 0 }, { ...own, ...value })];
}

export function rewritten({ keys, value }: Stored, changes: Json): RegistryRecord[] {
  return keys.map(key => ({ key, value: JSON.stringify({ ...value, ...changes }) }));
}

export function removed(stored: Stored | undefined): RegistryRecord[] {
  return stored?.keys.map(key => ({ key, value: null })) ?? [];
}
