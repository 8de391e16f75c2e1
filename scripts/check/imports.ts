/* Checks that need the imports of all files: cycles, and exports that nothing imports. */
import { posix } from 'node:path';
import { parseSync } from 'oxc-parser';
import { Graph } from '../../src/checker/graph.ts';
import type { Finding } from './structure.ts';

/** The name that stands for all exports: of `import * as`, `export *` and `import()`. */
const ALL = '*';

interface FileLinks {
  readonly path: string;
  readonly imports: readonly { readonly from: string; readonly name: string }[];
  readonly exports: readonly { readonly name: string; readonly line: number }[];
}

/** @param path relative to the project, with `/` */
export function readLinks(path: string, source: string): FileLinks {
  const { staticImports, staticExports, dynamicImports } = parseSync(path, source).module;
  const exported = staticExports.flatMap(({ entries }) => entries);
  const imported = [
    ...staticImports.flatMap(({ moduleRequest, entries }) =>
      (entries.length === 0 ? [ALL] : entries.map(entry => nameOf(entry.importName))).map(name => ({
        from: moduleRequest.value,
        name,
      })),
    ),
    ...exported.map(({ moduleRequest, importName }) => ({
      from: moduleRequest?.value ?? '',
      name: nameOf(importName),
    })),
    ...dynamicImports.map(({ moduleRequest: { start, end } }) => ({
      from: source.slice(start + 1, end - 1),
      name: ALL,
    })),
  ];
  return {
    path,
    imports: imported
      .filter(({ from }) => from.startsWith('.'))
      .map(({ from, name }) => ({ from: posix.join(posix.dirname(path), from), name })),
    exports: exported
      .map(({ exportName, start }) => ({
        name: nameOf(exportName),
        line: source.slice(0, start).split('\n').length,
      }))
      .filter(({ name }) => name !== ALL),
  };
}

function nameOf({ kind, name }: { readonly kind: string; readonly name: string | null }): string {
  return kind === 'Default' ? 'default' : (name ?? ALL);
}

/** Finds one cycle in each group of files that import each other. Imports of types and `import()` count. */
export function findCycles(files: readonly FileLinks[]): Finding[] {
  const indexes = new Map(files.map(({ path }, index) => [path, index]));
  const graph = new Graph(files.length);
  for (const [index, { imports }] of files.entries()) {
    for (const { from } of imports) {
      const target = indexes.get(from);
      if (target !== undefined) graph.add(index, target);
    }
  }
  return graph.cycles().map(members => {
    const paths = graph.shortestCycle(members[0]!, new Set(members)).map(index => files[index]!.path);
    const text = `import cycle ${[...paths, paths[0]].join(' → ')}: move what they share into a file of its own`;
    return { path: paths[0]!, line: 1, text };
  });
}

/** @param entries the files whose exports are used from outside of the project's imports */
export function findUnusedExports(files: readonly FileLinks[], entries: ReadonlySet<string>): Finding[] {
  const used = new Set(files.flatMap(({ imports }) => imports.map(({ from, name }) => `${from} ${name}`)));
  return files
    .filter(({ path }) => !entries.has(path) && !used.has(`${path} ${ALL}`))
    .flatMap(({ path, exports }) =>
      exports
        .filter(({ name }) => !used.has(`${path} ${name}`))
        .map(({ name, line }) => ({ path, line, text: `no file imports ${name}: remove the export` })),
    );
}
