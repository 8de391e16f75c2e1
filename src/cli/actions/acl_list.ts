import { listAcls } from '../../client/admin/acls.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { type Acl, aclText, namedAcl } from '../../security/acl/acl.ts';
import type { AclFilter } from '../../security/acl/acl_filter.ts';
import { type AclFilterOptions, filtersOf } from '../input/acl_words.ts';
import { aclTable } from '../output/acl_table.ts';
import type { Action } from '../run_action.ts';

export const aclList: Action<[], AclFilterOptions> = async (context, _args, options) => {
  const filters = filtersOf(options);
  if (failed(filters)) return filters;
  const client = await context.connect();
  if (failed(client)) return client;
  const acls = await findAcls(client, filters);
  if (failed(acls)) return acls;
  await context.output.show(acls.map(namedAcl), aclTable(acls, 'There are no such ACLs.'));
  return undefined;
};

/** The ACLs that any of the filters selects, each once, sorted by principal. */
export async function findAcls(
  client: ClusterClient,
  filters: readonly AclFilter[],
): Promise<Acl[] | Failure> {
  const found = new Map<string, Acl>();
  for (const filter of filters) {
    const acls = await listAcls(client, filter);
    if (failed(acls)) return acls;
    for (const acl of acls) found.set(aclText(acl), acl);
  }
  const key = (acl: Acl) => `${acl.principal} ${aclText(acl)}`;
  return [...found.values()].sort((left, right) => (key(left) < key(right) ? -1 : 1));
}
