import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../../src/model/error_codes.ts';
import { Failure } from '../../../src/model/failure.ts';
import { asLeaderEpoch, asOffset } from '../../../src/model/ids.ts';
import type { Partition } from '../../../src/replica/partition.ts';
import { FollowerInvariant } from '../../../src/simulation/invariants/follower_invariant.ts';
import { giveUp, type Ledger, Ledgers } from '../../../src/simulation/invariants/ledger.ts';

const entry = (epoch: number, offset: bigint) => ({
  leaderEpoch: asLeaderEpoch(epoch),
  startOffset: asOffset(offset),
});

/**
 * The offsets 0 to 2 are committed in epoch 0, and 3 to 4 in epoch 2. A follower has those from 3 on in `epoch`, and shows
 * these high watermarks, one after the other.
 */
function failuresOf(
  epoch: number,
  highWatermarks: readonly bigint[],
  { change = (_: Ledger) => {}, isReadable = true } = {},
): string[] {
  const failures: string[] = [];
  const invariant = new FollowerInvariant(text => failures.push(text));
  const ledger = new Ledgers().of('id', 0, 'events-0');
  ledger.committedEnd = 5n;
  ledger.epochs = [entry(0, 0n), entry(2, 3n)];
  const log = { highWatermark: 0n, logStartOffset: 0n, leaderEpochs: [entry(0, 0n), entry(epoch, 3n)] };
  const config = { cleanupPolicy: { compact: false } };
  const readableLog = () => (isReadable ? log : new Failure(Errors.NOT_LEADER_OR_FOLLOWER, 'not confirmed'));
  const partition = {
    name: ledger.name,
    isLeader: false,
    leaderEpoch: 2,
    config,
    log,
    readableLog,
  } as unknown as Partition;
  for (const highWatermark of highWatermarks) {
    log.highWatermark = highWatermark;
    invariant.check('node-1', partition, ledger);
    change(ledger);
  }
  return failures;
}

test("a follower's high watermark must not rise above that of all leaders", () => {
  assert.deepEqual(failuresOf(2, [0n, 3n, 5n]), []);
  assert.deepEqual(failuresOf(2, [0n, 6n]), [
    'node-1 follows events-0 with the high watermark 6; no leader had more than 5',
  ]);
});

test("a follower's high watermark must not pass other records than were committed, also when its log is opened", () => {
  const diverged = [
    'node-1 follows events-0 with the high watermark 4 after a record of epoch 1; the committed one has epoch 2',
  ];
  assert.deepEqual(failuresOf(1, [0n, 3n]), []);
  assert.deepEqual(failuresOf(1, [0n, 4n]), diverged);
  assert.deepEqual(failuresOf(1, [4n]), diverged);
  // A follower that serves no consumer may keep the high watermark that it had stored.
  assert.deepEqual(failuresOf(1, [4n], { isReadable: false }), []);
  assert.deepEqual(failuresOf(1, [0n, 4n], { isReadable: false }), diverged);
});

test('after an unclean election a follower may still learn the high watermark of the former leader', () => {
  assert.deepEqual(failuresOf(2, [0n, 5n], { change: ledger => giveUp(ledger, 3) }), []);
});
