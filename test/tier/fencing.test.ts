import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whyTooOld } from '../../src/controller/nodes/older_brokers.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { Harness } from '../controller/harness.ts';
import { RELEASES } from '../controller/releases.ts';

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
