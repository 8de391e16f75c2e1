import { deleteAcls } from '../../client/admin/acls.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { aclText } from '../../security/acl/acl.ts';
import type { AclFilter } from '../../security/acl/acl_filter.ts';
import { Misuse } from '../exit_codes.ts';
import { type AclFilterOptions, type AclOptions, aclsOf, filtersOf } from '../input/acl_words.ts';
import type { Action } from '../run_action.ts';
import { findAcls } from './acl_list.ts';
import { reportOutcomes, reportProposal } from './report_outcomes.ts';

type Options = AclOptions & AclFilterOptions & { readonly execute?: boolean };

export const aclRemove: Action<[], Options> = async (context, _args, options) => {
  const { execute = false } = options;
  const filters = chosen(options);
  if (failed(filters)) return filters;
  const client = await context.connect();
  if (failed(client)) return client;
  const outcomes = execute ? await deleteAcls(client, filters) : previewOf(await findAcls(client, filters));
  if (failed(outcomes)) return outcomes;
  if (execute) return await reportOutcomes(context, outcomes, { noun: 'acl', done: 'removed' });
  const nothingYet = 'Nothing was removed yet';
  return await reportProposal(context, outcomes, { noun: 'acl', done: 'would be removed', nothingYet });
};

const previewOf = (acls: Awaited<ReturnType<typeof findAcls>>) =>
  failed(acls) ? acls : acls.map(acl => ({ name: aclText(acl), failure: undefined }));

/** An ACL is also a filter, which selects only itself. */
function chosen(options: Options): readonly AclFilter[] | Failure {
  const { allowHost, allowPrincipal, denyHost, denyPrincipal, principal } = options;
  const isRole = options.producer === true || options.consumer === true || options.idempotent === true;
  // An option that was ignored would remove more ACLs than the user has named.
  const isExact =
    isRole || [allowPrincipal, denyPrincipal, allowHost, denyHost].some(({ length }) => length > 0);
  if (isExact && principal.length > 0) {
    return new Misuse('--principal selects all ACLs of a user: leave it out, or the options of "acl add"');
  }
  if (isExact) return aclsOf(options);
  const filters = filtersOf(options);
  if (failed(filters)) return filters;
  const isAll = filters.some(({ principal: user, resourceName }) => user === null && resourceName === null);
  return isAll ? new Misuse('Choose ACLs by a user (--principal) or by resources, such as --topic') : filters;
}
