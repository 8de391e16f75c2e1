import { parseSync } from 'oxc-parser';
import {
  IMPURE_GLOBALS,
  IMPURE_MEMBERS,
  MAX_FILE_LINES,
  MODULES,
  type Module,
  PURE_DATE_FUNCTIONS,
} from './modules.ts';

interface Node {
  readonly type: string;
  readonly start: number;
  readonly [key: string]: unknown;
}

/** Where a file breaks the rules of structure. */
export interface Finding {
  readonly path: string;
  readonly line: number;
  readonly text: string;
}

/**
 * Holds a file of src/ against the rules: imports go to earlier modules only, pure modules use the ports alone, and no
 * file is too long.
 * @param path relative to the project, with `/`
 */
export function checkFile(path: string, source: string): Finding[] {
  const moduleName = path.split('/')[1] ?? '';
  const module = MODULES.find(each => each.name === moduleName);
  const findings: Finding[] = [];
  const report = (position: number, text: string) => {
    findings.push({ path, line: source.slice(0, position).split('\n').length, text });
  };
  const lines = source.split('\n').length - 1;
  if (lines > MAX_FILE_LINES)
    report(0, `${lines} lines, above ${MAX_FILE_LINES}: find the second thing in it`);
  if (module === undefined) {
    report(0, `"${moduleName}" is no module: src/ holds ${MODULES.map(each => each.name).join(', ')}`);
    return findings;
  }
  const parsed = parseSync(path, source);
  for (const error of parsed.errors) report(0, error.message);
  visit(parsed.program as unknown as Node, undefined, '', (node, parent, key) => {
    const specifier = importedFrom(node);
    if (specifier !== undefined) checkImport(path, module, specifier, text => report(node.start, text));
    else if (module.kind === 'pure') checkPurity(node, parent, key, text => report(node.start, text));
  });
  return findings;
}

function importedFrom(node: Node): string | undefined {
  const isImport =
    node.type === 'ImportDeclaration' ||
    node.type === 'ExportNamedDeclaration' ||
    node.type === 'ExportAllDeclaration' ||
    node.type === 'ImportExpression' ||
    node.type === 'TSImportType';
  if (!isImport) return undefined;
  const source = (node['source'] ?? node['argument']) as Node | null | undefined;
  const value = source?.['value'];
  return typeof value === 'string' ? value : undefined;
}

function checkImport(path: string, module: Module, specifier: string, report: (text: string) => void): void {
  if (!specifier.startsWith('.')) {
    const loadsCode = specifier === 'node:fs' && path === `src/${module.name}/${module.loader}`;
    if (module.kind === 'pure' && !loadsCode && !module.packages?.includes(specifier)) {
      report(`the pure module ${module.name} imports ${specifier}: reach it through a port`);
    }
    return;
  }
  const target = resolve(path, specifier);
  const targetModule = target[1] ?? '';
  const order = MODULES.findIndex(each => each.name === targetModule);
  if (target[0] !== 'src' || order < 0) report(`${specifier} is outside the modules`);
  else if (order > MODULES.indexOf(module)) {
    report(`${module.name} imports the later module ${targetModule}: imports point to earlier modules only`);
  }
}

function resolve(path: string, specifier: string): string[] {
  const parts = path.split('/').slice(0, -1);
  for (const step of specifier.split('/')) {
    if (step === '..') parts.pop();
    else if (step !== '.') parts.push(step);
  }
  return parts;
}

function checkPurity(
  node: Node,
  parent: Node | undefined,
  key: string,
  report: (text: string) => void,
): void {
  if (node.type === 'MemberExpression') {
    const object = node['object'] as Node;
    const property = node['property'] as Node;
    const name = `${String(object['name'])}.${String(property['name'])}`;
    if (IMPURE_MEMBERS.has(name)) report(`${name} in a pure module: reach it through a port`);
    return;
  }
  if (node.type !== 'Identifier' || !IMPURE_GLOBALS.has(String(node['name']))) return;
  const isName =
    (parent?.type === 'MemberExpression' && key === 'property' && parent['computed'] !== true) ||
    (parent !== undefined && key === 'key' && parent['computed'] !== true);
  if (isName) return;
  if (node['name'] !== 'Date') report(`${String(node['name'])} in a pure module: reach it through a port`);
  else if (!isPureDate(parent, key)) {
    report('the clock of Date in a pure module: take the time from a port, and give it to new Date(timeMs)');
  }
}

/**
 * Whether the `Date` below `parent` only computes with a given time. `new Date()` reads the clock, and
 * `new Date(year, month)` the time zone of the machine.
 */
function isPureDate(parent: Node | undefined, key: string): boolean {
  if (parent?.type === 'NewExpression' && key === 'callee') {
    const [first, ...others] = parent['arguments'] as readonly Node[];
    return first !== undefined && first.type !== 'SpreadElement' && others.length === 0;
  }
  if (parent?.type !== 'MemberExpression' || parent['computed'] === true) return false;
  return PURE_DATE_FUNCTIONS.has(String((parent['property'] as Node)['name']));
}

function visit(
  node: Node,
  parent: Node | undefined,
  key: string,
  enter: (node: Node, parent: Node | undefined, key: string) => void,
): void {
  enter(node, parent, key);
  for (const [name, value] of Object.entries(node)) {
    if (Array.isArray(value)) {
      for (const each of value) if (isNode(each)) visit(each, node, name, enter);
    } else if (isNode(value)) visit(value, node, name, enter);
  }
}

function isNode(value: unknown): value is Node {
  return typeof value === 'object' && value !== null && typeof (value as Node).type === 'string';
}
