import { ALL_ACLS, listAcls } from '../../client/admin/acls.ts';
import type { Mirror } from '../../metadata/image/mirror_image.ts';
import { aclIdPrefix } from '../../metadata/mirror_rules.ts';
import { listed } from '../../model/counted.ts';
import { Failure, failed } from '../../model/failure.ts';
import { chunksOf } from '../../model/tasks/in_chunks.ts';
import { type Acl, aclText, PATTERN_TYPES, PERMISSION_TYPES, WILDCARD } from '../../security/acl/acl.ts';
import { RESOURCE_TYPES } from '../../security/operations.ts';
import { basedOn } from '../mirror_parts.ts';
import { matcherOf, topicMatcherOf } from '../name_pattern.ts';
import type { SyncRound } from './sync_topics.ts';

const ACLS_PER_CALL = 500;

/** The ACLs that a mirror copies. Those on the cluster stay behind: they would make the source's admins admins here. */
export function copiedAcls<Each extends Acl>(mirror: Mirror, acls: readonly Each[]): Each[] {
  const matchers = new Map<number, (name: string) => boolean>([
    [RESOURCE_TYPES.Topic, topicMatcherOf(mirror)],
    [RESOURCE_TYPES.Group, matcherOf(mirror.groupPattern)],
    [RESOURCE_TYPES.TransactionalId, () => true],
  ]);
  return acls.filter(acl => {
    const matches = matchers.get(acl.resourceType);
    const coversMany = acl.patternType === PATTERN_TYPES.PREFIXED || acl.resourceName === WILDCARD;
    // A denial may be the exception from a wider permission that is copied.
    return matches !== undefined && (coversMany || isDenial(acl) || matches(acl.resourceName));
  });
}

const isDenial = (acl: Acl): boolean => acl.permissionType === PERMISSION_TYPES.DENY;
const isGrant = (acl: Acl): boolean => !isDenial(acl);

/** Adds the source's ACLs, and removes the copies of those that it no longer has. */
export async function syncAcls({ mirror, parts, source }: SyncRound): Promise<Failure | undefined> {
  if (!mirror.copiesAcls) return undefined;
  const all = await listAcls(source, ALL_ACLS);
  if (failed(all)) return new Failure(all.code, `The source's ACLs are not copied. ${all.message}`);
  const wanted = copiedAcls(mirror, all);
  const texts = new Set(wanted.map(aclText));
  const { acls } = parts.image();
  const added = wanted.filter(acl => !acls.has(acl));
  const removed = acls
    .matching(ALL_ACLS)
    .filter(acl => acl.id.startsWith(aclIdPrefix(mirror)) && !texts.has(aclText(acl)));
  const add = (kind: typeof isGrant) =>
    Array.from(chunksOf(added.filter(kind), ACLS_PER_CALL), addedAcls => ({ addedAcls }));
  const remove = (kind: typeof isGrant) =>
    Array.from(chunksOf(removed.filter(kind), ACLS_PER_CALL), chunk => ({
      removedAcls: chunk.map(({ id }) => id),
    }));
  // In this order, no step allows what both the old and the new ACLs deny.
  for (const change of [...add(isDenial), ...add(isGrant), ...remove(isGrant), ...remove(isDenial)]) {
    const answer = await parts.askController({ operation: 'acls', ...basedOn(mirror), ...change });
    if (failed(answer)) return answer;
  }
  return undefined;
}

/**
 * Turns the old source's ACLs into copies of the new source's, so that revocations follow after a reversal. Those that
 * the new source lacks stay, since they may never have been copied.
 * @returns the warnings
 */
export async function adoptAcls(
  { mirror, parts, source }: SyncRound,
  { isDryRun }: { readonly isDryRun: boolean },
): Promise<string[] | Failure> {
  if (!mirror.copiesAcls) return [];
  const all = await listAcls(source, ALL_ACLS);
  if (failed(all))
    return [`Revoked ACLs stay in this cluster until you run this command again. ${all.message}`];
  const texts = new Set(all.map(aclText));
  const own = copiedAcls(mirror, parts.image().acls.matching(ALL_ACLS)).filter(
    ({ id }) => !id.startsWith(aclIdPrefix(mirror)),
  );
  const shared = own.filter(acl => texts.has(aclText(acl))).map(({ id }) => id);
  for (const adoptedAcls of chunksOf(isDryRun ? [] : shared, ACLS_PER_CALL)) {
    const answer = await parts.askController({ operation: 'acls', ...basedOn(mirror), adoptedAcls });
    if (failed(answer)) return answer;
  }
  const left = own.map(aclText).filter(text => !texts.has(text));
  return left.length === 0
    ? []
    : [
        `The other cluster lacks these ACLs, which stay here: ${listed(left, 10)}. Remove those that were revoked.`,
      ];
}
