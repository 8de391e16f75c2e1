import { listQuotas } from '../../client/admin/quotas.ts';
import { listUsers } from '../../client/admin/users.ts';
import { failed } from '../../model/failure.ts';
import { text } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';
import { clientsText } from './quota_list.ts';

/**
 * The quotas of clients and the SCRAM credentials of users, for `kafka-configs --describe`. An entity is a type
 * such as `user`, for all of its names, or `user=ann`; the name `*` stands for the default.
 */
export const clientConfigs: Action<[entities: string[]], object> = async (context, [entities]) => {
  const wanted = new Map(entities.map(each => each.split(/=(.*)/s, 2) as [string, string | undefined]));
  const isWanted = (type: string, name: string) => wanted.has(type) && (wanted.get(type) ?? name) === name;
  const client = await context.connect();
  if (failed(client)) return client;
  const quotas = await listQuotas(client);
  if (failed(quotas)) return quotas;
  const users = wanted.size === 1 && wanted.has('user') ? await listUsers(client) : [];
  if (failed(users)) return users;
  const rows = quotas
    .filter(
      ({ entity }) =>
        entity.length === wanted.size &&
        entity.every(each => isWanted(each.entityType, each.entityName ?? '*')),
    )
    .map(({ entity, values }) => ({ clients: clientsText(entity), entity, values }));
  const lines = [
    ...rows.map(
      ({ clients, values }) =>
        `Quota configs for ${clients} are ${values.map(({ key, value }) => `${key}=${value}`).join(', ')}`,
    ),
    ...users
      .filter(({ name }) => isWanted('user', name))
      .map(
        ({ credentials, name }) =>
          `SCRAM credential configs for user-principal '${name}' are ${credentials.map(each => `${each.mechanism}=iterations=${each.iterations}`).join(', ')}`,
      ),
  ];
  await context.output.show(rows, ...lines.map(text));
  return undefined;
};
