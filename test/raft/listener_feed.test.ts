import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Fetch, type FetchResponse } from '../../src/messages/01_fetch.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { asOffset } from '../../src/model/ids.ts';
import type { MessageOf } from '../../src/protocol/schema.ts';
import type { QuorumCore } from '../../src/raft/quorum_core.ts';
import { ListenerFeed } from '../../src/raft/replication/listener_feed.ts';
import { metadataBatches } from '../../src/raft/replication/metadata_batches.ts';
import { BareQuorum } from '../support/bare_quorum.ts';
import { QuorumRecorder } from '../support/quorum_parts.ts';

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

test('a listener that passes the end of the log while its feed pauses does not stop the node', async () => {
  const world = new BareQuorum({ voters: 3 });
  await world.startAll();
  for (let count = 0; count < 3; count++) await world.commit(...Array(1_000).fill('.'.repeat(100)));
  const [leader, follower] = [world.leader!, world.all.find(member => !member.leads)!];
  await world.until(() => follower.log.endOffset === leader.log.endOffset);
  world.partition(
    [follower.id],
    world.all.filter(member => member !== follower).map(({ id }) => id),
  );
  leader.node.propose(leader.node.leaderAndEpoch.epoch, [Buffer.from('only at the leader')]);
  await world.until(() => leader.listener.end > follower.log.endOffset);
  const chunks = await world.time.run(Promise.resolve(leader.log.read(asOffset(0n), 1_000_000)));
  const ahead = failed(chunks) ? chunks : metadataBatches(chunks);
  assert(!failed(ahead));

  const failures: Failure[] = [];
  const core = {
    log: follower.log,
    committedEnd: follower.log.endOffset,
    quorum: { epoch: 1, role: 'follower', state: { role: 'follower' } },
    // The answer to a read ahead arrives during the pause between two reads of the log.
    clock: {
      startTimer(_: number, resume: () => void) {
        feed.deliverAhead(ahead, leader.log.endOffset);
        resume();
      },
    },
    fatal: (failure: Failure) => failures.push(failure),
  };
  const listener = Object.assign(new QuorumRecorder(), { readsAhead: true });
  const feed = new ListenerFeed(core as unknown as QuorumCore, listener);
  feed.advance(false);
  await world.advance(100);
  assert.deepEqual([listener.values.at(-1), failures], ['only at the leader', []]);
});
