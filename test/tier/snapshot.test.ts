import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { asLeaderEpoch, asOffset } from '../../src/model/ids.ts';
import {
  type RemoteSegment,
  RemoteSegments,
  SegmentState,
  stateRecord,
} from '../../src/tier/catalog/remote_segments.ts';
import { compare, isSnapshotDue, snapshotOf } from '../../src/tier/catalog/snapshot.ts';

const { copying, copied, deleting, deleted } = SegmentState;
const AUTHOR = { brokerId: 1, eventTimestampMs: 5n };
const idOf = (number: number) => Buffer.alloc(16, number + 1).toString('base64url');

function segment(number: number): RemoteSegment {
  const startOffset = asOffset(BigInt(10 * number));
  return {
    id: idOf(number),
    owner: { name: 'orders', id: idOf(99), partition: number % 2 },
    startOffset,
    endOffset: asOffset(startOffset + 10n),
    latestMs: number,
    epochs: [{ leaderEpoch: asLeaderEpoch(number), startOffset }],
    sizeBytes: 100,
    hasAborts: number % 3 === 0,
    metadataOffset: 7n,
    logStartOffset: asOffset(0n),
    state: copying,
    manifestCrc: 1_000 + number,
    customMetadata: Buffer.from([number]),
  };
}

const record = (number: number, state: number) => stateRecord(segment(number), state, AUTHOR);

function stateOf(records: readonly Buffer[]): RemoteSegments {
  const state = new RemoteSegments();
  for (const each of records) assert.ok(state.apply(each));
  return state;
}

const isEqual = (one: RemoteSegments, other: RemoteSegments) => [...compare(one, other)].every(Boolean);
const contentOf = (state: RemoteSegments) =>
  new Map(
    [...state.partitions]
      .filter(({ byId, deletedEnd }) => byId.size > 0 || deletedEnd > 0n)
      .map(({ byId, deletedEnd, owner }) => [owner.partition, { byId, deletedEnd }]),
  );

test('a snapshot changes no reader, and gives a new one the same state, whatever is written beside it', () => {
  const update = fc.tuple(fc.nat(5), fc.constantFrom(copied, deleting, deleted));
  const updates = (maxLength: number) => fc.array(update, { maxLength, size: 'max' });
  fc.assert(
    fc.property(updates(15), fc.array(updates(3), { minLength: 10 }), (before, between) => {
      const history = [0, 1, 2, 3, 4, 5].map(number => record(number, copying));
      history.push(...before.map(each => record(...each)));
      const whole = stateOf(history);
      const tail: Buffer[] = [];
      for (const group of snapshotOf(whole, AUTHOR)) {
        const others = between.pop()!.map(each => record(...each));
        for (const each of others) whole.apply(each);
        tail.push(...group, ...others);
      }
      // A log that has lost its stored start begins at any earlier record.
      for (let start = 0; start <= history.length; start++) {
        const read = stateOf([...history.slice(start), ...tail]);
        assert.deepEqual(contentOf(read), contentOf(whole));
        assert.ok(isEqual(whole, read));
      }
    }),
    { seed: 1, numRuns: 100 },
  );
});

test('the comparison finds a segment, a state, a checksum or a deleted end that differs', () => {
  const live = [record(0, copying), record(0, copied)];
  const others = [
    [],
    [record(0, copying)],
    [record(0, copying), stateRecord({ ...segment(0), manifestCrc: 1 }, copied, AUTHOR)],
    [stateRecord({ ...segment(0), sizeBytes: 1 }, copying, AUTHOR), record(0, copied)],
    [...live, record(1, copying)],
    [...live, ...[copying, copied, deleting, deleted].map(state => record(2, state))],
  ];
  for (const other of others) {
    assert.ok(!isEqual(stateOf(live), stateOf(other)));
    assert.ok(!isEqual(stateOf(other), stateOf(live)));
  }
});

test('a snapshot is due for a long history, also for one that only fills the first file', () => {
  const state = stateOf([record(0, copying), record(0, copied)]);
  const isDue = (...offsets: [bigint, bigint, bigint]) => {
    const [fileOffset, logStartOffset, endOffset] = [
      asOffset(offsets[0]),
      asOffset(offsets[1]),
      asOffset(offsets[2]),
    ];
    return isSnapshotDue(state, { fileOffset, logStartOffset, endOffset });
  };
  assert.deepEqual([isDue(0n, 0n, 1_004n), isDue(0n, 0n, 1_005n)], [false, true]);
  assert.deepEqual([isDue(0n, 4_016n, 4_018n), isDue(0n, 4_017n, 4_019n)], [false, true]);
});

test('a state that succeeds another has a new version, and keeps the time of an abandoned upload', () => {
  const [earlier, later] = [stateOf([record(0, copying)]), stateOf([record(0, copying)])];
  const { id, owner } = segment(0);
  earlier.of(owner)!.byId.get(id)!.abandonedMs = 3;
  later.succeed(earlier);
  assert.equal(later.of(owner)!.byId.get(id)!.abandonedMs, 3);
  assert.notEqual(later.of(owner)!.version, earlier.of(owner)!.version);
});
