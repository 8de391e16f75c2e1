import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import os from 'node:os';
import path from 'node:path';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Backup } from '../../../src/console/api/backup.ts';
import type * as api from '../../../src/testing/api.ts';
import { run } from '../../support/command_line.ts';
import { until } from '../../support/until.ts';
import { TestBrowser, withoutBrowser } from './support/browser.ts';
import { buildPage, FixtureNode } from './support/fixture_node.ts';

describe('the page of the backup', { skip: withoutBrowser }, () => {
  let browser: TestBrowser;
  let folder: string;
  // Only the build has the page.
  const startCluster: typeof api.startCluster = options =>
    (createRequire(import.meta.url)('../../../dist/testing.cjs') as typeof api).startCluster(options);

  before(async () => {
    browser = await TestBrowser.start();
    folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-'));
  });
  after(async () => {
    await browser.close();
    fs.rmSync(folder, { recursive: true, force: true });
  });
  afterEach(() => browser.assertClean());

  test('its command restores a topic from a shell, whatever the location is called', async context => {
    const store = path.join(folder, `<b>it's $(echo a) %41?`);
    fs.mkdirSync(store);
    const cluster = await startCluster({
      console: true,
      topics: ['orders', 'logs'],
      settings: {
        'backup.url': `file://${encodeURI(store)}`,
        'backup.topics': '*,!logs',
        'backup.interval.ms': 200,
      },
    });
    context.after(() => cluster.stop());
    const broker = cluster.bootstrap[0]!;
    await run(['produce', 'orders', '--value', 'a', '-B', broker]);
    const writtenMs = Date.now();
    await until(async () => {
      const { ageMs } = (await (await fetch(`${cluster.consoleUrl}/api/v1/backup`)).json()) as Backup;
      return ageMs !== null && Date.now() - ageMs > writtenMs + 500;
    });
    const page = await browser.open(`${cluster.consoleUrl}/console/`);
    await page.getByRole('link', { name: 'Restore points' }).click();
    await page.getByText('Left out: logs').waitFor();
    await page.getByText(`file://${store}`).waitFor();
    await page.locator('[data-row="0"]').click();
    await page.getByLabel('Only this topic').fill('orders');
    await page.getByLabel('New topic name').fill('-before');
    await page.getByLabel('Target broker').fill(broker);
    const command = await page.getByText(`-B ${broker}`).textContent();
    assert.match(command!, / --at \S+Z --topic orders /);
    const words = execFileSync('sh', ['-c', `printf '%s\\0' ${command}`], { encoding: 'utf8' }).split('\0');
    const { code, stderr } = await run(words.slice(1, -1), { isTyped: true, input: 'y\n' });
    assert.equal(code, 0, stderr);
    assert.equal((await run(['consume', '-e', '-B', broker, '--', '-before'])).stdout, 'a\n');
  });

  test('a cluster without a backup says so', async context => {
    const cluster = await startCluster({ console: true });
    context.after(() => cluster.stop());
    const page = await browser.open(`${cluster.consoleUrl}/console/#/backup`);
    await page.getByRole('heading', { name: 'No backup' }).waitFor();
  });

  test('a backup without a complete restore point shows its problem, and a command only for a partial one', async context => {
    const pageFolder = await buildPage();
    const node = await FixtureNode.start(pageFolder);
    context.after(async () => {
      await node.close();
      fs.rmSync(pageFolder, { recursive: true });
    });
    const problem = 'The store answers <img src=x> AccessDenied';
    const none = { ageMs: null, restorePoints: [], oldestRestorePointMs: null, provenRestorePointMs: null };
    node.data.backup = { ...node.data.backup, ...none, problems: [problem], setup: null };
    const page = await browser.open(`${node.url}#/backup`);
    for (const text of [
      problem,
      'No complete restore point is known',
      'read back whole yet',
      '5,120 to 5,999',
    ])
      await page.getByText(text).waitFor();
    assert.equal(await page.getByText('odradek backup restore').count(), 0);
    node.data.backup = { ...node.data.backup, partialRestorePointMs: Date.now() };
    await page.reload();
    await page.getByLabel('Allow a partial restore point').check();
    await page.getByText('odradek backup restore s3://acme/production --partial -B HOST:PORT').waitFor();
    await page.getByText('Add the options of').waitFor();
  });
});
