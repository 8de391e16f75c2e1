import { ALL_ACLS, createAcls, listAcls } from '../../client/admin/acls.ts';
import { alterConfigs, type ConfigResource, describeConfigs } from '../../client/admin/configs.ts';
import { findPositions } from '../../client/admin/group_positions.ts';
import { listGroups } from '../../client/admin/groups.ts';
import { callImports } from '../../client/admin/imports.ts';
import { alterQuotas, listQuotas, type QuotaEntity } from '../../client/admin/quotas.ts';
import { listUsers } from '../../client/admin/users.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { keyOfEntity } from '../../metadata/image/client_quotas_image.ts';
import { counted, listed } from '../../model/counted.ts';
import { Errors, isRetriable } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { aclText, PERMISSION_TYPES } from '../../security/acl/acl.ts';
import { RESOURCE_TYPES } from '../../security/operations.ts';
import type { RestorePoint } from '../read/restore_point.ts';
import { describeLeftOut, type NewNames, narrowedTo } from './narrow_state.ts';

/* The settings, users, ACLs and quotas of a backup. A restore adds those that the cluster lacks, and changes none. */

type Metadata = RestorePoint['metadata'];

/** Settings that belong to the source's stores, listeners and moves. */
const LOCAL_SETTINGS = /^(backup|remote|rsm|listener\.name)\.|\.throttled\.rate$/;
const USERS_PER_CALL = 200;
const ACLS_PER_CALL = 1_000;
const MAX_NAMED = 5;

interface Settings {
  readonly resource: ConfigResource;
  readonly settings: Metadata['clusterSettings'];
}

export interface MissingState extends Pick<Metadata, 'acls' | 'quotas' | 'users'> {
  readonly settings: readonly Settings[];
  readonly warnings: readonly string[];
}

export const NOTHING_MISSING: MissingState = { settings: [], users: [], acls: [], quotas: [], warnings: [] };

/** Like {@link findMissingState}, but only with what concerns the new topics, groups and users of a cluster in use. */
export async function findHarmlessState(
  client: ClusterClient,
  metadata: Metadata,
  { isResumed, ...restored }: Omit<NewNames, 'users'> & { readonly isResumed: boolean },
): Promise<MissingState | Failure> {
  const all = await findMissingState(client, metadata);
  if (failed(all)) return all;
  const existing = await listGroups(client);
  if (failed(existing)) return existing;
  const groups = new Set([...restored.groups, ...metadata.groupSettings.map(({ group }) => group)]);
  for (const { groupId, state } of existing) {
    if (!groups.has(groupId)) continue;
    const found = isResumed && state === 'Empty' ? await findPositions(client, groupId) : undefined;
    if (failed(found)) return found;
    // An earlier run has created the groups that have offsets only in its topics.
    const topics = Array.from(found?.positions.values() ?? [], ({ topic }) => topic);
    if (topics.length === 0 || !topics.every(topic => restored.topics.has(topic))) groups.delete(groupId);
  }
  const users = new Set(all.users.map(({ name }) => name));
  const harmless = await findMissingState(client, narrowedTo({ ...restored, groups, users }, metadata));
  if (failed(harmless)) return harmless;
  const keptSettings = new Set(settingTexts(harmless));
  const keptAcls = new Set(harmless.acls.map(acl => aclText(acl)));
  const leftOut = describeLeftOut({
    settings: settingTexts(all).filter(text => !keptSettings.has(text)),
    acls: all.acls.filter(acl => !keptAcls.has(aclText(acl))).length,
    quotas: all.quotas.length - harmless.quotas.length,
  });
  return { ...harmless, warnings: [...all.warnings, ...leftOut] };
}

/** The settings as `NAME=VALUE`, those of groups with their group. */
export function settingTexts({ settings }: MissingState): string[] {
  return settings.flatMap(({ resource, settings: own }) =>
    own.map(
      ({ name, value }) => `${name}=${value}${resource.type === 'group' ? ` of group ${resource.name}` : ''}`,
    ),
  );
}

