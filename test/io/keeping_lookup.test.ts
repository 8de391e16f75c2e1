import assert from 'node:assert/strict';
import type { LookupFunction } from 'node:net';
import { test } from 'node:test';
import { keepingLookup, type NameUser } from '../../src/io/keeping_lookup.ts';

/** A name server whose answers the test gives, and a timer that the test fires. */
function resolver(user?: NameUser) {
  const asked: Parameters<LookupFunction>[2][] = [];
  const delays: number[] = [];
  let expire = () => {};
  const lookup = keepingLookup(
    (_host, _options, callback) => void asked.push(callback),
    (delayMs, callback) => {
      delays.push(delayMs);
      expire = callback;
      return { cancel: () => {} };
    },
  )(user);
  const results: unknown[] = [];
  const ask = () => lookup('log1', {}, (error, address) => results.push(error?.code ?? address));
  const answer = (text: string) =>
    asked.pop()!(text.startsWith('E') ? Object.assign(new Error(text), { code: text }) : null, text);
  const resolve = (...answers: string[]) => {
    for (const each of answers) {
      ask();
      answer(each);
    }
    return results;
  };
  return { answer, ask, delays, resolve, expire: () => expire() };
}

test('the last address is used while the name server fails', () => {
  const found = resolver().resolve('EAI_AGAIN', '10.0.0.1', 'EAI_AGAIN', '10.0.0.2', 'ETIMEOUT');
  assert.deepEqual(found, ['EAI_AGAIN', '10.0.0.1', '10.0.0.1', '10.0.0.2', '10.0.0.2']);
});

test('a name that no longer exists loses its address', () => {
  assert.deepEqual(resolver().resolve('10.0.0.1', 'ENOTFOUND', 'EAI_AGAIN'), [
    '10.0.0.1',
    'ENOTFOUND',
    'EAI_AGAIN',
  ]);
});

test('a late answer is not awaited, but counts for the next connection', () => {
  const { answer, ask, expire, resolve } = resolver();
  resolve('10.0.0.1');
  ask();
  expire();
  answer('10.0.0.2');
  assert.deepEqual(resolve('EAI_AGAIN'), ['10.0.0.1', '10.0.0.1', '10.0.0.2']);
});

test('a connection to a kept address ends when the name turns out to have another one', () => {
  for (const [address, expected] of [
    ['10.0.0.1', 0],
    ['10.0.0.2', 1],
  ] as const) {
    let endCount = 0;
    const { answer, expire, resolve } = resolver({ isOpen: () => true, changed: () => endCount++ });
    resolve('10.0.0.1', 'EAI_AGAIN');
    for (const each of ['EAI_AGAIN', 'ENOTFOUND', address]) {
      assert.equal(endCount, 0);
      expire();
      answer(each);
    }
    assert.equal(endCount, expected);
  }
});

test('the answer for a name whose addresses keep changing is awaited for longer', () => {
  const { delays, resolve } = resolver();
  resolve('10.0.0.1', '10.0.0.2', '10.0.0.1', '10.0.0.1', '10.0.0.1');
  assert.deepEqual(delays, [250, 1_500, 1_500, 250]);
});
