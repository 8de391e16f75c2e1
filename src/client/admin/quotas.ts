import { DescribeClientQuotas } from '../../messages/48_describe_client_quotas.ts';
import { AlterClientQuotas } from '../../messages/49_alter_client_quotas.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { answeredFailure, notController } from './answers.ts';
import type { ChangeOptions } from './topics.ts';

/** The clients that share a quota: a user, a client id or both, or an address. A null name is the default of its type. */
export type QuotaEntity = readonly { readonly entityType: string; readonly entityName: string | null }[];

interface ClientQuota {
  readonly entity: QuotaEntity;
  readonly values: readonly { readonly key: string; readonly value: number }[];
}

/** A new value of a quota; null removes it. */
export interface QuotaChange {
  readonly key: string;
  readonly value: number | null;
}

/** Lists the quotas of all clients. */
export async function listQuotas(client: ClusterClient): Promise<readonly ClientQuota[] | Failure> {
  const response = await client.request(
    'controller',
    DescribeClientQuotas,
    { components: [], strict: false },
    {
      errorOf: ({ errorCode, errorMessage }) =>
        answeredFailure(errorCode, errorMessage, 'Cannot list the quotas'),
    },
  );
  return failed(response) ? response : (response.entries ?? []);
}

/** Changes some quotas of one entity; either all changes are made or none. */
export async function alterQuotas(
  client: ClusterClient,
  entity: QuotaEntity,
  { changes, validateOnly = false }: ChangeOptions & { readonly changes: readonly QuotaChange[] },
): Promise<Failure | undefined> {
  const what = 'Cannot change the quota';
  const ops = changes.map(({ key, value }) => ({ key, value: value ?? 0, remove: value === null }));
  const response = await client.request(
    'controller',
    AlterClientQuotas,
    { entries: [{ entity: [...entity], ops }], validateOnly },
    {
      errorOf: ({ entries }) =>
        notController(
          entries.map(({ errorCode }) => errorCode),
          what,
        ),
    },
  );
  if (failed(response)) return response;
  const [entry] = response.entries;
  return answeredFailure(entry?.errorCode ?? -1, entry?.errorMessage, what);
}
