import { CreateAcls } from '../../messages/30_create_acls.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { decidedByController } from '../decided_by_controller.ts';
import { auditAcls, checkHasAcls } from './changed_acls.ts';

export const handleCreateAcls = decidedByController(
  CreateAcls,
  async ({ controller, authorizer, audit }, request, context) => {
    const response = checkHasAcls(authorizer) ?? (await controller.createAcls(request));
    if (failed(response)) return response;
    const created = request.creations.filter(
      (_, index) => response.results[index]?.errorCode === Errors.NONE,
    );
    const acls = created.map(({ resourcePatternType: patternType, ...acl }) => ({ ...acl, patternType }));
    auditAcls(audit, { operation: 'CREATE', acls, context });
    return response;
  },
  ({ creations }, { code, message }) => ({
    throttleTimeMs: 0,
    results: creations.map(() => ({ errorCode: code, errorMessage: message })),
  }),
);
