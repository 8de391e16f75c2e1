import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { alterConfigs } from '../../../src/client/admin/configs.ts';
import { deleteRecords } from '../../../src/client/admin/records.ts';
import { createTopics } from '../../../src/client/admin/topics.ts';
import type { ClusterClient } from '../../../src/client/cluster_client.ts';
import { Producer } from '../../../src/client/producer/producer.ts';
import { PartitionLog } from '../../../src/log/partition_log.ts';
import { orThrow } from '../../../src/model/failure.ts';
import { asOffset, asPartitionIndex } from '../../../src/model/ids.ts';
import { SHARE_STATE_TOPIC } from '../../../src/model/topic_name.ts';
import { Invariants } from '../../../src/simulation/invariants/invariants.ts';
import { WORLD_START_MS } from '../../../src/simulation/simulated_clock.ts';
import { ClientMachine } from '../../../src/simulation/workload/client_machine.ts';
import { ShareWorkload } from '../../../src/simulation/workload/groups/share_workload.ts';
import { workloadTopics } from '../../../src/simulation/workload/workload_topic.ts';
import { World } from '../../../src/simulation/world/world.ts';

const EVENTS = { topic: 'strict', partition: asPartitionIndex(0) };
const DAY_MS = 86_400_000;
const VALUE = Buffer.alloc(930);
/** The size of a batch with one {@link VALUE}. */
const BATCH_BYTES = 1_000;

/** One node with all invariants, and a topic of ten records. Tests plant faults by changing what its log reports. */
class Watched {
  readonly world: World;
  readonly machine: ClientMachine;
  readonly client: ClusterClient;

  private constructor(properties: readonly string[]) {
    const speed = { latencyMs: 0.2, diskSyncMs: 0.2, diskReadMs: 0.1, diskCapacityBytes: 2 ** 40 };
    this.world = new World(
      { seed: 1, combined: 1, controllers: 0, brokers: 0, properties, ...speed },
      {
        processOpened: (node, process) => invariants.opened(node, process),
        processEnded: (_, failure) => this.world.fail(failure.message),
      },
    );
    const invariants: Invariants = new Invariants(this.world, { defaultMinIsr: 1 });
    this.world.time.afterEvent = () => invariants.check();
    this.machine = new ClientMachine(this.world, 'client');
    this.client = this.machine.connect('test');
  }

  /** The record at offset n is 10 - n days and an hour old. */
  static async start(configs: Record<string, string>, properties: readonly string[] = []): Promise<Watched> {
    const watched = new Watched(properties);
    const { client, world } = watched;
    world.node(1).start();
    await watched.until(() => world.node(1).isServing);
    const topic = { name: EVENTS.topic, partitionCount: 1, replicationFactor: 1, configs };
    orThrow(orThrow(await world.time.run(createTopics(client, [topic])))[0]!.failure);
    const producer = new Producer(client, { lingerMs: 0 });
    for (let age = 10; age > 0; age--) {
      const timestamp = BigInt(WORLD_START_MS - age * DAY_MS - 3_600_000);
      orThrow(await world.time.run(producer.send({ ...EVENTS, key: Buffer.of(), value: VALUE, timestamp })));
    }
    return watched;
  }

  log(topic = EVENTS.topic): PartitionLog {
    return orThrow(this.world.node(1).services!.replicas.partition(topic, EVENTS.partition)).log!;
  }

  async until(condition: () => boolean): Promise<void> {
    assert.ok(await this.world.runUntil(condition, 60_000), String(condition));
  }

  async run(): Promise<void> {
    await this.world.runUntil(() => false, 1_000);
  }

  async trim(offset: bigint): Promise<void> {
    const results = await this.world.time.run(
      deleteRecords(this.client, [{ ...EVENTS, offset: asOffset(offset) }]),
    );
    orThrow([...results.values()][0]);
  }

  /** Demands that the log may start at `offset`, and not after it. */
  async allowsExactly({ mock }: TestContext, offset: bigint, topic = EVENTS.topic): Promise<void> {
    let start = offset;
    mock.getter(this.log(topic), 'logStartOffset', () => start);
    await this.run();
    start++;
    await assert.rejects(this.run(), new RegExp(`starts at ${start}, but .* only up to ${offset}$`));
  }
}

const FOREVER = { 'retention.ms': '-1' };

