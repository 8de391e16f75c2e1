import assert from 'node:assert/strict';
import { test } from 'node:test';
import { continuityByOffsets } from '../../src/backup/write/continuity.ts';
import type { PartitionCut } from '../../src/backup/write/local_cut.ts';
import type { ChainState } from '../../src/messages/backup/backup_manifest.ts';

/** Judges a chain that ends at 21, as the cut does. @param logEpoch of offset 20; undefined if it is deleted by now */
function judge(seenEpoch: number, logEpoch: number | undefined) {
  const state = { endOffset: 21n, seenOffset: 21n, seenEpoch } as ChainState;
  const log = { leaderEpochAt: () => logEpoch, expiry: { endOffset: 0n } };
  return continuityByOffsets(state, { startOffset: 16n, endOffset: 21n, log } as unknown as PartitionCut);
}

test('a chain has diverged if the log has its last offset from another epoch', () => {
  assert.deepEqual([judge(0, 0), judge(0, 1)], ['continues', 'diverged']);
});

test('an epoch that went with deleted records shows no divergence', () => {
  assert.equal(judge(0, undefined), 'outdated', 'deleted after the cut');
  assert.equal(judge(-1, 0), 'outdated', 'deleted at the former leader, before the copy');
});
