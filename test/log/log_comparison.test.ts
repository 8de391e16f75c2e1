import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bestLogFirst, covers, type LogSummary } from '../../src/log/log_comparison.ts';

/** @param epochs the start offset of each leader epoch */
function log(epochs: Record<number, number>, highWatermark: number, endOffset: number): LogSummary {
  const entries = Object.entries(epochs).map(([epoch, start]) => ({
    leaderEpoch: Number(epoch),
    startOffset: BigInt(start),
  }));
  return {
    epochs: entries,
    leaderEpoch: entries.at(-1)?.leaderEpoch ?? -1,
    highWatermark: BigInt(highWatermark),
    endOffset: BigInt(endOffset),
  };
}

const FULL = log({ 2: 0 }, 1000, 1000);

const CHOICES: readonly (readonly [string, better: LogSummary, worse: LogSummary])[] = [
  ['committed records before a later epoch', FULL, log({ 7: 0 }, 0, 1)],
  ['committed records before a longer log', FULL, log({ 7: 0 }, 0, 5000)],
  ['later committed records in a fork', log({ 7: 0 }, 1, 1), FULL],
  ['later committed records after a common start', log({ 2: 0, 7: 400 }, 401, 401), FULL],
  [
    'a log that has the records, although it does not know that they are committed',
    log({ 2: 0 }, 0, 1000),
    log({ 2: 0 }, 950, 950),
  ],
  [
    'the later epoch above the committed records',
    log({ 2: 0, 3: 1000 }, 900, 1001),
    log({ 2: 0 }, 1000, 1200),
  ],
  ['a log whose records have all expired', log({}, 1000, 1000), log({ 2: 0 }, 500, 500)],
  [
    'epoch and length among older releases',
    { leaderEpoch: 3, endOffset: 5n },
    { leaderEpoch: 2, endOffset: 9n },
  ],
];

for (const [what, better, worse] of CHOICES) {
  test(`the comparison prefers ${what}`, () => {
    for (const logs of [
      [better, worse],
      [worse, better],
    ])
      assert.equal(bestLogFirst(logs, each => each)[0], better);
  });
}

test('a log covers another only with the same epoch at its last committed record', () => {
  assert.ok(covers(log({ 2: 0, 3: 1000 }, 0, 1001), FULL));
  assert.ok(!covers(log({ 2: 0, 3: 999 }, 0, 1001), FULL));
  assert.ok(!covers(log({ 2: 0 }, 999, 999), FULL));
});
