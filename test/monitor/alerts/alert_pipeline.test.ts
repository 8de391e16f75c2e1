import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../../src/model/error_codes.ts';
import { Failure } from '../../../src/model/failure.ts';
import type { Evaluation } from '../../../src/monitor/alerts/alert.ts';
import { AlertPipeline } from '../../../src/monitor/alerts/alert_pipeline.ts';
import { type AlertTransport, NotTaken } from '../../../src/monitor/alerts/delivery/alert_transport.ts';
import { Sinks } from '../../../src/monitor/alerts/delivery/sinks.ts';
import {
  type AlertMemory,
  decodeMemory,
  encodeMemory,
} from '../../../src/monitor/alerts/state/stored_state.ts';
import { type Configuration, loadConfiguration } from '../../../src/settings/configuration.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';

const SETTINGS = { groupWaitMs: 1000, groupIntervalMs: 10_000, repeatIntervalMs: 3_600_000 };

/** A receiver for all controllers of a cluster. */
class Receiver implements AlertTransport {
  readonly told: string[] = [];
  isDead = false;

  async post({ url, body }: { url: string; body: unknown }): Promise<Failure | undefined> {
    if (this.isDead) return new Failure(Errors.NETWORK_EXCEPTION, 'dead');
    const alerts = (url.endsWith('/api/v2/alerts') ? body : (body as { alerts: unknown }).alerts) as {
      status?: string;
      labels: Record<string, string>;
      startsAt: string;
    }[];
    const shown = alerts.map(
      each => `${each.labels['broker']} ${each.status ?? 'posted'} since ${each.startsAt.slice(17, 19)}`,
    );
    this.told.push(shown.join(', '));
    return undefined;
  }

  async mail(): Promise<undefined> {
    return undefined;
  }
}

class Controller {
  readonly pipeline: AlertPipeline;
  readonly sinks: Sinks;

  constructor(clock: SimulatedClock, transport: AlertTransport, setting = 'alerts.webhook.urls=http://hook') {
    const configuration = loadConfiguration({ hostname: 'h', overrides: [setting] }) as Configuration;
    const { settings } = configuration;
    const logger = new SimulatedLogger(clock);
    this.sinks = new Sinks({ settings, transport, clock, logger, clusterId: () => 'c1' });
    this.pipeline = new AlertPipeline({ source: 'cluster', sinks: () => this.sinks });
  }
}

const down = (...brokers: number[]): Evaluation => ({
  name: 'BrokerDown',
  severity: 'critical',
  forMs: 5000,
  keepFiringForMs: 0,
  findings: brokers.map(broker => ({
    labels: { broker: String(broker) },
    value: 1,
    summary: `Broker ${broker} is not alive.`,
    command: 'odradek broker list',
  })),
});

/** Evaluates the rule once a second. */
async function run(
  { pipeline }: Controller,
  world: { time: SimulatedTime; clock: SimulatedClock },
  { seconds, found }: { seconds: number; found: readonly number[] },
): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    pipeline.step(world.clock.nowMs(), [down(...found)], { silences: [], settings: SETTINGS });
    await world.time.advance(1000);
  }
}

function world() {
  const time = new SimulatedTime();
  return { time, clock: new SimulatedClock(time) };
}

/** The state after it was stored and read again. */
const moved = (memory: AlertMemory): AlertMemory => decodeMemory(encodeMemory(memory))!;

test('receivers get each message once, whenever another controller takes over', async () => {
  for (let moveAt = 1; moveAt < 30; moveAt++) {
    const at = world();
    const receiver = new Receiver();
    const first = new Controller(at.clock, receiver);
    const second = new Controller(at.clock, receiver);
    const phase = async (seconds: number, found: readonly number[], from: number) => {
      for (let second_ = from; second_ < from + seconds; second_++) {
        if (second_ === moveAt) second.pipeline.load(moved(first.pipeline.memory));
        await run(second_ < moveAt ? first : second, at, { seconds: 1, found });
      }
    };
    await phase(20, [3], 0);
    await phase(20, [], 20);
    assert.equal(receiver.told.length, 2, `moved after ${moveAt} s: ${receiver.told.join(' | ')}`);
    assert.match(receiver.told[0]!, /^3 firing since 00$/, `moved after ${moveAt} s`);
    assert.match(receiver.told[1]!, /^3 resolved since 00$/, `moved after ${moveAt} s`);
  }
});

test('the next controller sends what a receiver has not accepted yet', async () => {
  const at = world();
  const receiver = new Receiver();
  const first = new Controller(at.clock, receiver);
  receiver.isDead = true;
  await run(first, at, { seconds: 7, found: [3] });
  const { memory } = first.pipeline;
  assert.deepEqual(memory.told, []);
  first.sinks.close();
  receiver.isDead = false;
  const second = new Controller(at.clock, receiver);
  second.pipeline.load(moved(memory));
  await run(second, at, { seconds: 3, found: [3] });
  assert.deepEqual(receiver.told, ['3 firing since 00']);
});

