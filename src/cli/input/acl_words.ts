import {
  type Acl,
  ALL_OPERATIONS,
  ANY,
  MATCH,
  PATTERN_TYPES,
  PERMISSION_TYPES,
  WILDCARD,
} from '../../security/acl/acl.ts';
import type { AclFilter } from '../../security/acl/acl_filter.ts';
import {
  CLUSTER_NAME,
  OPERATIONS,
  type Operation,
  RESOURCE_OPERATIONS,
  RESOURCE_TYPES,
  type ResourceType,
} from '../../security/operations.ts';
import { Misuse } from '../exit_codes.ts';

/* Reads what users type about ACLs, with the names of Kafka's kafka-acls. */

/** The options that select resources; kafka-acls has the same. */
interface ResourceOptions {
  readonly topic: readonly string[];
  readonly group: readonly string[];
  readonly transactionalId: readonly string[];
  readonly delegationToken: readonly string[];
  readonly userPrincipal: readonly string[];
  readonly cluster?: boolean;
  readonly resourcePatternType?: string;
}

/** The options that describe ACLs. */
export interface AclOptions extends ResourceOptions {
  readonly allowPrincipal: readonly string[];
  readonly denyPrincipal: readonly string[];
  readonly allowHost: readonly string[];
  readonly denyHost: readonly string[];
  readonly operation: readonly string[];
  readonly producer?: boolean;
  readonly consumer?: boolean;
  readonly idempotent?: boolean;
}

interface Resource {
  readonly type: ResourceType;
  readonly name: string;
}

const PATTERNS: Readonly<Record<string, number>> = {
  literal: PATTERN_TYPES.LITERAL,
  prefixed: PATTERN_TYPES.PREFIXED,
  any: ANY,
  match: MATCH,
};

/** The rights of the roles that kafka-acls has. */
const PRODUCER: Rights = { Topic: ['WRITE', 'DESCRIBE', 'CREATE'], TransactionalId: ['WRITE', 'DESCRIBE'] };
const CONSUMER: Rights = { Topic: ['READ', 'DESCRIBE'], Group: ['READ'] };
type Rights = { readonly [Type in ResourceType]?: readonly Operation[] };

/** Reads a principal: `alice` stands for `User:alice`. */
export function parsePrincipal(text: string): string {
  return /^[A-Za-z]+:./.test(text) ? text : `User:${text}`;
}

/** Reads an operation in any of Kafka's ways: `DescribeConfigs`, `DESCRIBE_CONFIGS`. */
export function parseOperation(text: string): Operation | 'ALL' | Misuse {
  const plain = (name: string) => name.replaceAll(/[_-]/g, '').toUpperCase();
  const names = ['ALL', ...(Object.keys(OPERATIONS) as Operation[])] as const;
  const found = names.find(name => plain(name) === plain(text));
  return found ?? new Misuse(`"${text}" is not an operation: these are ${names.join(', ')}`);
}

/** Reads a resource such as `topic/NAME`. */
export function parseResource(text: string): Resource | Misuse {
  if (text === 'cluster') return { type: 'Cluster', name: CLUSTER_NAME };
  const [, kind = '', name] = /^([^/]+)\/(.+)$/s.exec(text) ?? [];
  const types: Readonly<Record<string, ResourceType>> = {
    topic: 'Topic',
    group: 'Group',
    'transactional-id': 'TransactionalId',
    'delegation-token': 'DelegationToken',
    user: 'User',
  };
  if (name !== undefined && Object.hasOwn(types, kind)) return { type: types[kind]!, name };
  const all = Object.keys(types).map(type => `${type}/NAME`);
  return new Misuse(`"${text}" must be ${all.join(', ')} or cluster`);
}

/** The ACLs that the options describe, as kafka-acls --add makes them. */
export function aclsOf(options: AclOptions): Acl[] | Misuse {
  const { consumer = false, idempotent = false, operation, producer = false } = options;
  const isRole = producer || consumer;
  const isDenying = options.denyPrincipal.length + options.denyHost.length > 0;
  if (isRole && (operation.length > 0 || isDenying)) {
    return new Misuse(
      '--producer and --consumer set the operations, and only allow: leave out --operation and --deny-…',
    );
  }
  for (const which of ['allow', 'deny'] as const) {
    if (options[`${which}Host`].length > 0 && options[`${which}Principal`].length === 0) {
      return new Misuse(`--${which}-host needs --${which}-principal`);
    }
  }
  if (idempotent && !producer) return new Misuse('--idempotent needs --producer');
  const patternType = patternTypeOf(options, 'literal');
  if (patternType instanceof Misuse) return patternType;
  if (patternType < PATTERN_TYPES.LITERAL) {
    return new Misuse('An ACL has the --resource-pattern-type literal or prefixed');
  }
  const rights = isRole ? ofRoles(options) : ofOperations(options);
  if (rights instanceof Misuse) return rights;
  const permissions = [
    ...permissionsOf('ALLOW', options.allowPrincipal, options.allowHost),
    ...permissionsOf('DENY', options.denyPrincipal, options.denyHost),
  ];
  if (permissions.length === 0) return new Misuse('Choose users with --allow-principal or --deny-principal');
  return rights.flatMap(({ name, operation: allowed, type }) =>
    permissions.map(permission => ({
      resourceType: RESOURCE_TYPES[type],
      resourceName: name,
      patternType: type === 'Cluster' ? PATTERN_TYPES.LITERAL : patternType,
      operation: allowed === 'ALL' ? ALL_OPERATIONS : OPERATIONS[allowed],
      ...permission,
    })),
  );
}

