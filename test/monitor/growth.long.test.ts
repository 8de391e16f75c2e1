import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerParts } from '../../src/broker/broker_parts.ts';
import { RequestStatistics } from '../../src/broker/requests/request_statistics.ts';
import { MetadataDelta } from '../../src/metadata/image/metadata_delta.ts';
import type { MetadataImage } from '../../src/metadata/image/metadata_image.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { MAX_ALERTS_OF_RULE } from '../../src/model/limits.ts';
import { CommitWindows } from '../../src/monitor/alerts/groups/commit_windows.ts';
import { CLUSTER_RULES } from '../../src/monitor/alerts/rules/cluster_rules.ts';
import { ClusterChanges } from '../../src/monitor/cluster_changes.ts';
import { ClusterOffsets, type GroupView } from '../../src/monitor/cluster_offsets.ts';
import { exporterMetrics } from '../../src/monitor/collect/exporter_metrics.ts';
import { expose } from '../../src/monitor/exposition.ts';
import { clusterHealth } from '../../src/monitor/health.ts';
import { HISTORY_INTERVAL_MS, History } from '../../src/monitor/history.ts';
import { type ClusterView, imageState } from '../../src/monitor/image_state.ts';
import { judgeCluster } from '../../src/monitor/judge_cluster.ts';
import type { MetadataWatch } from '../../src/monitor/metadata_watch.ts';
import type { NodeSource } from '../../src/monitor/scrape_source.ts';
import { TopicStatistics } from '../../src/replica/topic_statistics.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { clusterView, WITHOUT_EVENTS } from '../support/cluster_view.ts';
import { ImageBuilder } from '../support/image_builder.ts';
import { steps } from '../support/steps.ts';

const NO_STANDSTILLS = { limitMs: () => Infinity, raised: () => [] };

const TOPICS = 20;
const COMMITS = 10;

/** A cluster with a dead broker and as many groups as topics; each group has committed in all partitions of a topic. */
function world(size: number) {
  const time = new SimulatedTime();
  const clock = new SimulatedClock(time);
  const builder = new ImageBuilder().broker(1).broker(2).broker(3, { fenced: true });
  const offsets = new ClusterOffsets();
  const windows = new CommitWindows((_topic, _partition, offset) => offset, NO_STANDSTILLS);
  const groups = new Map<string, GroupView>();
  for (let index = 0; index < TOPICS * size; index++) {
    const [topic, group] = [`t${index}`, `g${index}`];
    const committed = new Map<number, bigint>();
    for (let partition = 0; partition < 10; partition++) {
      builder.partition(topic, partition, { replicas: [1, 2, 3], isr: [1, 2] });
      offsets.set(topic, partition, { oldest: 0n, end: 1000n + BigInt(index) });
      committed.set(partition, 9n);
      for (let commit = 0; commit < COMMITS; commit++)
        windows.add({ group, topic, partition }, { offset: BigInt(commit), atMs: commit, lag: 900n });
    }
    const view = {
      id: group,
      type: 'classic',
      state: 'Empty',
      members: 0,
      slowMembers: [],
      offsets: new Map([[topic, committed]]),
    };
    groups.set(group, view);
  }
  offsets.setGroups(groups);
  const { image } = builder;
  const parts = {
    nodeId: asNodeId(1),
    replicas: { topicStatistics: new TopicStatistics() },
    requests: new RequestStatistics(clock),
    listeners: { connectionCount: 7 },
    metadata: { image },
  } as unknown as BrokerParts;
  const watch = { isrShrinks: 0 } as MetadataWatch;
  return { time, clock, image, offsets, windows, source: { parts, watch, offsets, clock } };
}

type World = ReturnType<typeof world>;

const clusterOf = (image: MetadataImage): ClusterView => ({
  ...clusterView(() => {}),
  image,
  defaultMinIsr: 3,
});

const WORKS: readonly (readonly [what: string, prepare: (world: World, size: number) => () => unknown])[] = [
  [
    'a sample of the last hour',
    ({ clock, source, time }) => {
      new History(clock, () => source).start();
      // The first sample has none before it to compare with.
      return () => time.advance(3 * HISTORY_INTERVAL_MS);
    },
  ],
  [
    'an evaluation of all rules about the cluster',
    ({ clock, image, offsets, windows }) =>
      async () => {
        const groups = await windows.judge(offsets, 0n, clock);
        const judgement = judgeCluster(imageState(clusterOf(image)), MAX_ALERTS_OF_RULE);
        const view = { ...WITHOUT_EVENTS, cluster: image.cluster, judgement, groups, voters: [] };
        for (const { find } of CLUSTER_RULES) find(view, 0);
      },
  ],
  [
    'the health of the cluster',
    ({ image }) =>
      () =>
        clusterHealth(clusterOf(image)),
  ],
  [
    'a scrape',
    ({ offsets, source }) =>
      () => {
        const families = exporterMetrics(source as unknown as NodeSource, offsets);
        for (const _ of expose(families, { format: 'prometheus', staticLabels: {} }));
      },
  ],
  [
    'the creation of topics with settings',
    ({ clock }, size) => {
      const changes = new ClusterChanges(clock);
      changes.metadataChanged(new MetadataDelta());
      const created = new ImageBuilder();
      created.delta = new MetadataDelta();
      for (let index = 0; index < TOPICS * size; index++)
        created
          .partition(`new${index}`, 0, { replicas: [1] })
          .topicSetting(`new${index}`, 'retention.ms', '1');
      return () => changes.metadataChanged(created.delta!);
    },
  ],
];

for (const [what, prepare] of WORKS) {
  test(`${what} costs ten times as much for a cluster of ten times the size`, async () => {
    const [usual, large] = [10, 100];
    const cost = async (size: number) => await steps(prepare(world(size), size));
    const [once, tenfold] = [await cost(usual), await cost(large)];
    assert.ok(once > 1000, `${once} steps are too few to compare`);
    assert.ok(tenfold < 13 * once, `${once} steps became ${tenfold}`);
  });
}
