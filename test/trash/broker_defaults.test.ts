import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '../../src/client/admin/configs.ts';
import { IncrementalAlterConfigs } from '../../src/messages/44_incremental_alter_configs.ts';
import { EffectiveSettings } from '../../src/metadata/effective_settings.ts';
import { BUILT_IN_DEFAULTS, configuredDefaults, normalText } from '../../src/settings/broker_defaults.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { ok, TrashWorld } from './trash_world.ts';

const HOUR_MS = 3_600_000;
const ORDERS = { type: 'topic', name: 'orders' } as const;

/** A controller with the built-in defaults, and brokers with these settings. */
async function withBrokers(...settings: string[][]): Promise<TrashWorld> {
  const world = new TrashWorld({ controllers: 1, brokers: settings.length });
  for (const [at, machine] of world.brokers.entries()) machine.settings = settings[at]!;
  await world.start();
  return world;
}

function effectiveAt(world: TrashWorld, id: number): EffectiveSettings {
  const { metadata, node } = world.machine(id).services!;
  return EffectiveSettings.in({ image: metadata.image, node });
}

/** The retention up to which the trash gets what is deleted from the topic; undefined if it gets nothing. */
function formerRetention(world: TrashWorld): string | undefined {
  const { entries } = world.machine(1).services!.metadata.image.configs.trash;
  return entries.find(({ kind }) => kind === 'lowered')?.configs.find(({ name }) => name === 'retention.ms')
    ?.value;
}

test("a retention counts as lowered if it is below the brokers' default, whatever the controller's is", async () => {
  const world = await withBrokers(['log.retention.hours=8760']);
  const { configs } = await world.createTopic(2, 'orders');
  assert.equal(configs!.find(({ name }) => name === 'retention.ms')!.value, String(8760 * HOUR_MS));
  await world.set(ORDERS, 'retention.ms', String(720 * HOUR_MS));
  assert.equal(formerRetention(world), String(8760 * HOUR_MS));
});

test('a retention counts as lowered if one broker is going to keep less', async () => {
  const world = await withBrokers(['log.retention.hours=8760'], ['log.retention.hours=1']);
  await world.create('orders', { 'retention.ms': String(720 * HOUR_MS) });
  ok(
    await world.use(client =>
      alterConfigs(client, ORDERS, [{ key: 'retention.ms', value: null, operation: 'unset' }]),
    ),
  );
  assert.equal(formerRetention(world), String(720 * HOUR_MS));
});

test("a new default for all brokers is compared with the brokers' files", async () => {
  const world = await withBrokers(['log.retention.ms=-1']);
  await world.create('orders');
  await world.set({ type: 'broker', name: '' }, 'log.retention.ms', String(720 * HOUR_MS));
  assert.equal(formerRetention(world), '-1');
});

test('all nodes answer with the values that keep more, also those of a broker that is down', async () => {
  const world = await withBrokers(
    ['log.retention.hours=1', 'log.cleanup.policy=delete, compact', 'log.retention.bytes=5000000'],
    ['log.retention.minutes=120', 'message.max.bytes=5000000'],
  );
  await world.kill(3);
  for (const id of [1, 2]) {
    const { cleanupPolicy, maxMessageBytes, retentionBytes, retentionMs } = effectiveAt(world, id).of(
      new Map(),
    );
    assert.deepEqual(
      [cleanupPolicy, maxMessageBytes, retentionBytes, retentionMs],
      [{ compact: false, delete: true }, 5_000_000, -1, 2 * HOUR_MS],
    );
    assert.equal(effectiveAt(world, id).isDefault('retention.ms', String(2 * HOUR_MS)), false);
  }
  await world.set({ type: 'broker', name: '' }, 'log.retention.ms', '1000');
  assert.equal(effectiveAt(world, 1).isDefault('retention.ms', '1000'), true);
  await world.set({ type: 'broker', name: '2' }, 'log.retention.ms', '2000');
  assert.equal(effectiveAt(world, 1).of(new Map()).retentionMs, 2_000);
  assert.equal(effectiveAt(world, 1).of(new Map([['retention.ms', '5']])).retentionMs, 5);
});

test('any negative default that is set at run time keeps records for ever', async () => {
  const world = await withBrokers([]);
  await world.create('orders');
  await world.set({ type: 'broker', name: '' }, 'log.retention.ms', '-2');
  assert.equal(effectiveAt(world, 1).chosenDefaults.get('retention.ms'), '-1');
  await world.set(ORDERS, 'retention.ms', String(720 * HOUR_MS));
  assert.equal(formerRetention(world), '-1');
});

test('a default that a broker ignores does not count for it, and keeps no topic from being created', async () => {
  const world = await withBrokers([], ['log.cleaner.min.compaction.lag.ms=86400000']);
  const configs = [{ name: 'log.cleaner.max.compaction.lag.ms', value: '3600000', configOperation: 0 }];
  const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: '', configs }];
  await world.ask(2, IncrementalAlterConfigs, { resources, validateOnly: false });
  await world.time.advance(1_000);
  assert.deepEqual(
    effectiveAt(world, 1).defaultsOfBrokers.map(each => Number(each.get('max.compaction.lag.ms'))),
    world.brokers.map(({ services }) => services!.settings.logCleanerMaxCompactionLagMs),
  );
  assert.equal(effectiveAt(world, 1).defaultsOfBrokers[0]!.get('max.compaction.lag.ms'), '3600000');
  await world.create('orders');
});

test('a broker without settings reports no defaults, and the built-in ones are in normal form', async () => {
  const world = await withBrokers([]);
  assert.deepEqual([...configuredDefaults(world.machine(2).services!.node)], []);
  for (const [name, text] of BUILT_IN_DEFAULTS) assert.equal(normalText(name, text), text, name);
});
