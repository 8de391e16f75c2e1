import { AlterUserScramCredentials } from '../../messages/51_alter_user_scram_credentials.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { auditChanges } from '../audit_changes.ts';
import { decidedByController } from '../decided_by_controller.ts';

export const handleAlterUserScramCredentials = decidedByController(
  AlterUserScramCredentials,
  async ({ audit, controller }, request, context) => {
    const response = await controller.alterUserScramCredentials(request);
    if (failed(response)) return response;
    const changed = new Set(
      response.results.filter(({ errorCode }) => errorCode === Errors.NONE).map(({ user }) => user),
    );
    const usersIn = (changes: readonly { readonly name: string }[]) =>
      changes.filter(({ name }) => changed.has(name)).map(({ name }) => `User:${name}`);
    const { deletions, upsertions } = request;
    auditChanges(audit, { subject: 'users', operation: 'ALTER', resources: usersIn(upsertions), context });
    auditChanges(audit, { subject: 'users', operation: 'DELETE', resources: usersIn(deletions), context });
    return response;
  },
  ({ deletions, upsertions }, { code, message }) => ({
    throttleTimeMs: 0,
    results: Array.from(new Set([...deletions, ...upsertions].map(({ name }) => name)), user => ({
      user,
      errorCode: code,
      errorMessage: message,
    })),
  }),
);
