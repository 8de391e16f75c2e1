import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import type { RegistryParts } from '../../src/registry/registry_parts.ts';
import { RegistryReader } from '../../src/registry/registry_reader.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

test('a node with old metadata does not believe the leader that they name', async () => {
  const asked: number[] = [];
  let [leader, reachesController] = [1, false];
  const reader = new RegistryReader({
    nodeId: 3,
    clock: new SimulatedClock(new SimulatedTime()),
    image: () => ({
      topics: { byName: () => ({ id: 'id', partitions: [{ leader }] }) },
      cluster: { brokers: new Map() },
      configs: { of: () => new Map() },
    }),
    caughtUp: async () => {
      if (reachesController) leader = 2;
      return reachesController;
    },
    replica: () => new Failure(Errors.NOT_LEADER_OR_FOLLOWER, 'It has no replica'),
    // Broker 1 answers too, since it has not noticed its successor.
    askBroker: async (id: number) => {
      asked.push(id);
      return { batches: null, differs: false, highWatermark: 0n, leaderEpoch: id };
    },
  } as unknown as RegistryParts);
  assert.ok(failed(await reader.catchUp()));
  reachesController = true;
  assert.ok(!failed(await reader.catchUp()));
  assert.deepEqual(asked, [2]);
});
