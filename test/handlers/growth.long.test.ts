import assert from 'node:assert/strict';
import { test } from 'node:test';
import { API_TABLE } from '../../src/node/features/all_features.ts';
import { BareReplicas } from '../support/bare_replicas.ts';
import { sizedRequest } from '../support/sized_request.ts';
import { steps } from '../support/steps.ts';
import { LEFT_OUT, nodeWith, valuesFor } from './field_values.ts';

/*
 * Ten times the work must cost about ten times the steps, not a hundred times. Every API of the table gets a request of
 * a usual size and one of ten times that, on a node with as many topics. The requests are made from the API's
 * declaration, with the values of `field_values.ts`, so a new API is measured as well.
 */

const USUAL = 40;
const MOST_GROWTH = 14;
/** The steps that the smallest request takes. */
const LEAST_STEPS = 3_000;

/**
 * APIs whose requests are refused as a whole, so that the test covers only a part of their handlers. Don't add new
 * ones.
 */
const REFUSED = [
  'Heartbeat',
  'SyncGroup',
  'AddOffsetsToTxn',
  'EndTxn',
  'TxnOffsetCommit',
  'AlterReplicaLogDirs',
  'DeleteGroups',
  'Vote',
  'BeginQuorumEpoch',
  'EndQuorumEpoch',
  'UpdateFeatures',
  'FetchSnapshot',
  'BrokerRegistration',
  'UnregisterBroker',
  'DescribeTransactions',
  'ControllerRegistration',
  'AddRaftVoter',
  'RemoveRaftVoter',
  'UpdateRaftVoter',
  'UnregisterController',
];

/** Whether any part of the response reports success. */
function isAnswered(part: unknown): boolean {
  if (part === null || typeof part !== 'object' || Buffer.isBuffer(part)) return false;
  return Object.entries(part).some(([name, value]) =>
    name === 'errorCode' ? value === 0 : isAnswered(value),
  );
}

test('ten times the topics cost each handler and the timers about ten times the steps', async t => {
  const [usual, large] = [await nodeWith(USUAL), await nodeWith(10 * USUAL)];
  const hold = (what: string, once: number, tenfold: number) =>
    t.test(what, () => {
      const most = MOST_GROWTH * Math.max(once, LEAST_STEPS);
      assert.ok(tenfold < most, `${what}: ${once} steps became ${tenfold}`);
    });
  const refused = new Set<string>();
  for (const { api, listeners, versions } of API_TABLE) {
    if (LEFT_OUT[api.name] !== undefined) continue;
    const to = listeners.includes('broker') ? 'broker' : 'controller';
    const version = versions.highest;
    const cost = async (world: typeof usual, size: number) => {
      const { node } = world;
      const values = valuesFor(api, world);
      const request = sizedRequest(api, { size, version, values });
      let answer: unknown;
      const count = await steps(async () => {
        answer = await node.send(api, version, request, { to });
      });
      if (!isAnswered(answer)) refused.add(api.name);
      return count;
    };
    await hold(api.name, await cost(usual, USUAL), await cost(large, 10 * USUAL));
  }
  assert.deepEqual([...refused], REFUSED);
  const start = ({ node }: typeof usual) => steps(() => node.restart());
  await hold('a start after a crash', await start(usual), await start(large));
  const minute = ({ node }: typeof usual) => steps(() => node.time.advance(60_000));
  await hold('a minute of all timers', await minute(usual), await minute(large));
  for (const { node } of [usual, large]) {
    assert.deepEqual(node.fatals, []);
    await node.stop();
  }
});

test('fetches of followers cost no more with ten times the partitions, while nothing happens in them', async () => {
  // In half a second each follower fetches 25 times, but the other timers run at most once.
  const halfSecond = async (partitions: number) => {
    const world = new BareReplicas({ partitions, settings: ['replica.fetch.wait.max.ms=20'] });
    await world.start();
    await world.time.advance(5_000);
    return await steps(() => world.time.advance(500));
  };
  const [usual, large] = [await halfSecond(USUAL), await halfSecond(10 * USUAL)];
  assert.ok(large < 2 * usual, `${usual} steps became ${large}`);
});
