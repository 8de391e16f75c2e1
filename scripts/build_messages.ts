import fs from 'node:fs';
import type { Plugin } from 'esbuild';
import { parseSync, type Span, Visitor } from 'oxc-parser';

/** The name of a module that only the bundle has. */
const MODULE = 'late-message';

/** A message as `message()` of src/protocol/schema.ts makes it, from a function for its fields. */
const LATE_MESSAGE = `class LateMessage {
  #declare;
  #fields;
  constructor(facts, declare) {
    Object.assign(this, facts);
    this.#declare = declare;
  }
  get fields() {
    return (this.#fields ??= this.#declare());
  }
}`;

/** Lets messages declare their fields when these are first used. A start needs those of a tenth of them. */
export const lateMessages: Plugin = {
  name: 'late messages',
  setup(build) {
    build.onResolve({ filter: new RegExp(`^${MODULE}$`) }, () => ({ path: MODULE, namespace: MODULE }));
    build.onLoad({ filter: /^/, namespace: MODULE }, () => ({ contents: `export ${LATE_MESSAGE}` }));
    build.onLoad({ filter: /[\\/]src[\\/]messages[\\/].*\.ts$/ }, ({ path }) => ({
      contents: `import { LateMessage } from '${MODULE}';${withLateFields(fs.readFileSync(path, 'utf8'))}`,
      loader: 'ts',
    }));
  },
};

/** Rewrites each `message(facts, fields)` of a TypeScript file to `new LateMessage(facts, () => (fields))`. */
function withLateFields(source: string): string {
  const calls: { readonly call: Span; readonly facts: Span; readonly fields: Span }[] = [];
  new Visitor({
    CallExpression(call) {
      const [facts, fields] = call.arguments;
      const isMessage = call.callee.type === 'Identifier' && call.callee.name === 'message';
      if (isMessage && facts !== undefined && fields !== undefined) calls.push({ call, facts, fields });
    },
  }).visit(parseSync('file.ts', source).program);
  const of = ({ start, end }: Span): string => source.slice(start, end);
  return calls.reduceRight(
    (text, { call, facts, fields }) =>
      `${text.slice(0, call.start)}new LateMessage(${of(facts)}, () => (${of(fields)}))${text.slice(call.end)}`,
    source,
  );
}
