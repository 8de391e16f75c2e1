import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { Errors } from '../../../src/model/error_codes.ts';
import { Failure } from '../../../src/model/failure.ts';
import { MAX_NOTIFICATIONS_OF_SINK } from '../../../src/model/limits.ts';
import { NotTaken } from '../../../src/monitor/alerts/delivery/alert_transport.ts';
import { Sink } from '../../../src/monitor/alerts/delivery/sink.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';

let time: SimulatedTime;
let clock: SimulatedClock;
let sink: Sink;
/** The messages that were sent. */
let attempts: [atMs: number, message: string][];
let isDead: boolean;
let failure: Failure;

beforeEach(() => {
  time = new SimulatedTime();
  clock = new SimulatedClock(time);
  sink = new Sink({ name: 'test', clock, logger: new SimulatedLogger(clock) });
  failure = new Failure(Errors.NETWORK_EXCEPTION, 'no answer');
  attempts = [];
  isDead = false;
});

const send = (key: string, message: string) =>
  sink.send(key, async () => {
    attempts.push([clock.monotonicMs(), message]);
    return isDead || message === 'poison' ? failure : undefined;
  });

test('messages are sent at once and in order', async () => {
  send('a', 'a1');
  send('b', 'b1');
  await time.advance(0);
  assert.deepEqual(attempts, [
    [0, 'a1'],
    [0, 'b1'],
  ]);
  assert.deepEqual(sink.status, {
    name: 'test',
    sent: 2,
    failed: 0,
    dropped: 0,
    waiting: 0,
    failure: undefined,
  });
});

test('a failed message is sent again after growing pauses, and the failure is reported', async () => {
  isDead = true;
  send('a', 'a1');
  await time.advance(130_000);
  assert.deepEqual(
    attempts.map(([atMs]) => atMs),
    [0, 1000, 3000, 7000, 15_000, 31_000, 63_000, 123_000],
  );
  assert.equal(sink.status.failure, 'no answer');
  assert.equal(sink.status.waiting, 1);
  isDead = false;
  await time.advance(60_000);
  assert.equal(sink.status.failure, undefined);
  assert.equal(sink.status.sent, 1);
  assert.equal(sink.status.waiting, 0);
});

test('a message that is refused for good is dropped, and the next one is sent', async () => {
  failure = new NotTaken('answered 400', { isFinal: true });
  send('a', 'poison');
  send('b', 'b1');
  await time.advance(0);
  assert.deepEqual(
    attempts.map(([, message]) => message),
    ['poison', 'b1'],
  );
  const { dropped, sent, waiting } = sink.status;
  assert.deepEqual({ dropped, sent, waiting }, { dropped: 1, sent: 1, waiting: 0 });
});

test('a message on which the receiver fails does not delay others', async () => {
  send('a', 'poison');
  send('b', 'b1');
  await time.advance(5000);
  assert.deepEqual(attempts.slice(0, 3), [
    [0, 'poison'],
    [1000, 'b1'],
    [1000, 'poison'],
  ]);
  assert.equal(sink.status.waiting, 1);
});

test('a pause is as long as the receiver asks for', async () => {
  isDead = true;
  failure = new NotTaken('answered 429', { retryAfterMs: 30_000 });
  send('a', 'a1');
  await time.advance(29_999);
  assert.equal(attempts.length, 1);
  isDead = false;
  await time.advance(1);
  assert.equal(sink.status.sent, 1);
});

test('a newer message replaces a waiting one with the same key', async () => {
  isDead = true;
  send('a', 'a1');
  await time.advance(0);
  send('a', 'a2');
  isDead = false;
  await time.advance(1000);
  assert.deepEqual(
    attempts.map(([, message]) => message),
    ['a1', 'a2'],
  );
});

test('a dead sink is not waiting for messages', async () => {
  isDead = true;
  send('a', 'a1');
  await time.advance(0);
  assert.equal(sink.isWaitingFor('a'), true);
  assert.equal(sink.isWaitingFor('b'), false);
  await time.advance(240_000);
  assert.equal(sink.isWaitingFor('a'), false);
});

test('beyond the limit the oldest waiting message is dropped', async () => {
  isDead = true;
  for (let index = 0; index <= MAX_NOTIFICATIONS_OF_SINK; index++) send(`key${index}`, `m${index}`);
  await time.advance(0);
  assert.equal(sink.status.waiting, MAX_NOTIFICATIONS_OF_SINK);
});

test('a closed sink sends nothing', async () => {
  isDead = true;
  send('a', 'a1');
  await time.advance(0);
  sink.close();
  send('b', 'b1');
  await time.advance(100_000);
  assert.equal(attempts.length, 1);
});
