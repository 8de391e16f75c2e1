import assert from 'node:assert/strict';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { TestBrowser, withoutBrowser } from './support/browser.ts';
import { brokerDownAlert, FixtureData } from './support/fixture_data.ts';
import { buildPage, FixtureNode } from './support/fixture_node.ts';

const AXE = createRequire(import.meta.url).resolve('axe-core/axe.min.js');

interface Violation {
  readonly id: string;
  readonly help: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

interface Sight {
  readonly what: string;
  readonly place: string;
  /** Text that is visible when the page is ready. */
  readonly has: string;
  readonly act?: (page: Page) => Promise<void>;
}

const press = (name: string) => (page: Page) => page.getByRole('button', { name, exact: true }).click();

const SIGHTS: readonly Sight[] = [
  { what: 'the overview', place: '', has: 'Broker 2 is not alive' },
  { what: 'topics', place: '#/topics', has: 'shipments' },
  { what: 'the dialog to create a topic', place: '#/topics', has: 'Retention', act: press('Create topic') },
  { what: 'a topic', place: '#/topics/orders', has: 'Earliest record' },
  {
    what: 'the dialog to move replicas',
    place: '#/topics/orders',
    has: 'the number of chosen brokers',
    act: press('Reassign partitions'),
  },
  { what: 'the settings of a topic', place: '#/topics/orders?tab=settings', has: 'retention.ms' },
  { what: 'records', place: '#/topics/orders?tab=messages', has: 'customer-43' },
  {
    what: 'a record',
    place: '#/topics/orders?tab=messages',
    has: 'Download the bytes',
    act: page => page.getByText('customer-43').click(),
  },
  {
    what: 'the dialog to produce',
    place: '#/topics/orders?tab=messages',
    has: 'Copies',
    act: press('Produce'),
  },
  { what: 'groups', place: '#/groups', has: 'billing' },
  { what: 'a group', place: '#/groups/billing', has: 'consumer-2' },
  { what: 'a consumer group that rebalances', place: '#/groups/fraud', has: 'Waits for' },
  { what: 'a share group', place: '#/groups/mailer', has: 'Start offset' },
  { what: 'a streams group', place: '#/groups/reports', has: 'Active tasks' },
  { what: 'the preview of a reset', place: '#/groups/billing', has: 'New lag', act: press('Reset offsets') },
  { what: 'transactions', place: '#/transactions', has: 'billing-2' },
  { what: 'a transaction', place: '#/transactions/billing-1', has: 'orders-1' },
  { what: 'brokers', place: '#/brokers', has: 'replicas share a rack' },
  {
    what: 'the plan of a rebalance',
    place: '#/brokers',
    has: 'evens out traffic',
    act: press('Show the plan'),
  },
  { what: 'the quorum', place: '#/quorum', has: 'High watermark' },
  { what: 'the backup', place: '#/backup', has: 'odradek backup restore' },
  {
    what: 'a wrong field of a restore',
    place: '#/backup',
    has: 'Correct the fields',
    act: page => page.getByLabel('Point in time').fill('yesterday'),
  },
  { what: 'mirrors', place: '#/mirrors', has: 'Age of group offsets' },
  { what: 'alerts', place: '#/alerts', has: 'Severity' },
  { what: 'the rules', place: '#/alerts?tab=rules', has: 'OrdersLag' },
  { what: 'users', place: '#/access', has: 'alice' },
  { what: 'ACLs', place: '#/access?tab=acls', has: 'topic orders' },
  { what: 'the dialog for an ACL', place: '#/access', has: 'Permission', act: press('Add an ACL') },
  { what: 'settings', place: '#/settings?broker=1', has: 'server.properties' },
  { what: 'the keys', place: '', has: 'Show the keyboard shortcuts', act: press('Keyboard shortcuts (?)') },
];

describe('accessibility problems that axe finds', { skip: withoutBrowser }, () => {
  let folder: string;
  let browser: TestBrowser;
  let node: FixtureNode;

  before(async () => {
    folder = await buildPage();
    browser = await TestBrowser.start();
    const data = new FixtureData();
    data.isBroker2Gone = true;
    data.alerts = [brokerDownAlert(Date.now() - 60_000)];
    node = await FixtureNode.start(folder, data);
  });
  after(async () => {
    await browser.close();
    await node.close();
    fs.rmSync(folder, { recursive: true, force: true });
  });

  for (const colorScheme of ['light', 'dark'] as const) {
    for (const { what, place, has, act } of SIGHTS) {
      test(`none in ${what}, ${colorScheme}`, async () => {
        const page = await browser.open(`${node.url}${place}`, { colorScheme, reducedMotion: 'reduce' });
        await page.getByRole('heading', { level: 1 }).waitFor();
        await act?.(page);
        await page.getByText(has).first().waitFor();
        // Through the debugger, because the content security policy allows no other scripts.
        const session = await page.context().newCDPSession(page);
        await session.send('Runtime.evaluate', { expression: fs.readFileSync(AXE, 'utf8') });
        const { result } = await session.send('Runtime.evaluate', {
          expression:
            'axe.run(document, { resultTypes: ["violations"] }).then(({ violations }) => JSON.stringify(violations))',
          awaitPromise: true,
        });
        const violations = JSON.parse(String(result.value)) as Violation[];
        const found = violations.flatMap(({ id, help, nodes }) =>
          nodes.map(({ html, failureSummary }) => `${id}: ${help}: ${html.slice(0, 200)} ${failureSummary}`),
        );
        assert.deepEqual(found, []);
        await page.context().close();
        browser.assertClean();
      });
    }
  }
});
