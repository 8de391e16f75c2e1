import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { asNodeId, asPartitionIndex } from '../../src/model/ids.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import {
  type FetchAnswer,
  type FetchContext,
  type FetchSessionRequest,
  FetchSessions,
} from '../../src/replica/fetch_sessions.ts';
import { FollowerProgress } from '../../src/replica/follower_progress.ts';
import type { FetchPartition } from '../../src/replica/session_partitions.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';

const EVICTION_MS = 120_000;

function want(topic: string, index = 0, fetchOffset = 0n): FetchPartition {
  return {
    topic,
    topicId: ZERO_UUID,
    index: asPartitionIndex(index),
    fetchOffset,
    maxBytes: 1000,
    currentLeaderEpoch: -1,
    lastFetchedEpoch: -1,
    logStartOffset: -1n,
  };
}

const quiet: FetchAnswer = {
  errorCode: 0,
  highWatermark: 5n,
  logStartOffset: 0n,
  recordsBytes: 0,
  mustBeSent: false,
};

function request(
  sessionId: number,
  sessionEpoch: number,
  partitions: readonly FetchPartition[] = [],
  more: Partial<FetchSessionRequest> = {},
): FetchSessionRequest {
  return {
    sessionId,
    sessionEpoch,
    partitions,
    forgotten: [],
    usesTopicIds: false,
    isFollower: false,
    client: {},
    ...more,
  };
}

const make = (maxSessions = 10) =>
  new FetchSessions({ random: new SeededRandom(1), maxSessions, evictionMs: EVICTION_MS });

function opened(context: FetchContext | Failure): FetchContext {
  assert.ok(!failed(context), String(context));
  return context;
}

/** The partitions in the response. */
function answered(context: FetchContext, answer: FetchAnswer = quiet): string[] {
  return [...context.partitions].filter((_, at) => context.include(at, answer)).map(each => each.topic);
}

test('without a session, the response has all partitions and none is remembered', () => {
  const sessions = make();
  const context = opened(sessions.open(request(0, -1, [want('a')]), 0));
  assert.equal(context.sessionId, 0);
  assert.deepEqual(answered(context), ['a']);
  assert.equal(sessions.sessionCount, 0);
});

test('the first response of a session has all partitions, later ones only those that changed', () => {
  const sessions = make();
  const first = opened(sessions.open(request(0, 0, [want('a'), want('b')]), 0));
  assert.notEqual(first.sessionId, 0);
  assert.deepEqual(answered(first), ['a', 'b']);
  const id = first.sessionId;
  assert.deepEqual(answered(opened(sessions.open(request(id, 1), 0))), []);
  const changes: [string, Partial<FetchAnswer>][] = [
    ['high watermark', { highWatermark: 6n }],
    ['log start offset', { highWatermark: 6n, logStartOffset: 1n }],
    ['records', { highWatermark: 6n, logStartOffset: 1n, recordsBytes: 9 }],
    ['another result that must be sent', { highWatermark: 6n, logStartOffset: 1n, mustBeSent: true }],
    ['the high watermark that came with it', { highWatermark: 6n, logStartOffset: 1n }],
    ['an error', { errorCode: 6, highWatermark: -1n, logStartOffset: 1n }],
    ['the end of the error', { highWatermark: 6n, logStartOffset: 1n }],
  ];
  changes.forEach(([what, change], index) => {
    const context = opened(sessions.open(request(id, 2 + index), 0));
    assert.deepEqual(answered(context, { ...quiet, ...change }).sort(), ['a', 'b'], what);
  });
});

test('partitions are added to a session, changed and removed', () => {
  const sessions = make();
  const { sessionId } = opened(sessions.open(request(0, 0, [want('a'), want('b')]), 0));
  const context = opened(
    sessions.open(request(sessionId, 1, [want('a', 0, 7n), want('c')], { forgotten: [want('b')] }), 0),
  );
  assert.deepEqual(
    [...context.partitions].map(each => [each.topic, each.fetchOffset]),
    [
      ['a', 7n],
      ['c', 0n],
    ],
  );
  assert.equal(sessions.partitionCount, 2);
});

