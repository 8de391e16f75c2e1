import fs from 'node:fs';
import path from 'node:path';
import { type Failure, failed } from '../../model/failure.ts';
import { fileText } from '../../model/file_text.ts';
import type { Reference } from '../../registry/schema_content.ts';
import type { CommandContext } from '../command_context.ts';
import { ExitCode, Misuse } from '../exit_codes.ts';
import { text as prose } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';
import { type ApiVersion, isMissing, pathOf, RegistryApi, type RegistryOptions } from './registry_api.ts';

interface Options extends RegistryOptions {
  readonly type?: string;
  readonly reference: readonly string[];
  readonly normalize?: boolean;
}

type Args = [subject: string, file: string];

const TYPES: Readonly<Record<string, string>> = {
  '.avsc': 'avro',
  '.avro': 'avro',
  '.proto': 'protobuf',
  '.json': 'json',
};

export const schemaRegister: Action<Args, Options> = async (context, [subject, file], options) => {
  const request = await prepare(context, file, options);
  if (failed(request)) return request;
  const { api, body, query } = request;
  const registered = await api.ask<Partial<ApiVersion>>('POST', `${pathOf(subject)}/versions?${query}`, body);
  if (failed(registered)) return registered;
  const { id, version } = registered;
  const place = version === undefined ? subject : `version ${version} of ${subject}`;
  await context.output.show({ subject, version, id }, prose(`The schema is ${place}, with the id ${id}.`));
  return undefined;
};

export const schemaCheck: Action<Args, Options> = async (context, [subject, file], options) => {
  const request = await prepare(context, file, options);
  if (failed(request)) return request;
  const { api, body, query } = request;
  const route = `/compatibility${pathOf(subject)}/versions?verbose=true&${query}`;
  // A schema that the subject has is accepted again, whatever came after it.
  const known = await api.ask<ApiVersion>('POST', `${pathOf(subject)}?${query}`, body);
  const verdict = failed(known)
    ? await api.ask<{ is_compatible: boolean; messages?: string[] }>('POST', route, body)
    : { is_compatible: true };
  if (failed(verdict)) return verdict;
  const { is_compatible: isCompatible, messages = [] } = verdict;
  if (isCompatible && failed(known) && isMissing(await api.ask('GET', `${pathOf(subject)}/versions`)))
    context.note(`${subject} has no versions yet, so there is nothing to compare with.`);
  const text = isCompatible
    ? [`${subject} accepts ${file}${failed(known) ? '' : `, which is its version ${known.version}`}.`]
    : [`${subject} refuses ${file}:`, ...messages.map(message => `- ${message}`)];
  await context.output.show({ subject, isCompatible, messages }, prose(text.join('\n')));
  return isCompatible ? ExitCode.ok : ExitCode.failed;
};

async function prepare(context: CommandContext, file: string, options: Options) {
  const schema = readSchema(file);
  if (failed(schema)) return schema;
  const byName = TYPES[path.extname(file).toLowerCase()];
  const isAvro = /"type"\s*:\s*"(record|enum|fixed)"/.test(schema) && !schema.includes('"$schema"');
  const type = options.type ?? (byName === 'json' && isAvro ? 'avro' : byName);
  if (type === undefined)
    return new Misuse(`The name of ${file} does not tell its format: add --type avro, protobuf or json`);
  const api = await RegistryApi.open(context, options);
  if (failed(api)) return api;
  const references = await referencesOf(api, options.reference);
  if (failed(references)) return references;
  return {
    api,
    body: { schema, schemaType: type.toUpperCase(), references },
    query: `normalize=${options.normalize === true}`,
  };
}

function readSchema(file: string): string | Misuse {
  try {
    const text = fileText(fs.readFileSync(file));
    return text.trim() === '' ? new Misuse(`${file} is empty`) : text;
  } catch (error) {
    return new Misuse(`Cannot read ${file}: ${(error as Error).message}`);
  }
}

async function referencesOf(api: RegistryApi, given: readonly string[]): Promise<Reference[] | Failure> {
  const references: Reference[] = [];
  for (const text of given) {
    const [, name, subject, number = 'latest'] = /^([^=]+)=(.+?)(?::(\d+))?$/.exec(text) ?? [];
    if (name === undefined || subject === undefined)
      return new Misuse(`--reference is "${text}", but must be NAME=SUBJECT or NAME=SUBJECT:VERSION`);
    const found = await api.ask<ApiVersion>('GET', `${pathOf(subject)}/versions/${number}`);
    if (failed(found)) return isMissing(found) ? new Misuse(`--reference ${text}: ${found.message}`) : found;
    references.push({ name, subject, version: found.version });
  }
  return references;
}
