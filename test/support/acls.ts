import assert from 'node:assert/strict';
import {
  type Acl,
  ALL_OPERATIONS,
  aclText,
  PATTERN_TYPES,
  PERMISSION_TYPES,
  type StoredAcl,
} from '../../src/security/acl/acl.ts';
import { AclIndex } from '../../src/security/acl/acl_index.ts';
import { StandardAuthorizer } from '../../src/security/acl/standard_authorizer.ts';
import { type Audit, NO_AUDIT } from '../../src/security/audit.ts';
import { OPERATIONS, RESOURCE_TYPES } from '../../src/security/operations.ts';

const ACL = /^(\w+) (\S+) (\w+) on (\w+):(\w+):(.*?) from (\S+)$/;

/** Reads an ACL in the form of {@link aclText}: `ALLOW User:bob READ on Topic:PREFIXED:orders- from *`. */
export function aclOf(text: string): Acl {
  const [, permission, principal, operation, type, pattern, resourceName, host] = ACL.exec(text) ?? [];
  const acl = {
    resourceType: (RESOURCE_TYPES as Readonly<Record<string, number>>)[type!]!,
    resourceName: resourceName!,
    patternType: (PATTERN_TYPES as Readonly<Record<string, number>>)[pattern!]!,
    principal: principal!,
    host: host!,
    operation: ({ ALL: ALL_OPERATIONS, ...OPERATIONS } as Readonly<Record<string, number>>)[operation!]!,
    permissionType: (PERMISSION_TYPES as Readonly<Record<string, number>>)[permission!]!,
  };
  assert.equal(aclText(acl), text);
  return acl;
}

/** Numbers ACLs, as the metadata gives them ids. */
function storedAcls(texts: readonly string[]): StoredAcl[] {
  return texts.map((text, index) => ({ id: String(index), ...aclOf(text) }));
}

/** An authorizer with these ACLs, for tests of what is decided by rights. */
export function authorizerWith(
  texts: readonly string[],
  {
    superUsers = [],
    allowsUncovered = false,
    audit = NO_AUDIT,
  }: { superUsers?: readonly string[]; allowsUncovered?: boolean; audit?: Audit } = {},
): StandardAuthorizer {
  const index = new AclIndex(storedAcls(texts));
  return new StandardAuthorizer({
    superUsers: new Set(superUsers),
    allowsUncovered,
    acls: () => index,
    audit,
  });
}
