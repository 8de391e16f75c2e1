import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fetch } from '../../../src/messages/01_fetch.ts';
import { Vote, type VoteRequest } from '../../../src/messages/52_vote.ts';
import { asLeaderEpoch, asOffset, type Uuid } from '../../../src/model/ids.ts';
import type { PeerSender } from '../../../src/peers/peer_sender.ts';
import type { KraftNode } from '../../../src/raft/kraft_node.ts';
import type { CommittedBatch, MetadataQuorum, QuorumListener } from '../../../src/raft/metadata_quorum.ts';
import { PartitionMetadataLog } from '../../../src/raft/replication/partition_metadata_log.ts';
import { buildBatch } from '../../../src/records/build_batch.ts';
import { DeliveryInvariant } from '../../../src/simulation/invariants/delivery_invariant.ts';
import { ElectionInvariants } from '../../../src/simulation/invariants/election_invariants.ts';
import { MetadataFetchInvariants } from '../../../src/simulation/invariants/metadata_fetch_invariants.ts';
import { BareQuorum } from '../../support/bare_quorum.ts';
import type { QuorumMember } from '../../support/bare_quorum_member.ts';

/* Planted faults, which show that the invariants of the quorum can fail. */

/** Three voters that have committed the offsets 0 and 1 in epoch 1. */
async function start() {
  const world = new BareQuorum({ voters: 3, formattedAs: 'MDEyMzQ1Njc4OWFiY2RlZg' });
  await world.startAll();
  await world.commit('a');
  const leader = world.leader!;
  const [first, second] = world.all.filter(member => member !== leader) as [QuorumMember, QuorumMember];
  return { world, leader, first, second };
}

test('a fetch must not acknowledge metadata that is not synced', async context => {
  const { world, leader } = await start();
  context.mock.method(PartitionMetadataLog.prototype, 'sync', async () => undefined);
  leader.node.propose(asLeaderEpoch(1), [Buffer.from('b')]);
  await assert.rejects(world.advance(50), /fetches metadata at 3, but its disk has the log only up to 2/);
});

test('a leader must have what earlier leaders have committed', async () => {
  const { world, leader, first, second } = await start();
  first.kill();
  await world.commit('b');
  leader.kill();
  // The voter that has everything can't ask for votes, and is told of a longer log than the candidate has.
  world.refused.add(`${second.id}>${first.id}`);
  const handle = second.handle.bind(second);
  second.handle = (api, request, version) => {
    if (api === Vote) Object.assign((request as VoteRequest).topics[0]!.partitions[0]!, { lastOffset: 3n });
    return handle(api, request, version);
  };
  await first.start();
  await assert.rejects(world.untilLeader(), /with a log up to 2 of epoch 1; committed is 3 of epoch 1/);
});

test('a candidate must not vote for another one in its epoch, whichever comes first', async () => {
  const failuresAfter = async (...votes: (readonly [candidate: string, voter: string, epoch: number])[]) => {
    const failures: string[] = [];
    const invariants = new ElectionInvariants(text => failures.push(text));
    for (const [replicaDirectoryId, voter, replicaEpoch] of votes) {
      const granted = { topics: [{ partitions: [{ voteGranted: true }] }] };
      const quorum = { handleVote: async () => granted } as unknown as KraftNode;
      invariants.opened({ name: voter, directoryId: voter as Uuid }, quorum);
      const request = { topics: [{ partitions: [{ replicaDirectoryId, replicaEpoch, preVote: false }] }] };
      await quorum.handleVote(request as unknown as VoteRequest, { version: 2 });
    }
    return failures;
  };
  const twice = [
    'the voter with the directory a is a candidate in epoch 1 of the quorum, and votes for another one',
  ];
  assert.deepEqual(await failuresAfter(['a', 'b', 1], ['c', 'a', 1]), twice);
  assert.deepEqual(await failuresAfter(['c', 'a', 1], ['a', 'b', 1]), twice);
  assert.deepEqual(await failuresAfter(['a', 'b', 1], ['a', 'c', 1], ['c', 'a', 2]), []);
});

test('batches of metadata with the same offset and epoch must be equal, and follow the same epoch', async () => {
  const failures: string[] = [];
  const invariants = new MetadataFetchInvariants(text => failures.push(text));
  const member = new BareQuorum({ voters: 1 }).member(1);
  const fetch = (lastFetchedEpoch: number, value: string) => {
    const { buffer } = buildBatch([{ timestamp: 0n, key: null, value: Buffer.from(value) }], {
      baseOffset: asOffset(9n),
      leaderEpoch: asLeaderEpoch(3),
    });
    const response = { responses: [{ partitions: [{ records: [buffer] }] }] };
    const peers = { send: async () => response } as unknown as PeerSender;
    invariants.opened(member, peers);
    const partitions = [{ fetchOffset: 9n, lastFetchedEpoch }];
    const request = { replicaState: { replicaId: 1 }, topics: [{ partitions }] };
    return peers.send(member.endpoint, Fetch, request as never, { timeoutMs: 1 });
  };
  await fetch(2, 'one');
  await fetch(2, 'one');
  await fetch(2, 'other');
  await fetch(1, 'one');
  assert.deepEqual(failures, [
    'node 1 fetches metadata at 9 of epoch 3 that differs from that of others',
    'node 1 fetches metadata at 9 of epoch 3 after epoch 1, and others after epoch 2',
  ]);
});

test('a listener must get the log in order', () => {
  const failures: string[] = [];
  const quorum: Pick<MetadataQuorum, 'register'> = { register() {} };
  new DeliveryInvariant(text => failures.push(text)).opened('it', quorum);
  /** A pair is the first and last offset of a batch, and a single offset the end of a snapshot. */
  const failuresAfter = (...deliveries: (bigint | [bigint, bigint])[]) => {
    const listener: QuorumListener = { committed() {}, loadSnapshot() {}, leaderChanged() {} };
    quorum.register(listener);
    for (const each of deliveries) {
      if (Array.isArray(each))
        listener.committed([{ baseOffset: each[0], lastOffset: each[1] } as CommittedBatch]);
      else listener.loadSnapshot({ endOffset: asOffset(each), epoch: asLeaderEpoch(1) }, []);
    }
    return failures.splice(0);
  };
  assert.deepEqual(failuresAfter([0n, 2n], [3n, 3n], 6n, [6n, 7n]), []);
  assert.deepEqual(failuresAfter([0n, 2n], [6n, 7n]), ['it has metadata up to 3, and gets a batch at 6']);
  assert.deepEqual(failuresAfter([0n, 2n], [0n, 2n]), ['it has metadata up to 3, and gets a batch at 0']);
  assert.deepEqual(failuresAfter([0n, 2n], 3n), ['it has metadata up to 3, and gets a snapshot up to 3']);
  assert.deepEqual(failuresAfter(2n), ['it gets a snapshot up to 2, which is inside of a batch']);
});