test('DeleteRecords allows its offset', async context => {
  const watched = await Watched.start(FOREVER);
  await watched.trim(4n);
  await watched.allowsExactly(context, 4n);
});

test('DeleteRecords of all records allows none that are written after its answer', async context => {
  const watched = await Watched.start(FOREVER);
  await watched.trim(-1n);
  orThrow(
    await watched.world.time.run(new Producer(watched.client).send({ ...EVENTS, key: null, value: VALUE })),
  );
  await watched.allowsExactly(context, 10n);
});

test('retention by time allows the old records', async context => {
  await (await Watched.start({ 'retention.ms': `${8 * DAY_MS}` })).allowsExactly(context, 3n);
});

test('retention by size allows what leaves that size', async context => {
  const watched = await Watched.start({ ...FOREVER, 'retention.bytes': `${3 * BATCH_BYTES + 1}` });
  await watched.allowsExactly(context, 6n);
});

test('retention allows nothing without the policy delete', async context => {
  await (await Watched.start({ 'cleanup.policy': 'compact', 'retention.bytes': '1' })).allowsExactly(
    context,
    0n,
  );
});

test('a tier that is switched off allows the records that only it has', async context => {
  const watched = await Watched.start(
    {
      ...FOREVER,
      'remote.storage.enable': 'true',
      'local.retention.bytes': '3000',
      'internal.segment.bytes': '2048',
    },
    [
      'remote.log.storage.system.enable=true',
      'remote.log.storage.url=s3://tier',
      'remote.log.manager.task.interval.ms=500',
      'rlmm.config.remote.log.metadata.topic.num.partitions=1',
      'log.initial.task.delay.ms=500',
    ],
  );
  await watched.until(() => watched.log().localLogStartOffset === 6n);
  const changes = [
    { key: 'remote.storage.enable', operation: 'set', value: 'false' },
    { key: 'remote.log.delete.on.disable', operation: 'set', value: 'true' },
  ] as const;
  orThrow(
    await watched.world.time.run(
      alterConfigs(watched.client, { type: 'topic', name: EVENTS.topic }, changes),
    ),
  );
  await watched.until(() => watched.log().logStartOffset === 6n);
  await watched.allowsExactly(context, 6n);
});

test('the share coordinator may prune up to its last snapshot', async context => {
  const watched = await Watched.start(FOREVER, [
    'share.coordinator.state.topic.num.partitions=1',
    'share.coordinator.state.topic.prune.interval.ms=500',
    'share.coordinator.snapshot.update.records.per.snapshot=0',
  ]);
  const { machine, world } = watched;
  const shares = new ShareWorkload({
    world,
    random: world.random.fork(),
    machines: [machine],
    topic: { ...workloadTopics(1, world.random, { isUnclean: true })[0]!, partitions: 1 },
    endOffset: () => 10n,
  });
  await world.time.run(shares.prepare());
  shares.start();
  await world.time.run(shares.end());
  await watched.run();
  const { logStartOffset } = watched.log(SHARE_STATE_TOPIC);
  assert.ok(logStartOffset > 0n);
  await watched.allowsExactly(context, logStartOffset, SHARE_STATE_TOPIC);
});

test('a log is checked when it is opened', async ({ mock }) => {
  const watched = await Watched.start(FOREVER);
  await watched.trim(4n);
  watched.world.node(1).kill();
  const open = PartitionLog.open;
  mock.method(PartitionLog, 'open', async (...parameters: Parameters<typeof open>) => {
    const log = orThrow(await open(...parameters));
    if (log.topic === EVENTS.topic) mock.getter(log, 'logStartOffset', () => 5n);
    return log;
  });
  watched.world.node(1).start();
  await assert.rejects(
    watched.until(() => false),
    /starts at 5, but .* only up to 4$/,
  );
});

test('deleted records must not come back at a leader', async ({ mock }) => {
  const watched = await Watched.start(FOREVER);
  await watched.trim(4n);
  mock.getter(watched.log(), 'logStartOffset', () => 3n);
  await assert.rejects(watched.run(), /from offset 3, but DeleteRecords has removed the records before 4/);
});

test('an expiry mark needs a tombstone or marker that is due', async ({ mock }) => {
  const watched = await Watched.start({ 'cleanup.policy': 'compact' });
  mock.getter(watched.log().expiry, 'endOffset', () => 1n);
  await assert.rejects(watched.run(), /expired tombstones or markers up to 1, but they are due only up to 0/);
});
