import fs from 'node:fs';
import { createRequire, Module } from 'node:module';
import path from 'node:path';
import process from 'node:process';
import vm from 'node:vm';
import { tuneHeap } from '../io/heap.ts';
import { CodeCache, codeFolder } from './code_cache.ts';
import type * as NodeMain from './node_main.ts';

const BUNDLE = path.join(import.meta.dirname, 'chunks', 'node_main.cjs');
/** Node's modules that every node needs. Once a flag has changed, V8 would compile them from their source. */
const BUILT_INS = ['child_process', 'crypto', 'dns', 'http', 'net', 'os', 'perf_hooks', 'worker_threads'];

/**
 * Runs `odradek serve` with the code that V8 compiled at an earlier start, if there is any: compiling takes half of a
 * start. @param argv in the form of `process.argv`
 */
export async function startNode(argv: readonly string[]): Promise<void> {
  const load = createRequire(BUNDLE);
  for (const name of BUILT_INS) load(`node:${name}`);
  // Compiled code is valid only for the flags that it was compiled with.
  tuneHeap();
  const folder = codeFolder(process.env);
  // Node reads the source map of a file only if it loads the file itself.
  if (folder === undefined || process.sourceMapsEnabled) {
    await (load(BUNDLE) as typeof NodeMain).main(argv, {});
    return;
  }
  const source = fs.readFileSync(BUNDLE);
  const cache = new CodeCache(folder, source);
  const cachedData = cache.read();
  const script = new vm.Script(Module.wrap(source.toString()), { filename: BUNDLE, cachedData });
  const module = new Module(BUNDLE);
  script.runInThisContext()(module.exports, load, module, BUNDLE, path.dirname(BUNDLE));
  const isCached = cachedData !== undefined && script.cachedDataRejected !== true;
  const keepCode = isCached ? undefined : () => cache.write(script.createCachedData());
  await (module.exports as typeof NodeMain).main(argv, { keepCode });
}
