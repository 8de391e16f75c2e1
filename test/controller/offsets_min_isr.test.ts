import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IncrementalAlterConfigsRequest } from '../../src/messages/44_incremental_alter_configs.ts';
import { AlterPartitionReassignmentsRequest } from '../../src/messages/45_alter_partition_reassignments.ts';
import { FORMER_MIN_ISR } from '../../src/metadata/disaster_recovery_state.ts';
import { ELIGIBLE_LEADER_REPLICAS_FEATURE } from '../../src/metadata/features.ts';
import { metadataRecord } from '../../src/metadata/metadata_record.ts';
import { GROUP_OFFSETS_TOPIC as OFFSETS } from '../../src/model/topic_name.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { STORAGE_KEYS } from '../../src/settings/storage.ts';
import { Harness, type HarnessOptions, request } from './harness.ts';

const { BROKER, TOPIC } = ConfigResourceType;
const MIN_ISR = 'min.insync.replicas';
const feature = (name: string, featureLevel: number) =>
  metadataRecord('FeatureLevelRecord', 0, { name, featureLevel });
const forAll = (name: string, value: string) =>
  metadataRecord('ConfigRecord', 0, { resourceType: BROKER, resourceName: '', name, value });
/** The first records of clusters that Kafka or the early build created. */
const WITHOUT_ELR = [feature('metadata.version', 30)];
const WITH_ELR = [...WITHOUT_ELR, feature(ELIGIBLE_LEADER_REPLICAS_FEATURE, 1)];

async function cluster(brokers: number, options: HarnessOptions = {}): Promise<Harness> {
  const settings = ['self.healing.enable=false', ...(options.settings ?? [])];
  const harness = await new Harness({ ...options, settings }).lead();
  await harness.start(Array.from({ length: brokers }, (_, index) => index + 1));
  return harness;
}

const create = (harness: Harness, replicationFactor: number) =>
  harness.createTopics([{ name: OFFSETS, numPartitions: 2, replicationFactor }]);
const own = (harness: Harness) => harness.image.configs.of({ type: TOPIC, name: OFFSETS }).get(MIN_ISR);

async function later(harness: Harness): Promise<string | undefined> {
  await harness.pass(2_000);
  return own(harness);
}

async function set(
  harness: Harness,
  resourceName: string,
  name: string,
  value: string | null,
): Promise<void> {
  const configs = [{ name, value, configOperation: value === null ? 1 : 0 }];
  const resources = [{ resourceType: resourceName === OFFSETS ? TOPIC : BROKER, resourceName, configs }];
  await harness.controller.incrementalAlterConfigs(
    request(IncrementalAlterConfigsRequest, { resources, validateOnly: false }),
  );
}

async function reassign(harness: Harness, replicas: readonly number[]): Promise<void> {
  const partitions = [0, 1].map(partitionIndex => ({ partitionIndex, replicas }));
  await harness.controller.alterPartitionReassignments(
    request(AlterPartitionReassignmentsRequest, {
      timeoutMs: 60_000,
      topics: [{ name: OFFSETS, partitions }],
    }),
  );
}

/** The value of a topic that had one replica, and now has three. */
async function grown(options: HarnessOptions, prepare?: (harness: Harness) => Promise<void>) {
  const harness = await cluster(3, options);
  await create(harness, 1);
  await prepare?.(harness);
  await reassign(harness, [1, 2, 3]);
  await harness.catchUp(OFFSETS);
  return await later(harness);
}

test('__consumer_offsets is created with min.insync.replicas=2 if it has three replicas', async () => {
  for (const [replicas, expected] of [[1], [2], [3, '2'], [5, '2']] as const) {
    const harness = await cluster(5);
    await create(harness, replicas);
    assert.deepEqual([own(harness), await later(harness)], [expected, expected]);
  }
});

test('it waits for two in-sync replicas of each partition, and then starts new partition epochs', async () => {
  const harness = await cluster(1);
  for (const id of [2, 3]) await harness.register(id);
  await create(harness, 3);
  assert.equal(await later(harness), undefined);
  await harness.start([2]);
  await harness.catchUp(OFFSETS);
  const before = harness.partition(OFFSETS);
  assert.equal(await later(harness), '2');
  const after = harness.partition(OFFSETS);
  assert.deepEqual(
    [after.leaderEpoch, after.partitionEpoch],
    [before.leaderEpoch, before.partitionEpoch + 1],
  );
});

