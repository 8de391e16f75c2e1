import { MAX_AUDITED_CHANGES } from '../model/limits.ts';
import type { Audit, AuditEvent } from '../security/audit.ts';
import type { RequestContext } from './request_context.ts';

interface Changes {
  readonly subject: AuditEvent['subject'];
  readonly operation: 'CREATE' | 'ALTER' | 'DELETE' | 'DELETE_RECORDS' | 'ACCEPT_LOSS' | 'PURGE' | 'RESTORE';
  /** Type and name of each changed resource: `User:alice`. */
  readonly resources: readonly string[];
  readonly context: RequestContext;
}

/** Records in the audit log what a client has changed. */
export function auditChanges(audit: Audit, { context, operation, resources, subject }: Changes): void {
  const { principal, host, listenerName: listener } = context.client;
  const event = { subject, result: 'allowed', principal, host, listener, operation } as const;
  for (const resource of resources.slice(0, MAX_AUDITED_CHANGES)) audit.record({ ...event, resource });
  const more = resources.length - MAX_AUDITED_CHANGES;
  if (more > 0) audit.record({ ...event, resource: `${more} more` });
}
