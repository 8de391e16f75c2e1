import { MAX_SCHEMA_REFERENCES } from '../model/limits.ts';
import { Codes, noSubject, noVersion, RegistryError } from './registry_error.ts';
import { type RegistryState, referredSubject, type Version } from './registry_state.ts';
import type { SchemaContent } from './schema_content.ts';
import type { WholeSchema } from './schema_judge.ts';
import { contextOf, DEFAULT_CONTEXT, nameOf, qualified } from './subject_name.ts';

export type VersionName = number | 'latest';

/** @throws {RegistryError} */
export function findVersion(
  state: RegistryState,
  subject: string,
  name: VersionName,
  withDeleted = false,
): Version {
  const versions = state.versionsOf(subject, withDeleted);
  if (versions.length === 0) throw noSubject(subject);
  const found = name === 'latest' ? versions.at(-1) : versions.find(({ version }) => version === name);
  if (found === undefined) throw noVersion(name);
  return found;
}

/** A name that the default context lacks means the subject of the first other context that has it. */
export function inAnyContext(state: RegistryState, subject: string): string {
  if (contextOf(subject) !== DEFAULT_CONTEXT || state.versionsOf(subject, true).length > 0) return subject;
  const others = [...state.contexts.keys()].sort().map(context => qualified(subject, context));
  return others.find(each => state.versionsOf(each).length > 0) ?? subject;
}

/** The versions with an id. @param subject chooses the context, and may be empty */
export function versionsWithId(state: RegistryState, id: number, subject: string): ReadonlySet<Version> {
  const own = state.withId(contextOf(subject), id);
  if (subject === '' || contextOf(subject) !== DEFAULT_CONTEXT || state.contexts.size === 0) return own;
  const hasName = (versions: ReadonlySet<Version>) =>
    [...versions].some(each => nameOf(each.subject) === subject);
  return (
    [own, ...[...state.contexts.keys()].sort().map(context => state.withId(context, id))].find(hasName) ?? own
  );
}

/** A schema with those that it refers to. @throws {RegistryError} */
export function wholeSchema(
  state: RegistryState,
  content: SchemaContent & { readonly subject: string },
): WholeSchema {
  const imports: { name: string; text: string }[] = [];
  const seen = new Set<string>();
  const follow = ({ references, subject }: typeof content): void => {
    for (const reference of references) {
      const { name, version } = reference;
      const target = state.version(referredSubject(reference, subject), version);
      if (target === undefined) {
        const text = `Invalid schema: it refers to version ${version} of ${reference.subject}, which does not exist. Register that first`;
        throw new RegistryError(Codes.invalidSchema, text);
      }
      const key = JSON.stringify([name, target.subject, version]);
      if (seen.has(key)) continue;
      if (seen.add(key).size > MAX_SCHEMA_REFERENCES)
        throw new RegistryError(
          Codes.tooLarge,
          `The schema refers to more than ${MAX_SCHEMA_REFERENCES} others`,
        );
      follow(target);
      imports.push({ name, text: target.schema });
    }
  };
  follow(content);
  return { type: content.schemaType, text: content.schema, imports };
}
