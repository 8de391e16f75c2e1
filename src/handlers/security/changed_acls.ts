import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { type Acl, aclText } from '../../security/acl/acl.ts';
import type { Audit } from '../../security/audit.ts';
import type { Authorizer } from '../../security/authorizer.ts';
import { auditChanges } from '../audit_changes.ts';
import type { RequestContext } from '../request_context.ts';

/** @returns SECURITY_DISABLED if this node decides without ACLs */
export function checkHasAcls({ isEnabled }: Authorizer): Failure | undefined {
  if (isEnabled) return undefined;
  return new Failure(Errors.SECURITY_DISABLED, 'No authorizer is configured: set authorizer.class.name');
}

interface ChangedAcls {
  readonly operation: 'CREATE' | 'DELETE';
  readonly acls: readonly Acl[];
  readonly context: RequestContext;
}

export function auditAcls(audit: Audit, { operation, acls, context }: ChangedAcls): void {
  auditChanges(audit, { subject: 'acls', operation, resources: acls.map(aclText), context });
}
