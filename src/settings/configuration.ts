import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import {
  type BrokerSettings,
  type ResolvedBroker,
  resolveBrokerSettings,
  withOwnController,
} from './broker_settings.ts';
import {
  ConfigProviders,
  isProviderKey,
  maskProvided,
  type ProviderHost,
  type Resolution,
} from './config_providers.ts';
import type { ImageFiles } from './container/image_context.ts';
import { imageSettings } from './container/image_settings.ts';
import { readEnvironment } from './environment.ts';
import { ALLOWED_URLS, allowedUrlsIn } from './identity_address.ts';
import { type JaasFile, settingsInJaasFile } from './jaas_file.ts';
import { isPerListener, type KnownKey, lookUpKey } from './known_keys.ts';
import { misreading } from './misread_value.ts';
import { parsePropertiesFile } from './properties_file.ts';
import { splitList } from './setting.ts';
import { namesOfSameThing } from './synonyms.ts';
import { notAllowed, type Problem, type Properties, shorten, shownOfKey, withoutLogin } from './values.ts';

/** The sources of a node's settings; later ones take precedence. */
export interface ConfigurationSources {
  /** server.properties. */
  readonly file?: { readonly name: string; readonly text: string };
  /** The JAAS file that `KAFKA_OPTS` names. */
  readonly jaasFile?: JaasFile;
  /** The variables and files for config providers. */
  readonly providerHost?: ProviderHost;
  /** All environment variables; those that are not settings are ignored. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** The container's files, if the node runs in Odradek's image. */
  readonly imageFiles?: ImageFiles;
  /** `key=value`; the last one of a key takes precedence. */
  readonly overrides?: readonly string[];
  /** The name of this machine for other machines: advertised for listeners on every interface. */
  readonly hostname: string;
  /** The operating system of this machine, by its name in Node; undefined if the node does not use paths of it. */
  readonly platform?: string;
}

/** The static configuration of a node, without problems. */
export interface Configuration extends ResolvedBroker {
  readonly hostname: string;
  /** For the log at the start: settings without effect, and values that are hardly intended. */
  readonly warnings: readonly string[];
}

interface Given {
  readonly value: string;
  /** The value with its escape sequences, if it is from a file. */
  readonly written?: string;
  /** For messages: `server.properties, line 3`. */
  readonly origin: string;
  /** The value after config providers have replaced its placeholders. */
  readonly resolution?: Resolution;
}

/**
 * Builds the configuration of a node.
 * @returns the configuration, or a Failure (INVALID_CONFIG) for each problem. Its text has the key, the value, where it
 *   was set and what is allowed
 */
export function loadConfiguration(sources: ConfigurationSources): Configuration | readonly Failure[] {
  const failures: Failure[] = [];
  const warnings: string[] = [];
  const given = collect(sources, failures, warnings);
  const providers = new ConfigProviders(valuesOf(given), sources.providerHost);
  const unresolved = resolvePlaceholders(given, providers);
  if (unresolved.length > 0) return [...failures, ...unresolved];
  const image = imageSettings(valuesOf(given), {
    environment: sources.environment ?? {},
    files: sources.imageFiles,
    hasJaasFile: sources.jaasFile !== undefined,
  });
  if (image.problems.length > 0)
    return [...failures, ...image.problems.map(text => new Failure(Errors.INVALID_CONFIG, text))];
  for (const [key, entry] of image.added) given.set(key, entry);
  warnings.push(...image.warnings);
  if (sources.jaasFile !== undefined) addJaasFile(given, sources.jaasFile, failures);
  const keys = [...given.keys()].filter(key => !providers.uses(key));
  const known = new Map(keys.map(key => [key, lookUpKey(key)] as const));
  const resolved = resolveBrokerSettings(withOwnController(valuesOf(given)), sources.hostname);
  for (const problem of [...resolved.problems, ...keyProblems(given, known, sources.platform)])
    failures.push(asFailure(problem, given));
  if (failures.length > 0) return failures;
  warnings.push(
    ...withoutEffect(known),
    ...withoutListener(known, resolved),
    ...unresolvedPlaceholders(given, known),
    ...withoutKerberos(given, known),
    ...hardlyIntended(resolved.settings),
  );
  return { ...resolved, hostname: sources.hostname, warnings };
}

