import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { isBuiltin } from 'node:module';
import path from 'node:path';
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild';
import { preparedCodecs } from './build_codecs.ts';
import { plainFields } from './build_fields.ts';
import { lateMessages } from './build_messages.ts';
import { unwrapModules } from './build_modules.ts';

/** Loads a module when it is first used, and gives it the default export that importing modules expect. */
const HELPERS =
  'const __lazily=load=>{let loaded;return()=>loaded??=load()},__withDefault=own=>Object.create(own,{default:{value:own}});';

/** Node defines these as getters, which V8 calls at each use. */
const GLOBALS = 'const{Buffer,performance,process}=globalThis;';

const BUNDLE_URL = "const __url=__lazily(()=>require('node:url').pathToFileURL(__filename).href);";

/** Packages that most nodes never need, although their modules import them statically, and the files with them. */
const LATE_PACKAGES: Readonly<Record<string, string>> = {
  re2js: 're2js',
  yaml: 'yaml',
  'zstddec/stream': 'zstddec',
};

/**
 * Bundles the program of a node into one file, whose compiled code can be kept, and what loads that
 * (src/cli/start_node.ts). The file is a script whose value is a function, as CommonJS modules are. It loads packages
 * that a start does not need from other files.
 * @param program the bundle of all other commands, in the same folder
 */
export async function bundleNode(
  folder: string,
  options: BuildOptions,
  program: Metafile,
): Promise<Metafile> {
  const shared = {
    ...options,
    format: 'cjs',
    outdir: folder,
    outExtension: { '.js': '.cjs' },
    define: {
      'import.meta.url': 'bundleUrl',
      'import.meta.filename': '__filename',
      'import.meta.dirname': '__dirname',
    },
    metafile: true,
  } satisfies BuildOptions;
  const start = await build({
    ...shared,
    entryPoints: { start_node: 'src/cli/start_node.ts' },
    banner: { js: `"use strict";${HELPERS}` },
  });
  const late = await build({
    ...shared,
    entryPoints: Object.fromEntries(
      Object.entries(LATE_PACKAGES).map(([name, file]) => [`chunks/${file}`, name]),
    ),
    sourcemap: false,
  });
  const node = await build({
    ...shared,
    plugins: [preparedCodecs, plainFields, lateMessages, loadedLater(folder, program)],
    // Beside the chunks of the whole program, so that both find the same files at the same place.
    entryPoints: { 'chunks/node_main': 'src/cli/node_main.ts' },
    banner: { js: `${HELPERS}${GLOBALS}${BUNDLE_URL}` },
    // With --enable-source-maps, a node runs as the other commands do.
    sourcemap: false,
  });
  rewrite(path.join(folder, 'start_node.cjs'), loadLazily);
  rewrite(path.join(folder, 'chunks/node_main.cjs'), text => {
    const code = unwrapModules(loadLazily(text), 'init_serve').replaceAll('bundleUrl', '__url()');
    // src/cli/code_cache.ts knows the bundle by its last bytes.
    const digest = createHash('sha256').update(code).digest('hex');
    return `(function(exports,require,module,__filename,__dirname,__import){"use strict";${code}\n})//${digest}`;
  });
  const built = [start, late, node].map(({ metafile }) => metafile);
  return {
    inputs: Object.assign({}, ...built.map(({ inputs }) => inputs)),
    outputs: Object.assign({}, ...built.map(({ outputs }) => outputs)),
  };
}

/** Leaves out packages that are loaded later: those imported on demand have a chunk in `program` already. */
function loadedLater(folder: string, program: Metafile): Plugin {
  const isAsked = {};
  return {
    name: 'loaded later',
    setup(build) {
      // Commander starts commands that are programs of their own, which Odradek has none of.
      build.onResolve({ filter: /^node:child_process$/ }, ({ importer }) =>
        importer.includes('commander') ? { path: 'unused', namespace: 'unused' } : undefined,
      );
      build.onLoad({ filter: /^/, namespace: 'unused' }, () => ({ contents: '' }));
      build.onResolve({ filter: /^[^./]/ }, async ({ path: name, kind, pluginData, resolveDir }) => {
        if (pluginData === isAsked || isBuiltin(name)) return undefined;
        if (kind !== 'dynamic-import') {
          const file = LATE_PACKAGES[name];
          return file === undefined ? undefined : { path: `./${file}.cjs`, external: true };
        }
        const found = await build.resolve(name, { kind, resolveDir, pluginData: isAsked });
        const entry = path.relative('.', found.path).replaceAll(path.sep, '/');
        const chunk = Object.keys(program.outputs).find(file => program.outputs[file]!.entryPoint === entry);
        if (chunk === undefined) throw new Error(`${name} has no chunk`);
        // Seen from src/cli/start_node.ts, which imports it.
        return { path: `./${path.relative(folder, chunk).replaceAll(path.sep, '/')}`, external: true };
      });
    },
  };
}

/** How esbuild imports another file: with an object of getters if its default export is used, and else as it is. */
const IMPORTED =
  /\b(import_\w+)\s*=\s*(?:__toESM\(\s*require\(\s*("[\w:./]+")\s*\)\s*,\s*1\s*\)|require\(\s*("[\w:./]+")\s*\))/g;
/** How the code uses an import: `import_node_net.default.connect`, perhaps after `new`. */
const IMPORTED_USE = /\b(new\s+)?(import_\w+)((?:\s*\.\s*[\w$]+)+)/g;

/**
 * Lets a bundle use Node's modules as they are, and load each when it first needs it. For each import, esbuild makes an
 * object with a getter for each member: thousands of functions in all, which a node would make at its start.
 */
function loadLazily(text: string): string {
  const names = new Set<string>();
  const lazy = text.replace(IMPORTED, (_, name: string, withDefault?: string, plain?: string) => {
    names.add(name);
    const file = plain ?? withDefault;
    // The class of CommonJS modules is all that is needed of node:module, which would load Node's support for ES modules.
    const own = file === '"node:module"' ? 'module.constructor' : `require(${file})`;
    return `${name}=__lazily(()=>${withDefault === undefined ? own : `__withDefault(${own})`})`;
  });
  if (names.size === 0) throw new Error("esbuild does not import Node's modules as expected");
  const shared = lazy.replace(IMPORTED_USE, (use, isNew = '', name: string, members: string) => {
    if (!names.has(name)) return use;
    return isNew === '' ? `${name}()${members}` : `new(${name}()${members})`;
  });
  // Node does not let scripts import when their compiled code was kept.
  return shared.replace(/\bimport\(\s*"/g, '__import("');
}

function rewrite(file: string, change: (text: string) => string): void {
  fs.writeFileSync(file, change(fs.readFileSync(file, 'utf8')));
}
