import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeHealth } from '../../src/cli/cluster/health_verdict.ts';
import type { Clock } from '../../src/model/ports.ts';
import { CLUSTER_RULES } from '../../src/monitor/alerts/rules/cluster_rules.ts';
import { findingsOf } from '../../src/monitor/alerts/rules/rule.ts';
import { clusterHealth } from '../../src/monitor/health.ts';
import { imageState } from '../../src/monitor/image_state.ts';
import { type HealthStatus, judgeCluster, judgeWithRests } from '../../src/monitor/judge_cluster.ts';
import { clusterView, WITHOUT_EVENTS } from '../support/cluster_view.ts';
import type { ImageBuilder } from '../support/image_builder.ts';

const all = [1, 2, 3];
const three = (image: ImageBuilder) => image.broker(1).broker(2).broker(3);
const inRacks = (image: ImageBuilder, racks: string) =>
  [...racks].reduce((built, rack, at) => built.broker(at + 1, { rack }), image);

interface Case {
  readonly cluster: string;
  readonly build: (image: ImageBuilder) => ImageBuilder;
  readonly view?: Parameters<typeof clusterView>[1];
  readonly status: HealthStatus;
  readonly problems: readonly string[];
}

const TABLE: readonly Case[] = [
  {
    cluster: 'with everything in sync',
    build: image => three(image).partition('a', 0, { replicas: all }),
    status: 'green',
    problems: [],
  },
  {
    cluster: 'with a topic of one replica and min.insync.replicas=2',
    build: image =>
      three(image)
        .topicSetting('a', 'min.insync.replicas', '2')
        .partition('a', 0, { replicas: [1] }),
    status: 'green',
    problems: ['SingleCopy'],
  },
  {
    cluster: 'with an offline partition',
    build: image => three(image).partition('a', 0, { replicas: all, isr: [1], leader: -1 }),
    status: 'red',
    problems: ['OfflinePartitions'],
  },
  {
    cluster: 'with too few in-sync replicas for acks=all',
    build: image =>
      three(image)
        .topicSetting('a', 'min.insync.replicas', '2')
        .partition('a', 0, { replicas: all, isr: [1] }),
    status: 'red',
    problems: ['UnderMinIsr'],
  },
  {
    cluster: 'with a fenced broker and its replica out of sync',
    build: image =>
      image
        .broker(1)
        .broker(2)
        .broker(3, { fenced: true })
        .partition('a', 0, { replicas: all, isr: [1, 2] }),
    status: 'yellow',
    problems: ['BrokerDown', 'UnderReplicatedPartitions'],
  },
  {
    cluster: 'with all brokers fenced',
    build: image => image.broker(1, { fenced: true }).broker(2, { fenced: true }),
    status: 'red',
    problems: ['BrokersDown'],
  },
  {
    cluster: 'with a leader that is not the preferred replica',
    build: image => three(image).partition('a', 0, { replicas: all, leader: 2 }),
    status: 'yellow',
    problems: ['PreferredReplicaImbalance'],
  },
  {
    cluster: 'with a single copy, and brokers of one machine only',
    build: image =>
      image
        .broker(1, { machine: 'one' })
        .broker(2, { machine: 'one' })
        .partition('a', 0, { replicas: [1] }),
    status: 'green',
    problems: [],
  },
  {
    cluster: 'with two of three replicas in one rack, and no broker in a third rack',
    build: image =>
      inRacks(image, 'aab')
        .topicSetting('a', 'min.insync.replicas', '2')
        .partition('a', 0, { replicas: all }),
    status: 'green',
    problems: ['RackCannotBeLost'],
  },
  {
    cluster: 'with two of three replicas in one rack, and a broker in a third rack',
    build: image => inRacks(image, 'aabc').partition('a', 0, { replicas: all }),
    status: 'green',
    problems: ['ReplicasNotSpread'],
  },
  {
    cluster: 'with a broker that lacks a rack',
    build: image => inRacks(image, 'ab').broker(3).partition('a', 0, { replicas: all }),
    status: 'green',
    problems: ['RackUnknown'],
  },
  {
    cluster: 'with a lost voter',
    build: three,
    view: {
      voters: [
        { id: 1, behindMs: 0 },
        { id: 2, behindMs: Number.POSITIVE_INFINITY },
      ],
    },
    status: 'yellow',
    problems: ['QuorumVoterLagging'],
  },
  {
    cluster: 'that lets everyone who reaches it do everything',
    build: three,
    view: { isOpenToAll: true },
    status: 'green',
    problems: ['OpenToAll'],
  },
  {
    cluster: 'without an active controller',
    build: three,
    view: { leaderId: undefined },
    status: 'red',
    problems: ['NoActiveController'],
  },
];

/** Alerts that fire besides the one of the worse problem, and problems that the rules about the cluster leave out. */
const BESIDES: Readonly<Record<string, string>> = {
  UnderMinIsr: 'UnderReplicatedPartitions',
  BrokersDown: 'BrokerDown',
};
const WITHOUT_CLUSTER_RULE = [
  'SingleCopy',
  'OpenToAll',
  'NoActiveController',
  'RackCannotBeLost',
  'RackUnknown',
];

for (const { build, cluster, problems, status, view: more } of TABLE) {
  test(`health, alerts and "odradek cluster health" say the same of a cluster ${cluster}`, () => {
    const view = clusterView(build, more);
    const state = imageState(view);
    const health = clusterHealth(view);
    assert.equal(health.status, status);
    assert.deepEqual(
      health.reasons.map(({ what }) => what),
      problems,
    );

    const voters = state.voters?.map(voter => ({ ...voter, lag: null }));
    const brokers = state.brokers.map(broker => ({ ...broker, isReachable: true }));
    const told = judgeHealth({ ...state, brokers, voters, topics: [...imageState(view).topics] });
    assert.equal(told.verdict, status);
    assert.deepEqual([...new Set(told.reasons.map(({ what }) => what))], problems);

    const alertView = {
      ...WITHOUT_EVENTS,
      cluster: view.image.cluster,
      judgement: judgeCluster(imageState(view), 10),
      voters: view.voters,
    };
    const firing = CLUSTER_RULES.filter(
      ({ find, name }) =>
        findingsOf(find(alertView, name === 'QuorumVoterLagging' ? 10_000 : 0)).findings!.length > 0,
    );
    const expected = problems
      .filter(name => !WITHOUT_CLUSTER_RULE.includes(name))
      .flatMap(name => (BESIDES[name] === undefined ? [name] : [name, BESIDES[name]]));
    assert.deepEqual(firing.map(({ name }) => name).sort(), expected.sort());
  });
}

test('the judgement of a large cluster lets the event loop serve others', async () => {
  const view = clusterView(image => {
    three(image);
    for (let index = 0; index < 1_000; index++) image.partition('a', index, { replicas: all, isr: [1] });
    return image;
  });
  let nowMs = 0;
  let rests = 0;
  const clock: Clock = {
    nowMs: () => nowMs,
    // Each look at the clock finds it a millisecond later.
    trustedNowMs: () => undefined,
    monotonicMs: () => nowMs++,
    afterTurn: () => assert.fail(),
    startTimer: (_, callback) => {
      rests++;
      setImmediate(callback);
      return { cancel() {} };
    },
  };
  const judgement = await judgeWithRests(imageState(view), clock);
  assert.ok(rests > 5, `${rests} rests`);
  assert.deepEqual(judgement, judgeCluster(imageState(view), 200));
});
