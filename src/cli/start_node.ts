import fs from 'node:fs';
import { createRequire, Module } from 'node:module';
import path from 'node:path';
import process from 'node:process';
import vm from 'node:vm';
import { CodeCache, codeFolder, readInThread } from './code_cache.ts';
import { compileLater, hastenStart, withFlagsOfStart } from './hasten_start.ts';
import type { main } from './node_main.ts';

const BUNDLE = path.join(import.meta.dirname, 'chunks', 'node_main.cjs');

type ModuleFunction = (
  exports: object,
  require: NodeJS.Require,
  module: object,
  file: string,
  folder: string,
  load: (file: string) => Promise<unknown>,
) => void;

/**
 * Runs `odradek serve` with the code that V8 compiled at an earlier start, if there is any: compiling takes half of a
 * start. @param argv in the form of `process.argv`
 */
export async function startNode(argv: readonly string[]): Promise<void> {
  const reading = readInThread(BUNDLE);
  const folder = codeFolder(process.env);
  const cache = folder === undefined ? undefined : new CodeCache(folder, fs.statSync(BUNDLE));
  const readingCode = cache?.read(reading);
  // Node's modules load while threads read.
  hastenStart();
  const source = await reading;
  const cachedData = await readingCode;
  const script = new vm.Script(source.toString('latin1'), { filename: BUNDLE, cachedData });
  compileLater();
  const isKept = cachedData !== undefined && script.cachedDataRejected !== true;
  const module = new Module(BUNDLE);
  const load = script.runInThisContext() as ModuleFunction;
  load(module.exports, createRequire(BUNDLE), module, BUNDLE, path.dirname(BUNDLE), file => import(file));
  const keepCode = cache && (() => withFlagsOfStart(() => cache.write(script.createCachedData())));
  await (module.exports as { main: typeof main }).main(argv, { keepCode: isKept ? undefined : keepCode });
}