/** Merges the sources: for each key the value that takes precedence. */
function collect(
  { file, environment = {}, overrides = [] }: ConfigurationSources,
  failures: Failure[],
  warnings: string[],
): Map<string, Given> {
  const given = new Map<string, Given>();
  const allowedUrls = allowedUrlsIn(environment);
  if (allowedUrls !== undefined) given.set(ALLOWED_URLS, { value: allowedUrls, origin: 'KAFKA_OPTS' });
  const lines = file === undefined ? [] : parsePropertiesFile(file.text);
  const fromFile = new Map<string, Given & { line: number }>();
  for (const { key: writtenKey, value, written, line } of lines) {
    const key = canonicalKey(writtenKey);
    const earlier = fromFile.get(key);
    if (earlier !== undefined) {
      warnings.push(
        `${file!.name}, line ${line}: ${key} is also set on line ${earlier.line}, which is ignored`,
      );
    }
    fromFile.set(key, { value, written, line, origin: `${file!.name}, line ${line}` });
  }
  for (const [key, { line: _, ...entry }] of fromFile) given.set(key, entry);

  const listeners =
    environment['KAFKA_LISTENERS'] ??
    environment['KAFKA_CFG_LISTENERS'] ??
    given.get('listeners')?.value ??
    environment['KAFKA_ADVERTISED_LISTENERS'];
  const fromEnvironment = readEnvironment(environment, listenerNamesIn(listeners));
  warnings.push(...fromEnvironment.warnings);
  const fromVariables = new Map<string, Given>();
  for (const { variable, key, value } of fromEnvironment.settings) {
    fromVariables.set(key, { value, origin: `environment variable ${variable}` });
  }
  supersede(given, fromVariables);

  const fromOverrides = new Map<string, Given>();
  for (const override of overrides) {
    const equals = override.indexOf('=');
    if (equals <= 0) {
      const shown = shownOfKey(override, override);
      failures.push(new Failure(Errors.INVALID_CONFIG, `--override ${shown}: it must be key=value`));
      continue;
    }
    const key = canonicalKey(override.slice(0, equals).trim());
    fromOverrides.set(key, { value: override.slice(equals + 1), origin: '--override' });
  }
  supersede(given, fromOverrides);
  return given;
}

function valuesOf(given: ReadonlyMap<string, Given>): Properties {
  return new Map([...given].map(([key, { resolution, value }]) => [key, resolution?.value ?? value]));
}

/** Adds its resolution to each setting that has a placeholder. @returns the problems that stop the start */
function resolvePlaceholders(given: Map<string, Given>, providers: ConfigProviders): Failure[] {
  const failures: Failure[] = [];
  for (const [key, entry] of given) {
    if (!entry.value.includes('${') || isProviderKey(key)) continue;
    const what = lookUpKey(key);
    if (what.kind !== 'setting') continue;
    const resolution = providers.resolve(entry.value, { isSecret: what.setting.type === 'password' });
    given.set(key, { ...entry, resolution });
    if (resolution.isFatal) {
      failures.push(new Failure(Errors.INVALID_CONFIG, `${entry.origin}: ${key}: ${resolution.problem}`));
    }
  }
  return failures;
}

function addJaasFile(given: Map<string, Given>, jaasFile: JaasFile, failures: Failure[]): void {
  const listeners = listenerNamesIn(valuesOf(given).get('listeners'));
  const fromJaas = settingsInJaasFile(jaasFile, listeners, key => given.has(key));
  if (failed(fromJaas)) {
    failures.push(
      new Failure(Errors.INVALID_CONFIG, `Cannot read the JAAS file ${jaasFile.name}: ${fromJaas.message}`),
    );
  } else {
    for (const [key, value] of fromJaas) given.set(key, { value, origin: jaasFile.name });
  }
}

/** Settings of single listeners have the listener's name in lower case. People write it as in `listeners`, too. */
function canonicalKey(key: string): string {
  return key.startsWith('listener.name.') ? key.toLowerCase() : key;
}

/** A later source replaces an earlier value, even if that has another name or unit (`log.retention.hours`, `.ms`). */
function supersede(given: Map<string, Given>, later: ReadonlyMap<string, Given>): void {
  for (const key of later.keys()) {
    for (const other of namesOfSameThing(key)) given.delete(other);
  }
  for (const [key, value] of later) given.set(key, value);
}

/** The names in a value of `listeners`, in lower case. Its hosts and ports may still be placeholders. */
function listenerNamesIn(listeners = ''): ReadonlySet<string> {
  return new Set(splitList(listeners).map(listener => listener.split('://')[0]!.toLowerCase()));
}

/** Unknown keys, and values that a listener may not have. */
function* keyProblems(
  given: ReadonlyMap<string, Given>,
  known: ReadonlyMap<string, KnownKey>,
  platform: string | undefined,
): Generator<Problem> {
  for (const [key, what] of known) {
    const { resolution, value, written } = given.get(key)!;
    const misread = misreading({ key, value, written, platform });
    if (misread !== undefined) {
      yield { keys: [key], text: `${key}=${shownOfKey(key, written ?? value)} ${misread}` };
      continue;
    }
    if (what.kind === 'unknown') {
      // The advice has the name of the setting that was probably meant.
      const shown = shownOfKey(`${key} ${what.advice}`, value);
      yield { keys: [key], text: `${key}=${shown}: no such setting: ${what.advice}` };
    } else if (what.kind === 'setting' && what.listener !== undefined) {
      if (what.setting.parse(resolution?.value ?? value) === undefined) {
        yield { keys: [key], text: notAllowed(what.setting, value, key) };
      }
    }
  }
}

