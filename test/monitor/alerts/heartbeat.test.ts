import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NotTaken } from '../../../src/monitor/alerts/delivery/alert_transport.ts';
import { Heartbeat } from '../../../src/monitor/alerts/delivery/heartbeat.ts';
import { type Configuration, loadConfiguration } from '../../../src/settings/configuration.ts';
import { NO_ALERT_RECEIVERS } from '../../../src/simulation/no_alert_receivers.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';

test('a heartbeat is sent once a minute, and sooner after a failure', async () => {
  const time = new SimulatedTime();
  const overrides = ['alerts.heartbeat.urls=http://watch.invalid/secret'];
  const sent: [atMs: number, body: string][] = [];
  const heartbeat = new Heartbeat({
    clock: new SimulatedClock(time),
    settings: (loadConfiguration({ hostname: 'localhost', overrides }) as Configuration).settings,
    health: () => ({ status: 'yellow', clusterId: 'c' }),
    transport: {
      ...NO_ALERT_RECEIVERS,
      async post({ body }) {
        sent.push([time.nowMs, JSON.stringify(body)]);
        return sent.length === 2 ? new NotTaken('refused', { isFinal: true }) : undefined;
      },
    },
  });
  for (let second = 0; second < 130; second++) {
    heartbeat.sendIfDue();
    await time.advance(1_000);
    assert.equal(heartbeat.sinks[0]!.failure, sent.length === 2 ? 'refused' : undefined);
  }
  assert.deepEqual(
    sent.map(([atMs]) => atMs),
    [0, 60_000, 65_000, 125_000],
  );
  assert.match(sent[0]![1], /"alertname":"Watchdog".*"health":"yellow"/);
  assert.doesNotMatch(heartbeat.sinks[0]!.name, /secret/);
});
