import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ShareStateTopic } from '../../src/handlers/share/share_state_topic.ts';
import { OWN_RELEASE } from '../../src/metadata/capabilities.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { ImageBuilder } from '../support/image_builder.ts';

test('the state of share groups waits until all brokers in use know share groups', async () => {
  const created: string[] = [];
  const builder = new ImageBuilder()
    .broker(1, { release: OWN_RELEASE })
    .broker(2)
    .broker(3, { fenced: true });
  const metadata = { image: builder.image } as never;
  const topic = new ShareStateTopic({
    metadata,
    autoTopics: {
      create: async (topics: readonly string[]) => {
        created.push(...topics);
        return new Map();
      },
    } as never,
    logger: new SimulatedLogger(new SimulatedClock(new SimulatedTime())),
  });
  const refused = await topic.ready();
  assert.equal(refused?.code, Errors.COORDINATOR_NOT_AVAILABLE);
  assert.equal(refused.message, 'Broker 2 runs a release without share groups: upgrade it first');
  assert.deepEqual(created, []);
  // It was upgraded, and has registered again.
  builder.broker(2, { epoch: 2n, release: OWN_RELEASE });
  assert.equal(await topic.ready(), undefined);
  assert.deepEqual(created, ['__share_group_state']);
});
