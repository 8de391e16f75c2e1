import { type Expression, parseSync, type Span, type Statement } from 'oxc-parser';

/*
 * esbuild wraps a module in a function if a module that is loaded later imports it, which is true for almost all:
 *
 *     var Gathering, init_gathering = __esm({ "src/log/gathering.ts"() { init_limits(), Gathering = class {…} } });
 *
 * V8 then takes every class and constant for a variable that may change, and checks it at each use. A start has to load
 * and call a thousand such functions, too. So the modules that every start needs become plain statements again:
 *
 *     var Gathering = class {…};
 */

interface WrappedModule {
  /** The statement that declares the module's variables and its function. */
  readonly declaration: Statement;
  readonly variables: readonly string[];
  readonly body: readonly Statement[];
}

const MODULE_CALL = /\b(init_\w+)\s*\(\s*\)/g;

/**
 * Puts the statements of modules where the top level of a bundle first runs them. Other modules stay wrapped.
 * @param alsoNeeded the function of a module that is imported later, but by every start
 */
export function unwrapModules(bundle: string, alsoNeeded: string): string {
  const { program, errors } = parseSync('bundle.js', bundle, { sourceType: 'script', preserveParens: false });
  if (errors.length > 0) throw new Error(`Cannot parse the bundle: ${errors[0]!.message}`);
  const modules = new Map(program.body.flatMap(wrappedModule));
  if (!modules.has(alsoNeeded))
    throw new Error(`The bundle has no ${alsoNeeded}: esbuild wraps modules in a new way`);
  const sourceOf = ({ start, end }: Span): string => bundle.slice(start, end);
  /** By the declaration of each unwrapped module, its variables that got no value from a statement of its own. */
  const undeclared = new Map<Statement, Set<string>>();

  const run = (name: string): string => {
    const { declaration, variables, body } = modules.get(name)!;
    if (undeclared.has(declaration)) return '';
    const own = new Set(variables);
    undeclared.set(declaration, own);
    return body.map(statement => plain(statement, own)).join('');
  };
  const plain = (statement: Statement, own?: Set<string>): string => {
    if (statement.type !== 'ExpressionStatement') return `${sourceOf(statement)};`;
    const { expression } = statement;
    const steps = expression.type === 'SequenceExpression' ? expression.expressions : [expression];
    return steps.map(step => plainStep(step, own)).join('');
  };
  const plainStep = (step: Expression, own: Set<string> | undefined): string => {
    if (step.type === 'CallExpression' && modules.has(sourceOf(step.callee)))
      return run(sourceOf(step.callee));
    const isFirstValue =
      step.type === 'AssignmentExpression' &&
      step.operator === '=' &&
      own?.delete(sourceOf(step.left)) === true;
    return isFirstValue ? `var ${sourceOf(step)};` : `(${sourceOf(step)});`;
  };

  const statements = program.body.map(statement => ({ statement, code: plain(statement) }));
  const rest = run(alsoNeeded);
  const unwrapped = statements.map(({ statement, code }) => {
    const variables = undeclared.get(statement);
    if (variables === undefined) return code;
    return variables.size === 0 ? '' : `var ${[...variables].join()};`;
  });
  return [...unwrapped, rest].join('\n').replace(MODULE_CALL, (call, name: string) => {
    const module = modules.get(name);
    return module !== undefined && undeclared.has(module.declaration) ? 'void 0' : call;
  });
}

function wrappedModule(declaration: Statement): [name: string, module: WrappedModule][] {
  if (declaration.type !== 'VariableDeclaration') return [];
  const { init } = declaration.declarations.at(-1)!;
  if (init?.type !== 'CallExpression' || init.callee.type !== 'Identifier' || init.callee.name !== '__esm')
    return [];
  const [wrapper] = init.arguments;
  const method = wrapper?.type === 'ObjectExpression' ? wrapper.properties[0] : undefined;
  const body =
    method?.type === 'Property' && method.value.type === 'FunctionExpression' ? method.value.body : null;
  const names = declaration.declarations.flatMap(({ id }) => (id.type === 'Identifier' ? [id.name] : []));
  const values = declaration.declarations.filter(each => each.init !== null);
  if (body === null || values.length > 1) throw new Error(`esbuild wraps ${names.at(-1)} in a new way`);
  return [[names.at(-1)!, { declaration, variables: names.slice(0, -1), body: body.body }]];
}
