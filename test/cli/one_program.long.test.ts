import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { Workplace } from '../support/node_process.ts';

const place = await Workplace.make();

/** Runs a node, and returns the calls that set flags of V8 or open a port, in their order. */
async function callsOfNode(name: string, nodeOptions: string): Promise<{ name: string; stack: string }[]> {
  const [spy, calls] = [place.path(`${name}.cjs`), place.path(`${name}.json`)];
  fs.writeFileSync(
    spy,
    `const calls = [];
    for (const [owner, name] of [[require('v8'), 'setFlagsFromString'], [require('net').Server.prototype, 'listen']]) {
      const original = owner[name];
      owner[name] = function (...args) {
        calls.push({ name, stack: new Error().stack });
        return original.apply(this, args);
      };
    }
    process.on('exit', () => require('fs').writeFileSync(${JSON.stringify(calls)}, JSON.stringify(calls)));`,
  );
  const env = { NODE_OPTIONS: `${nodeOptions} --require ${JSON.stringify(spy)}` };
  const node = place.serve([`log.dirs=${place.path(name)}`], { env });
  await node.ready();
  node.signal('SIGTERM');
  assert.equal(await node.ended(), 0);
  return JSON.parse(fs.readFileSync(calls, 'utf8'));
}

const skip = process.platform === 'win32' && 'no signals';

test('a node sets the flags of V8 once, before it opens a port', { skip }, async () => {
  const calls = await callsOfNode('plain', '');
  assert.equal(
    calls.findLastIndex(({ name }) => name === 'setFlagsFromString'),
    0,
  );
  assert.match(calls.at(-1)!.stack, /node_main\.cjs:\d+/);
});

test('with source maps a node runs the same bundle, and stack traces name the sources', {
  skip,
}, async () => {
  fs.writeFileSync(
    place.path('installed/dist/odradek.js'),
    "throw new Error('the bundle of the other commands');",
  );
  const calls = await callsOfNode('mapped', '--enable-source-maps');
  assert.match(calls.at(-1)!.stack, /src\/io\/listen\.ts:\d+/);
});
