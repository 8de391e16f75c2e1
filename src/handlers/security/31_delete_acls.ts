import { DeleteAcls } from '../../messages/31_delete_acls.ts';
import { failed } from '../../model/failure.ts';
import { PATTERN_TYPES } from '../../security/acl/acl.ts';
import { decidedByController } from '../decided_by_controller.ts';
import { auditAcls, checkHasAcls } from './changed_acls.ts';

export const handleDeleteAcls = decidedByController(
  DeleteAcls,
  async ({ controller, authorizer, audit }, request, context) => {
    const response = checkHasAcls(authorizer) ?? (await controller.deleteAcls(request));
    if (failed(response)) return response;
    const acls = response.filterResults.flatMap(({ matchingAcls }) =>
      matchingAcls.map(({ patternType = PATTERN_TYPES.LITERAL, ...acl }) => ({ ...acl, patternType })),
    );
    auditAcls(audit, { operation: 'DELETE', acls, context });
    return response;
  },
  ({ filters }, { code, message }) => ({
    throttleTimeMs: 0,
    filterResults: filters.map(() => ({ errorCode: code, errorMessage: message, matchingAcls: [] })),
  }),
);
