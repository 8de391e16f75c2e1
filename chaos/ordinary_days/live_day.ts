/* Runs a day on one build, and collects its outcomes. */
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientName } from '../../conformance/applications/clients.ts';
import type { Command } from '../../harness/children.ts';
import { TaskSlots } from '../../src/model/tasks/task_slots.ts';
import { placeOf } from '../../src/testing/chaos/compare.ts';
import { createTopics, EVENTS, QUIET_WEEK_SETTINGS, type Scene, untilWhole } from './events.ts';
import { type Finding, isLoss, type Outcome, titleOf } from './outcome.ts';
import { type Contents, PASTS, settingsFor } from './pasts.ts';
import { type Day, type Event, OUTAGES, type Past, type Step } from './plan.ts';
import { Service } from './service.ts';
import { type Build, Stage } from './stage.ts';

const SETTINGS = [
  // A client would otherwise race the operator who creates a topic again.
  'auto.create.topics.enable=false',
  'offsets.topic.num.partitions=6',
  'transaction.state.log.num.partitions=2',
];
/** The traffic begins so long before an event, and ends so long after it. */
const MARGIN_MS = 1_500;
/** Time for clients to end their backoff after an event. */
const RECOVERY_MS = 12_000;
/** After an outage, kafka-python sleeps through `reconnect_backoff_max_ms` and its jitter before it asks for metadata again. */
const PYTHON_RECOVERY_MS = 36_000;
const READ_PATIENCE_MS = 45_000;
const READERS_AT_ONCE = 6;

interface Venue {
  readonly build: Build;
  readonly commands: ReadonlyMap<ClientName, Command>;
  /** It gets the data and the logs of nodes and programs, and the times of the events in `day.log`. */
  readonly folder: string;
}

/** @throws if the operator's work fails, or a node exits by itself */
export async function liveDay(day: Day, { build, commands, folder }: Venue): Promise<Outcome[]> {
  mkdirSync(folder, { recursive: true });
  const isQuiet = day.steps.some(({ event }) => event === 'quiet-week');
  const settings = [...SETTINGS, ...settingsFor(day.pasts, folder), ...(isQuiet ? QUIET_WEEK_SETTINGS : [])];
  const stage = await Stage.start(build, { ...day, folder, settings });
  const services = day.services.map(
    plan => new Service(plan, { command: commands.get(plan.client)!, stage }),
  );
  const [result] = await Promise.allSettled([new LiveDay({ stage, services }).run(day)]);
  for (const service of services) service.kill();
  const [surprise] = await stage.nodes.close();
  if (surprise !== undefined) throw new Error(surprise);
  if (result.status === 'rejected') throw result.reason;
  return result.value;
}

class LiveDay {
  #scene: Scene;
  readonly #events: Event[] = [];
  readonly #outcomes: Outcome[] = [];

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  async run({ pasts, steps }: Day): Promise<Outcome[]> {
    const { stage, services } = this.#scene;
    const logs = new Map<Past, Contents>();
    for (const past of pasts) {
      this.#log(`writing ${past}`);
      logs.set(past, await PASTS[past](stage, past));
    }
    if (steps.length > 0) await createTopics(this.#scene);
    this.#scene = { ...this.#scene, restore: stage.nodes.snapshot?.() };
    for (const step of steps) await this.#take(step);
    for (const service of services) service.kill();
    const slots = new TaskSlots(() => READERS_AT_ONCE);
    if (logs.size > 0) await Promise.all(services.map(service => slots.run(() => this.#read(service, logs))));
    this.#log('end');
    return this.#outcomes;
  }

  #log(text: string): void {
    appendFileSync(join(this.#scene.stage.folder, 'day.log'), `${new Date().toISOString()} ${text}\n`);
  }

  #note(service: Service, occasion: Event | Past, findings: readonly Finding[]): void {
    for (const finding of findings) {
      const outcome = {
        ...finding,
        service: service.plan,
        occasion,
        events: [...this.#events],
        brokers: this.#scene.stage.nodes.brokers.length,
        retries: [...service.sender.retries],
      };
      this.#log(`${titleOf(outcome)}: ${outcome.detail}`);
      this.#outcomes.push(outcome);
    }
  }

  async #take({ event, isBusy, choice }: Step): Promise<void> {
    const { services } = this.#scene;
    this.#events.push(event);
    for (const service of services) {
      service.sender.calmFromMs = Number.POSITIVE_INFINITY;
      service.sender.retries.clear();
      if (isBusy) service.startTraffic(OUTAGES.includes(event));
    }
    await sleep(MARGIN_MS);
    this.#log(`${event} begins`);
    await EVENTS[event](this.#scene, choice);
    await untilWhole(this.#scene);
    this.#log(`${event} is over`);
    for (const { plan, sender } of services) {
      const isAsleep = event === 'outage' && plan.client === 'kafka-python';
      sender.calmFromMs = performance.now() + (isAsleep ? PYTHON_RECOVERY_MS : RECOVERY_MS);
    }
    await sleep(MARGIN_MS);
    for (const service of services) service.stopTraffic();
    await Promise.all(services.map(service => this.#recover(service, event)));
  }

  /** Judges the event, and then the service's work on the healthy cluster. */
  async #recover(service: Service, event: Event): Promise<void> {
    const during = await service.judge();
    this.#note(service, event, during);
    await service.revive(during);
    // After three failures sarama fails all sends to a partition for 10 s, without asking a broker.
    if (during.some(({ detail }) => detail.includes('circuit breaker is open')))
      await sleep(Math.max(0, service.sender.calmFromMs - performance.now()));
    await service.sendBurst();
    const found = await service.judge();
    if (found.length === 0 && service.plan.habits.includes('seeks')) {
      await service.readers.seekBack();
      found.push(...(await service.judge()));
    }
    if (event === 'start' && service.sender.acknowledgedCount === 0)
      throw new Error(`The producer of ${service.plan.name} does not work: ${found[0]?.detail}`);
    // Consumers may notice an event only at their next heartbeat or commit.
    const after = found.map(each => ({ ...each, isAfter: each.kind === 'send failed' }));
    this.#note(service, event, after);
    await service.revive(after);
    await service.noteCommitted();
  }

  async #read(service: Service, logs: ReadonlyMap<Past, Contents>): Promise<void> {
    const { name, habits } = service.plan;
    const visible = (records: Contents['due']) =>
      records.filter(({ isAborted }) => !(isAborted && habits.includes('read-committed')));
    const readers = service.newGroup(`${name}-pasts`, { topics: [...logs.keys()], size: 1 });
    this.#log(`${name} reads`);
    readers.start();
    await readers.untilPast(
      [...logs.values()].flatMap(({ due }) => visible(due)),
      READ_PATIENCE_MS,
    );
    readers.kill();
    for (const [past, { due, optional }] of logs) {
      const aborted = [...due, ...optional].filter(each => each.isAborted);
      const findings = readers.judge([past], visible(due), { optional: visible(optional), aborted });
      this.#note(service, past, findings);
      if (findings.some(isLoss)) await this.#requireServed(past, due);
    }
  }

  /** A client is to blame for skipped records only if the brokers still serve them as committed. */
  async #requireServed(past: Past, due: Contents['due']): Promise<void> {
    const served = new Set((await this.#scene.stage.read([past], '--read-committed')).map(placeOf));
    const missing = due.find(each => !each.isAborted && !served.has(placeOf(each)));
    if (missing !== undefined) throw new Error(`The committed record at ${placeOf(missing)} is not served`);
  }
}
