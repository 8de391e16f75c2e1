import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Produce } from '../../src/messages/00_produce.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { AlterReplicaLogDirs } from '../../src/messages/34_alter_replica_log_dirs.ts';
import { AlterPartitionReassignments } from '../../src/messages/45_alter_partition_reassignments.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { asNodeId, asPartitionIndex } from '../../src/model/ids.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { ClusterWorld } from '../support/cluster_world.ts';
import { ok } from '../support/log_world.ts';

const TOPIC = 'events';
const NODES = [1, 2, 3];

class MovingCluster extends ClusterWorld {
  #produced = 0;

  partition(id: number) {
    return this.machine(id).services!.replicas.partition(TOPIC, asPartitionIndex(0));
  }

  log(id: number) {
    const partition = this.partition(id);
    assert.ok('log' in partition && partition.log !== undefined);
    return partition.log;
  }

  get told() {
    return this.machine(1).broker!.image.topics.byName(TOPIC)!;
  }

  get fetchRequest() {
    const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }];
    const topics = [{ topic: TOPIC, topicId: this.told.id, partitions }];
    return { maxWaitMs: 10_000, minBytes: 1, topics, forgottenTopicsData: [] };
  }

  /** Produces a record with acks=all, which must succeed. */
  async produce(): Promise<void> {
    const { id, partitions } = this.told;
    const value = Buffer.from(String(this.#produced++).padEnd(500));
    const { buffer } = buildBatch([{ timestamp: BigInt(Math.floor(this.time.nowMs)), key: null, value }]);
    const { responses } = await this.ask(partitions[0]!.leader, Produce, {
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: TOPIC, topicId: id, partitionData: [{ index: 0, records: [buffer] }] }],
    });
    assert.equal(responses[0]!.partitionResponses[0]!.errorCode, Errors.NONE);
  }

  async reassign(replicas: readonly number[]): Promise<void> {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, replicas: [...replicas] }] }];
    const { responses } = await this.ask(replicas[0]!, AlterPartitionReassignments, {
      topics,
      timeoutMs: 10_000,
    });
    assert.equal(responses[0]!.partitions[0]!.errorCode, Errors.NONE);
    await this.until(() => this.told.partitions[0]!.replicas.length === replicas.length);
  }

  async move(id: number, path: string): Promise<void> {
    const dirs = [{ path, topics: [{ name: TOPIC, partitions: [0] }] }];
    const { results } = await this.ask(id, AlterReplicaLogDirs, { dirs });
    assert.equal(results[0]!.partitions[0]!.errorCode, Errors.NONE);
  }
}

test('replicas stay in sync while they move between log directories', async () => {
  const world = new MovingCluster({ combined: 3, settings: ['log.dirs=/a,/b'] });
  await world.start();
  await world.createTopic(1, TOPIC, { replicas: 3, configs: { 'min.insync.replicas': '3' } });
  await world.until(() => NODES.every(id => world.told.partitions[0]!.isr.includes(asNodeId(id))));
  for (let count = 0; count < 100; count++) await world.produce();
  for (let round = 0; round < 4; round++) {
    const targets = NODES.map(id => (world.log(id).directory.startsWith('/a/') ? '/b' : '/a'));
    const isThere = (id: number) => world.log(id).directory === `${targets[id - 1]}/${TOPIC}-0`;
    for (const id of NODES) await world.move(id, targets[id - 1]!);
    while (!NODES.every(isThere)) {
      await world.produce();
      assert.equal(world.told.partitions[0]!.isr.length, 3);
    }
    await world.produce();
    // A replica can't lead after a failure of its old directory unless the metadata has the new one.
    await world.until(() =>
      NODES.every(id => {
        const { directories } = world.machine(id).services!;
        const told = world.told.partitions[0]!.directoryOf(asNodeId(id));
        return directories.directoryIdOf(world.log(id)) === told;
      }),
    );
  }
  const ends = NODES.map(id => world.log(id).endOffset);
  assert.equal(new Set(ends).size, 1);
  assert.equal(new Set(NODES.map(id => world.log(id).sizeBytes)).size, 1);
});

test('a broker that has missed the removal of its replica reports its directory when it is added again', async () => {
  const world = new MovingCluster({ combined: 3, settings: ['log.dirs=/a,/b'] });
  await world.start();
  await world.createTopic(1, TOPIC, { replicas: 3 });
  const isReported = () =>
    world.machine(3).services!.directories.directoryIdOf(world.log(3)) ===
    world.told.partitions[0]!.directoryOf(asNodeId(3));
  await world.produce();
  await world.until(isReported);
  await world.time.advance(1_000);
  const log = world.log(3);
  world.machine(3).pause();
  await world.until(() => !world.told.partitions[0]!.isr.includes(asNodeId(3)));
  await world.reassign([1, 2]);
  await world.reassign(NODES);
  world.machine(3).resume();
  await world.until(() => world.told.partitions[0]!.isr.length === 3 && isReported());
  assert.equal(world.log(3), log);
});

test('a leader that loses its replica sends waiting consumers to the next leader', async () => {
  const world = new MovingCluster({ combined: 3 });
  await world.start();
  await world.createTopic(1, TOPIC, { replicas: 3 });
  await world.time.advance(1_000);
  const { leader } = world.told.partitions[0]!;
  const fetching = world.tryToAsk(leader, Fetch, world.fetchRequest);
  await world.time.advance(100);
  await world.reassign(NODES.filter(id => id !== leader));
  const [answer] = ok(await world.time.run(fetching)).responses[0]!.partitions;
  assert.equal(answer!.errorCode, Errors.NOT_LEADER_OR_FOLLOWER);
  assert.equal(answer!.currentLeader?.leaderId, world.told.partitions[0]!.leader);
});

test('a fetch learns the leader only together with its address', async () => {
  const world = new MovingCluster({ combined: 3 });
  await world.start();
  await world.createTopic(1, TOPIC, { replicas: 3 });
  await world.time.advance(1_000);
  const { leader } = world.told.partitions[0]!;
  const hintOf = async (maxVersion: number) => {
    const other = NODES.find(id => id !== leader)!;
    const { responses, nodeEndpoints } = await world.ask(other, Fetch, world.fetchRequest, { maxVersion });
    return [
      responses[0]!.partitions[0]!.currentLeader?.leaderId ?? -1,
      nodeEndpoints.map(each => each.nodeId),
    ];
  };
  await world.reassign([leader]);
  assert.deepEqual(
    [await hintOf(12), await hintOf(15), await hintOf(16)],
    [
      [-1, []],
      [-1, []],
      [leader, [leader]],
    ],
  );
});
