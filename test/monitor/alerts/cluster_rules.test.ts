import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_ALERTS_OF_RULE } from '../../../src/model/limits.ts';
import type { Finding } from '../../../src/monitor/alerts/alert.ts';
import { CLUSTER_RULES, type ClusterAlertView } from '../../../src/monitor/alerts/rules/cluster_rules.ts';
import { evaluate, findingsOf } from '../../../src/monitor/alerts/rules/rule.ts';
import { imageState } from '../../../src/monitor/image_state.ts';
import { judgeCluster } from '../../../src/monitor/judge_cluster.ts';
import { resolveBrokerSettings } from '../../../src/settings/broker_settings.ts';
import { clusterView, WITHOUT_EVENTS } from '../../support/cluster_view.ts';
import type { ImageBuilder } from '../../support/image_builder.ts';

/** A cluster of three brokers without problems. */
function view(
  build: (image: ImageBuilder) => unknown,
  more: Partial<ClusterAlertView> = {},
): ClusterAlertView {
  const known = clusterView(build);
  return {
    ...WITHOUT_EVENTS,
    cluster: known.image.cluster,
    judgement: judgeCluster(imageState(known), MAX_ALERTS_OF_RULE),
    voters: [],
    misses: [],
    ...more,
  };
}

const three = (image: ImageBuilder) => image.broker(1).broker(2).broker(3);
const all = [1, 2, 3];

interface Case {
  readonly rule: string;
  readonly what: string;
  readonly view: ClusterAlertView;
  readonly threshold?: number;
  /** Labels, summary and command of each finding. */
  readonly findings: readonly (readonly [
    labels: object,
    summary: RegExp,
    command: string,
    causes?: number[],
  ])[];
}

const judged = (group: string) => ({
  first: [{ group, topic: 'orders', partition: 3, lag: 42n, offset: 7n }],
  more: 0,
});
const verdicts = view(three, {
  groups: {
    stop: judged('a'),
    stall: judged('b'),
    rewind: judged('c'),
    warn: judged('d'),
    unread: { first: [{ group: 'e', lag: 42n }], more: 0 },
    rebalancing: {
      first: [
        {
          group: 'f',
          state: 'Reconciling',
          slowMember: { memberId: 'm', clientId: 'shop', clientHost: '/10.0.0.1', holds: 3 },
        },
        { group: 'g', state: 'PreparingRebalance', slowMember: undefined },
        { group: 'h', state: 'NotReady', slowMember: undefined },
      ],
      more: 0,
    },
  },
});

