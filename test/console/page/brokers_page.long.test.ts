import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, afterEach, before, describe, test } from 'node:test';
import { transformSync } from 'esbuild';
import type { Page } from 'playwright-core';
import { TestBrowser, withoutBrowser } from './support/browser.ts';
import { FixtureData, LongNames } from './support/fixture_data.ts';
import { buildPage, FixtureNode } from './support/fixture_node.ts';

const TOUR = new URL('in_page/tour.ts', import.meta.url);

describe('the page of the brokers', { skip: withoutBrowser }, () => {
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
    await page.context().close();
    await node.close();
    browser.assertClean();
  });

  const open = async (data = new FixtureData(), refused: readonly string[] = []) => {
    node = await FixtureNode.start(folder, data);
    for (const each of refused)
      node.refusals.set(each, { status: 403, error: 'bob needs the right DESCRIBE' });
    page = await browser.open(`${node.url}#/brokers`);
  };
  const row = (table: string, text: RegExp) =>
    page.locator(`table[aria-label="${table}"] tbody tr`).filter({ hasText: text });
  const plan = () => page.getByRole('button', { name: 'Show the plan' }).click();

  test('it shows the load and disks of each broker, and the running moves with their reasons', async () => {
    const data = new FixtureData();
    data.isBroker2Gone = true;
    await open(data);
    await row('Brokers', /^3.*waits for its share.*rack-c.*72 \/ 72.*MiB\/s.*MiB\/s/).waitFor();
    await row('Log directories', /broker-1.*45 GiB.*120 GiB of 200 GiB free/).waitFor();
    await row('Log directories', /^2The broker does not answer/).waitFor();
    await row('Running moves', /payments-0.*share a rack or machine.*512 MiB of 2 GiB/).waitFor();
    await row('Running moves', /payments-1.*an operator asked for it/).press('Enter');
    await page.getByRole('heading', { name: 'payments', level: 1 }).waitFor();
    assert.deepEqual(node.changes, [], 'no plan was asked for');
  });

  test('the plan comes on request with its command, and the button keeps the focus', async () => {
    await open();
    await page.getByRole('button', { name: 'Show the plan' }).press('Enter');
    await page.getByRole('status').getByText('The plan changes 2 partitions, and copies 2 GiB.').waitFor();
    await row('Brokers before and after', /^1rack-a74 → 722474 GiB → 72 GiB/).waitFor();
    await row('Planned moves', /clicks-3.*evens out traffic/).waitFor();
    await page.getByText('2 partitions cannot move now').waitFor();
    await page.getByText('odradek cluster rebalance --execute').waitFor();
    assert.equal(await page.locator(':focus').innerText(), 'Plan again');
    assert.deepEqual(node.changes, [{ method: 'POST', path: 'rebalance/preview', body: {} }]);
  });

  test('an even cluster has no moves, and gets no command', async () => {
    const data = new FixtureData();
    data.moves = [];
    data.plan = { ...data.plan, moves: [], total: 0 };
    await open(data);
    await page.getByText('No replicas are moving.').waitFor();
    await plan();
    await page.getByText('No move would improve the layout.').waitFor();
    assert.equal(await page.getByText('--execute').count(), 0);
  });

  test('a user without rights sees the brokers, and why the rest is missing', async () => {
    await open(new FixtureData(), ['GET brokers', 'GET moves', 'POST rebalance/preview']);
    await plan();
    for (const what of ['show the disks', 'show the moves', 'make the plan'])
      await page.getByRole('alert').getByText(`Cannot ${what}. bob needs the right`).waitFor();
    await row('Brokers', /rack-b/).waitFor();
  });

  test('a plan of 20,000 moves is readable at each width, and markup in names stays text', async () => {
    const data = new LongNames();
    const { brokers, moves } = data.plan;
    data.plan = {
      ...data.plan,
      brokers: brokers.map(each => ({ ...each, rack: `<b>${data.name('rack')}</b>` })),
      moves: Array.from({ length: 20_000 }, (_, partition) => ({ ...moves[0]!, partition })),
      total: 20_005,
    };
    await open(data);
    await plan();
    await page.getByText('5 moves are not listed').scrollIntoViewIfNeeded();
    await row('Brokers before and after', /^1<b>.*<\/b>/).waitFor();
    assert.ok((await row('Planned moves', /clicks/).count()) < 200);
    await page.evaluate(transformSync(fs.readFileSync(TOUR, 'utf8'), { loader: 'ts' }).code);
    for (const width of [360, 800, 1024, 1920]) {
      await page.setViewportSize({ width, height: 800 });
      const seen = await page.evaluate<{ problems: string[] }>(
        'tour({ places: ["#/brokers"], isCurious: false })',
      );
      assert.deepEqual(seen.problems, [], `${width} px`);
    }
  });
});