test('a dead sink delays nothing and reports its failure', async () => {
  const at = world();
  const receiver = new Receiver();
  receiver.isDead = true;
  const controller = new Controller(at.clock, receiver);
  await run(controller, at, { seconds: 240, found: [3] });
  const [status] = controller.sinks.statuses;
  assert.equal(status!.failure, 'dead');
  assert.equal(status!.waiting, 1);
  assert.equal(controller.pipeline.alerts[0]!.state, 'firing');
  assert.equal(controller.pipeline.memory.told.length, 1, 'the alert counts as sent once the sink is dead');
});

test('the next controller resolves an alert whose resolution was not delivered', async () => {
  const at = world();
  const receiver = new Receiver();
  const first = new Controller(at.clock, receiver);
  await run(first, at, { seconds: 12, found: [3] });
  receiver.isDead = true;
  await run(first, at, { seconds: 12, found: [] });
  const { memory } = first.pipeline;
  assert.deepEqual([memory.told.length, memory.telling.length], [0, 1]);
  first.sinks.close();
  receiver.isDead = false;
  const second = new Controller(at.clock, receiver);
  second.pipeline.load(moved(memory));
  await run(second, at, { seconds: 5, found: [] });
  assert.deepEqual(receiver.told, ['3 firing since 00', '3 resolved since 00']);
  assert.deepEqual(second.pipeline.memory.told, []);
});

/** Keeps whole bodies, and refuses those with more than `mostAlerts`. */
class Collector extends Receiver {
  readonly bodies: Record<string, unknown>[] = [];
  mostAlerts = Infinity;

  override async post({ url, body }: { url: string; body: unknown }): Promise<Failure | undefined> {
    const { alerts = [] } = body as { alerts?: unknown[] };
    const count = Array.isArray(body) ? body.length : alerts.length;
    if (count > this.mostAlerts)
      return new NotTaken(`${url} answered 413`, { isFinal: true, isTooLarge: true });
    this.bodies.push(body as Record<string, unknown>);
    return undefined;
  }
}

const PAGERDUTY = 'alerts.pagerduty.routing.key=k';

test('the recovery of one node does not close the incident of another', async () => {
  const at = world();
  const pagerduty = new Collector();
  const { sinks } = new Controller(at.clock, pagerduty, PAGERDUTY);
  const nodes = ['1', '2'].map(nodeId => new AlertPipeline({ source: nodeId, nodeId, sinks: () => sinks }));
  const look = async (seconds: number, full: readonly boolean[]) => {
    for (let second = 0; second < seconds; second++) {
      for (const [index, isFull] of full.entries())
        nodes[index]!.step(at.clock.nowMs(), [down(...(isFull ? [index + 1] : []))], {
          silences: [],
          settings: SETTINGS,
        });
      await at.time.advance(1000);
    }
  };
  await look(12, [true, true]);
  await look(12, [false, true]);
  const events = pagerduty.bodies.map(({ dedup_key: key, event_action: action }) => [action, key]);
  const keyOf = (broker: number) => `c1/{}:{alertname="BrokerDown", severity="critical", broker="${broker}"}`;
  assert.deepEqual(events, [
    ['trigger', keyOf(1)],
    ['trigger', keyOf(2)],
    ['resolve', keyOf(1)],
  ]);
});

test('a restarted node resolves the incidents of its last process, also when the rule is gone', async () => {
  const at = world();
  const pagerduty = new Collector();
  const node = () => {
    const { sinks } = new Controller(at.clock, pagerduty, PAGERDUTY);
    return new AlertPipeline({ source: 'node 1', nodeId: '1', sinks: () => sinks });
  };
  const look = async (pipeline: AlertPipeline, seconds: number, evaluations: readonly Evaluation[]) => {
    for (let second = 0; second < seconds; second++) {
      pipeline.step(at.clock.nowMs(), evaluations, { silences: [], settings: SETTINGS });
      await at.time.advance(1000);
    }
  };
  const before = node();
  await look(before, 12, [down(1)]);
  const after = node();
  after.load(moved(before.memory));
  await look(after, 12, []);
  assert.deepEqual(
    pagerduty.bodies.map(body => body['event_action']),
    ['trigger', 'resolve'],
  );
  assert.equal(pagerduty.bodies[0]!['dedup_key'], pagerduty.bodies[1]!['dedup_key']);
});

