import assert from 'node:assert/strict';
import os from 'node:os';
import { test } from 'node:test';
import { explain } from '../../chaos/ordinary_days/client_faults.ts';
import type { Outcome } from '../../chaos/ordinary_days/outcome.ts';
import { ALL_PASTS, drawDay, type ServicePlan } from '../../chaos/ordinary_days/plan.ts';
import { Readers } from '../../chaos/ordinary_days/readers.ts';
import { judgeDay, type Runner } from '../../chaos/ordinary_days/verdict.ts';

const KAFKAJS: ServicePlan = {
  name: 'kafkajs',
  client: 'kafkajs',
  habits: ['idempotent'],
  hasKeys: true,
  isConcurrent: true,
  consumers: 1,
};
const DAY = { ...drawDay(1), services: [KAFKAJS] };
const TOO_FEW = 'Messages are rejected since there are fewer in-sync replicas than required';

const outcome = (change: Partial<Outcome>): Outcome => ({
  kind: 'seek dropped',
  detail: '',
  service: KAFKAJS,
  occasion: 'quiet-week',
  events: ['start', 'quiet-week'],
  brokers: 3,
  retries: [],
  ...change,
});

/** @param runs whether each run has the outcome */
function runner(name: string, found: Outcome, runs: boolean[]): Runner {
  return { name, isKafka: name === 'kafka', run: async () => (runs.shift() === true ? [found] : []) };
}

async function fails(found: Outcome, runs: Record<'here' | 'last' | 'kafka', boolean[]>): Promise<boolean> {
  const peers = [runner('last', found, runs.last), runner('kafka', found, runs.kafka)];
  const [ruling] = await judgeDay(DAY, { here: runner('odradek', found, runs.here), peers });
  return ruling!.isFailure;
}

test('an outcome is our fault if it recurs here, and one of the peers lacks it', async () => {
  const found = outcome({});
  assert.equal(await fails(found, { here: [true, false, true], last: [true], kafka: [] }), true);
  assert.equal(await fails(found, { here: [true, true], last: [], kafka: [true] }), true);
  assert.equal(await fails(found, { here: [true, true], last: [false, true], kafka: [true] }), false);
  assert.equal(await fails(found, { here: [true], last: [], kafka: [] }), false);
});

test('an unexplained loss always fails, and so does a recurring outcome of our own features', async () => {
  assert.equal(await fails(outcome({ kind: 'lost' }), { here: [true], last: [], kafka: [] }), true);
  assert.equal(
    await fails(outcome({ occasion: 'mirrored' }), { here: [true, true], last: [true], kafka: [] }),
    true,
  );
});

test("the list of the clients' faults excuses no needless refusal", () => {
  assert.ok(explain(outcome({ kind: 'lost', retries: ['This server is not the leader'] })));
  for (const change of [
    { kind: 'lost' },
    { kind: 'lost', retries: ['This server is not the leader', TOO_FEW] },
    { kind: 'send failed', detail: TOO_FEW, retries: [TOO_FEW], isAfter: true },
    { kind: 'consumer stands still', occasion: 'compacted' },
    { kind: 'group set back' },
    { kind: 'skipped' },
  ] as const)
    assert.equal(explain(outcome(change)), undefined, JSON.stringify(change));
});

test('a record that @platformatic/kafka loses is excused only if it was taken for a retry', () => {
  const lost = outcome({
    kind: 'lost',
    service: { ...KAFKAJS, client: 'platformatic' },
    occasion: 'restart',
    brokers: 1,
    detail: '3, first 603.0, acknowledged at orders-2@169, which has 600.0',
    retries: ['a failure of produce'],
  });
  assert.ok(explain(lost));
  assert.equal(explain({ ...lost, retries: [] }), undefined);
  assert.equal(explain({ ...lost, occasion: 'deploy' }), undefined);
  for (const stored of ['604.0', 'no record'])
    assert.equal(explain({ ...lost, detail: lost.detail.replace('600.0', stored) }), undefined, stored);
});

test('sarama may lack a leader only while most brokers are down', () => {
  const error = outcome({
    kind: 'consumer error',
    service: { ...KAFKAJS, client: 'sarama' },
    occasion: 'outage',
    detail: 'kafka server: In the middle of a leadership election, there is currently no leader',
  });
  assert.ok(explain({ ...error, stoppedBrokers: ['a', 'b'] }));
  assert.equal(explain({ ...error, stoppedBrokers: ['a'] }), undefined);
});

test('@platformatic/kafka may fail to join only because of an outage', () => {
  const error = (attempts: string, stoppedBrokers: string[] = []) =>
    outcome({
      kind: 'consumer error',
      service: { ...KAFKAJS, client: 'platformatic' },
      occasion: 'outage',
      detail: `joinGroup failed 4 times. ${attempts}`,
      stoppedBrokers,
    });
  assert.ok(explain(error('(The coordinator is not available.)', ['a', 'b'])));
  assert.equal(explain(error('(The coordinator is not available.)', ['a'])), undefined);
  const moved = (lookUps: number) =>
    error(`${'metadata failed 4 times. '.repeat(lookUps)}(This is not the correct coordinator.)`);
  assert.ok(explain(moved(3)));
  assert.equal(explain(moved(2)), undefined);
});

