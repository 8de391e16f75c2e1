import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endMarkerOf } from '../../src/log/producers/batch_effects.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { readRecords } from '../../src/records/read_records.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';
import { from, markerOf, NOW, ok } from '../support/log_world.ts';

const SEEDS = 80;
const STEPS = 60;
const KEYS = 25;
const CONFIGS = {
  'cleanup.policy': 'compact,delete',
  'retention.ms': '-1',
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

interface Write {
  readonly offset: bigint;
  readonly key: string;
  readonly value: string | null;
  isAborted: boolean;
}

/** Sets and deletes keys, partly in transactions. Each node stops compacting at another time. @returns the committed values */
async function fill(world: ClusterWorld): Promise<Map<string, string>> {
  const { random } = world;
  const writes: Write[] = [];
  const lastSteps = world.all.map(() => random.pick([0, random.below(STEPS), STEPS]));
  const producers = [1n, 2n].map(id => ({ id, sequence: 0, open: [] as Write[] }));
  const end = async (producer: (typeof producers)[number]) => {
    if (producer.open.length === 0) return;
    const type = random.pick(['COMMIT', 'ABORT'] as const);
    await append(world, markerOf(type, producer.id));
    for (const write of producer.open.splice(0)) write.isAborted = type === 'ABORT';
  };
  for (let step = 0; step < STEPS; step++) {
    const key = `key-${random.below(KEYS)}`;
    const value = random.below(3) === 0 ? null : `value-${step}`;
    const producer = random.pick([undefined, undefined, ...producers]);
    const record = {
      timestamp: NOW,
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
    };
    const header = producer && { ...from(producer.id, producer.sequence++), isTransactional: true };
    const offset = partitionOf(world.all[0]!).log!.endOffset;
    await append(world, buildBatch([record], header).buffer);
    writes.push({ offset, key, value, isAborted: false });
    producer?.open.push(writes.at(-1)!);
    for (const each of producers) if (step === STEPS - 1 || random.below(4) === 0) await end(each);
    for (const [at, { services }] of world.all.entries())
      if (step < lastSteps[at]! && random.below(4) === 0)
        await world.time.run(services!.directories.runDatedTasks());
  }
  const start = asOffset(random.pick([0n, random.pick(writes.slice(0, STEPS / 2)).offset]));
  await world.time.advance(1_000);
  for (const node of world.all) ok(partitionOf(node).log!.incrementLogStartOffset(start, 'DeleteRecords'));
  return tableOf(writes.filter(({ offset }) => offset >= start));
}

function tableOf(writes: readonly Write[]): Map<string, string> {
  const table = new Map<string, string>();
  for (const { key, value } of writes.filter(({ isAborted }) => !isAborted))
    if (value === null) table.delete(key);
    else table.set(key, value);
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

/** The table that a `read_committed` consumer gets from a node, if it handles aborted transactions as the Java client does. */
async function tableAt(world: ClusterWorld, node: Machine): Promise<Map<string, string>> {
  const log = partitionOf(node).log!;
  assert.equal(log.lastStableOffset, log.endOffset);
  const writes: Write[] = [];
  const open = new Set<bigint>();
  for (let offset = log.logStartOffset; offset < log.endOffset; ) {
    const bounds = { maxBytes: world.random.pick([1, 10_000]), upTo: log.endOffset, minOneBatch: true };
    const read = ok(await world.time.run(Promise.resolve(log.read(offset, bounds))));
    const found = ok(
      await world.time.run(Promise.resolve(log.reads.abortedTransactions(offset, read.nextOffset))),
    );
    const ahead = found.toSorted((one, other) => Number(one.firstOffset - other.firstOffset));
    const aborting = new Set<bigint>();
    for (const batch of splitBatches(Buffer.concat(read.chunks)).batches) {
      const { isControl, isTransactional, lastOffset, producerId } = batch;
      while (ahead.length > 0 && ahead[0]!.firstOffset <= lastOffset) aborting.add(ahead.shift()!.producerId);
      if (isControl) {
        const type = endMarkerOf(batch)?.type;
        if (type === 'ABORT') aborting.delete(producerId);
        if (type !== undefined) open.delete(producerId);
        continue;
      }
      if (isTransactional) open.add(producerId);
      const isAborted = isTransactional && aborting.has(producerId);
      for (const { key, value } of ok(readRecords(batch, 1_000)))
        writes.push({ offset: lastOffset, key: String(key), value: value && String(value), isAborted });
    }
    offset = read.nextOffset;
  }
  assert.deepEqual([...open], [], 'producers whose last transaction has no marker');
  return tableOf(writes);
}

/** Cuts the power of a node after it has renamed some of the log's files. */
function ambush({ random }: ClusterWorld, node: Machine): void {
  let left = random.below(random.pick([5, 20, 60]));
  node.disk.faults = ({ kind, path }) => {
    if (kind !== 'rename' || !path.includes('table-0') || left-- > 0) return undefined;
    node.disk.faults = undefined;
    node.kill();
    node.disk.crash({ random });
    return undefined;
  };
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
    if (random.below(3) > 0) ambush(world, node);
    await world.time.advance(2_000);
    node.disk.faults = undefined;
    if (!node.isRunning) {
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
