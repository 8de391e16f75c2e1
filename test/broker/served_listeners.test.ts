import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Listeners } from '../../src/broker/connections/listeners.ts';
import { ServedListeners } from '../../src/broker/connections/served_listeners.ts';
import type { RequestDispatcher } from '../../src/broker/requests/request_dispatcher.ts';
import { resolveBrokerSettings } from '../../src/settings/broker_settings.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

test('a process knows its own addresses, but not where names lead', async () => {
  const served = new ServedListeners({
    listeners: { open: async () => 9093, close: async () => {} } as unknown as Listeners,
    dispatcher: {} as RequestDispatcher,
    logger: new SimulatedLogger(new SimulatedClock(new SimulatedTime())),
  });
  for (const [host, isOwn] of [
    ['127.0.0.1', true],
    ['localhost', true],
    ['node1', false],
    ['0.0.0.0', false],
  ] as const) {
    const properties = new Map([['listeners', `PLAINTEXT://${host}:0`]]);
    await served.become(resolveBrokerSettings(properties, 'host').settings);
    assert.equal(served.isOwn({ host, port: 9093 }), isOwn, host);
    assert.equal(served.isOwn({ host, port: 9094 }), false);
  }
});
