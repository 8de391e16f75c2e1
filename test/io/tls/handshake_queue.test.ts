import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { HandshakeQueue } from '../../../src/io/tls/handshake_queue.ts';

test('handshakes get one slice of each turn, lanes alternate, and a client that left costs nothing', async () => {
  let nowMs = 0;
  let begun = '';
  const queue = new HandshakeQueue(() => nowMs);
  const add = (lane: string, name: string) =>
    queue.add(lane, () =>
      process.nextTick(() => {
        begun += name;
        nowMs += 4;
      }),
    );
  const leave = [...'abcdefg'].map(name => add('clients', name));
  add('nodes', 'N');
  add('other', 'x')();
  leave[3]!();
  for (const expected of ['aNb', 'aNbcef', 'aNbcefg']) {
    await setImmediate();
    assert.equal(begun, expected);
  }
});

test('handshakes give way to new connections, but for one slice at most', async () => {
  let nowMs = 0;
  const begunMs: number[] = [];
  const queue = new HandshakeQueue(() => nowMs);
  queue.add('clients', () => begunMs.push(nowMs));
  for (; nowMs < 20; nowMs += 4) {
    queue.accepted();
    await setImmediate();
  }
  assert.deepEqual(begunMs, [12]);
});
