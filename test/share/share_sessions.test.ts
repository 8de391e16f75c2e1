import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { ERROR_NAMES } from '../../src/model/error_codes.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { asPartitionIndex, asUuid } from '../../src/model/ids.ts';
import {
  FINAL_EPOCH,
  noteResult,
  type SharedPartition,
  type ShareMember,
  type ShareSession,
  ShareSessions,
} from '../../src/share/share_sessions.ts';

const partitions: readonly SharedPartition[] = [0, 1, 2].map(index => ({
  topicId: asUuid('AAAAAAAAAAAAAAAAAAAAZA'),
  index: asPartitionIndex(index),
}));
const NOTHING = { hasFailed: false, hasRecords: false };

let sessions: ShareSessions;
/** The members that are gone; the last one of a group has a sign. */
let left: string[];

beforeEach(() => {
  left = [];
  sessions = new ShareSessions({
    maxSessions: () => 2,
    left: (groupId, memberId, isLast) => left.push(`${groupId} ${memberId}${isLast ? ' last' : ''}`),
  });
});

const member = (memberId: string, connectionId = `connection of ${memberId}`): ShareMember => ({
  groupId: 'workers',
  memberId,
  connectionId,
});

function ok(session: ShareSession | Failure): ShareSession {
  if (failed(session)) assert.fail(session.toString());
  return session;
}

const codeOf = (session: ShareSession | Failure) =>
  failed(session) ? ERROR_NAMES.get(session.code) : 'found';

test('requests of a session count from 1 on', () => {
  assert.equal(codeOf(sessions.next(member('a'), 1)), 'SHARE_SESSION_NOT_FOUND');
  ok(sessions.begin(member('a'), partitions));
  assert.equal(codeOf(sessions.next(member('a'), 2)), 'INVALID_SHARE_SESSION_EPOCH');
  const session = ok(sessions.next(member('a'), 1));
  assert.equal(codeOf(sessions.next(member('a'), 1)), 'INVALID_SHARE_SESSION_EPOCH');
  session.nextEpoch = 0x7fffffff;
  ok(sessions.next(member('a'), 0x7fffffff));
  ok(sessions.next(member('a'), 1));
  assert.equal(ok(sessions.next(member('a'), FINAL_EPOCH)), session);
  sessions.end(session);
  assert.deepEqual([left, sessions.count, sessions.partitionCount], [['workers a last'], 0, 0]);
});

test('a full broker refuses new sessions, but lets members replace theirs', () => {
  ok(sessions.begin(member('a'), partitions));
  ok(sessions.begin(member('b'), partitions));
  assert.equal(codeOf(sessions.begin(member('c'), partitions)), 'SHARE_SESSION_LIMIT_REACHED');
  ok(sessions.begin(member('a'), partitions));
  assert.deepEqual([sessions.count, sessions.partitionCount, left], [2, 6, []]);
});

test('a session ends with its connection, unless the member has another one by then', () => {
  const before = ok(sessions.begin(member('a', 'first'), partitions));
  let waits = 1;
  before.endWait = () => waits--;
  const session = ok(sessions.begin(member('a', 'second'), partitions));
  assert.deepEqual([waits, before.isEnded], [0, true]);
  sessions.connectionClosed('first');
  assert.deepEqual([left, session.isEnded], [[], false]);
  ok(sessions.next(member('a', 'third'), 1));
  sessions.connectionClosed('second');
  assert.equal(session.isEnded, false);
  ok(sessions.begin(member('b', 'third'), partitions));
  sessions.connectionClosed('third');
  assert.deepEqual(left, ['workers a', 'workers b last']);
});

test('responses have news only, and partitions with records go to the end', () => {
  const session = ok(sessions.begin(member('a'), partitions));
  const [first, second] = partitions as [SharedPartition, SharedPartition];
  assert.equal(noteResult(session, first, NOTHING), true);
  assert.equal(noteResult(session, first, NOTHING), false);
  assert.equal(noteResult(session, first, { ...NOTHING, hasFailed: true }), true);
  assert.equal(noteResult(session, first, NOTHING), true, 'the end of an error is news');
  assert.equal(noteResult(session, first, { ...NOTHING, hasRecords: true }), true);
  const order = () => [...session.partitions.values()].map(({ index }) => index);
  assert.deepEqual(order(), [1, 2, 0]);
  assert.equal(sessions.update(session, [first], [second]), undefined);
  assert.deepEqual([order(), sessions.partitionCount], [[2, 0], 2]);
});
