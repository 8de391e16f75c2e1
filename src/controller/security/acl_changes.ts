import type { CreateAclsRequest, CreateAclsResponse } from '../../messages/30_create_acls.ts';
import type { DeleteAclsRequest, DeleteAclsResponse } from '../../messages/31_delete_acls.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { parseNetwork } from '../../model/ip_address.ts';
import { MAX_METADATA_BATCH_RECORDS, MAX_REQUEST_RESOURCES } from '../../model/limits.ts';
import { randomUuid } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import {
  type Acl,
  ALL_OPERATIONS,
  PATTERN_TYPES,
  PERMISSION_TYPES,
  type StoredAcl,
} from '../../security/acl/acl.ts';
import type { AclFilter } from '../../security/acl/acl_filter.ts';
import { CLUSTER_NAME, OPERATIONS, RESOURCE_TYPES } from '../../security/operations.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision } from '../decision.ts';
import type { StepRules } from '../request_steps.ts';

type Creation = CreateAclsRequest['creations'][number];
type Filter = DeleteAclsRequest['filters'][number];

/** ACLs that a filter is compared with at the cost of one changed resource. */
const COMPARED_ACLS = 1_000;

export const NEW_ACLS: StepRules<CreateAclsRequest, 'creations', 'results'> = {
  entriesIn: 'creations',
  resultsIn: 'results',
  maxSize: MAX_REQUEST_RESOURCES,
};

export const DELETED_ACLS: StepRules<DeleteAclsRequest, 'filters', 'filterResults'> = {
  entriesIn: 'filters',
  resultsIn: 'filterResults',
  maxSize: MAX_REQUEST_RESOURCES,
  costOf: (filter, { image }) => image.acls.comparedWith(filterOf(filter)) / COMPARED_ACLS,
};

const known = (numbers: Readonly<Record<string, number>>): ReadonlySet<number> =>
  new Set(Object.values(numbers));

const KNOWN_TYPES = known(RESOURCE_TYPES);
const KNOWN_PATTERNS = known(PATTERN_TYPES);
const KNOWN_OPERATIONS = known({ ...OPERATIONS, ALL: ALL_OPERATIONS });
const KNOWN_PERMISSIONS = known(PERMISSION_TYPES);

/** Adds ACLs. Those that exist already count as added. An ACL that is refused does not affect the others. */
export function createAcls(
  { image, random }: ControllerContext,
  { creations }: CreateAclsRequest,
): Decision<MessageInput<typeof CreateAclsResponse>> {
  const records = new Map<string, MetadataRecord>();
  const results = creations.map(creation => {
    const acl = aclOf(creation);
    const problem = problemOf(acl);
    if (problem !== undefined) {
      return { errorCode: Errors.INVALID_REQUEST, errorMessage: `Cannot add the ACL: ${problem}` };
    }
    const key = JSON.stringify(Object.values(acl));
    if (!records.has(key) && !image.acls.has(acl)) {
      records.set(key, metadataRecord('AccessControlEntryRecord', 0, { id: randomUuid(random), ...acl }));
    }
    return { errorCode: Errors.NONE, errorMessage: null };
  });
  return atomically({ throttleTimeMs: 0, results }, [...records.values()]);
}

function aclOf({ resourcePatternType: patternType, ...creation }: Creation): Acl {
  const { resourceType, resourceName, principal, host, operation, permissionType } = creation;
  return { resourceType, resourceName, patternType, principal, host, operation, permissionType };
}

/** The rules are Kafka's: operations that do not exist on the type of resource are allowed. */
function problemOf(acl: Acl): string | undefined {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
  if (!KNOWN_TYPES.has(resourceType)) return `${resourceType} is not a type of resources`;
  if (!KNOWN_PATTERNS.has(patternType))
    return `the pattern type ${patternType} is neither LITERAL nor PREFIXED`;
  if (!KNOWN_OPERATIONS.has(operation)) return `${operation} is not an operation`;
  if (!KNOWN_PERMISSIONS.has(permissionType))
    return `the permission ${permissionType} is neither ALLOW nor DENY`;
  if (resourceName === '') return 'the name of the resource is empty';
  if (resourceType === RESOURCE_TYPES.Cluster && resourceName !== CLUSTER_NAME) {
    return `the cluster is called ${CLUSTER_NAME}, not "${resourceName}"`;
  }
  if (host.includes('/') && parseNetwork(host) === undefined)
    return `${host} is not a network such as 10.0.0.0/8`;
  if (!principal.includes(':')) return `the principal "${principal}" has no type, as in User:alice`;
  return undefined;
}

/** Removes the ACLs that match any of the filters, and lists them for each filter. */
export function deleteAcls(
  { image }: ControllerContext,
  { filters }: DeleteAclsRequest,
): Decision<MessageInput<typeof DeleteAclsResponse>> | Failure {
  const deleted = new Set<StoredAcl>();
  const filterResults = [];
  let listed = 0;
  for (const filter of filters) {
    const matchingAcls = image.acls.matching(filterOf(filter));
    for (const acl of matchingAcls) deleted.add(acl);
    listed += matchingAcls.length;
    if (listed > MAX_METADATA_BATCH_RECORDS) {
      const text = `Cannot remove more than ${MAX_METADATA_BATCH_RECORDS} ACLs at once: use narrower filters`;
      return new Failure(Errors.INVALID_REQUEST, text);
    }
    filterResults.push({
      errorCode: Errors.NONE,
      errorMessage: null,
      matchingAcls: matchingAcls.map(acl => ({ ...acl, errorCode: Errors.NONE, errorMessage: null })),
    });
  }
  const records = Array.from(deleted, ({ id }) =>
    metadataRecord('RemoveAccessControlEntryRecord', 0, { id }),
  );
  return atomically({ throttleTimeMs: 0, filterResults }, records);
}

/** The filter in a request to delete or list ACLs. */
export function filterOf(filter: Filter): AclFilter {
  const { resourceTypeFilter, resourceNameFilter, patternTypeFilter, principalFilter, hostFilter } = filter;
  return {
    resourceType: resourceTypeFilter,
    resourceName: resourceNameFilter,
    patternType: patternTypeFilter,
    principal: principalFilter,
    host: hostFilter,
    operation: filter.operation,
    permissionType: filter.permissionType,
  };
}
