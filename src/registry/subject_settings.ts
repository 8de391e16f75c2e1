/* Configs and modes. A subject inherits them from its context, and that from the whole registry. */

import { MAX_REGISTRY_BYTES, MAX_SCHEMA_VERSIONS } from '../model/limits.ts';
import { Codes, noSubject, RegistryError } from './registry_error.ts';
import { type RegistryRecord, removed, type Stored, settingRecords } from './registry_records.ts';
import type { RegistryState } from './registry_state.ts';
import {
  isJson,
  isMetadata,
  type Json,
  type Metadata,
  type RuleSet,
  refuseLargeContract,
} from './schema_content.ts';
import { ALL_CONTEXTS, contextOf, nameOf, qualified } from './subject_name.ts';

const LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
];
const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'];

export interface Config {
  readonly compatibilityLevel?: string;
  readonly compatibilityPolicy?: string;
  /** A property of the metadata. Only versions with the same value are compared. */
  readonly compatibilityGroup?: string;
  readonly alias?: string;
  readonly normalize?: boolean;
  readonly validateFields?: boolean;
  readonly validateRules?: boolean;
  readonly defaultMetadata?: Metadata;
  readonly overrideMetadata?: Metadata;
  readonly defaultRuleSet?: RuleSet;
  readonly overrideRuleSet?: RuleSet;
}

/** The records that make a change, and the answer once they are committed. */
export interface Change<Answer> {
  readonly answer: Answer;
  readonly records: readonly RegistryRecord[];
}

const isText = (value: unknown) => typeof value === 'string';
const isFlag = (value: unknown) => typeof value === 'boolean';

const FIELDS: Readonly<Record<keyof Config, (value: unknown) => boolean>> = {
  alias: isText,
  normalize: isFlag,
  validateFields: isFlag,
  validateRules: isFlag,
  compatibilityLevel: value => LEVELS.includes(value as string),
  compatibilityPolicy: value => value === 'STRICT' || value === 'LENIENT',
  compatibilityGroup: isText,
  defaultMetadata: isMetadata,
  overrideMetadata: isMetadata,
  defaultRuleSet: isJson,
  overrideRuleSet: isJson,
};

function configIn(json: Json = {}): Config {
  const valid = Object.entries(FIELDS).filter(([name, isValid]) => isValid(json[name]));
  return Object.fromEntries(valid.map(([name]) => [name, json[name]]));
}

/** The widest first. */
const scopesOf = (subject: string) => [
  ...new Set([ALL_CONTEXTS, '', qualified('', contextOf(subject)), subject]),
];

/** @throws {RegistryError} */
export function ownConfig(state: RegistryState, subject: string): Config {
  if (subject === '') return configOf(state, subject);
  const stored = state.configs.get(subject);
  if (stored !== undefined) return configIn(stored.value);
  throw new RegistryError(
    Codes.noConfig,
    `Subject '${subject}' does not have subject-level compatibility configured`,
  );
}

export function configOf(state: RegistryState, subject: string): Config {
  const scopes = subject === ALL_CONTEXTS ? [subject] : scopesOf(subject);
  return Object.assign(
    { compatibilityLevel: 'BACKWARD' },
    ...scopes.map(each => configIn(state.configs.get(each)?.value)),
  );
}

/** The subject that a name stands for. */
export function unaliased(state: RegistryState, subject: string): string {
  const { alias } = configIn(state.configs.get(subject)?.value);
  return alias ? qualified(alias, contextOf(subject)) : subject;
}

const modeIn = (stored: Stored | undefined) => MODES.find(mode => mode === stored?.value['mode']);

/** @throws {RegistryError} */
export function ownMode(state: RegistryState, subject: string): string {
  const mode = subject === '' ? modeOf(state, subject) : modeIn(state.modes.get(subject));
  if (mode !== undefined) return mode;
  throw new RegistryError(Codes.noMode, `Subject '${subject}' does not have subject-level mode configured`);
}

export function modeOf(state: RegistryState, subject: string): string {
  const modes = scopesOf(subject).flatMap(scope => modeIn(state.modes.get(scope)) ?? []);
  return modes.includes('READONLY_OVERRIDE') ? 'READONLY_OVERRIDE' : (modes.at(-1) ?? 'READWRITE');
}

