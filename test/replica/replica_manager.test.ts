import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { asLeaderEpoch, asNodeId, asPartitionIndex, asUuid } from '../../src/model/ids.ts';
import { ReplicaManager, type ReplicaManagerOptions } from '../../src/replica/replica_manager.ts';
import { loadConfiguration } from '../../src/settings/configuration.ts';
import { DynamicSettings } from '../../src/settings/dynamic_settings.ts';
import { topicSettings } from '../../src/settings/topic_settings.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

const LEADER = asNodeId(1);
const PARTITIONS = Array.from({ length: 1_200 }, (_, index) => ({
  topic: 'a',
  topicId: asUuid('a'),
  index: asPartitionIndex(index),
}));

/** A broker with a replica of each partition, and a log store whose deletions wait for {@link finish}. */
async function setUp() {
  const clock = new SimulatedClock(new SimulatedTime());
  const configuration = loadConfiguration({ overrides: ['node.id=1'], hostname: 'test' });
  assert.ok('settings' in configuration, String(configuration));
  const { current } = new DynamicSettings(configuration);
  const running: (() => void)[] = [];
  const replicas = new ReplicaManager({
    nodeId: LEADER,
    clock,
    logger: new SimulatedLogger(clock),
    settings: () => current,
    isControllerSilent: () => false,
    leadershipChanged: () => {},
    logs: {
      openLog: () => Promise.resolve(new Failure(Errors.KAFKA_STORAGE_ERROR, 'no disk')),
      deleteLog: () => new Promise<undefined>(resolve => running.push(() => resolve(undefined))),
      storeLogStart: () => Promise.resolve(undefined),
    },
  } as unknown as ReplicaManagerOptions);
  const state = {
    leader: LEADER,
    leaderEpoch: asLeaderEpoch(0),
    partitionEpoch: 0,
    replicas: [LEADER],
    isr: [LEADER],
  };
  const assignAll = (): void => {
    for (const identity of PARTITIONS) replicas.assign(identity, state, topicSettings(current, new Map()));
  };
  assignAll();
  await replicas.settled();
  /** Finishes the running deletions. @returns how many there were */
  const finish = async (): Promise<number> => {
    for (let turn = 0; turn < 10; turn++) await Promise.resolve();
    const finished = running.splice(0);
    for (const end of finished) end();
    return finished.length;
  };
  return { replicas, finish, assignAll };
}

test('the logs of a large topic are deleted in portions, so that other work can run between them', async () => {
  const { replicas, finish } = await setUp();
  for (const identity of PARTITIONS) replicas.remove(identity);
  for (let left = PARTITIONS.length; left > 0; left -= 100) assert.equal(await finish(), 100);
  assert.equal(await finish(), 0);
  await replicas.settled();
});

test('a closed broker starts no further deletions', async () => {
  const { replicas, finish } = await setUp();
  for (const identity of PARTITIONS) replicas.remove(identity);
  assert.equal(await finish(), 100);
  replicas.close();
  assert.equal(await finish(), 0);
  await replicas.settled();
});

test('a closed broker makes no further replicas', async () => {
  const { replicas, assignAll } = await setUp();
  for (const identity of PARTITIONS) replicas.remove(identity);
  replicas.close();
  assignAll();
  assert.equal([...replicas.partitions()].length, 0);
});

test('the replicas are not settled while more are expected', async () => {
  const { replicas, finish } = await setUp();
  let end = (): void => {};
  replicas.expectAssignments(
    new Promise(resolve => {
      end = resolve;
    }),
  );
  let isSettled = false;
  const settled = replicas.settled().then(() => {
    isSettled = true;
  });
  await finish();
  assert.equal(isSettled, false);
  end();
  await settled;
});
