import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GoneNodes } from '../../../src/monitor/alerts/delivery/gone_nodes.ts';
import type { Notification } from '../../../src/monitor/alerts/delivery/notifier.ts';
import type { Sinks } from '../../../src/monitor/alerts/delivery/sinks.ts';
import type { AlertStore } from '../../../src/monitor/alerts/state/alert_store.ts';
import type { AlertMemory } from '../../../src/monitor/alerts/state/stored_state.ts';

const SETTINGS = { groupWaitMs: 0, groupIntervalMs: 60, repeatIntervalMs: 1000 };
const KEY = '{}:{alertname="OutOfSpace", severity="critical", broker="7"}';

test('the alerts of an unregistered node are resolved, and its state is deleted', () => {
  const states = new Map<string, AlertMemory>([
    ['7', { alerts: [], told: [{ key: KEY, toldMs: 100, firing: ['f1'] }], telling: [] }],
  ]);
  const store = {
    goneNodes: () => states.keys(),
    memory: (node: string) => states.get(node),
    forgetMemory: async (node: string) => void states.delete(node),
  } as unknown as AlertStore;
  const told: Notification[] = [];
  const sinks = {
    names: [],
    takeOver() {},
    isWaitingFor: () => false,
    notify: (notification: Notification) => told.push(notification),
    tellAlertmanagers() {},
  } as unknown as Sinks;
  const nodes = new GoneNodes(store, () => sinks);
  for (const nowMs of [110, 170, 240, 300])
    nodes.look(pipeline => pipeline.step(nowMs, [], { silences: [], settings: SETTINGS }));
  assert.deepEqual(
    told.map(({ alerts, groupKey }) => [groupKey, alerts.map(({ state }) => state)]),
    [[KEY, ['resolved']]],
  );
  assert.equal(states.size, 0);
});
