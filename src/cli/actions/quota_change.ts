import { alterQuotas, type QuotaChange, type QuotaEntity } from '../../client/admin/quotas.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { CommandContext } from '../command_context.ts';
import { Misuse } from '../exit_codes.ts';
import { parsePairs } from '../input/parse.ts';
import type { Action } from '../run_action.ts';
import { clientsText } from './quota_list.ts';
import { reportOutcomes } from './report_outcomes.ts';

interface Options {
  readonly user?: string;
  readonly clientId?: string;
  readonly ip?: string;
  readonly dryRun?: boolean;
}

export const quotaSet: Action<[pairs: string[]], Options> = async (context, [pairs], options) => {
  const values = parsePairs(pairs, 'quota set');
  if (failed(values)) return values;
  const wrong = Object.entries(values).find(([, value]) => value.trim() === '' || !(Number(value) > 0));
  if (wrong !== undefined) return new Misuse(`${wrong[0]} is "${wrong[1]}", but must be a number above 0`);
  const changes = Object.entries(values).map(([key, value]) => ({ key, value: Number(value) }));
  return await change(context, changes, options);
};

export const quotaUnset: Action<[keys: string[]], Options> = (context, [keys], options) =>
  change(
    context,
    keys.map(key => ({ key, value: null })),
    options,
  );

async function change(
  context: CommandContext,
  changes: readonly QuotaChange[],
  { clientId, dryRun = false, ip, user }: Options,
): Promise<number | Failure> {
  const entity: QuotaEntity = Object.entries({ user, 'client-id': clientId, ip }).flatMap(
    ([entityType, name]) =>
      name === undefined ? [] : [{ entityType, entityName: name === '*' ? null : name }],
  );
  if (entity.length === 0) return new Misuse('Choose the clients with --user, --client-id or --ip');
  const client = await context.connect();
  if (failed(client)) return client;
  const failure = await alterQuotas(client, entity, { changes, validateOnly: dryRun });
  const outcomes = changes.map(({ key }) => ({ name: `${key} of ${clientsText(entity)}`, failure }));
  return await reportOutcomes(context, outcomes, {
    noun: 'quota',
    done: dryRun ? 'can be changed' : 'changed',
  });
}
