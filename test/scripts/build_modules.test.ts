import assert from 'node:assert/strict';
import { test } from 'node:test';
import vm from 'node:vm';
import { build } from 'esbuild';
import { unwrapModules } from '../../scripts/build_modules.ts';

const FILES: Readonly<Record<string, string>> = {
  main: `import { Shared } from 'shared';
    steps.push('main');
    globalThis.run = async () => {
      const { serve } = await import('serve');
      steps.push(serve());
      const { late } = await import('late');
      steps.push(late instanceof Shared);
    };`,
  base: `steps.push('base');
    export let count = 0;
    export const { first, second } = { first: 1, second: 2 };
    for (const each of [first, second]) count += each;`,
  shared: `import { count } from 'base'; steps.push('shared ' + count); export class Shared {}`,
  serve: `import { Shared } from 'shared'; steps.push('serve'); export const serve = () => Shared.name;`,
  late: `import { Shared } from 'shared'; steps.push('late'); export const late = new Shared();`,
};

async function bundled(): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: ['main'],
    bundle: true,
    format: 'cjs',
    minifySyntax: true,
    minifyWhitespace: true,
    write: false,
    plugins: [
      {
        name: 'files',
        setup({ onResolve, onLoad }) {
          onResolve({ filter: /^/ }, ({ path }) => ({ path, namespace: 'files' }));
          onLoad({ filter: /^/, namespace: 'files' }, ({ path }) => ({ contents: FILES[path]! }));
        },
      },
    ],
  });
  return outputFiles[0]!.text;
}

test('unwrapped modules run once and in their order, and other modules when they are imported', async () => {
  const code = unwrapModules(await bundled(), 'init_serve');
  const steps: unknown[] = [];
  const globals = { steps, run: async () => {} };
  vm.runInNewContext(`(function(){"use strict";${code}})()`, globals);
  assert.deepEqual(steps, ['base', 'shared 3', 'main', 'serve']);
  await globals.run();
  assert.deepEqual(steps.slice(4), ['Shared', 'late', true]);
});

test('an unwrapped class gets its value where it is declared', async () => {
  const code = unwrapModules(await bundled(), 'init_serve');
  assert.match(code, /var Shared=class/);
  assert.deepEqual(new Set(code.match(/init_\w+/g)), new Set(['init_late']));
});

test('a bundle without the needed module is refused', () => {
  assert.throws(() => unwrapModules('var a = 1;', 'init_serve'), /has no init_serve/);
});
