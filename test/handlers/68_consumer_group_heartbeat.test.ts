import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FindCoordinator } from '../../src/messages/10_find_coordinator.ts';
import { ApiVersions } from '../../src/messages/18_api_versions.ts';
import { UpdateFeatures } from '../../src/messages/57_update_features.ts';
import { ConsumerGroupHeartbeat } from '../../src/messages/68_consumer_group_heartbeat.ts';
import { ConsumerGroupDescribe } from '../../src/messages/69_consumer_group_describe.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { SingleNode } from '../support/single_node.ts';

const JOIN = {
  groupId: 'group',
  memberId: 'member',
  memberEpoch: 0,
  rebalanceTimeoutMs: 1000,
  subscribedTopicNames: ['events'],
  topicPartitions: [],
};

async function askBoth(node: SingleNode): Promise<number[]> {
  const { errorCode } = await node.send(ConsumerGroupHeartbeat, 1, JOIN);
  const { groups } = await node.send(ConsumerGroupDescribe, 1, {
    groupIds: ['group'],
    includeAuthorizedOperations: false,
  });
  return [errorCode, groups[0]!.errorCode];
}

test('consumer groups need the feature group.version', async () => {
  const node = await SingleNode.start();
  await node.send(FindCoordinator, 4, { key: '', keyType: 0, coordinatorKeys: ['group'] });
  await node.time.advance(1000);
  assert.deepEqual(await askBoth(node), [Errors.NONE, Errors.NONE]);
  await node.send(UpdateFeatures, 1, {
    timeoutMs: 1000,
    featureUpdates: [{ feature: 'group.version', maxVersionLevel: 0, upgradeType: 3, allowDowngrade: false }],
  });
  await node.time.advance(1000);
  assert.deepEqual(await askBoth(node), [Errors.UNSUPPORTED_VERSION, Errors.UNSUPPORTED_VERSION]);
  await node.stop();
});

test('consumer groups need their protocol in the settings of the broker', async () => {
  const node = await SingleNode.start(['group.coordinator.rebalance.protocols=classic']);
  assert.deepEqual(await askBoth(node), [Errors.UNSUPPORTED_VERSION, Errors.UNSUPPORTED_VERSION]);
  await node.stop();
});

/** The interval that a joining member gets; a member without software sends no ApiVersions. */
async function intervalFor(
  software: string | undefined,
  settings: string[] = [],
  instanceId: string | null = null,
): Promise<number> {
  const node = await SingleNode.start(settings);
  await node.send(FindCoordinator, 4, { key: '', keyType: 0, coordinatorKeys: ['group'] });
  await node.time.advance(1000);
  if (software !== undefined)
    await node.send(ApiVersions, 3, { clientSoftwareName: software, clientSoftwareVersion: '1' });
  const { heartbeatIntervalMs } = await node.send(ConsumerGroupHeartbeat, 1, { ...JOIN, instanceId });
  await node.stop();
  return heartbeatIntervalMs;
}

test('librdkafka gets the configured heartbeat interval, because it takes the interval as a timeout', async () => {
  for (const software of ['librdkafka', 'confluent-kafka-go'])
    assert.equal(await intervalFor(software), 5000);
  for (const software of ['apache-kafka-java', 'kgo', undefined])
    assert.equal(await intervalFor(software), 200);
});

test('with disconnect.timeout.ms, librdkafka gets a short heartbeat interval, unless the member is static', async () => {
  const settings = ['group.disconnect.timeout.ms=2000'];
  assert.equal(await intervalFor('librdkafka', settings), 200);
  assert.equal(await intervalFor('librdkafka', settings, 'one'), 5000);
});
