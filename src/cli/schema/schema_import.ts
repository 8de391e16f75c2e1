import { counted } from '../../model/counted.ts';
import { Failure, failed } from '../../model/failure.ts';
import { referredSubject } from '../../registry/registry_state.ts';
import type { Json } from '../../registry/schema_content.ts';
import { apiUrls } from '../../settings/parsers.ts';
import type { CommandContext } from '../command_context.ts';
import { Misuse } from '../exit_codes.ts';
import { text as prose } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';
import {
  ApiFailure,
  type ApiVersion,
  isMissing,
  type ListedVersion,
  pathOf,
  RegistryApi,
  type RegistryOptions,
} from './registry_api.ts';

interface Content {
  readonly subjects: readonly string[];
  /** The highest ids first, so that an interrupted run has reserved all. Each comes after those that it refers to. */
  readonly versions: readonly ListedVersion[];
  /** By their path. */
  readonly configs: ReadonlyMap<string, Json>;
}

export const schemaImport: Action<[url: string], RegistryOptions> = async (context, [url], options) => {
  const urls = apiUrls.parse(url);
  if (!urls?.length)
    return new Misuse(`The source must be ${apiUrls.allowed}. Put its login into ODRADEK_SOURCE_LOGIN`);
  const login = context.terminal.environment['ODRADEK_SOURCE_LOGIN'];
  const source = new RegistryApi(context, {
    schemaRegistryUrl: urls,
    schemaRegistryBasicAuthUserInfo: login,
  });
  const target = await RegistryApi.open(context, options);
  if (failed(target)) return target;
  const content = await readAll(context, source);
  context.progress.end();
  if (failed(content)) {
    const why = content.message.replace(/Set basic\.auth.*/, 'Set ODRADEK_SOURCE_LOGIN to name:password');
    return new Failure(content.code, `Cannot read the source, so nothing was imported: ${why}`);
  }
  const before = await target.ask<Json>('GET', '/config');
  if (failed(before)) return before;
  const refusals: string[] = [];
  const failure = await writeAll(context, target, content, refusals);
  context.progress.end();
  for (const refusal of refusals) context.note(`odradek: ${refusal}`);
  if (failure !== undefined)
    return new Failure(
      failure.code,
      `The import is incomplete: ${failure.message}. Run it again before clients use this registry`,
    );
  if (refusals.length > 0)
    return new ApiFailure(
      422,
      `The registry has refused ${counted(refusals.length, 'change')}, and has got all others`,
    );
  const [old, level] = [before, content.configs.get('/config') ?? before].map(
    config => config['compatibilityLevel'],
  );
  if (old !== level)
    context.note(`The default compatibility was ${old}, and is now ${level} as in the source.`);
  const mode = await source.ask<{ readonly mode: string }>('GET', '/mode');
  if (failed(mode) || !mode.mode.startsWith('READONLY'))
    context.note(
      'The source may still take schemas. Once both registries do, one id can mean two schemas: make it read-only, and import again before clients move.',
    );
  const counts = {
    subjects: content.subjects.length,
    versions: content.versions.length,
    configs: content.configs.size,
  };
  const text = `Imported ${counted(counts.versions, 'version')} of ${counted(counts.subjects, 'subject')} with their ids, and ${counted(counts.configs, 'config')}. Modes, aliases and other configs of subjects without versions are not copied.`;
  await context.output.show(counts, prose(text));
  return undefined;
};

