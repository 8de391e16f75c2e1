import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ControllerRegistrationRequest } from '../../src/messages/70_controller_registration.ts';
import {
  findIncapableNode,
  hasCapability,
  ignoresLetterCase,
  levelOf,
  OWN_RELEASE,
  reportsLogEnds,
} from '../../src/metadata/capabilities.ts';
import { CAPABILITIES, type Capability, Level } from '../../src/model/capability.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { type BrokerOptions, Harness, request } from './harness.ts';
import { RELEASE_0_2, RELEASE_0_3, RELEASES } from './releases.ts';

const CURRENT = RELEASES['this release'];

function registerController(harness: Harness, controllerId: number, options: BrokerOptions) {
  const registration = {
    controllerId,
    zkMigrationReady: false,
    ...harness.registration(controllerId, options),
  };
  return harness.controller.registerController(request(ControllerRegistrationRequest, registration));
}

for (const [name, options] of Object.entries(RELEASES)) {
  const isTooOld = name === 'the first release';
  test(`a broker of ${name} ${isTooOld ? 'lacks' : 'has'} transactions and share groups`, async () => {
    const harness = await new Harness().lead();
    await harness.start([1], CURRENT);
    await harness.start([2], options);
    for (const capability of ['transactions', 'share.groups'] as const) {
      const expected = `Broker 2 runs a release without ${capability.replace('.', ' ')}: upgrade it first`;
      const found = findIncapableNode(harness.image.cluster, capability, 'unfenced brokers');
      assert.equal(found, isTooOld ? expected : undefined);
      // An older controller keeps the features, and none of the tagged fields.
      assert.equal(
        hasCapability({ features: harness.broker(2).features, release: null }, capability),
        !isTooOld,
      );
    }
  });
}

test('Kafka without share.version has transactions, but no share groups', () => {
  const node = { features: new Map([['metadata.version', { lowest: 7, highest: 25 }]]), release: null };
  assert.deepEqual([hasCapability(node, 'transactions'), hasCapability(node, 'share.groups')], [true, false]);
});

for (const [name, expected] of [
  ['Kafka 4.3', { hasTier: true, reportsEnds: false }],
  ['Kafka 4.4', { hasTier: true, reportsEnds: false }],
  ['the first release', { hasTier: false, reportsEnds: false }],
  ['the second release', { hasTier: false, reportsEnds: true }],
] as const) {
  test(`a broker of ${name} is recognized, also if another controller has registered it`, async () => {
    const { knowsTransactions = true, levels }: BrokerOptions = RELEASES[name];
    const harness = await new Harness().lead();
    const factsOf = (id: number) => ({
      hasTier: hasCapability(harness.broker(id), 'tiered.storage'),
      reportsEnds: reportsLogEnds(harness.broker(id)),
    });
    await harness.register(1, RELEASES[name]);
    assert.deepEqual(factsOf(1), expected);
    // This registration has only the features, as one by Kafka's controller has.
    await harness.register(2, { levels: levels! });
    await harness.heartbeat(2, { knowsTransactions });
    assert.deepEqual(factsOf(2), expected);
  });
}

const ALL = Object.keys(CAPABILITIES) as Capability[];
const OF_KAFKA = ['transactions', 'share.groups', 'tiered.storage'];
const withoutDisks = (names: readonly string[]) => names.filter(name => name !== 'case.sensitive.disks');

for (const [name, level, expected] of [
  ['Kafka 4.3', Level.kafka, OF_KAFKA],
  ['Kafka 4.4', Level.kafka, OF_KAFKA],
  ['the first release', Level.firstRelease, []],
  ['the second release', Level.v0_1, ['log.ends', 'transactions', 'share.groups']],
  ['0.2.0', Level.v0_2, ['log.ends', ...withoutDisks(RELEASE_0_2.capabilities)]],
  ['0.3.0', Level.v0_3, ['log.ends', ...withoutDisks(RELEASE_0_3.capabilities)]],
  ['this release', Math.max(...Object.values(Level)), ALL],
] as const) {
  test(`a broker of ${name} has its level, and exactly its capabilities`, async () => {
    const harness = await new Harness().lead();
    await harness.register(1, RELEASES[name]);
    const broker = harness.broker(1);
    assert.equal(levelOf(broker), level);
    assert.deepEqual(new Set(ALL.filter(each => hasCapability(broker, each))), new Set(expected));
    assert.equal(ignoresLetterCase(broker), false);
  });
}

