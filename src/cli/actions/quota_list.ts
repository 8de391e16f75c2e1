import { listQuotas, type QuotaEntity } from '../../client/admin/quotas.ts';
import { failed } from '../../model/failure.ts';
import { table } from '../output/blocks.ts';
import type { Action } from '../run_action.ts';

export const quotaList: Action<[], object> = async context => {
  const client = await context.connect();
  if (failed(client)) return client;
  const quotas = await listQuotas(client);
  if (failed(quotas)) return quotas;
  const rows = quotas
    .map(({ entity, values }) => ({ entity: userFirst(entity), values }))
    .map(({ entity, values }) => ({ clients: clientsText(entity), entity, values }))
    .sort((left, right) => (left.clients < right.clients ? -1 : 1));
  const lines = rows.flatMap(({ clients, values }) => values.map(each => ({ clients, ...each })));
  const block = table(
    [
      { header: 'CLIENTS', value: row => row.clients },
      { header: 'QUOTA', value: row => row.key },
      { header: 'VALUE', value: row => row.value, isRight: true },
    ],
    lines,
    { empty: 'No client has a quota.' },
  );
  await context.output.show(rows, block);
  return undefined;
};

/** Names the clients of a quota, such as `user alice, client-id *`. */
export function clientsText(entity: QuotaEntity): string {
  return entity.map(({ entityName, entityType }) => `${entityType} ${entityName ?? '*'}`).join(', ');
}

function userFirst(entity: QuotaEntity): QuotaEntity {
  return [...entity].sort(
    (left, right) => Number(right.entityType === 'user') - Number(left.entityType === 'user'),
  );
}
