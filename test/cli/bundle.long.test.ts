import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { bundle } from '../../scripts/build.ts';
import { commitOf } from '../../scripts/build_commit.ts';
import { VERSION } from '../../src/model/version.ts';

test('the bundle contains all that the program uses from packages that it imports on demand', async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-bundle-'));
  try {
    const { inputs, outputs } = await bundle(folder);
    const checked: string[] = [];
    for (const [file, { imports }] of Object.entries(inputs)) {
      for (const { kind, original, path: entry } of imports) {
        if (kind !== 'dynamic-import' || !file.startsWith('src/') || !entry.startsWith('node_modules/'))
          continue;
        const [chunk] = Object.entries(outputs).find(([, { entryPoint }]) => entryPoint === entry)!;
        const loaded = await import(pathToFileURL(path.resolve(chunk)).href);
        for (const member of membersTaken(fs.readFileSync(file, 'utf8'), original!)) {
          const value = member.split('.').reduce((from, name) => from?.[name], loaded);
          assert.notEqual(
            value,
            undefined,
            `${file} uses ${member} of ${original}, which is not in the bundle`,
          );
        }
        checked.push(original!);
      }
    }
    assert.ok(checked.includes('pino-pretty'), String(checked));
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
});

test('the dependencies of the published package have exact versions, and none is missing', () => {
  const { dependencies } = JSON.parse(fs.readFileSync('package.json', 'utf8')) as Manifest;
  for (const [name, version] of Object.entries(dependencies)) {
    assert.match(version, /^\d+\.\d+\.\d+$/, name);
    const manifest = JSON.parse(fs.readFileSync(`node_modules/${name}/package.json`, 'utf8')) as Manifest;
    assert.equal(manifest.version, version);
    for (const needed of Object.keys(manifest.dependencies ?? {}))
      assert.ok(needed in dependencies, `${name} needs ${needed}, which is missing in package.json`);
    // One package a system: npm takes exactly the version that is named here.
    for (const [binary, exact] of Object.entries(manifest.optionalDependencies ?? {}))
      assert.match(exact, /^\d+\.\d+\.\d+$/, binary);
  }
});

interface Manifest {
  readonly version: string;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

/** Returns the members that `source` uses of a package imported on demand: `name`, or `default.name`. */
function membersTaken(source: string, name: string): string[] {
  const taken = new RegExp(`const \\{ ([^}]+) \\} = await import\\('${name}'\\)`).exec(source);
  assert.ok(taken !== null, `This test finds only "const { … } = await import('${name}')"`);
  return taken[1]!.split(', ').flatMap(each => {
    const [member, local] = each.split(': ');
    if (member !== 'default') return [member!];
    const uses = [...source.matchAll(new RegExp(`\\b${local}\\.(\\w+)`, 'g'))];
    return uses.map(([, used]) => `default.${used}`);
  });
}

test('the bundle starts, and without a bundle bin/odradek explains how to build it', async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-bundle-'));
  const odradek = (...args: string[]) =>
    spawnSync(process.execPath, [path.join(folder, 'bin', 'odradek'), ...args], { encoding: 'utf8' });
  try {
    fs.cpSync('bin', path.join(folder, 'bin'), { recursive: true });
    fs.copyFileSync('package.json', path.join(folder, 'package.json'));
    fs.symlinkSync(path.resolve('node_modules'), path.join(folder, 'node_modules'), 'junction');

    const unbuilt = odradek('--version');
    assert.equal(unbuilt.status, 1);
    assert.equal(unbuilt.stdout, '');
    assert.match(unbuilt.stderr, /^odradek: .*npm run build\n$/);

    await bundle(path.join(folder, 'dist'));
    const version = odradek('--version');
    assert.deepEqual(
      [version.status, version.stdout, version.stderr],
      [0, `${VERSION} (commit ${commitOf('.')})\n`, ''],
    );
    const help = odradek('--help');
    assert.equal(help.status, 0);
    assert.match(help.stdout, /^Usage: \S+odradek /);
    const unknown = odradek('--no-such-option');
    assert.equal(unknown.status, 2);
    assert.match(unknown.stderr, /--no-such-option/);
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
});
