import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metadata } from '../../src/messages/03_metadata.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';
import { ok } from '../support/log_world.ts';

const NEW_TOPIC = {
  topics: [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 20_000,
};

async function start() {
  const world = new ClusterWorld({ combined: 3 });
  await world.start();
  await world.createTopic(1, 't', { partitions: 3, replicas: 3 });
  await world.time.advance(2_000);
  const controller = world.active!;
  const [follower, third] = world.all.filter(each => each !== controller) as [Machine, Machine];
  const stopsWithin = async (limitMs: number, machine: Machine) => {
    const startedMs = world.time.nowMs;
    await world.time.run(machine.stop());
    assert.ok(world.time.nowMs - startedMs < limitMs, `${world.time.nowMs - startedMs} ms`);
  };
  return { world, controller, follower, third, stopsWithin };
}

function fillDisk({ disk }: Machine): void {
  disk.faults = ({ kind }) => (kind === 'write' ? { code: 'ENOSPC' } : undefined);
}

test('a controller whose metadata log fails while it shuts down waits for no handover', async () => {
  const { controller, stopsWithin } = await start();
  fillDisk(controller);
  await stopsWithin(1_500, controller);
});

test('a controller whose metadata log has failed sends clients to another one', async () => {
  const { controller, world } = await start();
  const { quorum } = controller.services!;
  fillDisk(controller);
  void controller.stop();
  await world.until(() => quorum.hasEnded);
  assert.equal((await world.createTopic(controller.id, 'late')).errorCode, Errors.NOT_CONTROLLER);
});

test('a follower whose metadata log has failed gives up a leader that has resigned', async () => {
  const { controller, follower, stopsWithin, world } = await start();
  const { quorum } = follower.services!;
  fillDisk(follower);
  void world.tryToAsk(controller.id, CreateTopics, NEW_TOPIC);
  await world.until(() => quorum.hasEnded);
  controller.services!.quorum.resign(quorum.leaderAndEpoch.epoch);
  await stopsWithin(3_000, follower);
});

test('a request that waits for a controller gets its answer when the node shuts down', async () => {
  const { controller, follower, stopsWithin, third, world } = await start();
  controller.kill();
  third.kill();
  const created = world.tryToAsk(follower.id, CreateTopics, NEW_TOPIC);
  await world.time.advance(10);
  await stopsWithin(3_000, follower);
  assert.equal(ok(await created).topics[0]!.errorCode, Errors.NOT_CONTROLLER);
});

test('a controller that shuts down passes the requests of clients on to its successor', async () => {
  const { controller, world } = await start();
  const codes = new Set<number>();
  const askUntilClosed = async () => {
    for (;;) {
      const answer = await world.tryToAsk(controller.id, CreateTopics, { ...NEW_TOPIC, validateOnly: true });
      if (failed(answer)) return;
      codes.add(answer.topics[0]!.errorCode);
    }
  };
  await world.time.run(Promise.all([controller.stop(), askUntilClosed()]));
  assert.deepEqual([...codes], [Errors.NONE]);
});

test('new topics get all their replicas while a broker shuts down and is away', async () => {
  const { controller, follower, world } = await start();
  const create = async (name: string, replicas: number) => {
    assert.equal((await world.createTopic(controller.id, name, { replicas })).errorCode, Errors.NONE);
    const [partition] = controller.broker!.image.topics.byName(name)!.partitions;
    assert.equal(partition!.replicas.length, 3);
    assert.deepEqual(
      partition!.isr.toSorted(),
      [1, 2, 3].filter(id => id !== follower.id),
    );
  };
  const stopping = follower.stop();
  await world.until(
    () => controller.broker!.image.cluster.brokers.get(asNodeId(follower.id))!.inControlledShutdown,
  );
  await create('during', 3);
  await world.time.run(stopping);
  await create('after', 3);
  await create('by-default', -1);
});

test('the last broker lists itself until it has shut down', async () => {
  const world = new ClusterWorld({ combined: 1 });
  await world.start();
  await world.createTopic(1, 't', { replicas: 1 });
  const lists = new Set<string>();
  const askUntilClosed = async () => {
    for (;;) {
      const answer = await world.tryToAsk(1, Metadata, {
        topics: null,
        includeClusterAuthorizedOperations: false,
        includeTopicAuthorizedOperations: false,
      });
      if (failed(answer)) return;
      lists.add(answer.brokers.map(({ nodeId }) => nodeId).join());
    }
  };
  await world.time.run(Promise.all([askUntilClosed(), world.machine(1).stop()]));
  assert.deepEqual([...lists], ['1']);
});
