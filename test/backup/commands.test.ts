import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { run } from '../support/command_line.ts';
import { BACKUP_URL, BackupWorld } from './backup_world.ts';

test('status and verify read a copy of a backup without a cluster', async context => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-backup-'));
  context.after(() => fs.rmSync(folder, { recursive: true }));
  const ask = async (...args: string[]) => {
    const { code, stderr, stdout } = await run(['backup', ...args, pathToFileURL(folder).href]);
    return `${code} ${stdout}${stderr}`.replace(/\s+/g, ' ');
  };
  assert.match(await ask('status'), /^1 .*There is no backup at/);
  assert.equal((await run(['backup', 'verify', 'backups'])).code, 2);

  const world = await BackupWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 5);
  await world.commit('orders', 2n);
  await world.saved();
  for (const [url, { bytes }] of world.store.objects) {
    const file = path.join(folder, url.slice(BACKUP_URL.length));
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, bytes);
  }
  fs.writeFileSync(path.join(folder, 'manifests', '.DS_Store'), '');
  assert.match(await ask('status'), /^0 .*Newest restore point \d{4}-.* Topics 1 /);
  assert.match(await ask('verify'), /^0 .* is intact: 1 topic, .* 1 group/);
  assert.match(await ask('verify', '--at', '1999-01-01T00:00:00Z'), /^1 .*the oldest is from/);
  fs.rmSync(path.join(folder, 'packs'), { recursive: true });
  assert.match(await ask('verify'), /^1 .*orders-0, offsets 0 to \d: .*does not exist/);
});
