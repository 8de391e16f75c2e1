import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import type * as api from '../../../src/testing/api.ts';
import { TestBrowser, withoutBrowser } from './support/browser.ts';

const NAME = '<b>a/b</b> %41';

test('the console shows subjects and their changes, and produces with one', {
  skip: withoutBrowser,
}, async context => {
  // Only the build has the page.
  const { startCluster } = createRequire(import.meta.url)('../../../dist/testing.cjs') as typeof api;
  const cluster = await startCluster({ console: true, topics: ['orders'] });
  const browser = await TestBrowser.start();
  context.after(async () => {
    await browser.close();
    await cluster.stop();
  });
  for (const fields of ['int32 id = 1; string old = 2;', 'int32 id = 1; string note = 3;'])
    await cluster.registerSchema(NAME, `syntax = "proto3"; message Order { ${fields} }`, {
      type: 'protobuf',
    });
  await cluster.registerSchema('orders-value', {
    type: 'record',
    name: 'R',
    fields: [{ name: 'id', type: 'int' }],
  });
  const page = await browser.open(`${cluster.consoleUrl}/console/#/schemas`);
  await page.getByRole('link', { name: NAME }).click();
  await page.getByLabel('Compare with').selectOption('1');
  assert.deepEqual(
    [await page.locator('del').textContent(), await page.locator('ins').textContent()],
    ['-   string old = 2;\n', '+   string note = 3;\n'],
  );
  await page.goto(`${cluster.consoleUrl}/console/#/topics/orders?tab=messages`);
  await page
    .getByRole('button', { name: /^Produce/ })
    .first()
    .click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Value format').selectOption('subject');
  await dialog.getByLabel('Value', { exact: true }).fill('{"id": 7}');
  await dialog.getByRole('button', { name: /^(Produce|Send)/ }).click();
  assert.deepEqual((await cluster.waitForRecords('orders', { decode: true }))[0]!.valueData, { id: 7 });
  await page.getByText('{"id":7}').waitFor();
  browser.assertClean();
});