const TABLE: readonly Case[] = [
  {
    rule: 'OfflinePartitions',
    what: 'a partition without a leader',
    view: view(image =>
      three(image)
        .partition('orders', 0, { replicas: all, isr: [2], leader: -1 })
        .partition('orders', 1, { replicas: all }),
    ),
    findings: [
      [
        { topic: 'orders', partition: '0' },
        /^Partition orders-0 has no leader, so clients can't read or write it\. Start broker 2 again\.$/,
        'odradek topic describe orders',
        [2],
      ],
    ],
  },
  {
    rule: 'UnderMinIsr',
    what: 'fewer in-sync replicas than min.insync.replicas, unless the partition is offline',
    view: view(image =>
      three(image)
        .topicSetting('orders', 'min.insync.replicas', '2')
        .partition('orders', 0, { replicas: all, isr: [1] })
        .partition('orders', 1, { replicas: all, isr: [1, 2] })
        .partition('orders', 2, { replicas: all, isr: [1], leader: -1 }),
    ),
    findings: [
      [
        { topic: 'orders', partition: '0' },
        /has 1 in-sync replica, and min\.insync\.replicas is 2.*Out of sync: brokers 2, 3\.$/,
        'odradek topic describe orders',
        [2, 3],
      ],
    ],
  },
  {
    rule: 'UnderReplicatedPartitions',
    what: 'a replica out of sync',
    view: view(image => three(image).partition('a.b', 0, { replicas: all, isr: [1, 3] })),
    findings: [
      [
        { topic: 'a.b', partition: '0' },
        /^Partition a\.b-0 has 2 of 3 replicas in sync\. Out of sync: broker 2\.$/,
        'odradek topic describe a.b',
        [2],
      ],
    ],
  },
  {
    rule: 'ReplicasNotRebuilt',
    what: 'the reason',
    view: view(three, { healingObstacle: '3 partitions keep replicas on dead brokers: no room' }),
    findings: [[{}, /^3 partitions .*: no room\. Start the dead brokers again/, 'odradek logdirs']],
  },
  {
    rule: 'UncleanLeaderElection',
    what: 'one alert for each partition',
    view: view(three, { uncleanElections: ['my-topic-0', 'my-topic-0', 'x-1'] }),
    findings: [
      [
        { topic: 'my-topic', partition: '0' },
        /may lack acknowledged records/,
        'odradek topic describe my-topic',
      ],
      [{ topic: 'x', partition: '1' }, /may lack acknowledged records/, 'odradek topic describe x'],
    ],
  },
  {
    rule: 'BrokerDown',
    what: 'a fenced broker, with its address',
    view: view(image => image.broker(1).broker(2, { fenced: true })),
    findings: [[{ broker: '2' }, /^Broker 2 \(host2:9092\) is not alive\./, 'odradek broker describe 2']],
  },
  {
    rule: 'BrokerDown',
    what: 'a broker whose release is too old',
    view: view(image =>
      image
        .broker(1)
        .broker(2, { fenced: true, lacksTransactions: true })
        .topicSetting('__transaction_state', 'cleanup.policy', 'compact')
        .partition('__transaction_state', 0, { replicas: [1] }),
    ),
    findings: [
      [{ broker: '2' }, /^Broker 2 \(host2:9092\) runs an older release/, 'odradek broker describe 2'],
    ],
  },
  {
    rule: 'BrokersDown',
    what: 'every broker is fenced',
    view: view(image => image.broker(1, { fenced: true }).broker(2, { fenced: true })),
    findings: [[{}, /^None of the 2 brokers is alive/, 'odradek broker list']],
  },
  {
    rule: 'BrokersDown',
    what: 'not while one broker is alive',
    view: view(image => image.broker(1).broker(2, { fenced: true })),
    findings: [],
  },
  { rule: 'BrokersDown', what: 'not without any registered broker', view: view(() => {}), findings: [] },
  {
    rule: 'IsrChurn',
    what: 'names the replicas with the most changes',
    view: view(three, {
      isrChanges: [...Array(3).fill('a-0 on broker 1'), ...Array(4).fill('b-0 on broker 2')],
    }),
    findings: [
      [
        {},
        /7 changes in the last minute, most often for b-0 on broker 2, a-0 on broker 1\./,
        'odradek topic describe b',
      ],
    ],
  },
  {
    rule: 'IsrChurn',
    what: 'not for one restart of a broker with many replicas',
    view: view(three, { isrChanges: Array.from({ length: 200 }, (_, at) => `a-${at >> 1} on broker 1`) }),
    findings: [],
  },
  {
    rule: 'PreferredReplicaImbalance',
    what: 'leaders that are not the first replicas',
    view: view(image =>
      three(image)
        .partition('a', 0, { replicas: all, leader: 2 })
        .partition('a', 1, { replicas: all, leader: 3 })
        .partition('a', 2, { replicas: all, leader: -1 }),
    ),
    threshold: 1,
    findings: [[{}, /^2 partitions are not led by their preferred replicas/, 'odradek cluster elect']],
  },
  {
    rule: 'PreferredReplicaImbalance',
    what: 'not within the threshold',
    view: view(image => three(image).partition('a', 0, { replicas: all, leader: 2 })),
    threshold: 1,
    findings: [],
  },
  ...(
    [
      [
        'ConsumerGroupStopped',
        'a',
        /^Group a has stopped committing offsets in orders-3, and is 42 records behind\. Its next record is at offset 7\. Check that its consumers run\. Skip this record only if the consumers' log shows that they fail on it: the cause may also be a later record, or a record in another partition\.$/,
        'skip -t orders:3 --offset 7 --wait 5m a',
      ],
      [
        'ConsumerGroupStalled',
        'b',
        /^Group b keeps committing the same offset/,
        'skip -t orders:3 --offset 7 --wait 5m b',
      ],
      ['ConsumerGroupRewound', 'c', /^Group c went back to an earlier offset/, 'describe c'],
      ['ConsumerGroupLagging', 'd', /^Group d falls further behind/, 'describe d'],
    ] as const
  ).map(
    ([rule, group, summary, command]): Case => ({
      rule,
      what: 'the group, the partition and the lag',
      view: verdicts,
      threshold: 0,
      findings: [
        [{ consumergroup: group, topic: 'orders', partition: '3' }, summary, `odradek group ${command}`],
      ],
    }),
  ),
  {
    rule: 'GroupUnread',
    what: 'the group and its lag',
    view: verdicts,
    findings: [
      [
        { consumergroup: 'e' },
        /^Group e has 42 records to read, but no members\./,
        'odradek group describe e',
      ],
    ],
  },
  {
    rule: 'GroupRebalancing',
    what: 'what the group waits for',
    view: verdicts,
    findings: [
      [
        { consumergroup: 'f' },
        /^Group f waits for its member shop at \/10\.0\.0\.1, which has yet to give up 3 of its partitions\./,
        'odradek group describe f',
      ],
      [{ consumergroup: 'g' }, /^Group g does not finish its rebalance/, 'odradek group describe g'],
      [{ consumergroup: 'h' }, /^Group h has no tasks, because topics/, 'odradek group describe h'],
    ],
  },
  {
    rule: 'QuorumVoterLagging',
    what: 'a voter that is behind for too long',
    view: view(three, {
      voters: [
        { id: 1, behindMs: 0 },
        { id: 2, behindMs: 10_000 },
        { id: 3, behindMs: 12_400 },
      ],
    }),
    threshold: 10_000,
    findings: [
      [
        { voter: '3' },
        /^Controller 3 has been behind the leader of the quorum for 12 s/,
        'odradek cluster quorum',
        [3],
      ],
    ],
  },
  {
    rule: 'ControllerElectionsTooMany',
    what: 'more than the threshold',
    view: view(three, { controllerChanges: ['1', '2', '1', '2'] }),
    threshold: 3,
    findings: [[{}, /^The quorum elected 4 leaders in the last ten minutes/, 'odradek cluster quorum']],
  },
];

