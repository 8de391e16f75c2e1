import fs from 'node:fs';
import os from 'node:os';
import process from 'node:process';
import { providerHost } from '../../io/provider_host.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { fileText, firstLineOf } from '../../model/file_text.ts';
import {
  type Configuration,
  type ConfigurationSources,
  loadConfiguration,
} from '../../settings/configuration.ts';
import { mountedFile } from '../../settings/container/image_paths.ts';
import { imageOnlyWarnings } from '../../settings/container/image_settings.ts';
import { firstAdmin } from '../../settings/first_admin.ts';
import { imageFiles, isInImage } from './in_image.ts';
import { readJaasFile } from './read_jaas_file.ts';

interface ConfigurationOptions {
  /** The path of server.properties. */
  readonly config?: string;
  /** Settings as `key=value`. If a key is repeated, its last value counts. */
  readonly override: readonly string[];
}

/** Reads the configuration of a node from its files, the environment and the command line. */
export function readConfiguration(
  { config: named, override }: ConfigurationOptions,
  environment: NodeJS.ProcessEnv,
): Configuration | readonly Failure[] {
  const files = isInImage(environment) ? imageFiles() : undefined;
  const mounted = (name: string) => files && mountedFile(name, environment, files);
  const config = named ?? mounted('server.properties');
  let file: ConfigurationSources['file'];
  if (config !== undefined) {
    try {
      file = { name: config, text: fileText(fs.readFileSync(config)) };
    } catch (error) {
      return [invalid(`Cannot read the settings in ${config}: ${(error as Error).message}`)];
    }
  }
  const jaas = readJaasFile(environment, mounted('kafka_jaas.conf'));
  if (failed(jaas)) return [jaas];
  const sources = {
    ...(file && { file }),
    ...(jaas && { jaasFile: jaas }),
    ...(files && { imageFiles: files }),
    environment,
    providerHost: providerHost(environment),
    overrides: override,
    hostname: os.hostname(),
    platform: process.platform,
  };
  const loaded = loadConfiguration(sources);
  const read = 'settings' in loaded ? withFirstAdmin(loaded, sources) : loaded;
  // An ignored variable may be the cause of a failure.
  const ignored = files === undefined ? imageOnlyWarnings(environment) : [];
  if (!('settings' in read)) return [...read, ...ignored.map(invalid)];
  return { ...read, warnings: [...read.warnings, ...ignored] };
}

/** Like {@link readConfiguration}, with all problems in one failure: for commands that act for a node. */
export function readNodeConfiguration(
  options: ConfigurationOptions,
  environment: NodeJS.ProcessEnv,
): Configuration | Failure {
  const read = readConfiguration(options, environment);
  return 'settings' in read
    ? read
    : new Failure(Errors.INVALID_REQUEST, read.map(({ message }) => message).join('\n'));
}

/** Reads the file of `first.admin.file`. The file is needed for the first start only, so it may be gone later. */
function withFirstAdmin(
  configuration: Configuration,
  sources: ConfigurationSources,
): Configuration | readonly Failure[] {
  const { firstAdmin: given, firstAdminFile: file } = configuration.settings;
  if (file === undefined) return configuration;
  if (given !== undefined) {
    return [
      invalid('first.admin and first.admin.file both name the first administrator: set only one of them'),
    ];
  }
  const line = firstLine(file);
  if (failed(line)) return [line];
  if (line === undefined) {
    const warning = `first.admin.file: there is no file ${file}, so this node creates no first administrator`;
    return { ...configuration, warnings: [...configuration.warnings, warning] };
  }
  if (firstAdmin.parse(line) === undefined) {
    return [invalid(`first.admin.file: the first line of ${file} must be ${firstAdmin.allowed}`)];
  }
  return loadConfiguration({ ...sources, overrides: [...(sources.overrides ?? []), `first.admin=${line}`] });
}

/** @returns undefined if there is no such file */
function firstLine(file: string): string | undefined | Failure {
  try {
    return firstLineOf(fs.readFileSync(file));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    return invalid(`Cannot read the first administrator in ${file}: ${(error as Error).message}`);
  }
}

const invalid = (text: string) => new Failure(Errors.INVALID_CONFIG, text);
