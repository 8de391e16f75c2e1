import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { ConnectionLimits, type LimitedConnection } from '../../src/broker/connections/connection_limits.ts';
import { MAX_CONNECTIONS_OF_NODE } from '../../src/model/limits.ts';
import { loadConfiguration } from '../../src/settings/configuration.ts';
import { DynamicSettings } from '../../src/settings/dynamic_settings.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

const LISTENERS = 'listeners=PLAINTEXT://:9092,CLIENTS://:9094,CONTROLLER://:9093';
const PROTOCOLS = 'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT';
const BUDGET = { limit: 4_096, clients: 2_000, doubted: 500 };

let time: SimulatedTime;
let clock: SimulatedClock;
let node: DynamicSettings;
let limits: ConnectionLimits;

/** By default one listener serves clients and brokers. */
function make(...properties: string[]): void {
  const configuration = loadConfiguration({ overrides: properties, hostname: 'host' });
  if (!('settings' in configuration)) assert.fail(configuration.join('\n'));
  node = new DynamicSettings(configuration);
  limits = new ConnectionLimits({
    clock,
    network: {
      connectionBudget: BUDGET,
      addressesOf: async name => (name === 'known' ? ['10.0.0.9', 'fd00::9'] : []),
    },
    logger: new SimulatedLogger(clock),
    settings: () => node.current,
    connected: () => 0,
    isKnownNode: nodeId => nodeId <= 3,
  });
}

class Caller implements LimitedConnection {
  readonly host: string;
  readonly listenerName: string;
  lastActiveMs = clock.monotonicMs();
  state: 'waiting' | 'served' | 'refused' = 'waiting';
  reason = '';
  mayLogIn = false;

  constructor(host = '10.0.0.1', listenerName = 'PLAINTEXT') {
    this.host = host;
    this.listenerName = listenerName;
    limits.arrive(this);
  }
  admitted(): void {
    assert.equal(this.state, 'waiting');
    this.state = 'served';
  }
  tried(): void {
    assert.equal(this.state, 'waiting');
    this.mayLogIn = true;
  }
  refused(reason: string): void {
    assert.notEqual(this.state, 'refused');
    this.state = 'refused';
    this.reason = reason;
    limits.left(this);
  }
  says(clientId: string): this {
    limits.introduced(this, clientId, true);
    return this;
  }
  /** Sends the first request at a listener with logins. */
  begins(clientId: string): this {
    limits.introduced(this, clientId, undefined);
    return this;
  }
  logsIn(isNode: boolean): void {
    limits.loggedIn(this, isNode);
  }
  leaves(): void {
    limits.left(this);
  }
}

const callers = (count: number, ...of: ConstructorParameters<typeof Caller>) =>
  Array.from({ length: count }, () => new Caller(...of));
const states = (all: readonly Caller[]) => all.map(({ state }) => state).join(' ');

beforeEach(() => {
  time = new SimulatedTime();
  clock = new SimulatedClock(time);
});

test('connections above max.connections wait until others end', () => {
  make('max.connections=2');
  const all = callers(4);
  assert.equal(states(all), 'served served waiting waiting');
  all[0]!.leaves();
  assert.equal(states(all), 'served served served waiting');
  all[3]!.leaves();
  all[1]!.leaves();
  assert.equal(new Caller().state, 'served');
  assert.equal(new Caller().state, 'waiting');
});

test('connections are refused while socket.listen.backlog.size others wait', () => {
  make('max.connections=1', 'socket.listen.backlog.size=2', LISTENERS, PROTOCOLS);
  const all = callers(4, '10.0.0.1', 'CLIENTS');
  assert.equal(states(all), 'served waiting waiting refused');
  assert.match(all[3]!.reason, /2 other connections to listener CLIENTS are waiting/);
});

test('the limits for clients neither apply to connections of brokers nor count them', () => {
  make('max.connections=2', 'max.connections.per.ip=2', 'socket.listen.backlog.size=1');
  const clients = callers(2).map(each => each.says('app'));
  const fetcher = new Caller().says('broker-2-fetcher');
  const full = callers(2);
  assert.equal(states([...clients, fetcher, ...full]), 'served served served waiting waiting');
  assert.equal(full[1]!.says('node-3').state, 'served');
  assert.equal(full[0]!.says('app').state, 'waiting');
  clients[0]!.leaves();
  assert.equal(full[0]!.state, 'served');
});

test('a connection that turns out to be from a broker makes room for a client', () => {
  make('max.connections=1');
  const [broker, client] = callers(2);
  assert.equal(client!.state, 'waiting');
  broker!.says('node-2');
  assert.equal(client!.state, 'served');
});

test('a client with the client id of a node gets only as many connections as a node', () => {
  make('max.connections=0');
  const claims = (clientId: string) =>
    callers(MAX_CONNECTIONS_OF_NODE + 1).filter(each => each.says(clientId).state === 'served').length;
  assert.equal(claims('node-2'), MAX_CONNECTIONS_OF_NODE);
  // All nodes that are not in the metadata share one limit.
  assert.equal(claims('node-77') + claims('node-78'), MAX_CONNECTIONS_OF_NODE);
  assert.equal(claims('nodejs-2') + claims('my-node-2') + claims('node-'), 0);
});

