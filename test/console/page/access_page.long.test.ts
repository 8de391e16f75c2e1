import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../support/until.ts';
import { TestBrowser, withoutBrowser } from './support/browser.ts';
import { buildPage, FixtureNode } from './support/fixture_node.ts';

describe('the page Access', { skip: withoutBrowser }, () => {
  let folder: string;
  let browser: TestBrowser;
  let node: FixtureNode;
  let page: Page;

  before(async () => {
    folder = await buildPage();
    browser = await TestBrowser.start();
  });
  after(async () => {
    await browser.close();
    fs.rmSync(folder, { recursive: true, force: true });
  });
  afterEach(async () => {
    await node.close();
    await page.context().close();
    browser.assertClean();
  });

  const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
  const lastChange = async (method: string) => {
    await until(() => node.changes.some(change => change.method === method), { what: `a ${method}` });
    return node.changes.findLast(change => change.method === method)!;
  };

  for (const width of [360, 1280]) {
    test(`users and ACLs are shown, added and removed in a window of ${width} px`, async () => {
      node = await FixtureNode.start(folder);
      page = await browser.open(`${node.url}#/access`, { viewport: { width, height: 800 } });
      const users = page.getByRole('grid', { name: 'Users' });
      const name = users.getByText('alice', { exact: true });
      await name.waitFor();
      assert.ok((await name.boundingBox())!.width >= 30);
      assert.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'));

      await button('Add a user').click();
      await page.getByRole('textbox', { name: 'Name' }).fill('bob');
      await page.getByRole('textbox', { name: 'Password' }).fill('short');
      await page.getByText('A password has at least 8 characters.').waitFor();
      await page.getByRole('textbox', { name: 'Password' }).fill('correct horse');
      await button('Save').click();
      assert.deepEqual((await lastChange('POST')).body, { name: 'bob', password: 'correct horse' });

      await name.click();
      const acls = page.getByRole('table', { name: 'ACLs' });
      await acls.getByText('topics that begin with pay').waitFor();
      assert.equal(await acls.locator('tbody tr').count(), 2);
      for (const cell of await acls
        .locator('tbody tr')
        .first()
        .locator('td:visible', { hasText: /./ })
        .all()) {
        assert.ok((await cell.boundingBox())!.width >= 40);
      }
      await button('Remove the ACL: alice may read on topic orders').click();
      await button('Remove').click();
      const removed = (await lastChange('PATCH')).body as { remove: { resource: string }[] };
      assert.deepEqual(
        removed.remove.map(({ resource }) => resource),
        ['orders'],
      );

      await button('Only alice').click();
      // Names that users wrote are shown as text.
      await acls.getByText('topic <b>bold</b>').waitFor();

      await page.getByRole('tab', { name: 'Check a permission' }).click();
      await page.getByRole('textbox', { name: 'User' }).fill('alice');
      await page.getByRole('textbox', { name: 'Resource' }).fill('payments');
      await button('Check').click();
      await page.getByText('No: no ACL allows it.').waitFor();
    });
  }
});
