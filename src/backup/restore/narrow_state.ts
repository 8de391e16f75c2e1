import { counted, listed } from '../../model/counted.ts';
import { type Acl, aclText, PATTERN_TYPES, WILDCARD } from '../../security/acl/acl.ts';
import { RESOURCE_TYPES } from '../../security/operations.ts';
import type { RestorePoint } from '../read/restore_point.ts';

type Metadata = RestorePoint['metadata'];

/** The names that a restore adds to a cluster. */
export interface NewNames {
  readonly topics: ReadonlySet<string>;
  readonly groups: ReadonlySet<string>;
  readonly users: ReadonlySet<string>;
}

/**
 * The part of a backup's metadata that can't affect what a cluster has. An ACL for a prefix or for all becomes one for
 * each new topic or group that it covers, so these are as open and as closed as they were.
 */
export function narrowedTo({ groups, topics, users }: NewNames, metadata: Metadata): Metadata {
  const namesOf = ({ resourceType }: Acl) =>
    resourceType === RESOURCE_TYPES.Topic
      ? topics
      : resourceType === RESOURCE_TYPES.Group
        ? groups
        : undefined;
  const acls = metadata.acls.flatMap(acl =>
    covered(acl, namesOf(acl) ?? new Set()).map(resourceName => ({
      ...acl,
      resourceName,
      patternType: PATTERN_TYPES.LITERAL,
    })),
  );
  return {
    ...metadata,
    clusterSettings: [],
    groupSettings: metadata.groupSettings.filter(({ group }) => groups.has(group)),
    quotas: metadata.quotas.filter(({ entity }) =>
      entity.some(({ entityName, entityType }) => entityType === 'user' && users.has(entityName ?? '')),
    ),
    acls: [...new Map(acls.map(acl => [aclText(acl), acl])).values()],
  };
}

function covered({ patternType, resourceName }: Acl, names: ReadonlySet<string>): string[] {
  // A group may have the name that stands for all.
  const all = () => [...names].filter(name => name !== WILDCARD);
  if (patternType === PATTERN_TYPES.PREFIXED) return all().filter(name => name.startsWith(resourceName));
  if (resourceName === WILDCARD) return all();
  return names.has(resourceName) ? [resourceName] : [];
}

/** Names what a restore leaves out because the cluster is in use. */
export function describeLeftOut(parts: {
  settings: readonly string[];
  acls: number;
  quotas: number;
}): string[] {
  const { acls, quotas, settings } = parts;
  const named = [
    ...(settings.length > 0 ? [listed(settings, settings.length)] : []),
    ...(quotas > 0 ? [counted(quotas, 'quota')] : []),
    ...(acls > 0 ? [`${counted(acls, 'ACL')} beyond the new topics and groups`] : []),
  ];
  if (named.length === 0) return [];
  return [
    `The cluster has topics of its own, or a trash that is not empty, so the restore leaves out what could affect them: ${named.join('; ')}. --cluster-wide restores that too.`,
  ];
}
