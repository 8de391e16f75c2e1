import type protobuf from 'protobufjs';
import type { SchemaForm, WholeSchema } from '../../registry/schema_judge.ts';
import { isBuiltIn } from '../protobuf_built_in.ts';
import { isDescriptor, protobufRoot } from '../protobuf_codec.ts';
import { encodeDescriptor, packageOf, typeNamed } from './proto_descriptor.ts';
import { bytesOf } from './proto_options.ts';
import { sourceOf } from './proto_source.ts';
import {
  fieldParts,
  isText,
  jsonNameOf,
  parseStatements,
  printStatements,
  rankOf,
  SCALARS,
  type Statement,
} from './proto_syntax.ts';

/** A valid .proto file. */
interface ProtoFile {
  readonly statements: readonly Statement[];
  /** The file's package, with all that it imports. */
  readonly scope: protobuf.NamespaceBase;
}

const WITH_OPTIONS = 'import "google/protobuf/descriptor.proto"; import "confluent/meta.proto";';

/** @throws {Error} if the schema is invalid */
export function protoFile(schema: WholeSchema, ...builtIn: readonly string[]): ProtoFile {
  const text = isDescriptor(schema.text) ? textOfDescriptor(schema) : schema.text.replace(/^\uFEFF/, '');
  const statements = parseStatements(text);
  for (const { kind, words } of statements) {
    const name = kind === 'import' ? bytesOf(words.filter(isText)).toString() : undefined;
    if (name === undefined || isBuiltIn(name) || schema.imports.some(each => each.name === name)) continue;
    throw new Error(`it imports ${name}, but has no reference with that name`);
  }
  const root = protobufRoot([...builtIn, text], schema.imports);
  const name = packageOf(statements);
  return { statements, scope: name === '' ? root : root.define(name) };
}

function textOfDescriptor({ imports, text }: WholeSchema): string {
  const source = sourceOf(text, protobufRoot([WITH_OPTIONS], imports));
  // The file may use options that it declares itself.
  return /\bextend /.test(source) ? sourceOf(text, protobufRoot([WITH_OPTIONS, source], imports)) : source;
}

export function protoDescriptor(schema: WholeSchema): string {
  const { scope, statements } = protoFile(schema, WITH_OPTIONS);
  return encodeDescriptor(statements, scope.root);
}

export function protoForm(schema: WholeSchema): SchemaForm {
  const { scope, statements } = protoFile(schema);
  const messages = messagesOf(statements, scope);
  return {
    canonical: printStatements(statements),
    normalized: printStatements(normalizedFile(statements, scope)),
    isDescriptor: isDescriptor(schema.text),
    recordNames: messages.map(({ fullName }) => fullName.slice(1)),
    fieldNames: messages[0]?.fieldsArray.map(({ name }) => name) ?? [],
  };
}

/** The messages that the statements declare, each before its nested ones. */
export function messagesOf(statements: readonly Statement[], scope: protobuf.NamespaceBase): protobuf.Type[] {
  return statements.flatMap(({ body = [], kind, words }) => {
    if (kind !== 'message') return [];
    const type = scope.get(words[1]!) as protobuf.Type;
    return [type, ...messagesOf(body, type)];
  });
}

function normalizedFile(statements: readonly Statement[], scope: protobuf.NamespaceBase): Statement[] {
  const hasSyntax = statements.some(({ kind }) => kind === 'syntax' || kind === 'edition');
  return normalized(
    [...(hasSyntax ? [] : parseStatements('syntax = "proto2";')), ...statements],
    scope,
    false,
  );
}

/** Messages keep their order, because records name them by their place. The first value of an enum is its default. */
function normalized(
  statements: readonly Statement[],
  scope: protobuf.NamespaceBase,
  isEnum: boolean,
): Statement[] {
  const order = (one: Statement, other: Statement): number => {
    if (one.kind === 'field') return isEnum ? 0 : fieldParts(one).number - fieldParts(other).number;
    return ['import', 'option', 'reserved'].includes(one.kind) ? byName(one.words, other.words) : 0;
  };
  return statements
    .flatMap(statement => (statement.kind === 'reserved' ? oneByOne(statement) : [statement]))
    .map(statement => {
      const { body, kind, options, words } = statement;
      const name = kind === 'field' ? fieldParts(statement).name : words[1]!;
      const inner = kind === 'message' || (kind === 'field' && body !== undefined) ? scope.get(name) : scope;
      const isUsual = (option: readonly string[]) =>
        option[0] === 'json_name' && option[2]?.slice(1, -1) === jsonNameOf(name);
      return {
        kind,
        words: isEnum ? words : withFullNames(statement, scope),
        options: options.filter(option => !isUsual(option)).sort(byName),
        body:
          kind === 'rpc' && body?.length === 0
            ? undefined
            : body && normalized(body, inner as protobuf.NamespaceBase, kind === 'enum'),
      };
    })
    .sort((one, other) => rankOf(one) - rankOf(other) || order(one, other));
}

/** Options of one name keep their order, since they are the items of a list. */
function byName(one: readonly string[], other: readonly string[]): number {
  const [left, right] = [one, other].map(words => words.join(' ').replaceAll("'", '"').split(' = ')[0]!);
  return left! < right! ? -1 : left! > right! ? 1 : 0;
}

function oneByOne(statement: Statement): Statement[] {
  const parts = statement.words.slice(1).join(' ').split(' , ');
  return parts.map(part => ({ ...statement, words: ['reserved', ...part.split(' ')] }));
}

function withFullNames({ kind, words }: Statement, scope: protobuf.NamespaceBase): string[] {
  const equals = words.indexOf('=');
  const isType = (at: number) =>
    kind === 'field'
      ? at === equals - (words[equals - 2] === '>' ? 3 : 2)
      : kind === 'rpc'
        ? words[at + 1] === ')'
        : kind === 'extend' && at === 1;
  return words.map((word, at) => (isType(at) && !SCALARS.has(word) ? typeNamed(word, scope).fullName : word));
}
