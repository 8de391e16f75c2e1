import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Chains } from '../../src/backup/format/chain.ts';
import { changedChain, framesBetween } from '../../src/backup/format/chain.ts';
import { patchedChain } from '../../src/backup/write/damaged_extents.ts';
import { unchangedCopy } from '../../src/backup/write/local_cut.ts';
import { advanceChains, countExtents, ordersFor } from '../../src/backup/write/plan_chains.ts';
import { asLeaderEpoch, asNodeId, asPartitionIndex } from '../../src/model/ids.ts';
import { Pacer } from '../../src/model/pacer.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

test('the chains of many partitions advance in steps', async () => {
  const time = new SimulatedTime();
  const partitions = Array.from({ length: 1_000 }, (_, index) => ({
    topic: 'orders',
    topicId: ZERO_UUID,
    index: asPartitionIndex(index),
    leader: asNodeId(1),
    leaderEpoch: asLeaderEpoch(0),
  }));
  const pacer = new Pacer(new SimulatedClock(time), { workMs: 0 });
  const { chains } = await time.run(advanceChains(new Map(), partitions, [], { pacer, sequence: 2 }));
  assert.equal(chains.size, partitions.length);
  assert.ok(time.executedCount >= 10, `${time.executedCount} pauses`);
});

/** The chains after some rounds in which each partition gets the same bytes, and each leader merges as it is told. */
async function grown({
  count,
  limit,
  localRounds,
  roundBytes,
  rounds,
}: Record<'count' | 'limit' | 'localRounds' | 'roundBytes' | 'rounds', number>) {
  const time = new SimulatedTime();
  const pacer = new Pacer(new SimulatedClock(time));
  const partitions = Array.from({ length: count }, (_, index) => ({
    topic: 'orders',
    topicId: ZERO_UUID,
    index: asPartitionIndex(index),
    leader: asNodeId(1),
    leaderEpoch: asLeaderEpoch(0),
  }));
  let chains: Chains = new Map();
  for (let sequence = 1; sequence <= rounds; sequence++) {
    const copies = ordersFor(asNodeId(1), partitions, {
      chains,
      limit,
      packMergeMs: 5_000,
      turn: (sequence * 0.618) % 1,
    }).map(({ mergeBytes, mergeOffset, state }) => {
      const startOffset = mergeOffset < 0n ? state.endOffset : mergeOffset;
      const endOffset = state.endOffset + 1n;
      const extents = [
        { pack: '', position: 0, crc: 0, sizeBytes: mergeBytes + roundBytes, startOffset, endOffset },
      ];
      return {
        ...unchangedCopy(state, ''),
        change: {
          ...state,
          endOffset,
          mergeFloor: endOffset - BigInt(localRounds),
          keptEndOffset: startOffset,
          extents,
        },
      };
    });
    ({ chains } = await time.run(advanceChains(chains, partitions, copies, { pacer, sequence })));
  }
  return chains;
}

test('the limit of extents holds two megabytes for each, whatever the partitions, the interval and the local retention', async () => {
  for (const [count, roundBytes, rounds, localRounds = rounds] of [
    [3, 270_000, 3_000],
    [300, 22_000, 600],
    [300, 270_000, 200],
    [100, 1_300_000, 200],
    [300, 22_000, 600, 10],
  ] as const) {
    const limit = Math.ceil((count * roundBytes * rounds) / 2e6);
    const used = countExtents(await grown({ count, limit, localRounds, roundBytes, rounds }), { limit });
    assert.ok(
      used < limit,
      `${count} partitions with ${roundBytes} bytes in a round use ${used} of ${limit}`,
    );
  }
});

test('a manifest drops a first extent that a patch has left without batches', () => {
  const [order] = ordersFor(
    asNodeId(1),
    [
      {
        topic: 'orders',
        topicId: ZERO_UUID,
        index: asPartitionIndex(0),
        leader: asNodeId(1),
        leaderEpoch: asLeaderEpoch(0),
      },
    ],
    { chains: new Map(), limit: 1, packMergeMs: 0, turn: 0 },
  );
  const extents = [0n, 5n].map(startOffset => ({
    pack: 'p',
    position: 0,
    sizeBytes: 1,
    crc: 0,
    startOffset,
    endOffset: startOffset + 5n,
  }));
  const before = { state: { ...order!.state, endOffset: 10n }, extents, sizeBytes: 2 };
  const after = patchedChain(before, { startOffset: 0n, endOffset: 5n, extents: [] });
  const [frame] = framesBetween(new Map([['key', before]]), new Map([['key', after]]));
  assert.deepEqual(changedChain(before, frame!.changes[0]!).extents, [extents[1]]);
});
