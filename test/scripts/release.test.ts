import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { billOfMaterials, type LockFile } from '../../scripts/release/bill_of_materials.ts';
import { VERSION } from '../../src/model/version.ts';

test('the bill of materials has bundled and installed libraries, and no build tools', () => {
  const lock: LockFile = JSON.parse(fs.readFileSync('package-lock.json', 'utf8'));
  const { components } = billOfMaterials(lock, ['node_modules/hono']);
  const find = (name: string) => components.find(component => component.name === name);
  assert.equal(find('hono')?.properties[0]?.value, 'true');
  assert.match(find('@node-rs/crc32')!.purl, /^pkg:npm\/%40node-rs\/crc32@\d/);
  assert.equal(find('typescript'), undefined);
  assert.throws(() => billOfMaterials(lock, ['node_modules/stray']), /not in the lock file/);
});

test('the chart has the version of the package', () => {
  const { appVersion, version } = parse(fs.readFileSync('charts/odradek/Chart.yaml', 'utf8'));
  assert.deepEqual([version, appVersion], [VERSION, VERSION]);
});
