import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ClientTurns } from '../../src/broker/connections/client_turns.ts';

test('each turn serves one slice of clients, and a client with many requests lets the others through', async () => {
  let nowMs = 0;
  const timers: (() => void)[] = [];
  const turns = new ClientTurns({
    nowMs: () => nowMs,
    trustedNowMs: () => nowMs,
    monotonicMs: () => nowMs,
    afterTurn: () => assert.fail(),
    startTimer: (_, callback) => {
      timers.push(callback);
      return { cancel() {} };
    },
  });
  let served = '';
  const connect = (name: string, requests: number) => {
    let left = requests;
    const resume = () => {
      for (; left > 0 && turns.take(resume); left--) {
        served += name;
        nowMs += 5;
        turns.spent(5);
      }
    };
    resume();
  };
  connect('a', 10);
  for (const name of 'bcdef') connect(name, 1);
  while (timers.length > 0) {
    served += '|';
    timers.shift()!();
    await setImmediate();
  }
  assert.equal(served, 'aaaa|aaaa|bcde|faa|');
});
