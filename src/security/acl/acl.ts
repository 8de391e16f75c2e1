import { OPERATIONS, RESOURCE_TYPES } from '../operations.ts';

/*
 * ACLs have the numbers of the protocol, as requests and the metadata have them: a newer release may store numbers that
 * this one does not know.
 */

/** An ACL (AclBinding): allows or denies a principal an operation on the resources that a pattern covers. */
export interface Acl {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  /** `User:alice`, or `User:*` for everyone. */
  readonly principal: string;
  /** An IP address, a network such as `10.0.0.0/8` (KIP-1276), or `*` for all. */
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

/** An ACL with its id in the metadata. */
export interface StoredAcl extends Acl {
  readonly id: string;
}

/** The number that stands for any value of a field in filters. */
export const ANY = 1;
/** The operation of ACLs that stands for all operations. */
export const ALL_OPERATIONS = 2;

export const PATTERN_TYPES = { LITERAL: 3, PREFIXED: 4 } as const;
/** The pattern type of filters for all ACLs that cover a resource. */
export const MATCH = 2;

export const PERMISSION_TYPES = { DENY: 2, ALLOW: 3 } as const;

/** The literal name that covers all resources, and the host for all addresses. */
export const WILDCARD = '*';
export const EVERYONE = 'User:*';

/** Names by number, for texts. */
const namesOf = (numbers: Readonly<Record<string, number>>): ReadonlyMap<number, string> =>
  new Map(Object.entries(numbers).map(([name, number]) => [number, name]));

const OPERATION_NAMES = namesOf({ ALL: ALL_OPERATIONS, ...OPERATIONS });
const RESOURCE_NAMES = namesOf(RESOURCE_TYPES);
const PATTERN_NAMES = namesOf(PATTERN_TYPES);
const PERMISSION_NAMES = namesOf(PERMISSION_TYPES);

const nameOf = (names: ReadonlyMap<number, string>, number: number) =>
  names.get(number) ?? `UNKNOWN(${number})`;

/** The fields of an ACL in words. */
interface NamedAcl {
  /** `ALLOW` or `DENY`. */
  readonly permission: string;
  readonly principal: string;
  readonly operation: string;
  readonly resourceType: string;
  readonly patternType: string;
  readonly resourceName: string;
  readonly host: string;
}

export function namedAcl(acl: Acl): NamedAcl {
  return {
    permission: nameOf(PERMISSION_NAMES, acl.permissionType),
    principal: acl.principal,
    operation: nameOf(OPERATION_NAMES, acl.operation),
    resourceType: nameOf(RESOURCE_NAMES, acl.resourceType),
    patternType: nameOf(PATTERN_NAMES, acl.patternType),
    resourceName: acl.resourceName,
    host: acl.host,
  };
}

/** `ALLOW User:alice READ on Topic:PREFIXED:orders- from *`. */
export function aclText(acl: Acl): string {
  const { host, operation, patternType, permission, principal, resourceName, resourceType } = namedAcl(acl);
  return `${permission} ${principal} ${operation} on ${resourceType}:${patternType}:${resourceName} from ${host}`;
}
