import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deltaBetween } from '../../src/metadata/image/delta_between.ts';
import { MetadataDelta } from '../../src/metadata/image/metadata_delta.ts';
import { asLeaderEpoch, asNodeId } from '../../src/model/ids.ts';
import { MAX_RECENT_EVENTS } from '../../src/model/limits.ts';
import { MetadataWatch } from '../../src/monitor/metadata_watch.ts';
import { RecentEvents } from '../../src/monitor/recent_events.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { ImageBuilder } from '../support/image_builder.ts';

const all = [1, 2, 3];
const COUNTS = ['isrShrinks', 'isrExpands', 'elections', 'uncleanElections', 'timedOutBrokers'] as const;
type Counts = Partial<Record<(typeof COUNTS)[number], number>>;

interface Case {
  readonly what: string;
  /** Changes a partition that node 1 leads, with all replicas in sync. */
  readonly change: (image: ImageBuilder) => unknown;
  readonly counted: Counts;
  readonly unclean?: readonly string[];
  /** The brokers whose replicas left or joined. */
  readonly isrChanges?: readonly number[];
}

const p = (
  image: ImageBuilder,
  isr: readonly number[],
  leader: number,
  leaderEpoch = 0,
  isRecovering = false,
) => image.partition('t', 0, { replicas: all, isr, leader, leaderEpoch, isRecovering });

const TABLE: readonly Case[] = [
  {
    what: 'a new topic counts for nothing',
    change: image => image.partition('u', 0, { replicas: all }),
    counted: {},
  },
  {
    what: 'an in-sync replica is lost',
    change: image => p(image, [1, 2], 1),
    counted: { isrShrinks: 1 },
    isrChanges: [3],
  },
  {
    what: 'another in-sync replica becomes the leader',
    change: image => p(image, [2, 3], 2, 1),
    counted: { elections: 1 },
    isrChanges: [1],
  },
  {
    what: 'a replica that was out of sync becomes the leader',
    change: image => {
      p(image, [2], -1, 1);
      image.delta = new MetadataDelta();
      p(image, [1], 1, 2, true);
    },
    counted: { elections: 1, uncleanElections: 1, isrShrinks: 1, isrExpands: 1 },
    unclean: ['t-0'],
    isrChanges: [1, 2],
  },
  {
    what: 'an unclean leader is elected and recovers in one batch of records',
    change: image => {
      p(image, [2], -1, 1);
      p(image, [3], 3, 2, true);
      p(image, all, 3, 2);
    },
    counted: { elections: 1, uncleanElections: 1 },
    unclean: ['t-0'],
  },
  {
    what: 'an unclean leader fails, returns, and is replaced by another one',
    change: image => {
      p(image, [2], 2, 1, true);
      image.delta = new MetadataDelta();
      p(image, [2], -1, 2, true);
      p(image, [2], 2, 3, true);
      p(image, [2], -1, 4, true);
      p(image, [3], 3, 5, true);
    },
    counted: { elections: 1, uncleanElections: 1 },
    unclean: ['t-0'],
    isrChanges: [2, 3],
  },
  {
    what: 'the last leader was not in sync at first, but joined before its election',
    change: image => {
      p(image, [2, 3], 2, 1);
      p(image, [3], 3, 2);
      p(image, [3, 1], 3, 2);
      p(image, [1], 1, 3);
    },
    counted: { isrShrinks: 1 },
    isrChanges: [2, 3],
  },
  {
    what: 'a partition moves to other brokers',
    change: image => image.partition('t', 0, { replicas: [4], leaderEpoch: 1 }),
    counted: { elections: 1 },
    isrChanges: [4],
  },
  {
    what: 'a topic with an unclean leader is deleted',
    change: image => {
      p(image, [2], 2, 1, true);
      image.record('RemoveTopicRecord', { topicId: 'topic-t'.padEnd(22, 'A') });
    },
    counted: {},
  },
  { what: 'the leader stays, with a new epoch', change: image => p(image, all, 1, 1), counted: {} },
  { what: 'a partition loses its leader', change: image => p(image, all, -1, 1), counted: {} },
  { what: 'a broker is fenced', change: image => image.fence(3), counted: { timedOutBrokers: 1 } },
];

for (const { what, change, counted, unclean = [], isrChanges = [] } of TABLE) {
  for (const isActive of [true, false]) {
    test(`${what}, seen by ${isActive ? 'the active controller' : 'another node'}`, () => {
      const watch = new MetadataWatch({
        nodeId: asNodeId(1),
        clock: new SimulatedClock(new SimulatedTime()),
        isActiveController: () => isActive,
      });
      const builder = new ImageBuilder().broker(1).broker(2).broker(3);
      p(builder, all, 1);
      builder.delta = new MetadataDelta();
      change(builder);
      watch.metadataChanged(builder.delta, builder.image);
      const ofCluster = new Set<string>(['elections', 'uncleanElections', 'timedOutBrokers']);
      for (const name of COUNTS) {
        const expected = isActive || !ofCluster.has(name) ? (counted[name] ?? 0) : 0;
        assert.equal(watch[name], expected, name);
      }
      assert.deepEqual(watch.recentUncleanElections.subjects(), unclean);
      assert.deepEqual(
        watch.recentIsrChanges.subjects(),
        isrChanges.map(id => `t-0 on broker ${id}`),
      );
    });
  }
}

test('a snapshot with a partition on other brokers is not an unclean election', () => {
  const watch = new MetadataWatch({
    nodeId: asNodeId(1),
    clock: new SimulatedClock(new SimulatedTime()),
    isActiveController: () => true,
  });
  const before = new ImageBuilder().partition('t', 0, { replicas: [1, 2] });
  for (const [isRecovering, unclean] of [
    [false, []],
    [true, ['t-0']],
  ] as const) {
    const after = new ImageBuilder().partition('t', 0, { replicas: [3], leaderEpoch: 4, isRecovering });
    watch.metadataChanged(deltaBetween(before.image, after.image), after.image);
    assert.deepEqual(watch.recentUncleanElections.subjects(), unclean);
  }
});

test('each new leader of the quorum counts once, and the one at the start is no recent event', () => {
  const watch = new MetadataWatch({
    nodeId: asNodeId(1),
    clock: new SimulatedClock(new SimulatedTime()),
    isActiveController: () => false,
  });
  for (const [leader, epoch] of [
    [undefined, 1],
    [2, 1],
    [2, 1],
    [undefined, 2],
    [3, 2],
  ] as const)
    watch.leaderChanged({
      leaderId: leader === undefined ? undefined : asNodeId(leader),
      epoch: asLeaderEpoch(epoch),
    });
  assert.equal(watch.controllerChanges, 2);
  assert.deepEqual(watch.recentControllerChanges.subjects(), ['3']);
});

test('recent events are returned by their age, and their number is limited', async () => {
  const time = new SimulatedTime();
  const events = new RecentEvents(new SimulatedClock(time), 100);
  events.add('a');
  await time.advance(99);
  events.add('b');
  assert.deepEqual(events.subjects(), ['a', 'b']);
  await time.advance(1);
  assert.deepEqual(events.subjects(), ['b']);
  await time.advance(98);
  events.add('c');
  await time.advance(3);
  events.add('d');
  assert.deepEqual(events.subjects(), ['c', 'd']);
  await time.advance(100);
  assert.deepEqual(events.subjects(), []);
  for (let index = 0; index <= MAX_RECENT_EVENTS; index++) events.add(String(index));
  const kept = events.subjects();
  assert.equal(kept.at(-1), String(MAX_RECENT_EVENTS));
  assert.ok(kept.length <= MAX_RECENT_EVENTS);
});
