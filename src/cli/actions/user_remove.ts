import type { Outcome } from '../../client/admin/answers.ts';
import { listUsers, removeUser } from '../../client/admin/users.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { findNames } from '../cluster/find_names.ts';
import type { Action } from '../run_action.ts';
import { reportOutcomes, reportProposal } from './report_outcomes.ts';

export const userRemove: Action<[names: string[]], { readonly execute?: boolean }> = async (
  context,
  [names],
  { execute = false },
) => {
  const client = await context.connect();
  if (failed(client)) return client;
  if (execute) {
    const outcomes: Outcome[] = [];
    for (const name of names) outcomes.push({ name, failure: await removeUser(client, name) });
    return await reportOutcomes(context, outcomes, { noun: 'user', done: 'removed' });
  }
  const users = await listUsers(client, names);
  if (failed(users)) return users;
  const outcomes = findNames(names, users, { what: 'user', missing: Errors.RESOURCE_NOT_FOUND });
  const nothingYet = 'Nobody was removed yet';
  return await reportProposal(context, outcomes, { noun: 'user', done: 'would be removed', nothingYet });
};
