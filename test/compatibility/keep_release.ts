/*
 * Records the fixture of a release, from a checkout of it after `npm ci`:
 *
 *     npx tsx test/compatibility/keep_release.ts RELEASE CHECKOUT
 */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import type { MonitoredNode } from '../support/monitored_node.ts';
import { until } from '../support/until.ts';
import { listInterfaces, readPage } from './interfaces.ts';
import { type Files, fixturePath, type ReleaseFixture } from './releases.ts';
import { clientOf, readSample, sampleSettings, sender, writeSample } from './sample_data.ts';

const [release, root] = process.argv.slice(2);
assert.ok(release !== undefined && root !== undefined, 'usage: keep_release.ts RELEASE CHECKOUT');
const load = (file: string) => import(pathToFileURL(path.resolve(root, `${file}.ts`)).href);
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-release-'));

function readFiles(): Files {
  const names = fs
    .readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter(name => fs.statSync(`${folder}/${name}`).isFile());
  // These two describe the machine.
  const content = (name: string) =>
    name === '.checked' || name === '.lock' ? '' : fs.readFileSync(`${folder}/${name}`, 'base64');
  return Object.fromEntries(names.map(name => [name, content(name)]));
}

const node: MonitoredNode = await (await load('test/support/monitored_node')).MonitoredNode.start(
  `log.dirs=${folder}`,
  'metadata.log.max.record.bytes.between.snapshots=1024',
  ...sampleSettings(release),
);
await writeSample(node, release);
await until(async () => /lag\w*\{[^}]*"classic"/.test(await readPage(node, '/metrics')), {
  what: 'the metrics of groups',
});
const terminal = { ...(await load('src/cli/terminal')).processTerminal(), program: 'odradek' };
const interfaces = await listInterfaces({
  root,
  node,
  program: (await load('src/cli/program')).buildProgram({ terminal, exitCode: 0 }),
  settings: {
    broker: (await load('src/settings/tables')).BROKER_SETTINGS,
    topic: (await load('src/settings/tables/topic')).TOPIC_SETTINGS,
    group: (await load('src/settings/tables/group')).GROUP_SETTINGS,
  },
});
const client = clientOf(node);
const answers = await readSample(sender(client), release);
client.close();
const killed = readFiles();
await node.stop();
const fixture: ReleaseFixture = { interfaces, answers, killed, stopped: readFiles() };
fs.writeFileSync(fixturePath(release), gzipSync(JSON.stringify(fixture, null, 1), { level: 9 }));
fs.rmSync(folder, { recursive: true });