test('kafka-go may miss only the partitions that a new topic lacks', () => {
  const failure = (partition: number) =>
    outcome({
      kind: 'send failed',
      service: { ...KAFKAJS, client: 'kafka-go' },
      occasion: 'new-topic',
      events: ['start', 'more-partitions', 'new-topic'],
      detail: `topic partition not found (topic="kafka-go-orders" partition=${partition})`,
    });
  assert.ok(explain(failure(3)));
  assert.equal(explain(failure(2)), undefined);
});

test('@platformatic/kafka may skip only the records of transactions in a copied log', () => {
  const skipped = outcome({
    kind: 'skipped',
    service: { ...KAFKAJS, client: 'platformatic' },
    occasion: 'restored',
    detail: '2, first inner0=377 at restored-0@393',
  });
  assert.ok(explain(skipped));
  for (const change of [
    { service: KAFKAJS },
    { occasion: 'aborted' },
    { detail: '2, first k0=909 at restored-0@933' },
    { detail: '7, first inner0=377 at restored-0@393' },
  ] as const)
    assert.equal(explain({ ...skipped, ...change }), undefined, JSON.stringify(change));
});

test('@platformatic/kafka may skip records of its buffer only if it commits by itself', () => {
  const service: ServicePlan = { ...KAFKAJS, client: 'platformatic' };
  const skipped = outcome({ kind: 'skipped in the buffer', service });
  assert.ok(explain(skipped));
  for (const change of [
    { kind: 'skipped' },
    { service: KAFKAJS },
    { service: { ...service, habits: ['manual-commits'] } },
  ] as const)
    assert.equal(explain({ ...skipped, ...change }), undefined, JSON.stringify(change));
});

test('of the skipped records, only those that the client has dropped count as skipped in the buffer', async () => {
  const script = `console.log('dropped a t 0 0\\nprocessed c t 0 2'); process.stdin.resume()`;
  const readers = new Readers({ file: process.execPath, args: ['-e', script] }, [os.devNull], new Set());
  const records = ['a', 'b', 'c'].map((value, offset) => ({ topic: 't', partition: 0, offset, value }));
  readers.start();
  await readers.untilPast(records, 60_000);
  readers.kill();
  const found = readers
    .judge(['t'], records)
    .map(({ kind, detail }) => [kind, /\b([ab]) at /.exec(detail)?.[1]]);
  assert.deepEqual(found, [
    ['skipped', 'b'],
    ['skipped in the buffer', 'a'],
  ]);
});

test("librdkafka's sends to a recreated topic may expire only by a short timeout, and at stale leaders", () => {
  const service: ServicePlan = { ...KAFKAJS, client: 'librdkafka', habits: ['short-delivery'] };
  const expired = outcome({
    kind: 'send failed',
    service,
    occasion: 'new-topic',
    detail: 'Local: Message timed out',
    hasStaleLeaders: true,
  });
  assert.ok(explain(expired));
  for (const change of [
    { hasStaleLeaders: false },
    { kind: 'producer stands still', hasStaleLeaders: false },
    { occasion: 'deploy' },
    { occasion: 'restore' },
    { detail: 'Local: Unknown partition' },
    { service: { ...service, habits: [] } },
  ] as const)
    assert.equal(explain({ ...expired, ...change }), undefined, JSON.stringify(change));
});

test("kafka-python's refused connection is excused only at a stopped broker, while it is connected to all others", () => {
  const refused = outcome({
    kind: 'consumer error',
    service: { ...KAFKAJS, client: 'kafka-python' },
    occasion: 'outage',
    detail: "111 ECONNREFUSED from host:1 in the coordinator's look-up, with connections to 1 brokers",
    stoppedBrokers: ['host:1', 'host:2'],
  });
  assert.ok(explain(refused));
  for (const change of [
    { stoppedBrokers: ['host:2', 'host:3'] },
    { stoppedBrokers: [] },
    { detail: refused.detail.replace('to 1', 'to 0') },
    { detail: refused.detail.replace("the coordinator's look-up", 'another task') },
    { occasion: 'restart' },
  ] as const)
    assert.equal(explain({ ...refused, ...change }), undefined, JSON.stringify(change));
});

test('a crash is excused only by the error that caused it', () => {
  const crash = outcome({
    kind: 'consumer error',
    service: { ...KAFKAJS, habits: ['manual-commits'] },
    occasion: 'restart',
    detail: 'the program ended with 1',
  });
  assert.equal(explain(crash), undefined);
  assert.equal(explain({ ...crash, service: { ...KAFKAJS, client: 'platformatic' } }), undefined);
  assert.ok(explain({ ...crash, detail: `${crash.detail} after the error: generation id is not valid` }));
});

test("kafka-python's producer may stand still only after a batch has expired", () => {
  const still = outcome({
    kind: 'producer stands still',
    service: { ...KAFKAJS, client: 'kafka-python', habits: ['idempotent', 'short-delivery'] },
    occasion: 'outage',
    detail: '2, first 41.0',
  });
  assert.equal(explain(still), undefined);
  assert.ok(
    explain({ ...still, detail: `${still.detail}, after the failure: KafkaTimeoutError: Expiring 1` }),
  );
});

test('a seed always draws the same day, and a hundred seeds draw every event, client and past', () => {
  assert.deepEqual(drawDay(7), drawDay(7));
  const days = Array.from({ length: 100 }, (_, seed) => drawDay(seed + 1));
  assert.equal(new Set(days.flatMap(day => day.steps.map(step => step.event))).size, 13);
  assert.equal(new Set(days.flatMap(day => day.services.map(service => service.client))).size, 8);
  assert.deepEqual(new Set(days.flatMap(day => day.pasts)), new Set(ALL_PASTS.pasts));
});
