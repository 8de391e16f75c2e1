/*
 * Runs the procedures of the manual, page after page, on emulated machines (play_machine.ts).
 *
 *   ```sh           commands that end with success, on each machine of the first line: # On log1 and log2
 *   ```sh again     commands that a reader repeats until they succeed and show what is below them
 *   ```properties   the file of the first line: # /etc/FILE on log1
 *   ```text         what the block before it prints
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { CONTROLLERS_ABOVE, HTTP_BELOW } from '../../src/cluster/local_layout.ts';
import { clusterPort } from '../support/cluster_port.ts';
import { Workplace } from '../support/node_process.ts';
import { followOn, PlayMachine } from './play_machine.ts';
import { readSteps } from './steps_of_document.ts';

const PAGES = [
  'deployment/systemd',
  'operations/upgrade',
  'operations/disks',
  'operations/replace',
  'operations/scaling',
  'operations/export-and-snapshots',
].map(name => `docs/${name}.md`);
const NAMES = ['log1', 'log2', 'log3', 'log4'];

/** The cluster starts in the previous release's folder, to which the upgrade page rolls back. */
function textOf(page: string): string {
  const text = fs.readFileSync(page, 'utf8');
  return page === PAGES[0] ? text.replaceAll('0.3.0', '0.2.0') : text;
}

const steps = PAGES.flatMap(page => readSteps(textOf(page)).map(step => ({ page, step })));

// The folder is removed after the test has stopped its nodes.
const place = await Workplace.make();

describe('the procedures of the manual', {
  skip: process.platform !== 'linux' && 'they are for Linux',
}, async () => {
  const machines = new Map<string, PlayMachine>();
  let hasFailed = false;

  before(async () => {
    const packageFolder = place.path('installed');
    fs.cpSync('systemd', path.join(packageFolder, 'systemd'), { recursive: true });
    const first = await clusterPort(NAMES.length);
    const addresses = new Map<string, string>();
    for (const [at, name] of NAMES.entries()) {
      addresses.set(`${name}:9092`, `127.0.0.1:${first + at}`);
      addresses.set(`${name}:9093`, `127.0.0.1:${first + CONTROLLERS_ABOVE + at}`);
      addresses.set(`${name}:9080`, `127.0.0.1:${first - HTTP_BELOW + at}`);
    }
    for (const name of NAMES) {
      machines.set(name, new PlayMachine(name, { root: place.path('machines'), packageFolder, addresses }));
    }
  });
  after(async () => {
    await Promise.all([...machines.values()].map(machine => machine.stop()));
  });

  for (const { page, step } of steps) {
    const { block } = step;
    test(`${page}, line ${block.line}: ${block.text.split('\n')[1]}`, async context => {
      if (hasFailed) return context.skip('a step before it failed');
      hasFailed = true;
      await followOn([...machines.values()], step, page);
      hasFailed = false;
    });
  }

  test('the manual names every file in the log directories', () => {
    const markdown = fs.readFileSync('docs/reference/files.md', 'utf8');
    const rows = [...markdown.matchAll(/^\| (`[^|]+`) \|/gm)].flatMap(([, cell]) =>
      [...cell!.matchAll(/`([^`]+)`/g)].map(([, name]) => name!.replace(/\/$/, '')),
    );
    const known = rows.map(name => new RegExp(`^${name.replaceAll('.', '\\.').replaceAll('*', '.+')}$`));
    const files = [...machines.values()]
      .flatMap(machine => machine.logDirectories)
      .flatMap(folder => fs.readdirSync(folder, { recursive: true, withFileTypes: true }));
    assert.ok(files.length > 50, `there are only ${files.length} files`);
    for (const file of files) {
      const isPartition = file.isDirectory() && /-\d+$/.test(file.name);
      assert.ok(isPartition || known.some(pattern => pattern.test(file.name)), file.name);
    }
  });
});
