import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commitOffsets, fetchOffsets } from '../../src/client/group/group_offsets.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import {
  GROUP_OFFSETS_TOPIC as OFFSETS,
  REMOTE_METADATA_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from '../../src/model/topic_name.ts';
import { METADATA, ok, Ruins } from '../disaster_recovery/ruins.ts';

const INTERNAL = [OFFSETS, TRANSACTION_STATE_TOPIC, SHARE_STATE_TOPIC, REMOTE_METADATA_TOPIC];
const SMALL = [
  'offsets.topic.num.partitions=3',
  'transaction.state.log.num.partitions=1',
  'share.coordinator.state.topic.num.partitions=1',
  'rlmm.config.remote.log.metadata.topic.num.partitions=1',
  'self.healing.interval.ms=1000',
];
const ORDERS = { topic: 'orders', partition: asPartitionIndex(0) };

const minIsr = (ruins: Ruins, topic = OFFSETS) => ruins.configs(topic)['min.insync.replicas'];

async function commit(ruins: Ruins, offset: bigint): Promise<void> {
  const offsets = [{ ...ORDERS, offset: asOffset(offset) }];
  const failures = await ruins.world.time.run(
    commitOffsets(ruins.connect(), { groupId: 'billing' }, offsets),
  );
  assert.equal(ok(failures).size, 0);
}

async function committed(ruins: Ruins): Promise<bigint | undefined> {
  return ok(await ruins.world.time.run(fetchOffsets(ruins.connect(), 'billing', [ORDERS]))).get('orders-0')
    ?.offset;
}

async function withCommit(): Promise<Ruins> {
  const ruins = new Ruins(3, SMALL);
  await ruins.start(1, 2, 3);
  await ruins.create('orders', [1, 2, 3], { 'min.insync.replicas': '2' });
  await commit(ruins, 1n);
  return ruins;
}

test('with default settings, a committed offset survives the node that was shut down last', async () => {
  const ruins = await withCommit();
  const last = ruins.services().quorum.status.leaderId!;
  const others = [1, 2, 3].filter(id => id !== last);
  for (const id of [...others, last]) await ruins.world.time.run(ruins.world.node(id).stop());
  await ruins.start(...others);
  assert.equal(await committed(ruins), 1n);
});

test('all internal topics need two of three replicas when a cluster has grown from one node', async () => {
  const ruins = new Ruins(3, [...SMALL, 'controller.quorum.voters=1@node-1:9093']);
  for (const id of [2, 3])
    ruins.world.setProperties(id, ['process.roles=broker', `listeners=PLAINTEXT://node-${id}:9092`]);
  await ruins.start(1);
  await ruins.create('orders', [1]);
  assert.equal((await ruins.world.time.run(ruins.services().autoTopics.create(INTERNAL))).size, 0);
  await commit(ruins, 1n);
  assert.equal(minIsr(ruins), undefined);
  await ruins.start(2, 3);
  await ruins.until(() =>
    INTERNAL.every(topic => ruins.isr(topic).length === 3 && minIsr(ruins, topic) === '2'),
  );
  await commit(ruins, 2n);
});

for (const hasMetadata of [true, false]) {
  test(`after a recovery ${hasMetadata ? 'with' : 'without'} metadata, one node takes commits, and three need two again`, async () => {
    const ruins = await withCommit();
    ruins.kill(1, 2, 3);
    for (const id of [2, 3]) ruins.world.node(id).wipe();
    if (!hasMetadata) await ruins.onDisk(1, disk => disk.removeDirectory(METADATA));
    await ruins.recover();
    await ruins.start(1);
    await ruins.world.time.advance(5_000);
    assert.equal(await committed(ruins), 1n);
    await commit(ruins, 2n);
    await ruins.start(2, 3);
    await ruins.until(() => ruins.isr(OFFSETS).length === 3 && minIsr(ruins) === '2');
    await commit(ruins, 3n);
  });
}
