import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { readRecords } from '../../src/records/read_records.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { WORLD_START_MS } from '../../src/simulation/simulated_clock.ts';
import { from } from '../support/log_world.ts';
import { SingleNode } from '../support/single_node.ts';

const TOPIC = 'people';
const MAX_BYTES = 1_000_000;

const put = (node: SingleNode, key: string, value: string | null, producer = {}) =>
  putBatch(node, [[key, value]], producer);

async function putBatch(
  node: SingleNode,
  pairs: readonly [string, string | null][],
  producer = {},
): Promise<void> {
  const timestamp = BigInt(WORLD_START_MS + Math.floor(node.time.nowMs));
  const records = pairs.map(([key, value]) => ({
    timestamp,
    key: Buffer.from(key),
    value: value === null ? null : Buffer.from(value),
  }));
  const response = await node.send(Produce, 11, {
    transactionalId: null,
    acks: -1,
    timeoutMs: 5_000,
    topicData: [
      {
        name: TOPIC,
        topicId: ZERO_UUID,
        partitionData: [{ index: 0, records: [buildBatch(records, producer).buffer] }],
      },
    ],
  });
  assert.equal(response.responses[0]?.partitionResponses[0]?.errorCode, Errors.NONE);
}

async function fetchBatches(node: SingleNode, fetchOffset: bigint, partitionMaxBytes = MAX_BYTES) {
  const response = await node.send(Fetch, 12, {
    replicaId: -1,
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: MAX_BYTES,
    isolationLevel: 0,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes }] }],
    forgottenTopicsData: [],
  });
  return splitBatches(Buffer.concat(response.responses[0]!.partitions[0]!.records ?? [])).batches;
}

/** Reads a topic from its start. Each record becomes its offset and `key=value`. */
async function read(node: SingleNode): Promise<string[]> {
  const found: string[] = [];
  let fetchOffset = 0n;
  for (;;) {
    const batches = await fetchBatches(node, fetchOffset);
    if (batches.length === 0) return found;
    for (const batch of batches) {
      const records = readRecords(batch, MAX_BYTES);
      assert.ok(!failed(records), String(records));
      for (const { offset, key, value } of records) {
        if (offset >= fetchOffset) found.push(`${offset} ${key}=${value?.toString() ?? 'deleted'}`);
      }
      fetchOffset = batch.nextOffset;
    }
  }
}

async function startWithTopic(): Promise<SingleNode> {
  const node = await SingleNode.start(['log.cleaner.backoff.ms=1000']);
  const configs = Object.entries({
    'cleanup.policy': 'compact',
    'min.cleanable.dirty.ratio': '0.01',
    'segment.ms': '1000',
    'delete.retention.ms': '5000',
  }).map(([name, value]) => ({ name, value }));
  await node.send(CreateTopics, 7, {
    topics: [{ name: TOPIC, numPartitions: 1, replicationFactor: 1, assignments: [], configs }],
    timeoutMs: 5_000,
    validateOnly: false,
  });
  return node;
}

test('a consumer does not read compacted records, nor tombstones after delete.retention.ms', async () => {
  const node = await startWithTopic();
  await put(node, 'ann', 'an address');
  await put(node, 'bob', 'another');
  await put(node, 'ann', null);
  await put(node, 'bob', 'a third');
  assert.deepEqual(await read(node), ['0 ann=an address', '1 bob=another', '2 ann=deleted', '3 bob=a third']);
  const tick = async (ms: number) => {
    await node.time.advance(ms);
    await put(node, 'tick', '');
  };
  await tick(1_500);
  await tick(3_000);
  const compacted = await read(node);
  assert.deepEqual(compacted.slice(0, 2), ['2 ann=deleted', '3 bob=a third']);
  for (let at = 0; at < 5; at++) await tick(2_000);
  const left = await read(node);
  assert.equal(left[0], '3 bob=a third');
  assert.ok(!left.some(record => record.includes('ann')), left.join(', '));
  await node.stop();
});

test("a consumer gets no batch without records, and Odradek's own readers get all", async () => {
  const node = await startWithTopic();
  // Compaction keeps the header of each producer's last batch. These are more than one step of the search.
  const PRODUCERS = 1_200;
  for (let id = 0; id < PRODUCERS; id++) {
    await put(node, 'job', 'done', from(BigInt(id), 0));
    if (id === PRODUCERS - 10) await put(node, 'stays', 'between them');
  }
  for (const key of ['job', 'tick']) {
    await node.time.advance(2_000);
    await put(node, key, 'large enough for another compaction'.repeat(100));
  }
  await node.time.advance(3_000);
  /** The first offsets and the sizes of all batches, for a reader that moves on only by records. */
  const readBatches = async (maxBytes: number) => {
    const found: [number, number][] = [];
    for (let offset = 0n; ; ) {
      const batches = await fetchBatches(node, offset, maxBytes);
      found.push(...batches.map((each): [number, number] => [Number(each.baseOffset), each.recordCount]));
      const last = batches.findLast(each => each.recordCount > 0);
      if (last === undefined) return found;
      offset = last.nextOffset;
    }
  };
  const offsets = [PRODUCERS - 9, PRODUCERS + 1, PRODUCERS + 2];
  for (const maxBytes of [1, 200, MAX_BYTES])
    assert.deepEqual(
      await readBatches(maxBytes),
      offsets.map(offset => [offset, 1]),
    );
  await node.send(ApiVersions, 3, { clientSoftwareName: 'odradek', clientSoftwareVersion: '0' });
  assert.equal((await readBatches(MAX_BYTES)).length, PRODUCERS + 3);
  await node.stop();
});

test('a consumer that has read all that is left of a batch gets the next batch', async () => {
  const node = await startWithTopic();
  await putBatch(node, [
    ['stays', 'first'],
    ['a', 'old'],
    ['b', 'old'],
  ]);
  for (const key of ['a', 'b', 'tick']) {
    await node.time.advance(2_000);
    await put(node, key, 'new');
  }
  await node.time.advance(3_000);
  const firstAt = async (offset: bigint) =>
    (await fetchBatches(node, offset, 1)).map(each => [each.baseOffset, each.recordCount]);
  assert.deepEqual([await firstAt(0n), await firstAt(1n)], [[[0n, 1]], [[3n, 1]]]);
  await node.stop();
});