async function readAll({ progress }: CommandContext, source: RegistryApi): Promise<Content | Failure> {
  const plain = await source.ask<string[]>('GET', '/subjects?deleted=true');
  if (failed(plain)) return plain;
  // Registries without contexts take this for a prefix, or refuse it.
  const everywhere = await source.ask<string[]>('GET', '/subjects?deleted=true&subjectPrefix=:*:');
  if (everywhere instanceof ApiFailure && everywhere.status >= 500) return everywhere;
  const subjects = [...new Set([...plain, ...(failed(everywhere) ? [] : everywhere)])].sort();
  const versions: ListedVersion[] = [];
  for (const subject of subjects) {
    const found = await source.versionsOf(subject, true);
    if (failed(found)) return found;
    versions.push(...found);
    progress.show(`${counted(versions.length, 'version')} read`);
  }
  const configs = new Map<string, Json>();
  const contexts = subjects.flatMap(subject => /^:\.[^:]+:/.exec(subject) ?? []);
  for (const path of [
    '/config',
    ...[...new Set([...contexts, ...subjects])].map(each => pathOf(each, 'config')),
  ]) {
    const config = await source.ask<Json>('GET', path);
    if (!failed(config)) configs.set(path, config);
    else if (!isMissing(config)) return config;
  }
  return { subjects, versions: referredFirst(versions.sort((one, other) => other.id - one.id)), configs };
}

function referredFirst(versions: readonly ListedVersion[]): ListedVersion[] {
  const waiting = new Map(versions.map(each => [`${each.version} ${each.subject}`, each]));
  const ordered: ListedVersion[] = [];
  const take = (key: string): void => {
    const version = waiting.get(key);
    if (version === undefined) return;
    waiting.delete(key);
    for (const each of version.references ?? [])
      take(`${each.version} ${referredSubject(each, version.subject)}`);
    ordered.push(version);
  };
  for (const key of waiting.keys()) take(key);
  return ordered;
}

/** Goes on after the refusal of one change, so that no id of the source stays free for another schema. */
async function writeAll(
  { progress }: CommandContext,
  target: RegistryApi,
  { configs, versions }: Content,
  refusals: string[],
): Promise<Failure | undefined> {
  const titleOf = ({ subject, version }: ListedVersion) => `version ${version} of ${subject}`;
  const changes: (readonly [string, () => Promise<unknown>])[] = [
    ...versions.map(each => [`import ${titleOf(each)}`, () => importVersion(target, each)] as const),
    ...versions
      .filter(({ isDeleted }) => isDeleted)
      .reverse()
      .map(each => [`soft-delete ${titleOf(each)}`, () => deleteVersion(target, each)] as const),
    ...Array.from(
      configs,
      ([path, { compatibilityLevel, ...config }]) =>
        [
          `set ${path}`,
          () => target.ask('PUT', path, { ...config, compatibility: compatibilityLevel }),
        ] as const,
    ),
  ];
  for (const [at, [what, change]] of changes.entries()) {
    const result = await change();
    if (result instanceof ApiFailure && result.status === 422)
      refusals.push(`Cannot ${what}: ${result.message}`);
    else if (failed(result)) return result;
    progress.show(`${at + 1} of ${counted(changes.length, 'change')} made`);
  }
  return undefined;
}

/** Where the import was refused, the target has a version of its own, which must stay. */
async function deleteVersion(target: RegistryApi, { id, subject, version }: ListedVersion): Promise<unknown> {
  const path = `${pathOf(subject)}/versions/${version}`;
  const found = await target.ask<ApiVersion>('GET', path);
  if (failed(found)) return isMissing(found) ? undefined : found;
  return found.id === id ? await target.ask('DELETE', path) : undefined;
}

/** The subject is in the mode IMPORT only for a moment, so an interrupted run leaves at most one so. */
async function importVersion(target: RegistryApi, version: ListedVersion): Promise<Failure | undefined> {
  const { isDeleted: _, subject, ...body } = version;
  const modePath = pathOf(subject, 'mode');
  const before = await target.ask<{ readonly mode: string }>('GET', modePath);
  if (failed(before) && !isMissing(before)) return before;
  const opened = await target.ask('PUT', `${modePath}?force=true`, { mode: 'IMPORT' });
  if (failed(opened)) return opened;
  const stored = await target.ask('POST', `${pathOf(subject)}/versions?verbatim=true`, body);
  const closed =
    failed(before) || before.mode === 'IMPORT'
      ? await target.ask('DELETE', modePath)
      : await target.ask('PUT', modePath, before);
  return [stored, closed].find(failed);
}
