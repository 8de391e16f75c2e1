/*
 * Kafka's config providers for environment variables, properties files and directories (KIP-421, KIP-887, KIP-993).
 * They replace placeholders of the form `${provider:key}` and `${provider:path:key}`.
 *
 * Only the static configuration of a node or client is resolved, once. Settings that arrive over the wire never get
 * here, so no client can read a file or a variable through a provider.
 */

import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { type Environment, javaProperties } from './java_properties.ts';
import { parsePropertiesFile } from './properties_file.ts';
import { entryOf, splitList } from './setting.ts';
import type { Properties } from './values.ts';

/** The variables and files that providers read. */
export interface ProviderHost {
  readonly environment: Environment;
  readFile(path: string): string | Failure;
  /** Whether `path` is `parent` or below it, after `..` is resolved. */
  isInside(path: string, parent: string): boolean;
}

/** The value of a setting after its placeholders were replaced. */
export interface Resolution {
  /** Placeholders that can't be resolved stay as they are. */
  readonly value: string;
  /** The replacement of each resolved placeholder. Messages must not show these. */
  readonly provided: Properties;
  /** The reason why a placeholder is left. It contains no part of a secret. */
  readonly problem: string | undefined;
  /** Whether the value must not be used: a secret has a placeholder left, or a properties file can't be read. */
  readonly isFatal: boolean;
}

type Provider = (path: string, key: string) => string | Failure;

