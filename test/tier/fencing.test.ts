import assert from 'node:assert/strict';
import { test } from 'node:test';
import { voterReleases, whyTooOld } from '../../src/controller/nodes/older_brokers.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { Harness } from '../controller/harness.ts';
import { RELEASES } from '../controller/releases.ts';
import { ImageBuilder } from '../support/image_builder.ts';

const TIERED = { 'remote.storage.enable': 'true' };

async function cluster(): Promise<Harness> {
  const settings = ['remote.log.storage.system.enable=true', 'remote.log.storage.url=s3://tier'];
  const harness = await new Harness({ settings }).lead();
  await harness.start([1], RELEASES['this release']);
  return harness;
}

for (const [release, options] of Object.entries(RELEASES)) {
  const isTooOld = release.startsWith('the ');
  test(`while a topic is tiered, a broker of ${release} is ${isTooOld ? 'refused' : 'accepted'}`, async () => {
    const harness = await cluster();
    await harness.createAssigned('orders', [[1]], TIERED);
    const registered = await harness.tryRegister(2, options);
    assert.ok(!(registered instanceof Failure));
    assert.equal(registered.errorCode, isTooOld ? Errors.UNSUPPORTED_VERSION : Errors.NONE);
    assert.match(
      whyTooOld(harness.image, harness.broker(2)) ?? '',
      isTooOld ? /without tiered storage, but topic orders is tiered/ : /^$/,
    );
  });
}

test('no topic is tiered while an older broker is registered', async () => {
  const harness = await cluster();
  await harness.start([2], RELEASES['the second release']);
  await assert.rejects(
    harness.createAssigned('orders', [[1]], TIERED),
    /Broker 2 runs a release without tiered storage/,
  );
});

for (const sent of ['heartbeat', 'registration']) {
  test(`a broker that an older controller has unfenced is fenced at its next ${sent}`, async () => {
    const harness = await cluster();
    await harness.start([2], RELEASES['this release']);
    await harness.start([3], RELEASES['Kafka 4.3']);
    await harness.createAssigned('orders', [[2, 1, 3]], TIERED);
    for (const id of [1, 2]) Object.assign(harness.broker(id), { release: null });
    await harness.lead();
    await harness.heartbeat(1, RELEASES['this release']);
    await (sent === 'heartbeat' ? harness.heartbeat(2) : harness.tryRegister(2));
    await harness.heartbeat(3);
    await harness.settle();
    assert.deepEqual(
      [1, 2, 3].filter(id => harness.broker(id).fenced),
      [2],
    );
    assert.equal(harness.topic('orders').partitions[0]!.leader, 1);
  });
}

test('a voter is too old only while a topic is tiered, and if it is not Kafka and announces no release', () => {
  const builder = new ImageBuilder();
  for (const [controllerId, maxSupportedVersion] of [
    [1, 33],
    [2, 30],
  ] as const) {
    builder.record('RegisterControllerRecord', {
      controllerId,
      incarnationId: 'A'.repeat(22),
      zkMigrationReady: false,
      endPoints: [],
      features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion }],
      release: { version: '', capabilities: [], topicDefaults: null },
    });
  }
  const releases = voterReleases(() => builder.image);
  const older = () => [1, 2, 3].filter(id => releases.whyTooOld(asNodeId(id), undefined));
  assert.deepEqual([older(), releases.announced()], [[], undefined]);
  builder.topicSetting('orders', 'remote.storage.enable', 'true');
  assert.deepEqual(older(), [1]);
  assert.equal(releases.whyTooOld(asNodeId(1), releases.announced()), undefined);
});
