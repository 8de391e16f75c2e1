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

test('only clients that do not take it as a timeout get a shorter heartbeat interval than the configured one', async () => {
  const node = await SingleNode.start();
  await node.send(FindCoordinator, 4, { key: '', keyType: 0, coordinatorKeys: ['group'] });
  await node.time.advance(1000);
  const intervals = { 'apache-kafka-java': 200, kgo: 200, librdkafka: 5000, 'confluent-kafka-go': 5000 };
  for (const [name, intervalMs] of Object.entries(intervals)) {
    await node.send(ApiVersions, 3, { clientSoftwareName: name, clientSoftwareVersion: '1' });
    const { heartbeatIntervalMs } = await node.send(ConsumerGroupHeartbeat, 1, { ...JOIN, memberId: name });
    assert.equal(heartbeatIntervalMs, intervalMs, name);
  }
  await node.stop();
});
