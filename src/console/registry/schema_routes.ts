import { versionsWithId } from '../../registry/lookups.ts';
import type { View } from '../../registry/registry.ts';
import { Codes, RegistryError } from '../../registry/registry_error.ts';
import type { RegistryState, Version } from '../../registry/registry_state.ts';
import { SCHEMA_TYPES } from '../../registry/schema_judge.ts';
import { contextOf, nameOf } from '../../registry/subject_name.ts';
import { RawText, type RegistryCall, type Routes } from './registry_call.ts';
import { subjectsFor } from './subject_routes.ts';

export const SCHEMA_ROUTES: Routes = {
  'GET /schemas': call =>
    call.registry.read(view => {
      const { state } = view;
      const versions = subjectsFor(call, state.subjects(), 'read').flatMap(subject =>
        state.versionsOf(subject, call.withDeleted).slice(call.flag('latestOnly') ? -1 : 0),
      );
      return Promise.all(call.page(versions).map(each => call.shown(each, view)));
    }),

  'GET /schemas/types': () => SCHEMA_TYPES,

  async 'GET /schemas/ids/:id'(call) {
    const { state, version } = await named(call);
    const maxId = call.flag('fetchMaxId') ? state.highestId(contextOf(version.subject)) : undefined;
    return { ...(await contentOf(call, version)), maxId };
  },

  'GET /schemas/ids/:id/schema': async call => new RawText(await call.textOf((await named(call)).version)),

  'GET /schemas/ids/:id/subjects': call =>
    withUses(call, versions => [
      ...new Set(versions.filter(each => call.withDeleted || !each.deleted).map(({ subject }) => subject)),
    ]),

  'GET /schemas/ids/:id/versions': call =>
    withUses(call, versions =>
      versions
        .filter(each => call.withDeleted || !each.deleted)
        .map(({ subject, version }) => ({ subject, version })),
    ),

  'GET /schemas/guids/:guid': async call => await contentOf(call, (await named(call)).version),

  'GET /schemas/guids/:guid/ids': call =>
    withUses(call, versions => {
      const ids = new Map(
        versions.map(({ id, subject }) => [
          `${id}${contextOf(subject)}`,
          { context: contextOf(subject), id },
        ]),
      );
      return [...ids.values()];
    }),
};

async function contentOf(call: RegistryCall, version: Version) {
  return {
    ...(await call.shown(version)),
    subject: undefined,
    version: undefined,
    id: undefined,
    deleted: undefined,
  };
}

/** The versions with the id or GUID of the path. */
function usesIn(call: RegistryCall, state: RegistryState): ReadonlySet<Version> {
  const { guid, id } = call.context.req.param() as { readonly guid?: string; readonly id?: string };
  if (guid !== undefined) return state.withGuid(guid.toLowerCase());
  if (!/^-?\d+$/.test(id!)) throw new RegistryError(Codes.noRoute, 'HTTP 404 Not Found');
  return versionsWithId(state, Number(id), call.subject);
}

/** One of them that the visitor may read. @throws {RegistryError} */
function readable(call: RegistryCall, versions: ReadonlySet<Version>): Version {
  for (const version of versions) if (call.may('read', version.subject)) return version;
  const { guid, id = guid } = call.context.req.param() as { readonly guid?: string; readonly id?: string };
  if (versions.size > 0) {
    const text = `${call.context.get('visitor').user} needs the right READ or WRITE on a topic whose subject has the schema ${id}: an administrator can add an ACL`;
    throw new RegistryError(Codes.forbidden, text);
  }
  throw new RegistryError(Codes.noSchema, `Schema ${id} not found`);
}

/** An id never changes its schema, so the node's copy answers without a look at the leader if it can. */
async function named(
  call: RegistryCall,
): Promise<{ readonly state: RegistryState; readonly version: Version }> {
  const { known } = call.registry;
  const name = nameOf(call.subject);
  for (const version of known === undefined ? [] : usesIn(call, known)) {
    // With another subject, a newer version in another context might be meant.
    if ((name === '' || nameOf(version.subject) === name) && call.may('read', version.subject))
      return { state: known!, version };
  }
  return await call.registry.read(({ state }) => ({ state, version: readable(call, usesIn(call, state)) }));
}

function withUses(call: RegistryCall, answer: (versions: readonly Version[]) => readonly unknown[]) {
  return call.registry.read(({ state }: View) => {
    const versions = usesIn(call, state);
    readable(call, versions);
    const listed = [...versions].filter(({ subject }) => call.may('list', subject));
    const bySubject = (one: Version, other: Version) =>
      one.subject === other.subject ? one.version - other.version : one.subject < other.subject ? -1 : 1;
    return call.page(answer(listed.sort(bySubject)));
  });
}
