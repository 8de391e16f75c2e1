import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whoLeadsNow } from '../../src/cli/node/who_leads_now.ts';

const GONE = { brokers: [3], why: 'its process is gone', newLeaders: 0, leaderless: 0 };

test('a line about a lost broker tells what happened to its partitions', () => {
  const cases = [
    [{ newLeaders: 2 }, 70.4, 'others lead 2 partitions of broker 3, 70 ms later: its process is gone'],
    [{ newLeaders: 1 }, undefined, 'others lead 1 partition of broker 3: its process is gone'],
    [{}, 70, 'broker 3 led no partitions: its process is gone'],
    [{ leaderless: 1 }, 70, '1 partition has no leader until broker 3 is back: its process is gone'],
    [
      { newLeaders: 2, leaderless: 4 },
      70,
      'others lead 2 partitions of broker 3, 70 ms later: its process is gone; 4 partitions have no leader until broker 3 is back',
    ],
  ] as const;
  for (const [fields, tookMs, text] of cases) assert.equal(whoLeadsNow({ ...GONE, ...fields }, tookMs), text);
});
