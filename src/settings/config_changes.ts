/* Turns the entries of IncrementalAlterConfigs and AlterConfigs into changes, which `check_changes.ts` validates. */

import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { MAX_STRING_BYTES } from '../model/limits.ts';
import { type ConfigResource, ConfigResourceType } from './config_resource.ts';
import { entryOf, type Setting, splitList, type Table } from './setting.ts';
import { isStorage, STORAGE_KEYS } from './storage.ts';
import { BROKER_SETTINGS, CLIENT_METRICS_SETTINGS, GROUP_SETTINGS, TOPIC_SETTINGS } from './tables.ts';
import { type Properties, shorten } from './values.ts';

/** A new value of a setting; null removes it. */
export interface ConfigChange {
  readonly name: string;
  readonly value: string | null;
}

/** An entry of IncrementalAlterConfigs (KIP-339). */
export interface ConfigOperation {
  readonly name: string;
  readonly configOperation: number;
  readonly value: string | null;
}

/** Kafka's numbers (AlterConfigOp.OpType). */
export const AlterOperation = { SET: 0, DELETE: 1, APPEND: 2, SUBTRACT: 3 } as const;

/**
 * The changes of an IncrementalAlterConfigs request.
 * @param current the settings of the resource
 */
export function incrementalChanges(
  resource: ConfigResource,
  operations: readonly ConfigOperation[],
  current: Properties,
): readonly ConfigChange[] | Failure {
  const refused = checkEntries(operations, each => each.configOperation === AlterOperation.DELETE);
  if (refused !== undefined) return refused;
  const changes: ConfigChange[] = [];
  for (const operation of operations) {
    const value = valueAfter(resource, operation, current.get(operation.name));
    if (value instanceof Failure) return value;
    changes.push({ name: operation.name, value });
  }
  return effective(resource, changes, current);
}

/** The changes of an AlterConfigs request: `entries` replace all settings of the resource. */
export function replacingChanges(
  resource: ConfigResource,
  entries: readonly ConfigChange[],
  current: Properties,
): readonly ConfigChange[] | Failure {
  const refused = checkEntries(entries, () => false);
  if (refused !== undefined) return refused;
  const kept = new Set(entries.map(entry => entry.name));
  // Clients don't know what nodes keep there, so they can't send it back.
  const gone = [...current.keys()].filter(name => !kept.has(name) && !isStorage(name));
  return effective(resource, [...entries, ...gone.map(name => ({ name, value: null }))], current);
}

/** The settings of a resource after changes. */
export function applyChanges(current: Properties, changes: readonly ConfigChange[]): Properties {
  const after = new Map(current);
  for (const { name, value } of changes) {
    if (value === null) after.delete(name);
    else after.set(name, value);
  }
  return after;
}

/** The settings that a type of resources can have; undefined for unknown types. */
export function tableOf(type: number): Table | undefined {
  switch (type) {
    case ConfigResourceType.TOPIC:
      return TOPIC_SETTINGS;
    case ConfigResourceType.BROKER:
      return BROKER_SETTINGS;
    case ConfigResourceType.GROUP:
      return GROUP_SETTINGS;
    case ConfigResourceType.CLIENT_METRICS:
      return CLIENT_METRICS_SETTINGS;
    default:
      return undefined;
  }
}

function checkEntries<Entry extends ConfigChange>(
  entries: readonly Entry[],
  mayBeNull: (entry: Entry) => boolean,
): Failure | undefined {
  const names = new Set<string>();
  for (const entry of entries) {
    const { name, value } = entry;
    if (names.has(name))
      return new Failure(Errors.INVALID_REQUEST, `${shorten(name)} is in the request twice`);
    names.add(name);
    if (value === null && !mayBeNull(entry)) {
      return new Failure(Errors.INVALID_REQUEST, `${shorten(name)} has no value: only DELETE needs none`);
    }
  }
  return undefined;
}

function valueAfter(
  { type }: ConfigResource,
  { name, configOperation, value }: ConfigOperation,
  current: string | undefined,
): string | null | Failure {
  switch (configOperation) {
    case AlterOperation.SET:
      return value;
    case AlterOperation.DELETE:
      return null;
    case AlterOperation.APPEND:
    case AlterOperation.SUBTRACT: {
      const setting = entryOf<Setting>(tableOf(type) ?? {}, name);
      if (setting?.type !== 'list') {
        const why =
          setting === undefined ? 'there is no such setting' : `its type is ${setting.type}, not list`;
        return new Failure(
          Errors.INVALID_CONFIG,
          `cannot append to or subtract from ${shorten(name)}: ${why}`,
        );
      }
      const parts = splitList(current ?? setting.defaultText ?? '');
      const changed = splitList(value ?? '');
      return configOperation === AlterOperation.APPEND
        ? [...new Set([...parts, ...changed])].join(',')
        : parts.filter(part => !changed.includes(part)).join(',');
    }
    default:
      return new Failure(
        Errors.INVALID_REQUEST,
        `${shorten(name)}: there is no operation ${configOperation}`,
      );
  }
}

/**
 * Removes changes that change nothing. For brokers they stay: setting the same file name again makes a broker read the
 * file again.
 */
function effective(
  { type }: ConfigResource,
  changes: readonly ConfigChange[],
  current: Properties,
): readonly ConfigChange[] | Failure {
  const long = changes.find(({ value }) => value !== null && Buffer.byteLength(value) > MAX_STRING_BYTES);
  if (long !== undefined) {
    return new Failure(
      Errors.INVALID_CONFIG,
      `the value of ${shorten(long.name)} has ${Buffer.byteLength(long.value!)} bytes: ${MAX_STRING_BYTES} are allowed`,
    );
  }
  if (type === ConfigResourceType.BROKER) return checkHistory(changes, current) ?? changes;
  return changes.filter(({ name, value }) => (current.get(name) ?? null) !== value);
}

/** Clients that replace all settings send this one back as it is. */
function checkHistory(changes: readonly ConfigChange[], current: Properties): Failure | undefined {
  // Without this setting, a removed administrator could come back with the old password.
  const key = STORAGE_KEYS.securityHistory;
  const change = changes.find(({ name }) => name === key);
  if (change === undefined || change.value === (current.get(key) ?? null)) return undefined;
  return new Failure(Errors.INVALID_REQUEST, `${key} can be changed only by the controller`);
}
