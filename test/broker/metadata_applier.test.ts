import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { MetadataApplier } from '../../src/broker/metadata_applier.ts';
import { MetadataDelta } from '../../src/metadata/image/metadata_delta.ts';
import { asNodeId, asUuid } from '../../src/model/ids.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { loadConfiguration } from '../../src/settings/configuration.ts';
import { DynamicSettings } from '../../src/settings/dynamic_settings.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { ImageBuilder } from '../support/image_builder.ts';

const PARTITIONS = 1_200;

let time: SimulatedTime;
let image: ImageBuilder;
let applier: MetadataApplier;
/** The calls for the replicas of broker 1, such as `t-0 led by 2`, with the in-sync replicas. */
let applied: string[];
/** The replicas expect assignments until this resolves. */
let assigned: Promise<void> | undefined;

beforeEach(() => {
  time = new SimulatedTime();
  const clock = new SimulatedClock(time);
  applied = [];
  assigned = undefined;
  const configuration = loadConfiguration({ hostname: 'host' });
  assert('settings' in configuration);
  applier = new MetadataApplier({
    nodeId: asNodeId(1),
    incarnationId: asUuid('incarnation-1'.padEnd(22, 'A')),
    node: new DynamicSettings(configuration),
    replicas: {
      assign: ({ topic, index }, { leader, isr }) =>
        applied.push(`${topic}-${index} led by ${leader}, in sync ${isr.join(' ')}`),
      remove: ({ topic, index }) => applied.push(`${topic}-${index} removed`),
      brokersChanged: () => {},
      configure: topic => applied.push(`${topic} configured`),
      expectAssignments: promise => {
        assigned = promise;
      },
      settingsChanged: () => {},
    },
    clock,
    logger: new SimulatedLogger(clock),
    topicsDeleted: () => {},
    topicsChanged: () => {},
  });
  image = new ImageBuilder().broker(1).broker(2).broker(3);
  applier.metadataChanged(new MetadataDelta(), image.image);
});

/** Applies a change of the metadata. */
function change(make: () => void): void {
  image.delta = new MetadataDelta();
  make();
  applier.metadataChanged(image.delta, image.image);
}

/** Topic t has many partitions that broker 2 leads, and topic u one of broker 3. */
function addTopics(): void {
  change(() => {
    for (let index = 0; index < PARTITIONS; index++) image.partition('t', index, { replicas: [2, 1, 3] });
    image.partition('u', 0, { replicas: [3, 2, 1] });
  });
}

async function createTopics(): Promise<void> {
  addTopics();
  await time.runUntil(() => applied.length === PARTITIONS + 1);
  applied = [];
}

function loseBroker3(): void {
  change(() => {
    for (let index = 0; index < PARTITIONS; index++) {
      image.partition('t', index, { replicas: [2, 1, 3], isr: [2, 1] });
    }
    image.partition('u', 0, { replicas: [3, 2, 1], isr: [2, 1], leaderEpoch: 1 });
  });
}

test('when many partitions change, those with new leaders come first', async () => {
  await createTopics();
  loseBroker3();
  assert.deepEqual(applied, ['u-0 led by 2, in sync 2 1']);
  await time.runUntil(() => applied.length === 1 + PARTITIONS);
  assert.equal(applied.at(-1), `t-${PARTITIONS - 1} led by 2, in sync 2 1`);
});

test('a replica that waits for its change gets the latest one, and none after its removal', async () => {
  await createTopics();
  loseBroker3();
  change(() => {
    image.partition('t', 0, { replicas: [2, 1, 3], isr: [2] });
    image.partition('t', 1, { replicas: [2, 3] });
  });
  assert.deepEqual(applied.slice(1), ['t-0 led by 2, in sync 2', 't-1 removed']);
  await time.runUntil(() => applied.length === 3 + PARTITIONS - 1);
  assert.deepEqual(applied.slice(3, 5), ['t-0 led by 2, in sync 2', 't-2 led by 2, in sync 2 1']);
  change(() => image.partition('t', 2, { replicas: [2, 1, 3], isr: [2] }));
  assert.equal(applied.at(-1), 't-2 led by 2, in sync 2', 'few changes are applied at once');
});

test('many new partitions are assigned after the change, and the replicas are told when that ends', async () => {
  addTopics();
  assert.equal(applied.length, 0);
  let count: number | undefined;
  void assigned?.then(() => {
    count = applied.length;
  });
  await time.runUntil(() => count !== undefined);
  assert.equal(count, PARTITIONS + 1);
});

test('a topic that is deleted before its partitions are assigned gets none', async () => {
  addTopics();
  change(() => image.record('RemoveTopicRecord', { topicId: image.image.topics.byName('t')!.id }));
  applied = [];
  await time.runUntil(() => applied.length > 0);
  assert.deepEqual(applied, ['u-0 led by 3, in sync 3 2 1']);
});

test('a leader resigns before it gets new settings, and gets them before a smaller set of in-sync replicas', () => {
  change(() => {
    for (const index of [0, 1]) image.partition('t', index, { replicas: [1, 2] });
  });
  applied = [];
  change(() => {
    image.partition('t', 0, { replicas: [1, 2], isr: [1] });
    image.partition('t', 1, { replicas: [1, 2], isr: [2], leaderEpoch: 1 });
    image.record('ConfigRecord', {
      resourceType: ConfigResourceType.TOPIC,
      resourceName: 't',
      name: 'min.insync.replicas',
      value: '1',
    });
  });
  assert.deepEqual(applied.slice(0, 3), [
    't-1 led by 2, in sync 2',
    't configured',
    't-0 led by 1, in sync 1',
  ]);
});

test('topics are configured again only if their settings change', () => {
  change(() => image.partition('t', 0, { replicas: [2, 3] }));
  const set = (name: string, value: string) =>
    change(() =>
      image.record('ConfigRecord', {
        resourceType: ConfigResourceType.BROKER,
        resourceName: '',
        name,
        value,
      }),
    );
  set('log.cleaner.threads', '2');
  assert.deepEqual(applied, []);
  set('log.retention.ms', '1000');
  assert.deepEqual(applied, ['t configured']);
});
