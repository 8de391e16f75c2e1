const { Kafka, logLevel } = require('kafkajs');
const { startCluster } = require('odradek/testing');

/** The code under test: stamps what happened with the date, and tries again when the cluster refuses it. */
async function audit(producer, event) {
  const value = JSON.stringify({ event, at: new Date().toISOString() });
  await producer.send({ topic: 'audit', messages: [{ value }] });
}

let cluster;
let producer;
beforeAll(async () => {
  cluster = await startCluster({
    clock: 'cumulative',
    topics: { audit: { settings: { 'retention.ms': 7 * 86_400_000 } } },
  });
  const retry = { initialRetryTime: 10 };
  producer = new Kafka({ brokers: cluster.bootstrap, logLevel: logLevel.NOTHING, retry }).producer();
  await producer.connect();
});
afterEach(() => {
  jest.useRealTimers();
  cluster.heal();
});
afterAll(async () => {
  await producer.disconnect();
  await cluster.stop();
});

test('events are kept for a week', async () => {
  await audit(producer, 'logout');
  await cluster.clock.advance('6d');
  expect(await cluster.records('audit')).not.toEqual([]);
  await cluster.clock.advance('2d');
  expect(await cluster.records('audit')).toEqual([]);
});

test('an event that is refused three times is there once, with its date', async () => {
  jest.useFakeTimers({ doNotFake: ['setTimeout', 'setImmediate', 'nextTick'], now: new Date('2031-05-01') });
  const refusal = cluster.fault({ api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER', times: 3 });
  await audit(producer, 'login');
  expect(refusal.count).toBe(3);
  const records = await cluster.records('audit');
  expect(records.map(({ value }) => JSON.parse(value))).toEqual([
    { event: 'login', at: '2031-05-01T00:00:00.000Z' },
  ]);
});
