import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { asBrokerEpoch, asLeaderEpoch, asNodeId, asPartitionIndex } from '../../src/model/ids.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import { FetchMemory } from '../../src/replica/fetch_memory.ts';
import { type FetchBounds, FetchOperation } from '../../src/replica/fetch_operation.ts';
import type { FetchedPartition } from '../../src/replica/fetched_partition.ts';
import type { Partition } from '../../src/replica/partition.ts';
import type { FetchPartition } from '../../src/replica/session_partitions.ts';
import { from, ok } from '../support/log_world.ts';
import { PartitionWorld, producerBatch, stateOf } from '../support/partition_world.ts';

let world: PartitionWorld;
let partition: Partition;
let memory: FetchMemory;

beforeEach(async () => {
  world = new PartitionWorld({ syncMs: 5 });
  memory = new FetchMemory(world.disk);
  partition = await world.leading();
});

const ALL = { requiredAcks: -1, origin: 'client' } as const;

function want(change: Partial<FetchPartition> = {}): FetchPartition {
  return {
    topic: 'events',
    topicId: ZERO_UUID,
    index: asPartitionIndex(0),
    fetchOffset: 0n,
    maxBytes: 1_000_000,
    currentLeaderEpoch: -1,
    lastFetchedEpoch: -1,
    logStartOffset: -1n,
    ...change,
  };
}

/** A running fetch. `result` is set when it is answered. */
interface Fetched {
  result: readonly FetchedPartition[] | undefined;
  release(isSent?: boolean): void;
  /** The records of the first partition. */
  first(): FetchedPartition;
}

/** Starts a fetch. */
function fetch(
  targets: readonly { want: FetchPartition; partition: Partition | Failure }[],
  bounds: Partial<FetchBounds> = {},
): Fetched {
  const all = {
    minBytes: 1,
    maxBytes: 10_000_000,
    maxWaitMs: 500,
    isReadCommitted: false,
    sendsFiles: false,
    mayReadFollowers: false,
    mayLeaveOut: false,
    ...bounds,
  };
  const operation = new FetchOperation(targets, all, { clock: world.clock, memory });
  const fetched: Fetched = {
    release: isSent => operation.release(isSent),
    result: undefined,
    first() {
      const [first] = this.result ?? [];
      assert.ok(first, 'answered');
      return first;
    },
  };
  void operation.run().then(result => {
    fetched.result = result;
  });
  return fetched;
}

const append = (count = 1) => ok(partition.append(producerBatch({ count }), ALL));

test('committed records are returned at once', async () => {
  append(3);
  await world.time.advance(20);
  const fetched = fetch([{ want: want(), partition }]);
  await world.time.advance(0);
  assert.equal(fetched.result?.length, 1);
  const [read] = fetched.result!;
  assert.equal(read?.highWatermark, 3n);
  assert.ok((read?.sizeBytes ?? 0) > 0);
  assert.equal(read?.failure, undefined);
});

test('uncommitted records are not returned, and the fetch waits for their commit', async () => {
  append();
  const fetched = fetch([{ want: want(), partition }]);
  await world.time.advance(0);
  assert.equal(fetched.result, undefined);
  await world.time.advance(20);
  assert.equal(fetched.first().highWatermark, 1n);
  assert.ok(world.time.nowMs < 100, 'long before the wait was over');
});

test('without new records, the fetch ends after its maximum wait', async () => {
  const fetched = fetch([{ want: want(), partition }], { maxWaitMs: 200 });
  await world.time.advance(199);
  assert.equal(fetched.result, undefined);
  await world.time.advance(2);
  assert.equal(fetched.first().sizeBytes, 0);
});

test('a fetch with a maximum wait of 0 returns at once, without records', async () => {
  const fetched = fetch([{ want: want(), partition }], { maxWaitMs: 0 });
  await world.time.advance(0);
  assert.equal(fetched.first().sizeBytes, 0);
});

test('a fetch waits for its minimum number of bytes', async () => {
  append();
  await world.time.advance(20);
  const oneBatch = fetch([{ want: want(), partition }], { maxWaitMs: 0 });
  await world.time.advance(0);
  const { sizeBytes } = oneBatch.result![0]!;
  const fetched = fetch([{ want: want(), partition }], { minBytes: sizeBytes * 3, maxWaitMs: 5000 });
  append();
  await world.time.advance(20);
  assert.equal(fetched.result, undefined);
  append();
  await world.time.advance(20);
  assert.equal(fetched.first().sizeBytes, sizeBytes * 3);
});

