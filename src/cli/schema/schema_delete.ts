import { counted } from '../../model/counted.ts';
import { failed } from '../../model/failure.ts';
import { text as prose } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';
import { pathOf, RegistryApi, type RegistryOptions } from './registry_api.ts';

interface Options extends RegistryOptions {
  readonly at?: string;
  readonly permanent?: boolean;
}

export const schemaDelete: Action<[subject: string], Options> = async (
  context,
  [subject],
  { at, permanent = false, ...options },
) => {
  const api = await RegistryApi.open(context, options);
  if (failed(api)) return api;
  const path = `${pathOf(subject)}${at === undefined ? '' : `/versions/${encodeURIComponent(at)}`}?permanent=${permanent}`;
  const deleted = await api.ask<number | number[]>('DELETE', path);
  if (failed(deleted)) return deleted;
  const versions = [deleted].flat();
  const what = at === undefined ? counted(versions.length, 'version') : `version ${versions[0]}`;
  const text = permanent
    ? `Removed ${what} of ${subject} for good.`
    : `Soft-deleted ${what} of ${subject}. Records stay readable.`;
  await context.output.show({ subject, versions, isPermanent: permanent }, prose(text));
  return undefined;
};
