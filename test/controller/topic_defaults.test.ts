import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IncrementalAlterConfigsRequest } from '../../src/messages/44_incremental_alter_configs.ts';
import { metadataRecord } from '../../src/metadata/metadata_record.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { Harness, type HarnessOptions, request } from './harness.ts';

const MIN_ISR = 'min.insync.replicas';
/** The first records of a cluster that an older release created, without the setting that marks new defaults. */
const CREATED_BEFORE = [
  metadataRecord('FeatureLevelRecord', 0, { name: 'metadata.version', featureLevel: 30 }),
];

/** The number of replicas and the own min.insync.replicas of a new topic in a cluster with this many brokers. */
async function created(
  brokers: number,
  options: HarnessOptions = {},
  topic: Parameters<Harness['createTopics']>[0][number] = {},
  prepare: (harness: Harness) => Promise<unknown> = () => Promise.resolve(),
): Promise<[replicas: number, minIsr: string | undefined]> {
  const harness = await new Harness(options).lead();
  await harness.start(Array.from({ length: brokers }, (_, index) => index + 1));
  await prepare(harness);
  const [result] = await harness.createTopics([{ name: 'a', ...topic }]);
  assert.equal(result?.errorCode, 0, result?.errorMessage ?? '');
  const configs = harness.image.configs.of({ type: ConfigResourceType.TOPIC, name: 'a' });
  return [harness.partition('a').replicas.length, configs.get(MIN_ISR)];
}

test('in a new cluster, topics get as many replicas as there are brokers, at most three', async () => {
  assert.deepEqual(await created(1), [1, undefined]);
  assert.deepEqual(await created(2), [2, undefined]);
  assert.deepEqual(await created(3), [3, '2']);
  assert.deepEqual(await created(5), [3, '2']);
});

test('brokers of one machine count once', async () => {
  const harness = await new Harness({ settings: ['self.healing.interval.ms=1000'] }).lead();
  await harness.start([1, 101, 201], { machine: 'first' });
  await harness.createTopics([{ name: 'a' }, { name: '__consumer_offsets', replicationFactor: 1 }]);
  assert.equal(harness.partition('a').replicas.length, 1);
  await harness.start([2, 102], { machine: 'second' });
  await harness.createTopics([{ name: 'b' }]);
  assert.equal(harness.partition('b').replicas.length, 2);
  for (let round = 0; round < 4; round++) {
    await harness.pass(2_000);
    await harness.catchUp('__consumer_offsets');
  }
  const machines = harness.partition('__consumer_offsets').replicas.map(id => harness.broker(id).machine);
  assert.deepEqual(machines.toSorted(), ['first', 'second']);
  await harness.start([3]);
  await harness.createTopics([{ name: 'c' }]);
  assert.equal(harness.partition('c').replicas.length, 3);
});

test('configured and requested values take precedence', async () => {
  assert.deepEqual(await created(3, { settings: ['default.replication.factor=1'] }), [1, undefined]);
  assert.deepEqual(await created(3, { settings: ['default.replication.factor=3'] }), [3, undefined]);
  assert.deepEqual(await created(3, { settings: [`${MIN_ISR}=1`] }), [3, undefined]);
  assert.deepEqual(await created(3, {}, { replicationFactor: 2 }), [2, undefined]);
  assert.deepEqual(await created(3, {}, { replicationFactor: 3 }), [3, undefined]);
  assert.deepEqual(await created(3, {}, { configs: [{ name: MIN_ISR, value: '3' }] }), [3, '3']);
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2, 3] }];
  assert.deepEqual(await created(3, {}, { assignments }), [3, undefined]);
});

test('a min.insync.replicas that is set for all brokers replaces the default', async () => {
  const configs = [{ name: MIN_ISR, value: '1', configOperation: 0 }];
  const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: '', configs }];
  const alter = request(IncrementalAlterConfigsRequest, { resources, validateOnly: false });
  const setIt = (harness: Harness) => harness.controller.incrementalAlterConfigs(alter);
  assert.deepEqual(await created(3, {}, {}, setIt), [3, undefined]);
});

test('a cluster that an older release created keeps its defaults', async () => {
  assert.deepEqual(await created(3, { formatted: CREATED_BEFORE }), [1, undefined]);
});

test('internal topics get missing replicas when brokers join, and their leaders spread', async () => {
  const harness = await new Harness({ settings: ['self.healing.interval.ms=1000'] }).lead();
  await harness.start([1]);
  await harness.createTopics([
    { name: '__consumer_offsets', numPartitions: 6, replicationFactor: 1 },
    { name: 'of a user'.replaceAll(' ', '-'), replicationFactor: 1 },
  ]);
  await harness.pass(5_000);
  assert.deepEqual(harness.partition('__consumer_offsets').replicas, [1]);
  await harness.start([2, 3]);
  for (let round = 0; round < 4; round++) {
    await harness.pass(2_000);
    await harness.catchUp('__consumer_offsets');
  }
  const { partitions } = harness.topic('__consumer_offsets');
  for (const { replicas, isReassigning } of partitions) {
    assert.deepEqual(replicas.toSorted(), [1, 2, 3]);
    assert.equal(isReassigning, false);
  }
  const preferred = new Set(partitions.map(({ preferredLeader }) => preferredLeader));
  assert.deepEqual([...preferred].sort(), [1, 2, 3]);
  assert.deepEqual(harness.partition('of-a-user').replicas, [1]);
});