test('partitions that returned records are read last in the next fetch', () => {
  const sessions = make();
  const first = opened(sessions.open(request(0, 0, [want('a'), want('b'), want('c')]), 0));
  const second = opened(sessions.open(request(first.sessionId, 1), 0));
  assert.equal([...second.partitions].length, 3);
  second.include(0, { ...quiet, recordsBytes: 10 });
  const third = opened(sessions.open(request(first.sessionId, 2), 0));
  assert.deepEqual(
    [...third.partitions].map(each => each.topic),
    ['b', 'c', 'a'],
  );
});

test('idle partitions are skipped until the follower is woken, names them or ends the session', () => {
  type Wake = (sessions: FetchSessions, id: number, follower: FollowerProgress) => unknown;
  const wakes: [what: string, wake: Wake][] = [
    ['it is woken', (_sessions, _id, follower) => follower.wake()],
    ['it has a new position', (sessions, id) => sessions.open(request(id, 3, [want('a', 0, 7n)]), 30)],
    ['it forgets one', (sessions, id) => sessions.open(request(id, 3, [], { forgotten: [want('a')] }), 30)],
  ];
  for (const [what, wake] of wakes) {
    const sessions = make();
    const { sessionId } = opened(sessions.open(request(0, 0, [want('a'), want('b')]), 0));
    const before = opened(sessions.open(request(sessionId, 1), 10));
    assert.deepEqual([...before.partitions].length, 2);
    const follower = new FollowerProgress(asNodeId(2));
    before.idle!.add(0, follower);
    const running = opened(sessions.open(request(sessionId, 2), 20));
    assert.deepEqual(
      [...running.partitions].map(({ topic }) => topic),
      ['b'],
    );
    assert.equal(running.idle!.hasAny, true);
    assert.equal(follower.lastFetchMs, 20, 'the fetch counts for it');
    let wakeCount = 0;
    running.idle!.watch(() => wakeCount++);
    wake(sessions, sessionId, follower);
    assert.equal(follower.isIdle, false, what);
    assert.equal(wakeCount, 1, what);
    assert.deepEqual(
      [...running.idle!.takeWoken()].map(({ topic }) => topic),
      ['a'],
      what,
    );
  }
});

test('the end of a session wakes its idle partitions, but not its last fetch', () => {
  const sessions = make();
  const { sessionId } = opened(sessions.open(request(0, 0, [want('a')]), 0));
  const context = opened(sessions.open(request(sessionId, 1), 10));
  assert.deepEqual([...context.partitions].length, 1);
  const follower = new FollowerProgress(asNodeId(2));
  context.idle!.add(0, follower);
  context.idle!.watch(() => assert.fail('nobody reads its response'));
  opened(sessions.open(request(sessionId, -1), 20));
  assert.equal(follower.isIdle, false);
  context.idle!.add(0, follower);
  assert.equal(follower.isIdle, false, 'there are no further fetches');
});

test('requests that do not match their session are refused', () => {
  const sessions = make();
  const { sessionId } = opened(sessions.open(request(0, 0, [want('a')]), 0));
  const cases: [FetchSessionRequest, number][] = [
    [request(sessionId + 1, 1), Errors.FETCH_SESSION_ID_NOT_FOUND],
    [request(sessionId, 2), Errors.INVALID_FETCH_SESSION_EPOCH],
    [request(sessionId, 1, [], { usesTopicIds: true }), Errors.FETCH_SESSION_TOPIC_ID_ERROR],
  ];
  for (const [refused, code] of cases) {
    const result = sessions.open(refused, 0);
    assert.ok(failed(result));
    assert.equal(result.code, code);
  }
});

test('requests with epoch -1 or 0 end their session', () => {
  for (const epoch of [-1, 0]) {
    const sessions = make();
    const { sessionId } = opened(sessions.open(request(0, 0, [want('a')]), 0));
    opened(sessions.open(request(sessionId, epoch, [want('a')]), 0));
    const result = sessions.open(request(sessionId, 1), 0);
    assert.ok(failed(result) && result.code === Errors.FETCH_SESSION_ID_NOT_FOUND);
  }
});

test('a session without partitions ends', () => {
  const sessions = make();
  const { sessionId } = opened(sessions.open(request(0, 0, [want('a')]), 0));
  const context = opened(sessions.open(request(sessionId, 1, [], { forgotten: [want('a')] }), 0));
  assert.equal(context.sessionId, 0);
  assert.equal(sessions.sessionCount, 0);
  assert.equal(sessions.partitionCount, 0);
});

