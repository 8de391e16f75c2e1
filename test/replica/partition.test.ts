import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { asLeaderEpoch, asNodeId } from '../../src/model/ids.ts';
import { ok, refused } from '../support/log_world.ts';
import {
  commitOf,
  NODE,
  PartitionWorld,
  producerBatch,
  SESSION_TIMEOUT_MS,
  stateOf,
} from '../support/partition_world.ts';

let world: PartitionWorld;

beforeEach(() => {
  world = new PartitionWorld({ syncMs: 5 });
});

const ALL = { requiredAcks: -1, origin: 'client' } as const;

test('a record is committed when it is on disk, not before', async () => {
  const partition = await world.leading();
  const { lastOffset } = ok(partition.append(producerBatch({ count: 3 }), ALL));
  const commit = commitOf(partition, lastOffset + 1n);
  assert.equal(world.log.highWatermark, 0n);
  assert.equal(commit.result, undefined);
  await world.time.advance(20);
  assert.equal(world.log.highWatermark, 3n);
  assert.equal(commit.result, 'committed');
});

test('with write.caching, a record is committed at once', async () => {
  const partition = await world.leading({ 'write.caching': 'true' });
  ok(partition.append(producerBatch({ count: 3 }), ALL));
  // The first append waits for the mark of write caching.
  await world.time.advance(50);
  ok(partition.append(producerBatch({ count: 3 }), ALL));
  assert.equal(commitOf(partition, 6n).result, 'committed');
});

test('appends during a sync share the next sync', async () => {
  const partition = await world.leading();
  const commits: { result: string | undefined }[] = [];
  for (let batch = 0; batch < 10; batch++) {
    const { lastOffset } = ok(partition.append(producerBatch(), ALL));
    commits.push(commitOf(partition, lastOffset + 1n));
  }
  const before = world.time.executedCount;
  await world.time.advance(30);
  assert.ok(
    commits.every(commit => commit.result === 'committed'),
    'all are committed',
  );
  assert.ok(world.time.executedCount - before < 10, 'by fewer syncs than there were batches');
});

test('leaderLog returns the log only to clients with the current epoch, and only if this broker leads', async () => {
  const partition = world.newPartition();
  assert.equal(refused(partition.leaderLog()).code, Errors.NOT_LEADER_OR_FOLLOWER);
  const log = await world.open();
  partition.opened(log);
  assert.equal(refused(partition.leaderLog()).code, Errors.NOT_LEADER_OR_FOLLOWER);
  partition.apply(stateOf({ leaderEpoch: asLeaderEpoch(4), partitionEpoch: 7 }));
  assert.equal(ok(partition.leaderLog()), log);
  assert.equal(ok(partition.leaderLog(4)), log);
  assert.equal(refused(partition.leaderLog(3)).code, Errors.FENCED_LEADER_EPOCH);
  assert.equal(refused(partition.leaderLog(5)).code, Errors.UNKNOWN_LEADER_EPOCH);
  partition.apply(stateOf({ leader: asNodeId(2), leaderEpoch: asLeaderEpoch(5), partitionEpoch: 8 }));
  assert.equal(refused(partition.leaderLog()).code, Errors.NOT_LEADER_OR_FOLLOWER);
  assert.equal(refused(partition.append(producerBatch(), ALL)).code, Errors.NOT_LEADER_OR_FOLLOWER);
});

test('an older state from the metadata is ignored', async () => {
  const partition = await world.leading();
  partition.apply(stateOf({ leaderEpoch: asLeaderEpoch(3), partitionEpoch: 5 }));
  partition.apply(stateOf({ leader: asNodeId(2), leaderEpoch: asLeaderEpoch(2), partitionEpoch: 4 }));
  assert.equal(partition.isLeader, true);
  assert.equal(partition.leaderEpoch, 3);
});

test('the log has the leader epoch from its first record on', async () => {
  const partition = await world.leading();
  ok(partition.append(producerBatch({ count: 2 }), ALL));
  partition.apply(stateOf({ leaderEpoch: asLeaderEpoch(6), partitionEpoch: 1 }));
  ok(partition.append(producerBatch(), ALL));
  assert.deepEqual(world.log.leaderEpochs, [
    { leaderEpoch: 0, startOffset: 0n },
    { leaderEpoch: 6, startOffset: 2n },
  ]);
});

