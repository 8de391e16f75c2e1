import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fetch, type FetchResponse } from '../../src/messages/01_fetch.ts';
import type { MessageOf } from '../../src/protocol/schema.ts';
import { BareQuorum } from '../support/bare_quorum.ts';

test('a leader tells its followers of a large change before it applies the change', async () => {
  const world = new BareQuorum({ voters: 3 });
  await world.startAll();
  await world.commit('a');
  const leader = world.leader!;
  let told = 0n;
  const handle = leader.handle.bind(leader);
  leader.handle = async (api, request, version) => {
    const answer = await handle(api, request, version);
    if (api.key === Fetch.key) {
      const { responses } = answer as unknown as MessageOf<typeof FetchResponse>;
      told = responses[0]?.partitions[0]?.highWatermark ?? told;
    }
    return answer;
  };
  const { listener } = leader;
  const committed = listener.committed.bind(listener);
  const toldBefore: boolean[] = [];
  listener.committed = batches => {
    toldBefore.push(told > batches.at(-1)!.lastOffset);
    committed(batches);
  };
  await world.commit(...Array.from({ length: 1_000 }, (_, index) => `${index}`));
  assert.deepEqual(toldBefore, [true]);
});
