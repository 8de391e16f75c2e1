import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorumLoss } from '../../src/broker/controllers/quorum_loss.ts';
import type { Clock } from '../../src/model/ports.ts';
import type { PeerSender } from '../../src/peers/peer_sender.ts';
import type { KraftNode } from '../../src/raft/kraft_node.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';

test('silent voters count as gone once the quorum has had no leader for a while', async () => {
  const time = new SimulatedTime();
  const clock: Clock = new SimulatedClock(time);
  const startMs = clock.monotonicMs();
  const elapsedMs = () => clock.monotonicMs() - startMs;
  const voters = [1, 2, 3].map(id => ({ key: { id }, endpoints: [{}] }));
  const quorum = {
    nodeId: 1,
    status: { voters: { voters, size: 3, majority: 2 } },
    get hasLiveLeader() {
      return elapsedMs() < 5_000;
    },
  } as unknown as KraftNode;
  const probe = async () => (elapsedMs() < 60_000 ? 'unknown' : 'refused');
  await time.run(new QuorumLoss({ quorum, peers: { probe } as unknown as PeerSender, clock }).happens());
  assert.ok(elapsedMs() > 7_000 && elapsedMs() < 9_000, String(elapsedMs()));
});