function asFailure({ keys, text }: Problem, given: ReadonlyMap<string, Given>): Failure {
  const origins = new Set(keys.flatMap(key => given.get(key)?.origin ?? []));
  const where = origins.size === 0 ? '' : `${[...origins].join('; ')}: `;
  const shown = keys.reduce((sofar, key) => withPlaceholders(sofar, key, given.get(key)), text);
  return new Failure(Errors.INVALID_CONFIG, `${where}${shown}`);
}

/** Shows a setting in a message as it was written, and adds why a placeholder is left. */
function withPlaceholders(text: string, key: string, entry: Given | undefined): string {
  if (entry?.resolution === undefined) return text;
  // Secrets are in no message, and masking one that is a common word would reveal it.
  const what = lookUpKey(key);
  if (what.kind === 'setting' && what.setting.type === 'password') return text;
  const { problem, provided, value } = entry.resolution;
  const assignment = (assigned: string) => `${key}=${shorten(withoutLogin(assigned))}`;
  const parts = text.split(assignment(value)).map(part => maskProvided(part, provided));
  const shown = parts.join(assignment(entry.value));
  return problem === undefined ? shown : `${shown}; ${problem}`;
}

/** One warning for each reason why settings have no effect. */
function* withoutEffect(known: ReadonlyMap<string, KnownKey>): Generator<string> {
  const keysByReason = new Map<string, string[]>();
  for (const [key, what] of known) {
    const why = reasonWithoutEffect(key, what);
    if (why === undefined) continue;
    const keys = keysByReason.get(why);
    if (keys === undefined) keysByReason.set(why, [key]);
    else keys.push(key);
  }
  for (const [why, keys] of keysByReason) yield `no effect here: ${keys.join(', ')}: ${why}`;
}

/** The console has its own listener, whose certificates are set in the same way. */
const CONSOLE_LISTENER = 'http';

/** Settings for a listener that neither this node nor another has: the one that was meant may be open. */
function* withoutListener(
  known: ReadonlyMap<string, KnownKey>,
  { settings, values }: Pick<ResolvedBroker, 'settings' | 'values'>,
): Generator<string> {
  const own = settings.listeners.map(({ name }) => name);
  const ofOthers = [settings.interBrokerListenerName, ...settings.controllerListenerNames];
  const named = values['listener.security.protocol.map'].keys();
  const names = new Set([...own, ...ofOthers, ...named, CONSOLE_LISTENER].map(name => name.toLowerCase()));
  for (const [key, what] of known) {
    if (what.kind !== 'setting' || what.listener === undefined || names.has(what.listener)) continue;
    yield `no effect here: ${key}: there is no listener ${what.listener}, only ${own.join(', ')}`;
  }
}

function reasonWithoutEffect(key: string, what: KnownKey): string | undefined {
  if (what.kind !== 'setting') return what.kind === 'tolerated' ? what.why : undefined;
  if (what.setting.unused !== undefined) return what.setting.unused;
  if (what.listener === undefined || isPerListener(what.setting.name)) return undefined;
  return `it can not be set for a single listener: set ${key.slice(key.indexOf(what.setting.name))}`;
}

/** Placeholders that are left in settings other than secrets. Kafka uses such values as they are, too. */
function* unresolvedPlaceholders(
  given: ReadonlyMap<string, Given>,
  known: ReadonlyMap<string, KnownKey>,
): Generator<string> {
  for (const [key, { origin, resolution, value }] of given) {
    const what = known.get(key);
    if (resolution?.problem === undefined || what?.kind !== 'setting' || what.setting.unused) continue;
    yield `${origin}: ${key}=${withoutLogin(value)} is used as it is written: ${resolution.problem}`;
  }
}

/** A listener works without Kerberos if it has another mechanism. */
function* withoutKerberos(
  given: ReadonlyMap<string, Given>,
  known: ReadonlyMap<string, KnownKey>,
): Generator<string> {
  for (const [key, { origin, resolution, value }] of given) {
    const what = known.get(key);
    if (what?.kind !== 'setting' || what.setting.name !== 'sasl.enabled.mechanisms') continue;
    if (splitList(resolution?.value ?? value).includes('GSSAPI')) {
      yield `${origin}: ${key} has GSSAPI, which is left out: Kerberos is not supported`;
    }
  }
}

/** Allowed values that probably do not do what was intended. */
function* hardlyIntended(settings: BrokerSettings): Generator<string> {
  const { brokerHeartbeatIntervalMs, brokerSessionTimeoutMs, roles, controllerListenerNames, superUsers } =
    settings;
  if (brokerHeartbeatIntervalMs * 2 > brokerSessionTimeoutMs) {
    yield `broker.heartbeat.interval.ms=${brokerHeartbeatIntervalMs} is more than half of broker.session.timeout.ms=${brokerSessionTimeoutMs}: one late heartbeat fences the broker`;
  }
  const joined = superUsers.find(user => /,\s*User:/.test(user));
  if (joined !== undefined) {
    yield `super.users has ${joined}, which is one user: separate users with semicolons`;
  }
  if (!roles.includes('controller') && controllerListenerNames.length > 1) {
    yield `controller.listener.names has ${controllerListenerNames.join(', ')}: a broker uses only the first`;
  }
}
