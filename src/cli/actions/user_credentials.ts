import { removeCredentials, type ScramPassword, setCredentials } from '../../client/admin/users.ts';
import { failed } from '../../model/failure.ts';
import {
  MAX_SCRAM_ITERATIONS,
  MIN_SCRAM_ITERATIONS,
  SCRAM_MECHANISMS,
} from '../../security/scram_credential.ts';
import { Misuse } from '../exit_codes.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes } from './report_outcomes.ts';

interface Options {
  readonly addConfig?: string;
  readonly deleteConfig?: string;
}

const CREDENTIAL = /^([\w-]+)\s*=\s*\[(?:iterations=(\d+),)?password=([^,]+)(?:,iterations=(\d+))?\]$/;
const ONLY_SCRAM = `The mechanisms are ${SCRAM_MECHANISMS.join(' and ')}. Change quotas in a separate command`;

/** Changes SCRAM credentials as kafka-configs does: only for the named mechanisms, and whether the user exists or not. */
export const userCredentials: Action<[name: string], Options> = async (
  context,
  [name],
  { addConfig, deleteConfig },
) => {
  const added: ScramPassword[] = [];
  for (const text of addConfig?.split(/(?<=\])\s*,/) ?? []) {
    const credential = parseCredential(text.trim());
    if (failed(credential)) return credential;
    added.push(credential);
  }
  const names = new Set(deleteConfig?.split(',').map(each => each.trim()));
  const deleted = SCRAM_MECHANISMS.filter(mechanism => names.has(mechanism));
  if (deleted.length < names.size) return new Misuse(`--delete-config is "${deleteConfig}". ${ONLY_SCRAM}`);
  if (added.length + deleted.length === 0) return new Misuse('Pass --add-config or --delete-config');
  if (added.some(({ mechanism }) => names.has(mechanism)))
    return new Misuse('A mechanism cannot be in both --add-config and --delete-config');
  const client = await context.connect();
  if (failed(client)) return client;
  const failure =
    (await setCredentials(client, name, added)) ?? (await removeCredentials(client, name, deleted));
  return await reportOutcomes(context, [{ name, failure }], { noun: 'user', done: 'updated' });
};

/** Errors do not quote the text, since it has a password. */
function parseCredential(text: string): ScramPassword | Misuse {
  const [, name, before, password, after] = CREDENTIAL.exec(text) ?? [];
  const mechanism = SCRAM_MECHANISMS.find(each => each === name);
  if (mechanism === undefined || password === undefined)
    return new Misuse(`--add-config takes MECHANISM=[iterations=N,password=PASSWORD]. ${ONLY_SCRAM}`);
  const iterations = Number(before ?? after ?? MIN_SCRAM_ITERATIONS);
  if (iterations < MIN_SCRAM_ITERATIONS || iterations > MAX_SCRAM_ITERATIONS)
    return new Misuse(`iterations must be from ${MIN_SCRAM_ITERATIONS} to ${MAX_SCRAM_ITERATIONS}`);
  return { mechanism, password, iterations };
}
