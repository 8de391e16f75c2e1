import { findVersion, type VersionName } from './lookups.ts';
import { Codes, noSubject, RegistryError } from './registry_error.ts';
import { type RegistryRecord, removed, rewritten, subjectDeletion } from './registry_records.ts';
import type { RegistryState, Version } from './registry_state.ts';
import { contextOf, DEFAULT_CONTEXT } from './subject_name.ts';
import { type Change, refuseReadOnly } from './subject_settings.ts';

/** @throws {RegistryError} */
export function deleteSubject(state: RegistryState, subject: string, isPermanent: boolean): Change<number[]> {
  const [all, live] = [state.versionsOf(subject, true), state.versionsOf(subject)];
  if (all.length === 0) throw noSubject(subject);
  if (isPermanent && live.length > 0)
    throw new RegistryError(
      Codes.subjectNotDeleted,
      `Subject '${subject}' was not deleted first before being permanently deleted`,
    );
  if (!isPermanent && live.length === 0)
    throw new RegistryError(
      Codes.subjectDeleted,
      `Subject '${subject}' was soft deleted. Set permanent=true to delete permanently`,
    );
  const versions = isPermanent ? all : live;
  refuseDeletion(state, versions, isPermanent);
  return {
    answer: versions.map(({ version }) => version),
    // This record replaces an earlier one, so it has to cover the versions that were deleted then.
    records: isPermanent ? erased(state, versions) : [subjectDeletion(subject, all.at(-1)!.version)],
  };
}

/** @throws {RegistryError} */
export function deleteVersion(
  state: RegistryState,
  subject: string,
  name: VersionName,
  isPermanent: boolean,
): Change<number> {
  const found = findVersion(state, subject, name, isPermanent || name !== 'latest');
  const title = `Subject '${subject}' Version ${found.version}`;
  if (isPermanent && !found.deleted)
    throw new RegistryError(
      Codes.versionNotDeleted,
      `${title} was not deleted first before being permanently deleted`,
    );
  if (!isPermanent && found.deleted)
    throw new RegistryError(
      Codes.versionDeleted,
      `${title} was soft deleted. Set permanent=true to delete permanently`,
    );
  refuseDeletion(state, [found], isPermanent);
  return {
    answer: found.version,
    records: isPermanent ? erased(state, [found]) : rewritten(found, { deleted: true }),
  };
}

/** @throws {RegistryError} */
export function deleteContext(state: RegistryState, context: string): Change<null> {
  const subject = state.subjects().find(each => contextOf(each) === context);
  if (subject === undefined && context !== DEFAULT_CONTEXT)
    return { answer: null, records: removed(state.contexts.get(context)) };
  const why =
    subject === undefined
      ? 'it is the default one'
      : `it has the subject ${subject}. Delete that permanently first`;
  throw new RegistryError(Codes.contextNotEmpty, `The context ${context} can't be deleted: ${why}`);
}

/** A soft-deleted schema is still served by its id, so what it refers to must not go for good. */
function refuseDeletion(state: RegistryState, versions: readonly Version[], isPermanent: boolean): void {
  refuseReadOnly(state, versions[0]!.subject);
  const going = new Set(versions);
  for (const target of versions) {
    const user = state.referrersOf(target).find(each => !going.has(each) && (isPermanent || !each.deleted));
    if (user === undefined) continue;
    const text = `One or more references exist to version ${target.version} of ${target.subject}: delete version ${user.version} of ${user.subject}${user.deleted ? ' permanently' : ''} first`;
    throw new RegistryError(Codes.referenced, text);
  }
}

/** The settings of a subject go with its last version. */
function erased(state: RegistryState, versions: readonly Version[]): RegistryRecord[] {
  const { subject } = versions[0]!;
  const isLast = versions.length === state.versionsOf(subject, true).length;
  return [...versions, ...(isLast ? [state.configs.get(subject), state.modes.get(subject)] : [])].flatMap(
    removed,
  );
}
