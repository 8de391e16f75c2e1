import { type Failure, failed } from '../../model/failure.ts';
import { mapLimited } from '../../model/tasks/in_chunks.ts';
import { Misuse } from '../exit_codes.ts';
import { table } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';
import {
  type ApiVersion,
  isMissing,
  type ListedVersion,
  pathOf,
  RegistryApi,
  type RegistryOptions,
} from './registry_api.ts';

export const schemaList: Action<
  [subject: string | undefined],
  RegistryOptions & { readonly deleted?: boolean }
> = async (context, [subject], { deleted = false, ...options }) => {
  const api = await RegistryApi.open(context, options);
  if (failed(api)) return api;
  const versions =
    subject === undefined ? await latestVersions(api, deleted) : await api.versionsOf(subject, deleted);
  if (failed(versions)) return versions;
  const rows = versions.map(({ id, isDeleted, references, schemaType = 'AVRO', subject: name, version }) => ({
    subject: name,
    version,
    id,
    type: schemaType,
    references: references ?? [],
    isDeleted,
  }));
  const shown = table<(typeof rows)[number]>(
    [
      { header: 'SUBJECT', value: row => row.subject },
      { header: 'VERSION', value: row => row.version, isRight: true },
      { header: 'ID', value: row => row.id, isRight: true },
      { header: 'TYPE', value: row => row.type },
      {
        header: 'REFERENCES',
        value: row => row.references.map(each => `${each.subject}:${each.version}`).join(' '),
        isOptional: true,
      },
      { header: 'STATE', value: row => (row.isDeleted ? 'soft-deleted' : ''), isOptional: true },
    ],
    rows,
    { empty: 'The registry has no subjects.' },
  );
  await context.output.show(rows, shown);
  return undefined;
};

async function latestVersions(api: RegistryApi, withDeleted: boolean): Promise<ListedVersion[] | Failure> {
  const subjects = await api.ask<string[]>('GET', `/subjects?deleted=${withDeleted}`);
  if (failed(subjects)) return subjects;
  const found = await mapLimited(subjects.toSorted(), async subject => {
    const path = `${pathOf(subject)}/versions/latest`;
    const live = await api.ask<ApiVersion>('GET', path);
    const version =
      withDeleted && isMissing(live) ? await api.ask<ApiVersion>('GET', `${path}?deleted=true`) : live;
    return failed(version) ? version : { ...version, isDeleted: version !== live };
  });
  // A subject may have been deleted meanwhile.
  const present = found.filter(each => !isMissing(each));
  return present.find(failed) ?? (present as ListedVersion[]);
}

export const schemaGet: Action<
  [subject: string | undefined],
  RegistryOptions & { readonly at?: string; readonly id?: string }
> = async (context, [subject], { at, id, ...options }) => {
  if ((subject === undefined) === (id === undefined) || (id !== undefined && at !== undefined))
    return new Misuse('Name either a subject, perhaps with --at, or an id with --id');
  const api = await RegistryApi.open(context, options);
  if (failed(api)) return api;
  const path =
    subject === undefined
      ? pathOf(id!, 'schemas/ids')
      : `${pathOf(subject)}/versions/${encodeURIComponent(at ?? 'latest')}`;
  const found = await api.ask<ApiVersion>('GET', path);
  if (failed(found)) return found;
  if (context.output.isForPrograms) await context.output.show(found);
  else await context.output.raw(`${found.schema.replaceAll('\r\n', '\n').trimEnd()}\n`);
  return undefined;
};