test('the bytes of all partitions together are limited, except for the first batch', async () => {
  append(10);
  append(10);
  await world.time.advance(20);
  const fetched = fetch(
    [
      { want: want(), partition },
      { want: want(), partition },
    ],
    { maxBytes: 1 },
  );
  await world.time.advance(0);
  const [first, second] = fetched.result!;
  assert.ok(first!.sizeBytes > 1);
  assert.equal(second!.sizeBytes, 0);
});

test('an error of one partition is returned at once', async () => {
  const cases: [Partial<FetchPartition>, number][] = [
    [{ fetchOffset: 5n }, Errors.OFFSET_OUT_OF_RANGE],
    [{ fetchOffset: -1n }, Errors.OFFSET_OUT_OF_RANGE],
    [{ currentLeaderEpoch: 9 }, Errors.UNKNOWN_LEADER_EPOCH],
    [{ lastFetchedEpoch: 3, fetchOffset: 0n }, Errors.OFFSET_OUT_OF_RANGE],
  ];
  for (const [change, code] of cases) {
    const fetched = fetch([
      { want: want(), partition },
      { want: want(change), partition },
    ]);
    await world.time.advance(0);
    assert.equal(fetched.result?.[1]?.failure?.code, code, JSON.stringify(Object.keys(change)));
    assert.equal(fetched.result?.[0]?.failure, undefined);
  }
  const refusal = new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, 'nothing here');
  const fetched = fetch([{ want: want(), partition: refusal }]);
  await world.time.advance(0);
  assert.equal(fetched.result?.[0]?.failure, refusal);
});

test('a reader whose log diverges from this one gets the diverging epoch', async () => {
  append(2);
  partition.apply(stateOf({ leaderEpoch: asLeaderEpoch(5), partitionEpoch: 1 }));
  append(2);
  await world.time.advance(20);
  const fetched = fetch([{ want: want({ fetchOffset: 3n, lastFetchedEpoch: 2 }), partition }]);
  await world.time.advance(0);
  assert.deepEqual(fetched.result?.[0]?.divergingEpoch, { epoch: 0, endOffset: 2n });
  assert.equal(fetched.first().sizeBytes, 0);
});

test('a waiting fetch fails when the leadership ends', async () => {
  const fetched = fetch([{ want: want(), partition }], { maxWaitMs: 60_000 });
  await world.time.advance(10);
  partition.apply(stateOf({ leader: asNodeId(2), leaderEpoch: asLeaderEpoch(1), partitionEpoch: 1 }));
  await world.time.advance(0);
  assert.equal(fetched.result?.[0]?.failure?.code, Errors.NOT_LEADER_OR_FOLLOWER);
});

test('a fetch does not miss records that are committed while it reads another partition from disk', async () => {
  const small = new PartitionWorld({ syncMs: 1, readMs: 50, tailCacheBytes: 0 });
  world = small;
  partition = await small.leading();
  append();
  await small.time.advance(20);
  // The read takes 50 ms. A second batch is committed meanwhile, and the fetch waits for both.
  const fetched = fetch([{ want: want(), partition }], { minBytes: 100, maxWaitMs: 10_000 });
  await small.time.advance(10);
  append();
  await small.time.advance(300);
  assert.ok(fetched.result !== undefined, 'answered before the wait was over');
});

test('with read_committed, records after an open transaction are returned when it ends', async () => {
  const origin = { requiredAcks: 1, origin: 'client' } as const;
  ok(partition.append(producerBatch({ ...from(7n, 0), isTransactional: true }), origin));
  await world.time.advance(20);
  const committed = fetch([{ want: want(), partition }], { isReadCommitted: true, maxWaitMs: 0 });
  const all = fetch([{ want: want(), partition }], { maxWaitMs: 0 });
  await world.time.advance(5);
  assert.equal(committed.result?.[0]?.sizeBytes, 0);
  assert.equal(committed.result?.[0]?.lastStableOffset, 0n);
  assert.deepEqual(committed.result?.[0]?.abortedTransactions, []);
  assert.ok((all.result?.[0]?.sizeBytes ?? 0) > 0);
});

