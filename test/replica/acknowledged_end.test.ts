import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { ListOffsets } from '../../src/messages/02_list_offsets.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { DeleteRecords } from '../../src/messages/21_delete_records.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { WORLD_START_MS } from '../../src/simulation/simulated_clock.ts';
import { SingleNode } from '../support/single_node.ts';

const name = 'orders';
const FSYNC_MS = 200;
const START = BigInt(WORLD_START_MS);

/** A node with two committed records, and two more that are acknowledged but not on the disk yet. */
async function beforeFsync(fsyncMs = FSYNC_MS): Promise<SingleNode> {
  const node = await SingleNode.start();
  const topic = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  const { topicId } = (await node.send(CreateTopics, 7, { topics: [topic], timeoutMs: 10_000 })).topics[0]!;
  const startedMs = node.time.nowMs;
  for (const [at, acks] of [-1, -1, 1, 1].entries()) {
    if (acks === 1)
      node.disk.faults = ({ kind, path }) =>
        kind === 'sync' && /orders|journal/.test(path) ? { delayMs: fsyncMs } : undefined;
    const { buffer } = buildBatch([{ timestamp: START + BigInt(at), key: null, value: null }]);
    const topicData = [{ name, topicId, partitionData: [{ index: 0, records: [buffer] }] }];
    await node.send(Produce, 13, { transactionalId: null, acks, timeoutMs: 10_000, topicData });
  }
  assert.ok(node.time.nowMs - startedMs < fsyncMs, 'acks=1 has waited for the fsync');
  return node;
}

async function offsetAt(node: SingleNode, timestamp: bigint, isolationLevel = 0) {
  const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp }] }];
  const response = await node.send(ListOffsets, 7, { replicaId: -1, isolationLevel, topics, timeoutMs: 0 });
  return response.topics[0]!.partitions[0]!.offset;
}

/** @returns the number of batches, and the high watermark */
async function fetch(node: SingleNode, fetchOffset: bigint, { maxWaitMs = 0, maxBytes = 10_000 } = {}) {
  const topics = [{ topic: name, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: maxBytes }] }];
  const response = await node.send(Fetch, 12, {
    maxWaitMs,
    minBytes: 1,
    maxBytes,
    topics,
    forgottenTopicsData: [],
  });
  const { records, highWatermark } = response.responses[0]!.partitions[0]!;
  return [splitBatches(Buffer.concat(records ?? [])).batches.length, highWatermark];
}

test('the end offset includes what acks=1 has acknowledged, and survives a power failure', async () => {
  for (const isolationLevel of [0, 1]) {
    const node = await beforeFsync();
    assert.equal(await offsetAt(node, -1n, isolationLevel), 4n);
    node.kill();
    node.disk.faults = undefined;
    node.disk.crash('drop-unsynced');
    await node.restart();
    await node.time.advance(1_000);
    assert.equal(await offsetAt(node, -1n), 4n);
  }
});

test('look-ups by time find acknowledged records', async () => {
  for (const timestamp of [START + 3n, -3n]) assert.equal(await offsetAt(await beforeFsync(), timestamp), 3n);
});

test('a fetch that reaches the end has all acknowledged records; one that is behind does not wait', async () => {
  assert.deepEqual(await fetch(await beforeFsync(), 0n), [4, 4n]);
  assert.deepEqual(await fetch(await beforeFsync(), 2n), [2, 4n]);
  assert.deepEqual(await fetch(await beforeFsync(), 2n, { maxWaitMs: 5_000 }), [2, 4n]);
  assert.deepEqual(await fetch(await beforeFsync(), 0n, { maxBytes: 1 }), [1, 2n]);
});

test('acknowledged records can be deleted', async () => {
  for (const offset of [-1n, 4n]) {
    const topics = [{ name, partitions: [{ partitionIndex: 0, offset }] }];
    const response = await (await beforeFsync()).send(DeleteRecords, 2, { topics, timeoutMs: 10_000 });
    assert.equal(response.topics[0]!.partitions[0]!.lowWatermark, 4n);
  }
});

test('a disk that hangs delays its readers once, and they see only durable records', async () => {
  const node = await beforeFsync(60_000);
  assert.equal(await offsetAt(node, -1n), 2n);
  const startedMs = node.time.nowMs;
  assert.deepEqual(await fetch(node, 0n), [2, 2n]);
  assert.ok(node.time.nowMs - startedMs < FSYNC_MS);
});
