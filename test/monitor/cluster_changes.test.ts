import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { MetadataDelta } from '../../src/metadata/image/metadata_delta.ts';
import { asLeaderEpoch, asNodeId } from '../../src/model/ids.ts';
import { MAX_EVENT_ITEMS, MAX_REMEMBERED_CHANGES } from '../../src/model/limits.ts';
import type { ClusterChange } from '../../src/monitor/cluster_change.ts';
import { ClusterChanges } from '../../src/monitor/cluster_changes.ts';
import { UnhurriedSubscriber } from '../../src/monitor/unhurried_subscriber.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { ImageBuilder } from '../support/image_builder.ts';

const all = [1, 2, 3];

/** Changes a cluster of three brokers with one partition. @returns the reported changes */
function told(change: (image: ImageBuilder) => unknown): { told: ClusterChange[]; changes: ClusterChanges } {
  const changes = new ClusterChanges(new SimulatedClock(new SimulatedTime()));
  const image = new ImageBuilder().broker(1).broker(2).broker(3).partition('t', 0, { replicas: all });
  changes.metadataChanged(new MetadataDelta());
  const seen: ClusterChange[] = [];
  changes.watch(some => seen.push(...some));
  image.delta = new MetadataDelta();
  change(image);
  changes.metadataChanged(image.delta);
  changes.caughtUp();
  return { told: seen, changes };
}

const TABLE: readonly (readonly [
  what: string,
  change: (image: ImageBuilder) => unknown,
  texts: readonly string[],
])[] = [
  [
    'a broker that dies',
    image => image.fence(2),
    ['Broker 2 is not alive: its partitions get other leaders'],
  ],
  ['a new broker', image => image.broker(4, { fenced: true }), ['Broker 4 has registered']],
  [
    'another leader, and one in-sync replica less',
    image => image.partition('t', 0, { replicas: all, isr: [2, 3], leader: 2, leaderEpoch: 1 }),
    ['The leader of t-0 is broker 2 instead of 1', '1 partition lost in-sync replicas'],
  ],
  [
    'a partition that loses its leader',
    image => image.partition('t', 0, { replicas: all, leader: -1, leaderEpoch: 1 }),
    ['t-0 has lost its leader, broker 1'],
  ],
  ['a new topic', image => image.partition('u', 0, { replicas: all }), ['Topic u was created']],
  [
    'more partitions of a topic',
    image => image.partition('t', 1, { replicas: all }),
    ['Topic t was changed'],
  ],
  [
    'a changed setting of a topic',
    image => image.topicSetting('t', 'retention.ms', '1'),
    ['Topic t was changed'],
  ],
];

describe('changes in the cluster', () => {
  for (const [what, change, texts] of TABLE) {
    test(what, () => {
      assert.deepEqual(
        told(change).told.map(({ text }) => text),
        texts,
      );
    });
  }

  test('the state at the start of the node is not a change', () => {
    const changes = new ClusterChanges(new SimulatedClock(new SimulatedTime()));
    const image = new ImageBuilder();
    image.delta = new MetadataDelta();
    image.broker(1).partition('t', 0, { replicas: [1] });
    changes.metadataChanged(image.delta);
    changes.leaderChanged({ leaderId: asNodeId(1), epoch: asLeaderEpoch(3) });
    changes.leaderChanged({ leaderId: asNodeId(1), epoch: asLeaderEpoch(3) });
    changes.caughtUp();
    assert.deepEqual(changes.recent, []);
    for (const epoch of [4, 5]) changes.leaderChanged({ leaderId: undefined, epoch: asLeaderEpoch(epoch) });
    changes.leaderChanged({ leaderId: asNodeId(2), epoch: asLeaderEpoch(6) });
    changes.caughtUp();
    assert.deepEqual(
      changes.recent.map(({ text }) => text),
      ['This node knows of no active controller', 'Node 2 is the active controller in epoch 6'],
    );
  });

  test('the last change of a broker has a time', () => {
    const { changes } = told(image => image.fence(2));
    assert.equal(changes.brokerSinceMs(asNodeId(1)), undefined);
    assert.equal(typeof changes.brokerSinceMs(asNodeId(2)), 'number');
  });

  test('many new leaders are counted, and not all listed', () => {
    const { told: seen } = told(image => {
      for (let index = 1; index <= MAX_EVENT_ITEMS + 5; index++)
        image.partition('t', index, { replicas: all });
      image.delta = new MetadataDelta();
      for (let index = 1; index <= MAX_EVENT_ITEMS + 5; index++) {
        image.partition('t', index, { replicas: all, leader: 3, leaderEpoch: 1 });
      }
    });
    const [moves] = seen;
    assert.equal(moves?.text, `${MAX_EVENT_ITEMS + 5} partitions moved from broker 1 to other leaders: 3`);
    assert.ok(moves?.kind === 'leaders' && moves.isCut && moves.moves.length === MAX_EVENT_ITEMS);
    assert.equal(moves.count, MAX_EVENT_ITEMS + 5);
  });

  test('the loss of a broker with many partitions is one change of each kind', async () => {
    const time = new SimulatedTime();
    const clock = new SimulatedClock(time);
    const changes = new ClusterChanges(clock);
    const subscriber = new UnhurriedSubscriber(clock, [changes]);
    const builder = new ImageBuilder().broker(1).broker(2);
    const [steps, size] = [5, 1_000];
    for (let index = 0; index < steps * size; index++) builder.partition('t', index, { replicas: [1, 2] });
    changes.metadataChanged(new MetadataDelta());
    for (let step = 0; step < steps; step++) {
      builder.delta = new MetadataDelta();
      for (let index = step * size; index < (step + 1) * size; index++) {
        builder.partition('t', index, { replicas: [1, 2], isr: [2], leader: 2, leaderEpoch: 1 });
      }
      if (step === steps - 1) builder.fence(1);
      subscriber.metadataChanged(builder.delta, builder.image);
      await time.advance(240);
    }
    await time.advance(100);
    assert.deepEqual(
      changes.recent.map(({ text }) => text),
      [
        'Broker 1 is not alive: its partitions get other leaders',
        '5000 partitions moved from broker 1 to other leaders: 2',
        '5,000 partitions lost in-sync replicas',
      ],
    );
  });

  test('a limited number of changes is remembered, and former watchers get none', () => {
    const changes = new ClusterChanges(new SimulatedClock(new SimulatedTime()));
    let count = 0;
    const unwatch = changes.watch(() => count++);
    for (let epoch = 0; epoch < MAX_REMEMBERED_CHANGES + 10; epoch++) {
      if (epoch === 5) unwatch();
      changes.leaderChanged({ leaderId: asNodeId(1), epoch: asLeaderEpoch(epoch) });
      changes.caughtUp();
    }
    assert.equal(changes.recent.length, MAX_REMEMBERED_CHANGES);
    assert.equal(count, 4);
  });
});