test('older releases find the names that they read, for this release and for Kafka', async () => {
  assert.deepEqual(OWN_RELEASE.capabilities, [...RELEASE_0_3.capabilities, 'release.0.4']);
  const harness = await new Harness().lead();
  await harness.register(1, RELEASES['Kafka 4.4']);
  assert.deepEqual(harness.broker(1).release, {
    version: 'Kafka',
    capabilities: ['transactions', 'share.groups', 'case.sensitive.disks', 'tiered.storage'],
  });
});

test('a disk that ignores letter case does not change the level', () => {
  for (const release of [RELEASE_0_2, RELEASE_0_3, OWN_RELEASE]) {
    const node = {
      features: new Map(),
      release: { ...release, capabilities: withoutDisks(release.capabilities) },
    };
    assert.equal(ignoresLetterCase(node), true);
    assert.equal(levelOf(node), levelOf({ ...node, release }));
  }
});

test('a later release has all capabilities, and keeps its names', async () => {
  const harness = await new Harness().lead();
  const release = { version: '9.0.0', capabilities: [...OWN_RELEASE.capabilities, 'release.9.0'] };
  await harness.start([1], { release });
  assert.deepEqual(harness.broker(1).release, release);
  assert.ok(ALL.every(each => hasCapability(harness.broker(1), each)));
});

test('all nodes include fenced brokers, controllers and voters that have not registered', async () => {
  const harness = await new Harness().lead();
  const find = () => findIncapableNode(harness.image.cluster, 'transactions', { voterIds: [asNodeId(7)] });
  assert.match(find()!, /^Controller 7 has not registered/);
  await registerController(harness, 7, RELEASES['the first release']);
  assert.match(find()!, /^Controller 7 runs a release without transactions/);
  await registerController(harness, 7, { ...CURRENT, run: 2 });
  assert.equal(find(), undefined);
  await harness.register(2, RELEASES['the first release']);
  assert.match(find()!, /^Broker 2 runs/);
  assert.equal(findIncapableNode(harness.image.cluster, 'transactions', 'unfenced brokers'), undefined);
});

test('a rollback removes the version and the capabilities', async () => {
  const harness = await new Harness().lead();
  await harness.start([1, 2], CURRENT);
  await harness.heartbeat(2, { wantShutDown: true });
  await harness.start([2], { ...RELEASES['the first release'], run: 2 });
  assert.equal(harness.broker(2).release, null);
  assert.match(findIncapableNode(harness.image.cluster, 'transactions', 'unfenced brokers')!, /^Broker 2/);
});

test('a heartbeat brings back the release that an older controller dropped, with one record', async () => {
  const harness = await new Harness().lead();
  await harness.start([1]);
  const { lastOffset } = harness.image;
  await harness.heartbeat(1, CURRENT);
  await harness.heartbeat(1, CURRENT);
  assert.deepEqual(harness.broker(1).release, OWN_RELEASE);
  assert.equal(harness.image.lastOffset, lastOffset + 1n);
});

test('an oversized release is refused', async () => {
  const harness = await new Harness().lead();
  const answers = [
    await harness.tryRegister(1, { release: { version: 'v'.repeat(129), capabilities: [] } }),
    await registerController(harness, 1, { release: { version: '1', capabilities: Array(257).fill('a') } }),
  ];
  for (const answer of answers)
    assert.equal(answer instanceof Failure && answer.code, Errors.INVALID_REGISTRATION);
});
