import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerParts } from '../../../src/broker/broker_parts.ts';
import type { ClusterEvidence } from '../../../src/monitor/evidence/cluster_evidence.ts';
import { PathProbe } from '../../../src/monitor/evidence/path_probe.ts';
import { SimulatedClock } from '../../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../../src/simulation/simulated_time.ts';

type Second = readonly [leader: number, highWatermark: number, endOffset?: number];

/** Whether broker 1 reports a stall, for each second. Without an end offset, a record of its only partition waits. */
async function stallsIn(seconds: readonly Second[]): Promise<boolean[]> {
  const time = new SimulatedTime();
  const probe = new PathProbe(1, new SimulatedClock(time));
  const log = { directory: '/data/a-0', highWatermark: 0n, endOffset: 9n };
  const partition = {
    name: 'a-0',
    leader: 1,
    log,
    config: {},
    leadership: { silentReplica: () => undefined },
    isolationFailure: () => undefined,
    underMinIsr: () => undefined,
  };
  const parts = {
    nodeId: 1,
    directories: { onlinePaths: [] },
    disk: { absolutePath: (path: string) => path },
    metadata: { image: { lastOffset: 0n } },
    node: { current: { replicaFetchWaitMaxMs: 500 } },
    replicas: { partitions: () => [partition] },
  };
  const stalls: boolean[] = [];
  for (const [leader, highWatermark, endOffset = 9] of seconds) {
    partition.leader = leader;
    log.highWatermark = BigInt(highWatermark);
    log.endOffset = BigInt(endOffset);
    probe.check(parts as unknown as BrokerParts, {} as ClusterEvidence);
    stalls.push(probe.view.stalled.length > 0);
    await time.advance(1_000);
  }
  return stalls;
}

const times = (count: number, second: Second): Second[] => Array(count).fill(second);

test('a leader that takes turns with another one notices that nothing is committed', async () => {
  const stalls = await stallsIn([...times(2, [1, 5]), ...times(2, [2, 5]), [1, 5]]);
  assert.deepEqual(stalls, [false, false, false, false, true]);
});

test('the stall survives an idle moment, lasts between turns from the second return on, and ends with a commit', async () => {
  const turn: Second[] = [...times(2, [2, 5]), [1, 5, 5], [1, 5]];
  const stalls = await stallsIn([[1, 5], ...turn, ...turn, [2, 5], [2, 6]]);
  assert.deepEqual(stalls.slice(4), [true, false, false, false, true, true, false]);
});

test('a leader that is replaced once leaves the report to its successor', async () => {
  assert.deepEqual((await stallsIn([...times(4, [1, 5]), [2, 5]])).slice(3), [true, false]);
});

test('a leader begins to count again after commits, or long after its last leadership', async () => {
  assert.ok(!(await stallsIn([...times(2, [1, 5]), ...times(2, [2, 6]), [1, 6]])).includes(true));
  assert.ok(!(await stallsIn([...times(2, [1, 5]), ...times(12, [2, 5]), [1, 5]])).includes(true));
});
