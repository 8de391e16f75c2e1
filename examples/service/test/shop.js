// What the tests share: the cluster, and ways to run the service in it.
import assert from 'node:assert/strict';
import { after, afterEach, beforeEach } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { logLevel } from 'kafkajs';
import { useCluster } from 'odradek/testing';
import { openBalances } from '../balances.js';
import { createClients } from '../clients.js';
import { consume } from '../consumer.js';
import { ORDER } from '../schemas.js';
import { runService } from '../service.js';

const MAX_FAULTS = 200;
/**
 * The faults end once a step has taken this long. Each new coordinator starts the session of a dead member again, so
 * frequent kills can keep a group from finishing its rebalance.
 */
const STALLED_MS = 10_000;

export const FIRST_ORDER = { ...ORDER, fields: ORDER.fields.filter(({ name }) => name !== 'currency') };

const retry = { initialRetryTime: 20, maxRetryTime: 100, retries: 3 };
/** Short waits and few retries, so that faults reach the service's code. Not for production. */
export const settings = {
  client: { logLevel: logLevel.NOTHING, retry },
  producer: { retry },
  consumer: {
    maxWaitTimeInMs: 50,
    heartbeatInterval: 50,
    sessionTimeout: 1_500,
    rebalanceTimeout: 1_500,
    retry,
  },
};
/** For tests in which no session may expire, however slow the machine is. */
export const patientSettings = {
  ...settings,
  consumer: { ...settings.consumer, sessionTimeout: 120_000, rebalanceTimeout: 120_000 },
};

export let cluster;
export let clients;

/** Starts the cluster for a file of tests. */
export async function useShop({ brokers }) {
  cluster = await useCluster(
    { beforeEach, after },
    {
      brokers,
      schemaRegistry: true,
      topics: { orders: 2, invoices: 2, 'balances.dead': 1, 'invoices.dead': 1 },
      settings: { 'group.min.session.timeout.ms': 1_000 },
      prepare: async cluster => {
        await cluster.registerSchema('orders-value', FIRST_ORDER);
        await cluster.registerSchema('orders-value', ORDER);
      },
    },
  );
  clients = createClients({ brokers: cluster.bootstrap, settings });
}

const cleanups = [];
/** Runs after the test, also if that fails. */
export const atEnd = cleanup => cleanups.push(cleanup);
afterEach(() => Promise.all(cleanups.splice(0).map(cleanup => cleanup())));

function start(run) {
  const stopping = new AbortController();
  const warnings = [];
  const ended = run({ signal: stopping.signal, retryMs: 20, warn: text => warnings.push(text) });
  const stop = () => {
    stopping.abort();
    return ended;
  };
  atEnd(stop);
  return { stop, warnings };
}

/** Starts a consumer of `orders` in the group `test`. */
export function startConsumer(handle, options = { settings }) {
  const clients = createClients({ brokers: cluster.bootstrap, ...options });
  return start(shared => consume(clients, { ...shared, groupId: 'test', topic: 'orders' }, handle));
}

export function startService({ balances = openBalances(':memory:'), ...options } = {}) {
  const addresses = { brokers: cluster.bootstrap, registryUrl: cluster.schemaRegistryUrl };
  return start(shared => runService({ ...shared, ...addresses, settings, balances, ...options }));
}

/** Writes orders of 100 cents to both partitions in turn, with the subject's latest schema. */
export function writeOrders(...ids) {
  const records = ids.map(id => ({
    key: `order-${id}`,
    partition: id % 2,
    value: { id: `order-${id}`, customer: 'ada', cents: 100, currency: 'EUR' },
  }));
  return cluster.produce('orders', records, { valueSubject: 'orders-value' });
}

export const valuesOf = async topic => (await cluster.records(topic)).map(({ value }) => value);

export const centsOf = ({ database }, currency = 'EUR') =>
  database.prepare('SELECT total(cents) AS cents FROM balances WHERE currency = ?').get(currency).cents;

/** Waits until a group has committed the end of both partitions of `orders`. */
export async function caughtUp(group) {
  await cluster.until(async () => (await cluster.group(group).describe())?.offsets.length === 2);
  await cluster.group(group).caughtUp();
}

/**
 * Repeats `step` until the chaos has caused each of these kinds of faults, and once more. So the work meets them on a
 * machine of any speed. Resolves with the number of steps.
 */
export async function underChaos(chaos, kinds, step) {
  const isDone = () => kinds.every(kind => chaos.faults.some(fault => fault.kind === kind));
  let steps = 0;
  for (let wasDone = false; !wasDone; await sleep(20)) {
    assert.ok(chaos.faults.length < MAX_FAULTS, `The chaos has not caused each of ${kinds}`);
    wasDone = isDone();
    const stalled = setInterval(() => isDone() && chaos.stop().catch(() => {}), STALLED_MS).unref();
    try {
      await step(steps++);
    } finally {
      clearInterval(stalled);
    }
  }
  await chaos.stop();
  return steps;
}
