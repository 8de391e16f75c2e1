import assert from 'node:assert/strict';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { failed } from '../../../src/model/failure.ts';
import { AlertStore } from '../../../src/monitor/alerts/state/alert_store.ts';
import { MonitoredNode } from '../../support/monitored_node.ts';
import { until } from '../../support/until.ts';

interface Event {
  readonly event_action: string;
  readonly dedup_key: string;
}

/** Takes events as PagerDuty does. */
let receiver: http.Server;
let events: Event[] = [];
let node: MonitoredNode | undefined;

before(async () => {
  receiver = http.createServer((request, response) => {
    let body = '';
    request.on('data', data => {
      body += data;
    });
    request.on('end', () => {
      events.push(JSON.parse(body) as Event);
      response.writeHead(202).end();
    });
  });
  await new Promise<void>(resolve => receiver.listen(0, '127.0.0.1', resolve));
});
after(async () => {
  await node?.stop();
  receiver.closeAllConnections();
  receiver.close();
});

/** No node is idle all of the time: this alert fires soon after every start. */
const ALWAYS_FIRING = 'RequestHandlerIdle';

/** The events under keys without the node's id that a node sends after its start. */
async function oldKeysFrom(startedMs: number): Promise<readonly Event[]> {
  const alerting = node!.monitor.alerting!;
  await until(() =>
    alerting.alerts.some(
      ({ foundMs, labels }) => labels['alertname'] === ALWAYS_FIRING && foundMs > startedMs,
    ),
  );
  // Events are sent in their order: this one is the last.
  assert.ok(!failed(alerting.test()));
  const isTest = ({ dedup_key: key }: Event) => key.includes('alertname="Test"');
  await until(() => events.some(isTest));
  const found = events.filter(event => !isTest(event) && !event.dedup_key.includes('broker="1"'));
  events = [];
  return found;
}

test('PagerDuty gets resolve events only for what an earlier release may have triggered', async () => {
  const { port } = receiver.address() as AddressInfo;
  const settings = [
    'alerts.pagerduty.routing.key=key',
    `alerts.pagerduty.url=http://127.0.0.1:${port}/`,
    'alert.request.handler.idle.threshold=1',
    'alert.request.handler.idle.for.ms=0',
  ];
  let startedMs = Date.now();
  node = await MonitoredNode.start(...settings);
  assert.deepEqual(await oldKeysFrom(startedMs), [], 'a new node');

  startedMs = Date.now();
  node = await node.restart(...settings);
  assert.deepEqual(await oldKeysFrom(startedMs), [], 'a node that ran this release before');

  // The earlier release kept no state of a node's alerts.
  const { channel, metadata } = node.broker.parts;
  const store = new AlertStore({ image: () => metadata.image, channel });
  assert.equal(await store.forgetMemory('1'), undefined);
  startedMs = Date.now();
  node = await node.restart(...settings);
  const resolved = await oldKeysFrom(startedMs);
  assert.ok(resolved.length > 0);
  assert.ok(resolved.every(event => event.event_action === 'resolve'));
});