/** @throws {RegistryError} */
export function refuseReadOnly(state: RegistryState, subject: string): void {
  if (!modeOf(state, subject).startsWith('READONLY')) return;
  const what = subject === '' ? 'The registry' : `Subject ${subject}`;
  throw new RegistryError(
    Codes.notPermitted,
    `${what} is in read-only mode: set its mode to READWRITE first`,
  );
}

/** Every node has the whole registry in its memory. @throws {RegistryError} */
export function refuseFull({ sizeBytes, versionCount }: RegistryState): void {
  if (versionCount < MAX_SCHEMA_VERSIONS && sizeBytes < MAX_REGISTRY_BYTES) return;
  const text = `The registry has reached ${MAX_SCHEMA_VERSIONS} versions or ${MAX_REGISTRY_BYTES} bytes, the maximum: delete some permanently`;
  throw new RegistryError(Codes.notPermitted, text);
}

/** Fields that the request lacks stay as they are. @throws {RegistryError} */
export function changeConfig(state: RegistryState, subject: string, request: Json): Change<Json> {
  const upper = (value: unknown) => (isText(value) ? (value as string).toUpperCase() : value);
  const given: Json = {
    ...request,
    compatibilityLevel: upper(request['compatibility'] ?? request['compatibilityLevel']),
    compatibilityPolicy: upper(request['compatibilityPolicy']),
  };
  const config = configIn(given);
  const wrong = Object.keys(FIELDS).find(name => given[name] != null && !(name in config));
  if (wrong === 'compatibilityLevel')
    throw new RegistryError(
      Codes.invalidLevel,
      `Invalid compatibility level. Valid values are ${LEVELS.join(', ')}`,
    );
  if (wrong !== undefined)
    throw new RegistryError(Codes.invalidRequest, `The field ${wrong} of the config has an invalid value`);
  refuseLargeContract({ ...state.configs.get(subject)?.value, ...config });
  refuseReadOnly(state, subject);
  refuseFull(state);
  const { compatibilityLevel: compatibility, ...rest } = config;
  return {
    answer: { ...rest, compatibility },
    records: settingRecords('CONFIG', subject, { ...config }, state.configs.get(subject)),
  };
}

/** @throws {RegistryError} */
export function deleteConfig(state: RegistryState, subject: string): Change<Config> {
  const stored = state.configs.get(subject);
  if (stored === undefined && subject !== '') throw noSubject(subject);
  refuseReadOnly(state, subject);
  return { answer: ownConfig(state, subject), records: removed(stored) };
}

/** @throws {RegistryError} */
export function changeMode(
  state: RegistryState,
  subject: string,
  { isForced, mode: given }: { readonly isForced: boolean; readonly mode: unknown },
): Change<Json> {
  const mode = MODES.find(each => typeof given === 'string' && each === given.toUpperCase());
  if (mode === undefined)
    throw new RegistryError(Codes.invalidMode, `Invalid mode. Valid values are ${MODES.join(', ')}`);
  // A full registry must be able to leave the read-only mode.
  if (!state.modes.has(subject)) refuseFull(state);
  const isCovered = (each: string) =>
    subject === ALL_CONTEXTS ||
    (nameOf(subject) === '' ? contextOf(each) === contextOf(subject) : each === subject);
  const begins = mode === 'IMPORT' && !isForced && modeOf(state, subject) !== mode;
  const used = begins
    ? state.subjects().find(each => isCovered(each) && state.versionsOf(each).length > 0)
    : undefined;
  if (used !== undefined) {
    const text = `Cannot import since found existing subjects, such as ${used}: add force=true to import beside them`;
    throw new RegistryError(Codes.notPermitted, text);
  }
  return { answer: { mode }, records: settingRecords('MODE', subject, { mode }, state.modes.get(subject)) };
}

/** @throws {RegistryError} */
export function deleteMode(state: RegistryState, subject: string): Change<Json> {
  const stored = state.modes.get(subject);
  if (stored === undefined && subject !== '') throw noSubject(subject);
  return { answer: { mode: modeIn(stored) ?? modeOf(state, subject) }, records: removed(stored) };
}
