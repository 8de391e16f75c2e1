import { alterConfigs } from '../../client/admin/configs.ts';
import { deleteRecords } from '../../client/admin/records.ts';
import { createTopics } from '../../client/admin/topics.ts';
import { orThrow } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import type { SimulatedStore } from '../store/simulated_store.ts';
import { emptyLog, type Promises } from './promises.ts';
import { type Layout, PARTITION, SampleCluster, SETTLE_MS } from './sample_cluster.ts';
import { INTERNAL_TOPICS, MAINTENANCE_MS, SMALL_SEGMENTS } from './sample_topics.ts';
import { SampleWriter } from './sample_writer.ts';

/** The rounds of writes before each step. A trial adds one before its damage, whose transaction is aborted after it. */
const ROUNDS = { untilInternalTopics: 5, untilCompaction: 9, untilRestart: 13, all: 22 };
/** In the middle of the first batch of the second segment, so that readers need every batch that is left. */
const DELETED_END = 13n;

/** A cluster that was stopped cleanly, with its history. All trials of a layout begin with a copy. */
export interface PreparedDisks {
  readonly layout: Layout;
  readonly nowMs: number;
  /** By node. */
  readonly disks: readonly SimulatedDisk[];
  readonly objects: SimulatedStore['objects'];
  readonly promises: Promises;
  /** Earlier states of the victim's disk, oldest first. */
  readonly olderDisks: readonly SimulatedDisk[];
}

/** Runs a round of writes. @throws if one fails */
export async function writeRound(cluster: SampleCluster, writer: SampleWriter): Promise<void> {
  const errand = cluster.newErrand();
  writer.startRound(errand);
  await cluster.world.runUntil(() => errand.isDone, SETTLE_MS);
  const [finding] = errand.end();
  if (finding !== undefined) throw new Error(`Before any damage, ${finding.text}`);
}

export async function prepareDisks(layout: Layout): Promise<PreparedDisks> {
  const cluster = new SampleCluster(layout, 1);
  const { admin, topics, victim, world } = cluster;
  const promises: Promises = {
    logs: new Map(topics.map(({ name }) => [name, emptyLog()])),
    commits: [],
    committedEnds: new Map(),
    rounds: 0,
  };
  const writer = new SampleWriter(cluster, promises);
  const olderDisks: SimulatedDisk[] = [];
  const writeUntil = async (rounds: number) => {
    while (promises.rounds < rounds) {
      await writeRound(cluster, writer);
      olderDisks.push(victim.disk.copy());
    }
    await cluster.sleep(2 * MAINTENANCE_MS);
  };

  await cluster.start(world.nodes);
  await create(cluster, [...promises.logs.keys()]);
  // Retention waits until the old records share a segment with young ones.
  await configure(cluster, cluster.named('aging'), { 'retention.ms': '-1' });
  await configure(cluster, cluster.named('table'), {
    'delete.retention.ms': '0',
    'min.cleanable.dirty.ratio': '0',
  });
  await writeUntil(ROUNDS.untilInternalTopics);
  await configure(cluster, INTERNAL_TOPICS, SMALL_SEGMENTS);
  await writeUntil(ROUNDS.untilCompaction);
  await writeUntil(ROUNDS.untilRestart);
  await configure(cluster, cluster.named('aging'), { 'retention.ms': undefined });
  await configure(cluster, cluster.named('table'), {
    'delete.retention.ms': undefined,
    'min.cleanable.dirty.ratio': undefined,
  });

  // The logs get several leader epochs.
  await cluster.stop(victim);
  olderDisks.push(victim.disk.copy());
  if (layout !== 'single') await writeRound(cluster, writer);
  await cluster.start([victim]);
  await cluster.untilInSync();
  await cluster.elect(victim);
  for (const topic of cluster.named('plain')) {
    const point = { topic, partition: PARTITION, offset: asOffset(DELETED_END) };
    for (const result of (await cluster.run('a deletion', deleteRecords(admin, [point]))).values())
      orThrow(result);
    promises.logs.get(topic)!.startOffset = DELETED_END;
  }
  await writeUntil(ROUNDS.all);
  // The next producer aborts the open transaction.
  for (const topic of cluster.named('payments'))
    for (const record of promises.logs.get(topic)!.records)
      if (record.state === 'optional') record.state = 'aborted';
  await cluster.untilInSync();
  for (const node of [...cluster.others, victim, ...world.controllers]) await cluster.stop(node);
  const disks = world.nodes.map(({ disk }) => disk);
  olderDisks.push(victim.disk);
  return { layout, nowMs: world.time.nowMs, disks, objects: world.store.objects, promises, olderDisks };
}

/** Creates these of the sample's topics. */
export async function create(cluster: SampleCluster, names: readonly string[]): Promise<void> {
  const { admin, topics, world } = cluster;
  const assignments = [world.brokers.map(({ id }) => id)];
  const created = topics
    .filter(({ name }) => names.includes(name))
    .map(topic => ({ ...topic, partitionCount: -1, replicationFactor: -1, assignments }));
  for (const { failure } of orThrow(await cluster.run('a creation', createTopics(admin, created))))
    orThrow(failure);
}

/** @param configs undefined brings back a default */
export async function configure(
  cluster: SampleCluster,
  topics: readonly string[],
  configs: Readonly<Record<string, string | undefined>>,
): Promise<void> {
  const changes = Object.entries(configs).map(([key, value]) =>
    value === undefined
      ? { key, operation: 'unset' as const, value: null }
      : { key, operation: 'set' as const, value },
  );
  for (const name of topics)
    orThrow(
      await cluster.run(
        'a change of settings',
        alterConfigs(cluster.admin, { type: 'topic', name }, changes),
      ),
    );
}

/** Gives the machines of a new cluster copies of the disks. */
export async function loadDisks(
  { world }: SampleCluster,
  { disks, nowMs, objects }: PreparedDisks,
): Promise<void> {
  await world.time.advance(nowMs);
  for (const [index, { disk }] of world.nodes.entries()) disk.fillFrom(disks[index]!);
  for (const [url, object] of objects) world.store.objects.set(url, object);
}
