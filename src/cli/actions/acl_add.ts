import { createAcls } from '../../client/admin/acls.ts';
import { failed } from '../../model/failure.ts';
import { type AclOptions, aclsOf } from '../input/acl_words.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes } from './report_outcomes.ts';

export const aclAdd: Action<[], AclOptions> = async (context, _args, options) => {
  const acls = aclsOf(options);
  if (failed(acls)) return acls;
  const client = await context.connect();
  if (failed(client)) return client;
  const outcomes = await createAcls(client, acls);
  if (failed(outcomes)) return outcomes;
  return await reportOutcomes(context, outcomes, { noun: 'acl', done: 'added' });
};