test('waits for a commit fail when the leadership ends', async () => {
  const partition = await world.leading();
  ok(partition.append(producerBatch(), ALL));
  const commit = commitOf(partition, 1n);
  partition.apply(stateOf({ leader: asNodeId(2), leaderEpoch: asLeaderEpoch(1), partitionEpoch: 1 }));
  assert.match(commit.result ?? '', /^NOT_LEADER_OR_FOLLOWER: .*broker 2 leads it/);
});

test('requests to a closed partition fail with its reason, also those that were waiting', async () => {
  const partition = await world.leading();
  ok(partition.append(producerBatch(), ALL));
  const commit = commitOf(partition, 1n);
  const reason = new Failure(Errors.KAFKA_STORAGE_ERROR, 'the disk is gone');
  partition.close(reason);
  assert.equal(commit.result, 'KAFKA_STORAGE_ERROR: the disk is gone');
  assert.equal(partition.leaderLog(), reason);
  assert.equal(String(partition.append(producerBatch(), ALL)), String(reason));
});

test('acks=all needs min.insync.replicas, but at most the number of replicas', async () => {
  const partition = await world.leading({ 'min.insync.replicas': '2' });
  ok(partition.append(producerBatch(), ALL));
  partition.apply(stateOf({ replicas: [NODE, asNodeId(2)], isr: [NODE], partitionEpoch: 1 }));
  assert.equal(refused(partition.append(producerBatch(), ALL)).code, Errors.NOT_ENOUGH_REPLICAS);
  ok(partition.append(producerBatch(), { requiredAcks: 1, origin: 'client' }));
  assert.match(partition.underMinIsr() ?? '', /1 in-sync replica, but min.insync.replicas is 2/);
});

test('a partition that is deleted while its log opens never leads', async () => {
  const partition = world.newPartition();
  partition.apply(stateOf());
  partition.close(new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, 'deleted'));
  partition.opened(await world.open());
  assert.equal(partition.isLeader, false);
  assert.equal(refused(partition.leaderLog()).code, Errors.UNKNOWN_TOPIC_OR_PARTITION);
});

test('the high watermark is not reported before it has reached the start of the leadership', async () => {
  const partition = await world.leading();
  ok(partition.append(producerBatch(), ALL));
  partition.apply(stateOf({ leaderEpoch: asLeaderEpoch(1), partitionEpoch: 1 }));
  assert.equal(partition.offsetsUnavailable()?.code, Errors.OFFSET_NOT_AVAILABLE);
  await world.time.advance(20);
  assert.equal(partition.offsetsUnavailable(), undefined);
});

test('an isolated leader sends its clients elsewhere', async () => {
  const partition = await world.leading();
  const follower = asNodeId(2);
  partition.apply(stateOf({ replicas: [NODE, follower], isr: [NODE, follower], partitionEpoch: 1 }));
  const fetched = () => {
    const report = { fetchOffset: 0n as never, logStartOffset: 0n as never, brokerEpoch: -1n as never };
    assert.equal(partition.asLeader.followerFetched(follower, report), undefined);
  };
  fetched();
  ok(partition.append(producerBatch(), ALL));
  const commit = commitOf(partition, 1n);
  await world.time.advance(SESSION_TIMEOUT_MS + 1);
  // Only the follower is silent. The controller will remove it from the in-sync replicas.
  partition.asLeader.failCommitsIfIsolated();
  assert.equal(partition.isolationFailure(), undefined);
  world.isControllerSilent = true;
  assert.equal(refused(partition.append(producerBatch(), ALL)).code, Errors.NOT_LEADER_OR_FOLLOWER);
  assert.equal(commit.result, undefined);
  partition.asLeader.failCommitsIfIsolated();
  assert.match(
    commit.result ?? '',
    /^NOT_LEADER_OR_FOLLOWER: .*neither from the controller nor from broker 2/,
  );
  // The follower may have sent this fetch long ago, if this process was paused.
  fetched();
  assert.equal(refused(partition.append(producerBatch(), ALL)).code, Errors.NOT_LEADER_OR_FOLLOWER);
  // Only the controller is silent. The in-sync replicas continue.
  fetched();
  assert.equal(partition.isolationFailure(), undefined);
  ok(partition.append(producerBatch(), ALL));
});

test('a leader without in-sync followers is never isolated', async () => {
  const partition = await world.leading();
  world.isControllerSilent = true;
  await world.time.advance(60_000);
  ok(partition.append(producerBatch(), ALL));
  partition.apply(stateOf({ replicas: [NODE, asNodeId(2)], isr: [NODE], partitionEpoch: 1 }));
  ok(partition.append(producerBatch(), ALL));
});
