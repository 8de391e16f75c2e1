import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { readRecords } from '../../src/records/read_records.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';
import { from, markerOf, NOW, ok } from '../support/log_world.ts';

const SEEDS = 30;
const STEPS = 60;
const KEYS = 25;
const CONFIGS = {
  'cleanup.policy': 'compact',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '0',
  'internal.segment.bytes': '1024',
};

const partitionOf = ({ services }: Machine) => ok(services!.replicas.partition('table', asPartitionIndex(0)));

async function append(world: ClusterWorld, batch: Buffer): Promise<void> {
  const leader = world.all.map(partitionOf).find(({ isLeader }) => isLeader)!;
  ok(leader.append(new RecordBatch(batch), { requiredAcks: -1, origin: 'coordinator' }));
  await world.until(() => leader.log!.highWatermark === leader.log!.endOffset);
}

/** Sets and deletes keys, partly in transactions. Each node stops compacting at another time. @returns the committed values */
async function fill(world: ClusterWorld): Promise<Map<string, string>> {
  const { random } = world;
  const table = new Map<string, string>();
  const lastSteps = world.all.map(() => random.pick([0, random.below(STEPS), STEPS]));
  let sequence = 0;
  for (let step = 0; step < STEPS; step++) {
    const key = `key-${random.below(KEYS)}`;
    const value = random.below(3) === 0 ? undefined : `value-${step}`;
    const end = random.pick([undefined, undefined, 'COMMIT', 'ABORT'] as const);
    const record = {
      timestamp: NOW,
      key: Buffer.from(key),
      value: value === undefined ? null : Buffer.from(value),
    };
    await append(
      world,
      buildBatch([record], end && { ...from(1n, sequence++), isTransactional: true }).buffer,
    );
    if (end !== undefined) await append(world, markerOf(end, 1n));
    if (end !== 'ABORT' && value === undefined) table.delete(key);
    else if (end !== 'ABORT') table.set(key, value!);
    for (const [at, { services }] of world.all.entries())
      if (step < lastSteps[at]! && random.below(4) === 0)
        await world.time.run(services!.directories.runDatedTasks());
  }
  return table;
}

/** Flips a bit in the checksummed part of a batch. */
async function damage(world: ClusterWorld, node: Machine): Promise<void> {
  const { file, sizeBytes } = world.random.pick(
    partitionOf(node).log!.segments.filter(each => each.sizeBytes > 0),
  );
  const { batches } = splitBatches(await world.time.run(file.read(0, sizeBytes)));
  const before = batches.slice(0, 1 + world.random.below(batches.length));
  node.disk.flipBit(
    file.path,
    before.reduce((end, batch) => end + batch.sizeBytes, 0) - 1,
    world.random.below(8),
  );
}

/** The table that a `read_committed` consumer gets from a node. */
async function tableAt(world: ClusterWorld, node: Machine): Promise<Map<string, string>> {
  const log = partitionOf(node).log!;
  const aborted = ok(
    await world.time.run(Promise.resolve(log.abortedTransactions(asOffset(0n), log.endOffset))),
  );
  const table = new Map<string, string>();
  let openOffset: bigint | undefined;
  for (let offset = asOffset(0n); offset < log.endOffset; ) {
    const bounds = { maxBytes: 1, upTo: log.endOffset, minOneBatch: true };
    const read = ok(await world.time.run(Promise.resolve(log.read(offset, bounds))));
    offset = read.nextOffset;
    for (const batch of splitBatches(Buffer.concat(read.chunks)).batches) {
      const { baseOffset, isControl, isTransactional, recordCount } = batch;
      if (recordCount === 0) continue;
      // Each transaction has one batch, and its marker comes next.
      if (openOffset !== undefined)
        assert.ok(isControl && baseOffset === openOffset + 1n, `no marker after ${openOffset}`);
      openOffset = isTransactional && !isControl ? baseOffset : undefined;
      if (isControl || aborted.some(each => each.firstOffset <= baseOffset && baseOffset <= each.lastOffset))
        continue;
      for (const { key, value } of ok(readRecords(batch, 1_000)))
        if (value === null) table.delete(String(key));
        else table.set(String(key), String(value));
    }
  }
  return table;
}

async function inspect(world: ClusterWorld, node: Machine): Promise<void> {
  const log = partitionOf(node).log!;
  await world.time.run(Promise.all(log.segments.map(segment => log.damage.inspect(segment))));
}

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`a repair leaves the committed table, however far the replicas have compacted (seed ${seed})`, async () => {
    const world = new ClusterWorld({ seed, combined: 3, settings: ['log.cleaner.backoff.ms=3600000'] });
    const { random } = world;
    await world.start();
    await world.createTopic(1, 'table', { replicas: 3, configs: CONFIGS });
    await world.time.advance(500);
    const table = await fill(world);
    await world.time.advance(6_000);
    const node = random.pick(world.all);
    for (let count = 1 + random.below(3); count > 0; count--) await damage(world, node);
    await inspect(world, node);
    if (random.below(2) === 0) {
      await world.time.advance(random.below(40));
      node.kill();
      node.disk.crash({ random });
      await world.time.run(node.start(), { limitMs: 60_000 });
      await inspect(world, node);
    }
    await world.until(() => !partitionOf(node).log!.damage.needsCare && partitionOf(node).isr.length === 3);
    assert.deepEqual(await tableAt(world, node), table);
    for (let round = 0; round < 3; round++) {
      await append(world, buildBatch([{ timestamp: NOW, key: Buffer.from('other'), value: null }]).buffer);
      partitionOf(node).log!.roll();
      await world.time.advance(200);
      await world.time.run(node.services!.directories.runDatedTasks());
      assert.deepEqual(await tableAt(world, node), table);
    }
  });
}
