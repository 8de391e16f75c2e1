import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BrokerHeartbeatRequest } from '../../src/messages/63_broker_heartbeat.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { type BrokerOptions, Harness, request } from './harness.ts';
import { RELEASES } from './releases.ts';

const TOPICS = {
  none: undefined,
  'a topic that a client created': { 'cleanup.policy': 'delete' },
  "the coordinators' topic": { 'cleanup.policy': 'compact' },
};

async function clusterWith(configs: Record<string, string> | undefined): Promise<Harness> {
  const harness = await new Harness().lead();
  await harness.start([1, 2]);
  if (configs !== undefined) await harness.createAssigned('__transaction_state', [[1, 2]], configs);
  return harness;
}

/** How often the log says why broker 3 stays fenced. */
const warnings = (harness: Harness): number =>
  harness.logger.lines.filter(({ message }) => /^Broker 3 runs an older release/.test(message)).length;

/** Broker 3 asks to be unfenced. @returns the error code of the response */
async function askToUnfence(harness: Harness, { knowsTransactions = true, release }: BrokerOptions) {
  const beat = {
    brokerId: 3,
    brokerEpoch: harness.broker(3).epoch,
    currentMetadataOffset: harness.image.lastOffset,
    wantFence: false,
    wantShutDown: false,
    release,
    knowsTransactions,
  };
  const answer = await harness.controller.heartbeat(request(BrokerHeartbeatRequest, beat));
  return answer instanceof Failure ? answer.code : answer.errorCode;
}

for (const [release, options] of Object.entries(RELEASES)) {
  for (const [topic, configs] of Object.entries(TOPICS)) {
    const staysOut = release === 'the first release' && configs?.['cleanup.policy'] === 'compact';
    test(`transaction topic: ${topic}. A broker of ${release} ${staysOut ? 'stays fenced' : 'is unfenced'}`, async () => {
      const harness = await clusterWith(configs);
      const registered = await harness.tryRegister(3, options);
      assert.ok(!(registered instanceof Failure), String(registered));
      assert.equal(registered.errorCode, staysOut ? Errors.UNSUPPORTED_VERSION : Errors.NONE);
      assert.equal(await askToUnfence(harness, options), staysOut ? Errors.STALE_BROKER_EPOCH : Errors.NONE);
      assert.equal(harness.broker(3).fenced, staysOut);
      assert.equal(warnings(harness), staysOut ? 1 : 0);
    });
  }
}

test('a broker that stays fenced writes no record when it registers again', async () => {
  const harness = await clusterWith(TOPICS["the coordinators' topic"]);
  const options = RELEASES['the first release'];
  await harness.tryRegister(3, options);
  const { lastOffset } = harness.image;
  const again = await harness.tryRegister(3, options);
  assert.ok(again instanceof Failure);
  assert.equal(again.code, Errors.UNSUPPORTED_VERSION);
  assert.match(again.message, /runs an older release without transactions.*or to a later one/);
  assert.equal(harness.image.lastOffset, lastOffset);
});

for (const controller of ['this release', 'the first release']) {
  test(`a broker that was away when transactions began stays fenced, registered by ${controller} before`, async () => {
    const harness = await clusterWith(undefined);
    await harness.tryRegister(3, RELEASES['the first release']);
    if (controller === 'the first release') {
      // Its registrations have no tagged fields. A new term starts from the published image.
      Object.assign(harness.broker(3), { lacksTransactions: false });
      await harness.lead();
    }
    await harness.createAssigned('__transaction_state', [[1, 2]], TOPICS["the coordinators' topic"]);
    const options = RELEASES['the first release'];
    assert.equal(await askToUnfence(harness, options), Errors.STALE_BROKER_EPOCH);
    await harness.tryRegister(3, options);
    assert.deepEqual([harness.broker(3).fenced, harness.broker(3).lacksTransactions], [true, true]);
    assert.equal(warnings(harness), 1);
  });
}

test('the upgraded broker is unfenced at once', async () => {
  const harness = await clusterWith(TOPICS["the coordinators' topic"]);
  await harness.tryRegister(3, RELEASES['the first release']);
  const options = { ...RELEASES['this release'], run: 2 };
  const registered = await harness.tryRegister(3, options);
  assert.ok(!(registered instanceof Failure), String(registered));
  assert.equal(await askToUnfence(harness, options), Errors.NONE);
  assert.deepEqual([harness.broker(3).fenced, harness.broker(3).lacksTransactions], [false, false]);
});