test('the number of sessions is limited: a new one can only replace a stale, a less privileged or a smaller one', () => {
  const sessions = make(1);
  const open = (partitions: FetchPartition[], nowMs: number, isFollower = false) =>
    opened(sessions.open(request(0, 0, partitions, { isFollower }), nowMs)).sessionId;
  const first = open([want('a'), want('b')], 0);
  assert.notEqual(first, 0);
  assert.equal(open([want('c')], 1), 0, 'a young session stays');
  const follower = open([want('c')], 2, true);
  assert.notEqual(follower, 0, 'a follower replaces a consumer');
  assert.equal(
    open([want('a'), want('b'), want('c')], 3 + EVICTION_MS / 2),
    0,
    'a consumer does not replace a follower',
  );
  assert.notEqual(open([want('d')], 3 + EVICTION_MS), 0, 'a stale session makes room');
  assert.equal(sessions.sessionCount, 1);
});

test('each request of a session must have the next epoch', () => {
  const sessions = make();
  const { sessionId } = opened(sessions.open(request(0, 0, [want('a')]), 0));
  opened(sessions.open(request(sessionId, 1), 0));
  opened(sessions.open(request(sessionId, 2), 0));
  const refused = sessions.open(request(sessionId, 2), 0);
  assert.ok(failed(refused) && refused.code === Errors.INVALID_FETCH_SESSION_EPOCH);
});

for (const fraction of [0, 1 - 2 ** -53]) {
  test(`sessions get different ids if the random number is always ${fraction}`, () => {
    let draws = 0;
    const random = new SeededRandom(1);
    random.fraction = () => {
      assert.ok(++draws < 100, 'the search for a free id does not end');
      return fraction;
    };
    const sessions = new FetchSessions({ random, maxSessions: 10, evictionMs: EVICTION_MS });
    const ids = [1, 2, 3].map(() => opened(sessions.open(request(0, 0, [want('a')]), 0)).sessionId);
    assert.equal(new Set(ids).size, 3);
    for (const id of ids) assert.ok(id > 0 && id < 2 ** 31, `${id} is not a positive int32`);
  });
}

test('a connection on which two fetches share a session goes on without sessions', () => {
  const sessions = make();
  const client = {};
  const codeOf = (asked: FetchSessionRequest) => {
    const context = sessions.open({ ...asked, client }, 0);
    return failed(context) ? context.code : Errors.NONE;
  };
  const id = opened(sessions.open(request(0, 0, [want('a')], { client }), 0)).sessionId;
  assert.equal(codeOf(request(id, 1)), Errors.NONE);
  assert.equal(codeOf(request(id, 1)), Errors.INVALID_FETCH_SESSION_EPOCH);
  assert.equal(codeOf(request(id, 2)), Errors.NONE, 'a plain repeat leaves the session');
  const second = request(id, 2, [want('b')], { forgotten: [want('a')] });
  assert.equal(codeOf(second), Errors.INVALID_FETCH_SESSION_EPOCH);
  assert.equal(codeOf(request(id, 3)), Errors.FETCH_SESSION_ID_NOT_FOUND);
  const full = opened(sessions.open(request(0, 0, [want('b')], { client }), 0));
  assert.deepEqual([full.sessionId, answered(full)], [0, ['b']]);
  assert.notEqual(opened(sessions.open(request(0, 0, [want('b')]), 0)).sessionId, 0);
});

test('the sessions of clients that are gone give up their partitions', () => {
  const options = { random: new SeededRandom(1), maxSessions: 10, maxPartitions: 4, evictionMs: EVICTION_MS };
  const sessions = new FetchSessions(options);
  const getsSession = (count: number, nowMs: number) => {
    const partitions = Array.from({ length: count }, (_, index) => want('a', index));
    const context = sessions.open(request(0, 0, partitions), nowMs);
    return !failed(context) && context.sessionId !== 0;
  };
  assert.deepEqual([getsSession(3, 0), getsSession(2, EVICTION_MS)], [true, false]);
  assert.deepEqual([getsSession(2, EVICTION_MS + 1), sessions.partitionCount], [true, 2]);
  // While there is room, a pause may be longer.
  assert.deepEqual([getsSession(1, 3 * EVICTION_MS), sessions.partitionCount], [true, 3]);
  assert.deepEqual([getsSession(1, 10 * EVICTION_MS), sessions.partitionCount], [true, 1]);
});
