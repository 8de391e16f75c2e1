/* A subject follows the ACLs of its topic, and settings of whole contexts those of the cluster. */

import type { Context } from 'hono';
import { Codes, RegistryError } from '../../registry/registry_error.ts';
import { nameOf, topicOf } from '../../registry/subject_name.ts';
import type { Audit } from '../../security/audit.ts';
import { CLUSTER_NAME, type Operation } from '../../security/operations.ts';
import { addressOf } from '../guard.ts';

/** One of the operations is enough. Serializers read schemas and configs, whether they produce or consume. */
const OPERATIONS = {
  list: ['DESCRIBE'],
  read: ['READ', 'WRITE'],
  readSettings: ['DESCRIBE_CONFIGS', 'READ', 'WRITE'],
  register: ['WRITE'],
  delete: ['DELETE'],
  changeSettings: ['ALTER_CONFIGS'],
} as const satisfies Record<string, readonly Operation[]>;

export type SubjectAction = keyof typeof OPERATIONS;

const isChange = (action: SubjectAction) => !['list', 'read', 'readSettings'].includes(action);

export function may(context: Context, action: SubjectAction, subject: string): boolean {
  const { isAllowed, role } = context.get('visitor');
  const isWide = nameOf(subject) === '';
  if (isAllowed === undefined)
    return !isChange(action) || role === 'admin' || (role === 'operator' && !isWide);
  // Every subject inherits these settings, so they are no secret.
  if (isWide) return !isChange(action) || isAllowed('ALTER_CONFIGS', 'Cluster', CLUSTER_NAME);
  return OPERATIONS[action].some(operation => isAllowed(operation, 'Topic', topicOf(subject)));
}

/** @throws {RegistryError} */
export function requireSubject(context: Context, action: SubjectAction, subject: string): void {
  if (may(context, action, subject)) return;
  const { isAllowed, user, role } = context.get('visitor');
  const right =
    nameOf(subject) === ''
      ? 'ALTER_CONFIGS on the cluster'
      : `${OPERATIONS[action].join(' or ')} on the topic "${topicOf(subject).slice(0, 250)}"`;
  const text =
    isAllowed === undefined
      ? `${user} has the role ${role}, which may not change this: an admin can change the role in console.auth`
      : `${user} needs the right ${right}: an administrator can add an ACL`;
  throw new RegistryError(Codes.forbidden, text);
}

export function auditChange(
  context: Context,
  audit: Audit,
  {
    action,
    detail,
    result,
    subject,
  }: {
    readonly action: SubjectAction;
    readonly subject: string;
    readonly result: 'allowed' | 'denied';
    readonly detail?: string;
  },
): void {
  audit.record({
    subject: 'schemas',
    result,
    principal: context.get('visitor').principal,
    host: addressOf(context),
    listener: 'HTTP',
    operation: OPERATIONS[action][0],
    resource: `Subject:${subject || '*'}`,
    request: `${context.req.method} ${context.req.path}${new URL(context.req.url).search}`,
    rule: detail,
  });
}