interface Right extends Resource {
  readonly operation: Operation | 'ALL';
}

function ofOperations(options: AclOptions): Right[] | Misuse {
  const resources = resourcesOf(options);
  if (resources.length === 0) return new Misuse(`Choose resources with ${RESOURCE_FLAGS}`);
  const rights: Right[] = [];
  for (const text of options.operation.length === 0 ? ['ALL'] : options.operation) {
    const operation = parseOperation(text);
    if (operation instanceof Misuse) return operation;
    for (const resource of resources) {
      const possible: readonly string[] = RESOURCE_OPERATIONS[resource.type];
      if (operation !== 'ALL' && !possible.includes(operation)) {
        return new Misuse(
          `${operation} is not an operation of the type ${resource.type}: these are ALL, ${possible.join(', ')}`,
        );
      }
      rights.push({ ...resource, operation });
    }
  }
  return rights;
}

function ofRoles(options: AclOptions): Right[] | Misuse {
  const { consumer = false, group, idempotent = false, producer = false, topic } = options;
  if (topic.length === 0 || (consumer && group.length === 0)) {
    return new Misuse('--producer needs --topic, and --consumer needs --topic and --group');
  }
  const roles = [...(producer ? [PRODUCER] : []), ...(consumer ? [CONSUMER] : [])];
  const rights = resourcesOf(options).flatMap(resource => {
    const operations = new Set(roles.flatMap(role => role[resource.type] ?? []));
    return [...operations].map((operation): Right => ({ ...resource, operation }));
  });
  if (idempotent) rights.push({ type: 'Cluster', name: CLUSTER_NAME, operation: 'IDEMPOTENT_WRITE' });
  return rights;
}

function permissionsOf(
  permission: keyof typeof PERMISSION_TYPES,
  principals: readonly string[],
  hosts: readonly string[],
) {
  return principals.flatMap(principal =>
    (hosts.length === 0 ? [WILDCARD] : hosts).map(host => ({
      principal: parsePrincipal(principal),
      host,
      permissionType: PERMISSION_TYPES[permission],
    })),
  );
}

/** The options that select ACLs that exist. */
export interface AclFilterOptions extends ResourceOptions {
  readonly principal: readonly string[];
  readonly operation?: readonly string[];
}

/** The filters for ACLs of these resources, principals and operations. A missing option selects all. */
export function filtersOf(options: AclFilterOptions): AclFilter[] | Misuse {
  const patternType = patternTypeOf(options, 'any');
  if (patternType instanceof Misuse) return patternType;
  const operations: number[] = [];
  for (const text of options.operation ?? []) {
    const operation = parseOperation(text);
    if (operation instanceof Misuse) return operation;
    operations.push(operation === 'ALL' ? ALL_OPERATIONS : OPERATIONS[operation]);
  }
  const resources = resourcesOf(options).map(({ name, type }) => ({
    resourceType: RESOURCE_TYPES[type],
    resourceName: name,
  }));
  const orAny = <T, Any>(values: readonly T[], any: Any) => (values.length === 0 ? [any] : values);
  return orAny(resources, { resourceType: ANY, resourceName: null }).flatMap(resource =>
    orAny(options.principal.map(parsePrincipal), null).flatMap(principal =>
      orAny(operations, ANY).map(operation => ({
        ...resource,
        patternType,
        principal,
        host: null,
        operation,
        permissionType: ANY,
      })),
    ),
  );
}

function patternTypeOf(
  { resourcePatternType }: ResourceOptions,
  usual: keyof typeof PATTERNS,
): number | Misuse {
  const name = (resourcePatternType ?? usual).toLowerCase();
  if (Object.hasOwn(PATTERNS, name)) return PATTERNS[name]!;
  return new Misuse(`--resource-pattern-type must be one of ${Object.keys(PATTERNS).join(', ')}`);
}

const RESOURCE_FLAGS =
  '--topic, --group, --transactional-id, --delegation-token, --user-principal or --cluster';

function resourcesOf(options: ResourceOptions): Resource[] {
  const named = (type: ResourceType, names: readonly string[]) => names.map(name => ({ type, name }));
  return [
    ...named('Topic', options.topic),
    ...named('Group', options.group),
    ...named('TransactionalId', options.transactionalId),
    ...named('DelegationToken', options.delegationToken),
    ...named('User', options.userPrincipal.map(parsePrincipal)),
    ...(options.cluster === true ? named('Cluster', [CLUSTER_NAME]) : []),
  ];
}