test('unknown partitions do not end the wait of a fetch, but a lost leadership does', async () => {
  const unknown = new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, 'gone');
  const fetched = fetch([
    { want: want(), partition: unknown },
    { want: want(), partition },
  ]);
  await world.time.advance(100);
  assert.equal(fetched.result, undefined);
  append();
  await world.time.advance(20);
  assert.equal(fetched.first().failure, unknown);
  assert.ok(fetched.result![1]!.sizeBytes > 0);
  const alone = fetch([{ want: want(), partition: unknown }]);
  await world.time.advance(0);
  assert.equal(alone.first().failure, unknown);
  const moved = new Failure(Errors.NOT_LEADER_OR_FOLLOWER, 'moved');
  const misled = fetch([
    { want: want({ fetchOffset: 1n }), partition },
    { want: want(), partition: moved },
  ]);
  await world.time.advance(0);
  assert.equal(misled.result?.[1]?.failure, moved);
});

test('a follower gets errors of unknown partitions at once', async () => {
  const unknown = new Failure(Errors.UNKNOWN_TOPIC_ID, 'not here yet');
  const follower = { id: asNodeId(2), brokerEpoch: asBrokerEpoch(7n), isThrottled: () => false };
  const fetched = fetch([{ want: want(), partition: unknown }], { follower });
  await world.time.advance(0);
  assert.equal(fetched.first().failure, unknown);
});

test('a fetch with a minimum above the size of a response returns a full response', async () => {
  append(5);
  append(5);
  await world.time.advance(20);
  const fetched = fetch([{ want: want({ maxBytes: 10 }), partition }], { minBytes: 1_000_000 });
  await world.time.advance(0);
  assert.ok(fetched.first().sizeBytes > 0);
});

test('many readers of old records share limited memory, and each makes progress', async () => {
  const limitBytes = 1_000_000;
  world = new PartitionWorld({ tailCacheBytes: 0, readMs: 2 });
  memory = new FetchMemory(world.disk, limitBytes);
  partition = await world.leading();
  for (let count = 0; count < 100; count++) {
    ok(partition.append(producerBatch({ valueBytes: 10_000 }), ALL));
  }
  await world.time.advance(50);
  const readers = Array.from({ length: 200 }, () => fetch([{ want: want(), partition }]));
  let mostBytes = 0;
  await world.time.runUntil(
    () => {
      mostBytes = Math.max(mostBytes, memory.usedBytes);
      return readers.every(({ result }) => result !== undefined);
    },
    { limitMs: 1_000 },
  );
  for (const reader of readers) assert.ok(reader.first().sizeBytes > 0);
  assert.ok(readers[0]!.first().sizeBytes > 20_000, 'the first gets more than a batch');
  // Above the limit, each response has one batch, plus the rest of its read buffer.
  assert.ok(mostBytes < limitBytes + 200 * 20_000, `${mostBytes} bytes`);
  for (const reader of readers) reader.release();
  assert.equal(memory.usedBytes, 0);
});

test('parts of files need no memory, so many readers get all that they want', async () => {
  world = new PartitionWorld({ tailCacheBytes: 0, readMs: 2 });
  memory = new FetchMemory(world.disk, 500_000);
  partition = await world.leading();
  for (let count = 0; count < 100; count++) {
    ok(partition.append(producerBatch({ valueBytes: 10_000 }), ALL));
  }
  await world.time.advance(50);
  const targets = [1, 2, 3].map(() => ({ want: want({ maxBytes: 400_000 }), partition }));
  const readers = Array.from({ length: 50 }, () =>
    fetch(targets, { isTrusting: true, sendsFiles: true, maxBytes: 1_000_000 }),
  );
  await world.time.runUntil(() => readers.every(({ result }) => result !== undefined), { limitMs: 1_000 });
  for (const { result } of readers) {
    const sizes = result!.map(({ sizeBytes }) => sizeBytes);
    assert.ok(sizes[0]! > 380_000 && sizes[1]! > 380_000 && sizes[2]! > 180_000, sizes.join(', '));
    assert.ok(sizes.reduce((sum, size) => sum + size, 0) <= 1_000_000);
  }
  assert.equal(memory.usedBytes, 0);
  for (const reader of readers) reader.release();
});

test('the disk gets the memory of its reads back, but only when they are sent', async () => {
  const given: Buffer[] = [];
  memory = new FetchMemory({ reuse: buffer => given.push(buffer) });
  for (const tailCacheBytes of [0, 1_000_000]) {
    world = new PartitionWorld({ tailCacheBytes, readMs: 2 });
    partition = await world.leading();
    append();
    await world.time.advance(20);
    for (const isSent of [false, true]) {
      given.length = 0;
      const reader = fetch([{ want: want(), partition }]);
      await world.time.advance(20);
      const { chunks } = reader.first();
      assert.equal(chunks.length, 1);
      reader.release(isSent);
      assert.deepEqual(given, isSent && tailCacheBytes === 0 ? chunks : []);
    }
  }
});