test('it gets the value when it has grown, loses it when it has shrunk, and gets it again', async () => {
  const harness = await cluster(3);
  await create(harness, 2);
  for (let round = 0; round < 2; round++) {
    await reassign(harness, [1, 2, 3]);
    assert.equal(await later(harness), undefined, 'the third replica is still being added');
    await harness.catchUp(OFFSETS);
    assert.equal(await later(harness), '2');
    await reassign(harness, [1, 2]);
    assert.equal(await later(harness), undefined);
  }
});

test('it keeps the value while brokers are away', async () => {
  const harness = await cluster(3);
  await create(harness, 3);
  for (const id of [2, 3]) harness.kill(id);
  await harness.pass(20_000);
  assert.deepEqual([harness.partition(OFFSETS).isr, own(harness)], [[1], '2']);
});

test('clusters of earlier releases and of Kafka get it too', async () => {
  assert.equal(await grown({ formatted: WITH_ELR }), '2');
  assert.equal(await grown({ formatted: WITHOUT_ELR }), '2');
  assert.equal(await grown({ settings: ['default.replication.factor=3'] }), '2');
});

test('a cluster of 0.2.0 that was created with 1 gets it only if the file now asks for more', async () => {
  const formatted = [...WITHOUT_ELR, forAll(MIN_ISR, '1'), forAll(STORAGE_KEYS.topicDefaults, 'replicas')];
  assert.equal(await grown({ formatted }), undefined);
  assert.equal(await grown({ formatted, settings: [`${MIN_ISR}=2`] }), '2');
});

test("an operator's value stays, wherever it was set", async () => {
  for (const value of ['1', '2', '3']) {
    assert.equal(await grown({ settings: [`${MIN_ISR}=${value}`] }), undefined);
    assert.equal(await grown({ formatted: WITHOUT_ELR, settings: [`${MIN_ISR}=${value}`] }), undefined);
    assert.equal(await grown({}, harness => set(harness, '', MIN_ISR, value)), undefined);
    assert.equal(
      await grown({ formatted: WITH_ELR }, harness => set(harness, '', MIN_ISR, value)),
      undefined,
    );
    assert.equal(
      await grown({ formatted: WITHOUT_ELR }, harness => set(harness, '2', MIN_ISR, value)),
      undefined,
    );
    assert.equal(await grown({}, harness => set(harness, OFFSETS, MIN_ISR, value)), value);
  }
});

test('a value that is set for all brokers later replaces the given one, but not one of the operator', async () => {
  const harness = await cluster(3);
  await create(harness, 3);
  await set(harness, '', MIN_ISR, '3');
  assert.equal(await later(harness), undefined);
  await set(harness, OFFSETS, MIN_ISR, '2');
  await set(harness, '', MIN_ISR, '1');
  assert.equal(await later(harness), '2');
});

test("the topic's value can be lowered, and comes back when that is undone", async () => {
  const harness = await cluster(3);
  await create(harness, 3);
  await set(harness, OFFSETS, MIN_ISR, '1');
  assert.equal(await later(harness), '1');
  await set(harness, OFFSETS, MIN_ISR, null);
  assert.equal(await later(harness), '2');
});

test('partitions without a leader keep their eligible replicas when the value is due to go', async () => {
  const harness = await cluster(3);
  await create(harness, 3);
  await reassign(harness, [1, 2]);
  for (const id of [1, 2]) await harness.heartbeat(id, { wantFence: true });
  for (const id of [1, 2]) harness.kill(id);
  assert.equal(await later(harness), '2');
  assert.deepEqual(harness.partition(OFFSETS).elr.toSorted(), [1, 2]);
});

test('it waits for a recovery, which has notes on the topic or has left it replicas on lost brokers', async () => {
  assert.equal(await grown({}, harness => set(harness, OFFSETS, FORMER_MIN_ISR, '0')), undefined);
  assert.equal(
    await grown({ formatted: [...WITH_ELR, forAll(STORAGE_KEYS.recoveryState, '3;3;')] }),
    undefined,
  );
  assert.equal(await grown({ formatted: [...WITH_ELR, forAll(STORAGE_KEYS.recoveryState, '5;4,5;')] }), '2');
});