for (const { rule, what, view: looked, threshold = Number.NaN, findings } of TABLE) {
  test(`${rule}: ${what}`, () => {
    const all = found(rule, looked, threshold)!;
    assert.deepEqual(
      all.map(({ labels, command, causes }) => ({ labels, command, causes })),
      findings.map(([labels, , command, causes]) => ({ labels, command, causes })),
    );
    for (const [index, [, summary]] of findings.entries()) assert.match(all[index]!.summary, summary);
  });
}

test('no rule finds anything in a healthy cluster', () => {
  const well = view(image => three(image).partition('a', 0, { replicas: all }));
  for (const { name } of CLUSTER_RULES) assert.deepEqual(found(name, well, 0), [], name);
});

test('rules without data return undefined, not an empty list', () => {
  const unknown = view(three, { groups: undefined, voters: undefined });
  for (const rule of ['ConsumerGroupStopped', 'GroupUnread', 'GroupRebalancing', 'QuorumVoterLagging'])
    assert.equal(found(rule, unknown, 0), undefined, rule);
});

test('ReplicasNotSpread waits until self-healing has had its turn', () => {
  const crowded = view(image => {
    for (const [at, rack] of [...'aabc'].entries()) image.broker(at + 1, { rack });
    image.partition('a', 0, { replicas: all }).partition('a', 1, { replicas: [2, 3, 4] });
  });
  const rules = CLUSTER_RULES.filter(({ name }) => name === 'ReplicasNotSpread');
  const evaluated = (properties: Record<string, string>) =>
    evaluate(rules, crowded, resolveBrokerSettings(new Map(Object.entries(properties)), 'host').settings)[0]!;
  const { findings, forMs, severity } = evaluated({});
  assert.deepEqual([severity, forMs / 60_000, findings!.length], ['warning', 30, 1]);
  assert.match(findings![0]!.summary, /^1 partition has .*: a-0\. .*cluster rebalance --execute/);
  assert.equal(evaluated({ 'self.healing.dead.ms': '3600000' }).forMs / 60_000, 80);
  for (const setting of ['self.healing.enable', 'self.healing.fill.enable'])
    assert.equal(evaluated({ [setting]: 'false' }).forMs / 60_000, 20, setting);
});

test('ReplicasNotSpread does not count on a fenced broker', () => {
  const away = view(image => {
    for (const [at, rack] of [...'aabc'].entries()) image.broker(at + 1, { rack, fenced: rack === 'c' });
    image.partition('a', 0, { replicas: all });
  });
  assert.deepEqual(found('ReplicasNotSpread', away, 0), []);
});

function found(rule: string, looked: ClusterAlertView, threshold: number): readonly Finding[] | undefined {
  return findingsOf(CLUSTER_RULES.find(({ name }) => name === rule)!.find(looked, threshold)).findings;
}