test('the client id of a node has no effect on a listener that nodes do not use', () => {
  make('max.connections=0', LISTENERS, PROTOCOLS);
  assert.equal(new Caller('a', 'CLIENTS').says('node-2').state, 'waiting');
});

test('a connection to the listener between brokers replaces the client that was idle longest', async () => {
  make('max.connections=2', LISTENERS, PROTOCOLS);
  const clients = callers(3, 'a', 'CLIENTS');
  await time.advance(10);
  clients[0]!.lastActiveMs = clock.monotonicMs();
  const tool = new Caller('b').says('admin');
  assert.equal(states([...clients, tool]), 'served refused waiting served');
  assert.match(clients[1]!.reason, /max.connections=2/);
});

test('a lower limit closes clients, and a higher one admits those that wait', () => {
  make('max.connections=3');
  const all = callers(4);
  node.replace({ cluster: new Map([['max.connections', '1']]) });
  limits.changed();
  assert.equal(states(all), 'refused refused served waiting');
  node.replace({ cluster: new Map([['max.connections', '2']]) });
  limits.changed();
  assert.equal(states(all), 'refused refused served served');
});

test('a listener can have its own limit', () => {
  make(LISTENERS, PROTOCOLS, 'listener.name.clients.max.connections=1');
  assert.equal(states(callers(2, 'a', 'CLIENTS')), 'served waiting');
  assert.equal(states(callers(2)), 'served served');
});

test('connections above max.connections.per.ip are refused', async () => {
  make('max.connections.per.ip=1', 'max.connections.per.ip.overrides=10.0.0.2:2', LISTENERS, PROTOCOLS);
  assert.equal(states(callers(2, 'a', 'CLIENTS')), 'served refused');
  assert.equal(states(callers(3, '10.0.0.2', 'CLIENTS')), 'served served refused');
  assert.equal(states(callers(1, 'c', 'CLIENTS')), 'served');
  // On the listener that brokers use, the first request decides, or its absence.
  const [silent, client, broker] = callers(3, 'a');
  assert.equal(client!.says('app').state, 'refused');
  assert.equal(broker!.says('node-1').state, 'served');
  await time.advance(999);
  assert.equal(silent!.state, 'waiting');
  await time.advance(1);
  assert.equal(silent!.state, 'refused');
});

test('max.connections.per.ip.overrides accepts host names and every notation of an address', async () => {
  make(
    'max.connections.per.ip=1',
    'max.connections.per.ip.overrides=[FD00:0::7]:2,known:3,unknown:4',
    LISTENERS,
    PROTOCOLS,
  );
  await time.advance(0);
  const served = (host: string) =>
    callers(5, host, 'CLIENTS').filter(({ state }) => state === 'served').length;
  assert.deepEqual(['fd00::7', '10.0.0.9', 'fd00::9', '10.0.0.1'].map(served), [2, 3, 3, 1]);
  node.replace({ cluster: new Map([['max.connections.per.ip.overrides', '10.0.0.1:4']]) });
  limits.changed();
  assert.equal(served('10.0.0.1'), 3);
});

test('connections above the creation rate of the broker or of their listener wait', async () => {
  make(
    'max.connection.creation.rate=10',
    'listener.name.clients.max.connection.creation.rate=2',
    'quota.window.num=2',
    LISTENERS,
    PROTOCOLS,
  );
  const served = (all: readonly Caller[]) => all.filter(({ state }) => state === 'served').length;
  const slow = callers(20, 'a', 'CLIENTS');
  assert.equal(served(slow), 2);
  await time.advance(10_000);
  assert.ok(served(slow) >= 10 && served(slow) <= 24, `${served(slow)} in 10 s at 2 a second`);
  for (const each of slow) each.leaves();
  assert.equal(time.pendingCount, 0);
});

test('at a listener with logins, the client id of a node counts only for clients that log in as a node', async () => {
  make('max.connections=2');
  const [node1, client] = callers(2);
  node1!.begins('node-1').logsIn(true);
  client!.begins('node-2').logsIn(false);
  // The node's connection does not count.
  const [second, waiting, next] = callers(3);
  assert.equal(states([node1!, client!, second!, waiting!, next!]), 'served served served waiting waiting');
  waiting!.begins('node-2');
  assert.deepEqual([waiting!.state, waiting!.mayLogIn], ['waiting', true]);
  waiting!.logsIn(true);
  assert.equal(waiting!.state, 'served');
  next!.begins('node-2').logsIn(false);
  assert.equal(next!.state, 'refused');
  const silent = new Caller().begins('node-2');
  await time.advance(10_000);
  assert.equal(silent.state, 'refused');
  assert.equal(new Caller().begins('kafkajs').mayLogIn, false);
});

test('clients above their share of the file descriptors are refused, and nodes are not', () => {
  make();
  const served = callers(BUDGET.clients);
  assert.ok(served.every(({ state }) => state === 'served'));
  assert.match(new Caller().says('app').reason, /the limit of 4096 open files allows. Raise it/);
  const silent = callers(BUDGET.doubted + 7);
  assert.equal(silent.filter(({ state }) => state === 'refused').length, 7);
  assert.equal(new Caller().says('node-2').state, 'served');
  served[0]!.leaves();
  assert.equal(new Caller().says('app').state, 'served');
});
