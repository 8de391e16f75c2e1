import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequestStatistics } from '../../src/broker/requests/request_statistics.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import type { Api } from '../../src/protocol/schema.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

test('each request is in the histograms of its kinds once, whenever they are read', () => {
  const statistics = new RequestStatistics(new SimulatedClock(new SimulatedTime()));
  const times = { queueMs: 1, localMs: 2, remoteMs: 3, responseQueueMs: 4, sendMs: 5 };
  const fetch = (replicaId: number, count: number) => {
    for (let request = 0; request < count; request++) {
      const counter = statistics.begun(Fetch as Api, 12, { replicaId, replicaState: { replicaId: -1 } });
      counter.answered({ errorCode: 0, responses: [] });
      counter.done(times, { requestBytes: 60, responseBytes: 700 }, 0);
    }
  };
  const counts = () => [...statistics.kinds].map(([name, { stages }]) => `${name} ${stages.total.count}`);
  fetch(-1, 1);
  assert.deepEqual(counts(), ['Fetch 1', 'FetchConsumer 1']);
  fetch(2, 100);
  fetch(-1, 9);
  assert.deepEqual(counts(), ['Fetch 110', 'FetchConsumer 10', 'FetchFollower 100']);
  const { stages, requestBytes, responseBytes, errors, versions } = statistics.kinds.get('Fetch')!;
  const { queue, local, remote, responseQueue, send, total } = stages;
  assert.deepEqual(
    [queue, local, remote, responseQueue, send, total, requestBytes, responseBytes].map(
      ({ sum }) => sum / 110,
    ),
    [1_000, 2_000, 3_000, 4_000, 5_000, 15_000, 60, 700],
  );
  assert.deepEqual(
    [...errors, ...versions],
    [
      [0, 110],
      [12, 110],
    ],
  );
});