const PROVIDERS = 'config.providers';
const PACKAGE = 'org.apache.kafka.common.config.provider.';
/** The system property that limits which classes may be used. */
const ENABLED_CLASSES = 'org.apache.kafka.automatic.config.providers';
const PLACEHOLDER = /\$\{([^{}:]*):(?:([^{}:]*):)?([^{}]*)\}/g;
/** `${NAME}` as a whole password: a shell or a template was meant to replace it. */
const UNEXPANDED = /(?:^|["':=])\s?\$\{[A-Za-z_][\w.-]*\}(?:$|["'@;\s])/;

/** Whether a secret contains a placeholder, whose text anyone could guess. */
export function hasPlaceholder(secret: string): boolean {
  return secret.search(PLACEHOLDER) >= 0 || UNEXPANDED.test(secret.trim());
}

/** Whether a key declares or configures providers. */
export function isProviderKey(key: string): boolean {
  return key === PROVIDERS || key.startsWith(`${PROVIDERS}.`);
}

/** Shorter values occur in messages by chance, as the 1 in "from 1 to 100". */
const MIN_MASKED_CHARACTERS = 6;

/** Puts placeholders back into a message: a value that does not fit may be a secret in the wrong setting. */
export function maskProvided(message: string, provided: Properties): string {
  let masked = message;
  for (const [placeholder, text] of provided) {
    const value = text.trim();
    if (value.length < MIN_MASKED_CHARACTERS) continue;
    // Messages have the names of listeners in upper case.
    for (const form of new Set([value, value.toUpperCase()]))
      masked = masked.replaceAll(form, () => placeholder);
  }
  return masked;
}

class UnreadableFile extends Failure {}

/** The providers that `config.providers` and `config.providers.NAME.*` declare. */
export class ConfigProviders {
  readonly #properties: Properties;
  /** A failure stands for a provider that is declared but unusable. It matters only if a placeholder names it. */
  readonly #providers = new Map<string, Provider | Failure>();
  readonly #usedKeys = new Set([PROVIDERS]);

  /** @param host undefined where there are no files and variables, as in the simulator */
  constructor(properties: Properties, host: ProviderHost | undefined) {
    this.#properties = properties;
    for (const name of splitList(properties.get(PROVIDERS) ?? '')) {
      const provider = host
        ? this.#create(name, host)
        : invalid('this node has no files and variables to read');
      this.#providers.set(name, provider);
    }
  }

  /** Whether a key has an effect on a provider. */
  uses(key: string): boolean {
    return this.#usedKeys.has(key);
  }

  /** Replaces the placeholders of a value. As in Kafka, replacements are not resolved again. */
  resolve(text: string, { isSecret }: { readonly isSecret: boolean }): Resolution {
    const provided = new Map<string, string>();
    const problems: string[] = [];
    let isUnreadable = false;
    const value = text.replace(
      PLACEHOLDER,
      (placeholder, name: string, path: string | undefined, key: string) => {
        const provider = this.#providers.get(name);
        if (provider === undefined) return placeholder;
        const found = failed(provider) ? provider : provider(path ?? '', key);
        if (failed(found)) {
          problems.push(`the config provider ${name} can not resolve ${placeholder}: ${found.message}`);
          isUnreadable ||= found instanceof UnreadableFile;
          return placeholder;
        }
        provided.set(placeholder, found);
        return found;
      },
    );
    const rest = text.replace(PLACEHOLDER, placeholder => (provided.has(placeholder) ? '_' : placeholder));
    if ([...this.#providers.keys()].some(name => value.includes(`\${${name}:`))) {
      problems.push("a placeholder is not closed, is nested, or is inside a config provider's value");
    }
    if (isSecret ? hasPlaceholder(rest) : rest.search(PLACEHOLDER) >= 0) {
      // The placeholder is not quoted: it may be a part of a real password.
      const advice = isSecret ? '. If this is the real secret, let a provider supply it that way' : '';
      problems.push(
        `it has a placeholder that names no provider in ${PROVIDERS}. For \${env:NAME}, set ${PROVIDERS}=env and ${PROVIDERS}.env.class=${PACKAGE}EnvVarConfigProvider${advice}`,
      );
    }
    const [problem] = problems;
    return { value, provided, problem, isFatal: isUnreadable || (isSecret && problem !== undefined) };
  }

  #create(name: string, host: ProviderHost): Provider | Failure {
    const { key, text: className } = this.#option(name, 'class');
    if (className === undefined) return invalid(`${key} is not set`);
    const enabled = javaProperties(host.environment).get(ENABLED_CLASSES);
    if (enabled !== undefined && !splitList(enabled).includes(className)) {
      return invalid(`-D${ENABLED_CLASSES} does not list ${className}`);
    }
    switch (className) {
      case `${PACKAGE}EnvVarConfigProvider`:
        return environmentProvider(host, this.#option(name, 'param.allowlist.pattern'));
      case `${PACKAGE}FileConfigProvider`:
        return withAllowedPaths(fileProvider(host), host, this.#option(name, 'param.allowed.paths'));
      case `${PACKAGE}DirectoryConfigProvider`:
        return withAllowedPaths(directoryProvider(host), host, this.#option(name, 'param.allowed.paths'));
      default:
        this.#usedKeys.delete(key);
        return invalid(
          `the Java class ${className} can not be loaded: use ${PACKAGE}EnvVarConfigProvider, FileConfigProvider or DirectoryConfigProvider`,
        );
    }
  }

  #option(provider: string, name: string): Option {
    const exact = `${PROVIDERS}.${provider}.${name}`;
    // Keys from environment variables are in lower case.
    const key = this.#properties.has(exact.toLowerCase()) ? exact.toLowerCase() : exact;
    this.#usedKeys.add(key);
    return { key, text: this.#properties.get(key)?.trim() };
  }
}

interface Option {
  readonly key: string;
  readonly text: string | undefined;
}

function environmentProvider(
  { environment }: ProviderHost,
  { key, text = '.*' }: Option,
): Provider | Failure {
  const source = text.replace(/^\(\?i\)/, '');
  let allowed: RegExp;
  try {
    allowed = new RegExp(`^(?:${new RegExp(source).source})$`, source === text ? '' : 'i');
  } catch {
    return invalid(`${key} is not a regular expression`);
  }
  return (path, name) => {
    if (path !== '') return invalid('it takes only the name of a variable, without a path or a default');
    if (!allowed.test(name)) return invalid(`${key} does not allow the variable`);
    return entryOf(environment, name) ?? invalid('the environment variable is not set');
  };
}

function fileProvider(host: ProviderHost): Provider {
  // Each file is read once: it may be a pipe, or be replaced between two placeholders.
  const files = new Map<string, Properties>();
  return (path, wanted) => {
    if (!files.has(path)) {
      const text = host.readFile(path);
      if (failed(text)) return new UnreadableFile(text.code, text.message);
      files.set(path, new Map(parsePropertiesFile(text).map(({ key, value }) => [key, value])));
    }
    return files.get(path)!.get(wanted) ?? invalid('the file has no such key');
  };
}

function directoryProvider(host: ProviderHost): Provider {
  return (path, name) => {
    if (/[/\\]/.test(name)) return invalid('the key must be the name of a file in the directory');
    const text = host.readFile(`${path}/${name}`);
    // Editors and `echo` add a line end, which would break a quoted JAAS option.
    return failed(text) ? text : text.replace(/\r?\n$/, '');
  };
}

function withAllowedPaths(provider: Provider, host: ProviderHost, { key, text = '' }: Option): Provider {
  const parents = splitList(text).filter(parent => parent !== '');
  return (path, name) => {
    if (path === '') return invalid('it needs a path and a key, separated by a colon');
    const isAllowed = text === '' || parents.some(parent => host.isInside(path, parent));
    return isAllowed ? provider(path, name) : invalid(`${key} does not allow the path`);
  };
}

function invalid(text: string): Failure {
  return new Failure(Errors.INVALID_CONFIG, text);
}
