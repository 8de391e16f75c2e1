/*
 * A subject outside of the default context is written `:.context:name`. Without a name, it stands for the context, and the
 * empty subject for the default context.
 */

import { MAX_SUBJECT_CHARACTERS } from '../model/limits.ts';
import { Codes, RegistryError } from './registry_error.ts';

export const DEFAULT_CONTEXT = '.';
/** In a prefix, all contexts. */
export const ANY_CONTEXT = ':*:';
/** Its settings are the defaults of all contexts. */
export const ALL_CONTEXTS = ':.__GLOBAL:';

const QUALIFIED = /^:(\.[^:]*)(?::|$)/;

export const contextOf = (subject: string): string => QUALIFIED.exec(subject)?.[1] ?? DEFAULT_CONTEXT;
export const nameOf = (subject: string): string => subject.replace(QUALIFIED, '');

/** The one spelling of a subject. @param context that of a subject which names none */
export function qualified(subject: string, context = DEFAULT_CONTEXT): string {
  const own = QUALIFIED.exec(subject)?.[1] ?? context;
  return own === DEFAULT_CONTEXT ? nameOf(subject) : `:${own}:${nameOf(subject)}`;
}

export function hasPrefix(subject: string, prefix: string): boolean {
  if (prefix.startsWith(ANY_CONTEXT)) return nameOf(subject).startsWith(prefix.slice(ANY_CONTEXT.length));
  return contextOf(subject) === contextOf(prefix) && nameOf(subject).startsWith(nameOf(prefix));
}

/** The topic whose ACLs a subject follows. */
export const topicOf = (subject: string): string => nameOf(subject).replace(/(?<=.)-(key|value)$/, '');

/** @throws {RegistryError} */
export function checkSubject(subject: string): void {
  const problem =
    subject.length > MAX_SUBJECT_CHARACTERS
      ? `it is longer than ${MAX_SUBJECT_CHARACTERS} characters`
      : /[\p{Cc}\p{Cs}]/u.test(subject)
        ? 'it has a control character'
        : subject.startsWith(ANY_CONTEXT) ||
            /^(__GLOBAL|__EMPTY)$/.test(nameOf(subject)) ||
            /^:\./.test(nameOf(subject)) ||
            qualified(subject) !== subject
          ? 'that name is reserved'
          : undefined;
  if (problem === undefined) return;
  throw new RegistryError(
    Codes.invalidSubject,
    `The subject ${JSON.stringify(subject.slice(0, 100))} is not valid: ${problem}`,
  );
}