test('alerts of an earlier release are resolved under its keys', async () => {
  const at = world();
  const hook = new Collector();
  const { pipeline } = new Controller(at.clock, hook);
  await run({ pipeline } as Controller, at, { seconds: 7, found: [3] });
  const { alerts, told } = pipeline.memory;
  assert.match(String(hook.bodies[0]!['groupKey']), /^\{\}\/\{cluster="c1"\}:\{alertname="BrokerDown"/);
  // The format of the earlier release.
  const old = { alerts, told: told.map(({ key, toldMs, firing }) => ({ key, toldMs, firing })), telling: [] };
  const next = new Controller(at.clock, hook);
  next.pipeline.load(moved(old));
  await run(next, at, { seconds: 12, found: [] });
  assert.equal(hook.bodies.length, 2);
  assert.equal(hook.bodies[1]!['status'], 'resolved');
  assert.equal(hook.bodies[1]!['groupKey'], '{}:{alertname="BrokerDown", severity="critical"}');
});

test('a message that is too large is sent with fewer alerts, or to Alertmanager in parts', async () => {
  const at = world();
  const brokers = Array.from({ length: 100 }, (_, index) => index);
  const hook = new Collector();
  hook.mostAlerts = 10;
  await run(new Controller(at.clock, hook), at, { seconds: 7, found: brokers });
  const [body] = hook.bodies as { alerts: unknown[]; truncatedAlerts: number }[];
  assert.deepEqual([body!.alerts.length, body!.truncatedAlerts], [7, 93]);
  const alertmanager = new Collector();
  alertmanager.mostAlerts = 30;
  const setting = 'alerts.alertmanager.urls=http://am:9093';
  await run(new Controller(at.clock, alertmanager, setting), at, { seconds: 7, found: brokers });
  const parts = alertmanager.bodies.map(part => (part as unknown as unknown[]).length);
  assert.deepEqual(parts, [25, 25, 25, 25]);
});

test('Alertmanager gets all other alerts when it refuses one', async () => {
  const at = world();
  const alertmanager = new Collector();
  const post = alertmanager.post.bind(alertmanager);
  let posts = 0;
  alertmanager.post = async message => {
    posts++;
    const isBad = JSON.stringify(message.body).includes('Broker 77 ');
    return isBad ? new NotTaken('answered 400', { isFinal: true, isTooLarge: true }) : await post(message);
  };
  const brokers = Array.from({ length: 200 }, (_, index) => index);
  const controller = new Controller(at.clock, alertmanager, 'alerts.alertmanager.urls=http://am:9093');
  await run(controller, at, { seconds: 7, found: brokers });
  const told = alertmanager.bodies.reduce((sum, part) => sum + (part as unknown as unknown[]).length, 0);
  assert.equal(told, 199);
  assert.ok(posts < 20, String(posts));
  assert.equal(controller.sinks.statuses[0]!.dropped, 1);
});

test('names of sinks are unique and contain no secrets', () => {
  const urls = ['http://u:secret@h/secret', 'https://h/secret?token=secret', 'http://h/other'];
  const { sinks } = new Controller(world().clock, new Receiver(), `alerts.webhook.urls=${urls.join(',')}`);
  assert.deepEqual(
    sinks.statuses.map(({ name }) => name),
    ['webhook http://h', 'webhook https://h', 'webhook http://h (2)'],
  );
});

test('Alertmanager gets the alerts when one changes, and every minute', async () => {
  const at = world();
  const receiver = new Receiver();
  const controller = new Controller(at.clock, receiver, 'alerts.alertmanager.urls=http://am:9093/');
  await run(controller, at, { seconds: 130, found: [3] });
  assert.deepEqual(receiver.told, ['3 posted since 00', '3 posted since 00', '3 posted since 00']);
  await run(controller, at, { seconds: 2, found: [] });
  assert.equal(receiver.told.length, 4);
});

test('of many alerts the firing ones are stored first', () => {
  const at = world();
  const { pipeline } = new Controller(at.clock, new Receiver());
  const findings = (from: number, count: number) => Array.from({ length: count }, (_, index) => from + index);
  pipeline.step(0, [down(...findings(0, 150))], { silences: [], settings: SETTINGS });
  pipeline.step(5000, [down(...findings(0, 200))], { silences: [], settings: SETTINGS });
  const text = encodeMemory(pipeline.memory);
  assert.ok(text.length <= 32_000, String(text.length));
  const { alerts } = decodeMemory(text)!;
  assert.equal(alerts.filter(({ state }) => state === 'firing').length, 150);
});

test('invalid stored state is ignored', () => {
  for (const text of ['', 'rubbish', encodeMemory({ alerts: [], told: [], telling: [] }).slice(3)])
    assert.equal(decodeMemory(text), undefined);
});