export async function findMissingState(
  client: ClusterClient,
  metadata: Metadata,
): Promise<MissingState | Failure> {
  const warnings: string[] = [];
  const settings = await findMissingSettings(client, metadata, warnings);
  if (failed(settings)) return settings;
  const users = await listUsers(client);
  if (failed(users)) return users;
  const quotas = await listQuotas(client);
  if (failed(quotas)) return quotas;
  const acls = metadata.acls.length === 0 ? [] : await listAcls(client, ALL_ACLS);
  if (failed(acls) && acls.code !== Errors.SECURITY_DISABLED) return acls;
  if (failed(acls))
    warnings.push(
      `The cluster has no authorizer, so every client has full access, and the restore leaves out ${counted(metadata.acls.length, 'ACL')}.`,
    );
  const knownAcls = new Set((failed(acls) ? metadata.acls : acls).map(acl => aclText(acl)));
  const knownUsers = new Set(users.map(({ name }) => name));
  const kept = new Set(metadata.users.map(({ name }) => name).filter(name => knownUsers.has(name)));
  if (kept.size > 0) warnings.push(`Existing users keep their passwords: ${listed([...kept], MAX_NAMED)}.`);
  const knownQuotas = new Set(
    quotas.flatMap(({ entity, values }) => values.map(({ key }) => quotaKey(entity, key))),
  );
  return {
    settings,
    users: metadata.users.filter(({ name }) => !kept.has(name)),
    acls: metadata.acls.filter(acl => !knownAcls.has(aclText(acl))),
    quotas: metadata.quotas
      .map(({ entity, values }) => ({
        entity,
        values: values.filter(({ key }) => !knownQuotas.has(quotaKey(entity, key))),
      }))
      .filter(({ values }) => values.length > 0),
    warnings,
  };
}

const quotaKey = (entity: QuotaEntity, key: string) =>
  keyOfEntity(new Map(entity.map(part => [part.entityType, part.entityName]))) + key;

async function findMissingSettings(
  client: ClusterClient,
  metadata: Metadata,
  warnings: string[],
): Promise<Settings[] | Failure> {
  const wanted: Settings[] = [
    {
      resource: { type: 'broker', name: '' },
      settings: metadata.clusterSettings.filter(({ name }) => !LOCAL_SETTINGS.test(name)),
    },
    ...metadata.groupSettings.map(
      ({ group, settings }): Settings => ({ resource: { type: 'group', name: group }, settings }),
    ),
  ];
  const missing: Settings[] = [];
  const kept = new Set<string>();
  for (const { resource, settings } of wanted) {
    const described = await describeConfigs(client, [resource]);
    const entries = failed(described) ? described : described[0]!;
    if (failed(entries)) return entries;
    const own = new Map(
      entries
        .filter(({ source }) => resource.type === 'broker' || source === 'group')
        .map(({ name, value }) => [name, value]),
    );
    for (const { name, value } of settings) if ((own.get(name) ?? value) !== value) kept.add(name);
    const lacking = settings.filter(({ name }) => !own.has(name));
    if (lacking.length > 0) missing.push({ resource, settings: lacking });
  }
  if (kept.size > 0) warnings.push(`The cluster keeps its own value of ${listed([...kept], MAX_NAMED)}.`);
  return missing;
}

/** A setting that does not fit this cluster is left out with a warning: it must not keep the records from coming back. */
export async function addSettings(
  client: ClusterClient,
  all: readonly Settings[],
  warn: (text: string) => void,
): Promise<Failure | undefined> {
  for (const { resource, settings } of all) {
    const changes = settings.map(({ name, value }) => ({ key: name, value, operation: 'set' as const }));
    // Some settings are valid only together.
    if ((await alterConfigs(client, resource, changes)) === undefined) continue;
    for (const change of changes) {
      const failure = await alterConfigs(client, resource, [change]);
      if (failure !== undefined && isRetriable(failure.code)) return failure;
      if (failure !== undefined) warn(`${change.key} was not restored. ${failure.message}`);
    }
  }
  return undefined;
}

/** Adds quotas, users and ACLs. The cluster's ACLs come last, since they may lock the caller out. */
export async function addAccess(
  client: ClusterClient,
  { acls, quotas, users }: MissingState,
): Promise<Failure | undefined> {
  for (const { entity, values } of quotas) {
    const failure = await alterQuotas(client, entity, { changes: values });
    if (failure !== undefined) return failure;
  }
  const byUser = [...groupBy(users, ({ name }) => name).values()];
  for (let at = 0; at < byUser.length; at += USERS_PER_CALL) {
    const answer = await callImports(client, {
      operation: 'addUsers',
      users: byUser.slice(at, at + USERS_PER_CALL).flat(),
    });
    if (failed(answer)) return answer;
  }
  // An interruption must not leave an ALLOW without the DENY that limits it.
  const ordered = acls.toSorted(
    (one, other) =>
      Number(other.permissionType === PERMISSION_TYPES.DENY) -
      Number(one.permissionType === PERMISSION_TYPES.DENY),
  );
  for (const isOfCluster of [false, true]) {
    const some = ordered.filter(
      ({ resourceType }) => (resourceType === RESOURCE_TYPES.Cluster) === isOfCluster,
    );
    for (let at = 0; at < some.length; at += ACLS_PER_CALL) {
      const outcomes = await createAcls(client, some.slice(at, at + ACLS_PER_CALL));
      const failure = failed(outcomes)
        ? outcomes
        : outcomes.find(each => each.failure !== undefined)?.failure;
      if (failure !== undefined) return failure;
    }
  }
  return undefined;
}
