import fs from 'node:fs';
import path from 'node:path';
import type { Plugin } from 'esbuild';
import {
  type Class,
  type PrivateIdentifier,
  type PropertyDefinition,
  type PropertyKey,
  parseSync,
  type Span,
  Visitor,
} from 'oxc-parser';

/**
 * The rooms that produce and fetch requests pass through. Objects of their classes must not be logged or serialized:
 * some refer to passwords and keys, which private fields would hide.
 */
const ROOMS = ['protocol', 'records', 'peers', 'log', 'raft', 'replica', 'handlers', 'broker', 'io'];

interface Edit extends Span {
  readonly text: string;
}

/** Applies {@link withPlainFields} to the rooms of a request. */
export const plainFields: Plugin = {
  name: 'plain fields',
  setup(build) {
    const folders = ROOMS.map(room => path.resolve('src', room) + path.sep);
    build.onLoad({ filter: /\.ts$/ }, ({ path: file }) => {
      if (!folders.some(folder => file.startsWith(folder))) return undefined;
      return { contents: withPlainFields(fs.readFileSync(file, 'utf8')), loader: 'ts' };
    });
  },
};

/**
 * Rewrites the classes of a TypeScript file so that V8 reads their fields faster:
 *
 * - `#name` becomes `$name`. V8 looks up a private name before each use, and checks the class before each private call.
 * - A field that the constructor sets is not set to `undefined` before. So V8 knows its type, and whether it changes.
 *
 * Classes that extend another stay as they are, since their names could be those of the other.
 */
export function withPlainFields(source: string): string {
  const classes: Class[] = [];
  const privateNames: PrivateIdentifier[] = [];
  /** Names that must stay as they are. */
  const kept = new Set<string>();
  const visitClass = (node: Class): void => {
    if (node.superClass === null) classes.push(node);
    else for (const member of node.body.body) if ('key' in member) kept.add(nameOf(member.key));
  };
  new Visitor({
    ClassDeclaration: visitClass,
    ClassExpression: visitClass,
    PrivateIdentifier: node => privateNames.push(node),
    BinaryExpression({ left }: { readonly left: PropertyKey }) {
      if (left.type === 'PrivateIdentifier') kept.add(nameOf(left));
    },
  }).visit(parseSync('file.ts', source).program);
  const declared = classes.flatMap(setByConstructor).filter(({ key }) => !kept.has(nameOf(key)));
  const renamed = privateNames.filter(node => !kept.has(nameOf(node)));
  const edits: Edit[] = [
    ...declared.map(({ start }) => ({ start, end: start, text: 'declare ' })),
    ...renamed.map(({ start, end, name }) => ({ start, end, text: `$${name}` })),
  ];
  return edits
    .sort((a, b) => b.start - a.start || b.end - a.end)
    .reduce((text, edit) => text.slice(0, edit.start) + edit.text + text.slice(edit.end), source);
}

/** The fields without a value in their declaration that a statement of the constructor sets. */
function setByConstructor({ body: { body: members } }: Class): PropertyDefinition[] {
  const statements = members.flatMap(member =>
    member.type === 'MethodDefinition' && member.kind === 'constructor'
      ? (member.value.body?.body ?? [])
      : [],
  );
  const assigned = statements.flatMap(statement => {
    if (statement.type !== 'ExpressionStatement' || statement.expression.type !== 'AssignmentExpression')
      return [];
    const { left } = statement.expression;
    const isField =
      left.type === 'MemberExpression' && left.object.type === 'ThisExpression' && !left.computed;
    return isField ? [nameOf(left.property)] : [];
  });
  return members
    .filter((member): member is PropertyDefinition => member.type === 'PropertyDefinition')
    .filter(
      ({ value, declare, key }) => value === null && declare !== true && assigned.includes(nameOf(key)),
    );
}

function nameOf(key: PropertyKey): string {
  if (key.type === 'PrivateIdentifier') return `#${key.name}`;
  return key.type === 'Identifier' ? key.name : '';
}
