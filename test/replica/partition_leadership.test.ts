import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asBrokerEpoch, asLeaderEpoch, asNodeId, asOffset, type NodeId } from '../../src/model/ids.ts';
import type { IsrChange } from '../../src/replica/isr_change.ts';
import { PartitionLeadership } from '../../src/replica/partition_leadership.ts';
import type { PartitionState } from '../../src/replica/partition_state.ts';
import { FakeCluster } from '../support/partition_world.ts';

const nodes = (...ids: number[]): NodeId[] => ids.map(asNodeId);
const MAX_LAG_MS = 1_000;

interface LogFacts {
  end: number;
  durable?: number;
  highWatermark?: number;
  start?: number;
}

/** Broker 1 leads in epoch 3, starting at offset 10. */
class World {
  readonly cluster = new FakeCluster();
  nowMs = 0;
  log: LogFacts = { end: 10, highWatermark: 5 };
  leadership: PartitionLeadership;
  readonly #options = { nodeId: asNodeId(1), cluster: this.cluster, maxLagMs: () => MAX_LAG_MS };

  constructor(isr: readonly number[] = [1, 2, 3], replicas: readonly number[] = [1, 2, 3]) {
    this.leadership = new PartitionLeadership(this.state(isr, 7, replicas), this.moment(), this.#options);
  }

  continueInNewEpoch(isr: readonly number[], epoch = 4): void {
    const state = { ...this.state(isr, 8), leaderEpoch: asLeaderEpoch(epoch) };
    this.leadership = new PartitionLeadership(state, this.moment(), this.#options, this.leadership);
  }

  state(
    isr: readonly number[],
    partitionEpoch: number,
    replicas: readonly number[] = [1, 2, 3],
  ): PartitionState {
    return {
      leader: asNodeId(1),
      leaderEpoch: asLeaderEpoch(3),
      partitionEpoch,
      replicas: nodes(...replicas),
      isr: nodes(...isr),
    };
  }

  moment() {
    const { end, durable = end, highWatermark = 0, start = 0 } = this.log;
    const log = {
      endOffset: asOffset(BigInt(end)),
      durableOffset: asOffset(BigInt(durable)),
      highWatermark: asOffset(BigInt(highWatermark)),
      logStartOffset: asOffset(BigInt(start)),
    };
    return { minIsr: 1, log, nowMs: this.nowMs };
  }

  fetched(
    id: number,
    offset: number,
    { epoch = 7n, start = 0, durable = offset, connectionId = 'first' } = {},
  ): void {
    const report = {
      fetchOffset: asOffset(BigInt(offset)),
      logStartOffset: asOffset(BigInt(start)),
      brokerEpoch: asBrokerEpoch(epoch),
      durableOffset: asOffset(BigInt(durable)),
      connectionId,
    };
    this.leadership.fetched(this.leadership.follower(asNodeId(id))!, report, this.moment());
  }

  synced(id: number, offset: number, connectionId = 'first'): void {
    this.leadership.follower(asNodeId(id))!.synced({ durableOffset: asOffset(BigInt(offset)), connectionId });
  }

  committed(minIsr = 1): number | undefined {
    const committed = this.leadership.committedOffset({ ...this.moment(), minIsr });
    return committed === undefined ? undefined : Number(committed);
  }

  expand(): IsrChange | undefined {
    return this.leadership.expand(this.moment());
  }

  shrink(): IsrChange | undefined {
    return this.leadership.shrink(this.moment());
  }
}

const membersOf = (change: IsrChange | undefined) => change?.members.map(member => member.id);

test('records are committed when all in-sync replicas have them', () => {
  type Case = [
    what: string,
    isr: number[],
    log: LogFacts,
    offsets: Record<number, number>,
    committed: number | undefined,
  ];
  const cases: Case[] = [
    ['the lowest offset of the in-sync replicas', [1, 2, 3], { end: 20 }, { 2: 15, 3: 12 }, 12],
    ['the leader’s own disk counts', [1, 2, 3], { end: 20, durable: 11 }, { 2: 15, 3: 12 }, 11],
    [
      'an in-sync replica that has not fetched yet blocks all commits',
      [1, 2, 3],
      { end: 20 },
      { 2: 15 },
      undefined,
    ],
    ['a replica that lags and is out of sync does not count', [1, 2], { end: 20 }, { 2: 15, 3: 1 }, 15],
    ['the leader alone', [1], { end: 20 }, {}, 20],
  ];
  for (const [what, isr, log, offsets, committed] of cases) {
    const world = new World(isr);
    world.log = log;
    world.nowMs = MAX_LAG_MS * 5;
    for (const [id, offset] of Object.entries(offsets)) world.fetched(Number(id), offset);
    assert.equal(world.committed(), committed, what);
  }
});

test('below min.insync.replicas nothing is committed', () => {
  const world = new World([1, 2]);
  world.fetched(2, 10);
  assert.equal(world.committed(2), 10);
  assert.equal(world.committed(3), undefined);
});

test('commits wait for a follower that is about to join, while it keeps up and is eligible', () => {
  const world = new World([1, 2]);
  world.nowMs = 10_000;
  world.log = { end: 20 };
  world.fetched(2, 20);
  world.fetched(3, 20);
  world.log = { end: 30 };
  world.fetched(2, 30);
  assert.equal(world.committed(), 20, 'the follower was caught up just now');
  world.cluster.inactive.add(3);
  assert.equal(world.committed(), 30, 'the follower is not eligible');
  world.cluster.inactive.clear();
  world.nowMs += MAX_LAG_MS + 1;
  assert.equal(world.committed(), 30, 'the follower has not been caught up for too long');
});

test('joining replicas count before the controller has answered, and leaving ones until it has', () => {
  const joining = new World([1, 2]);
  joining.nowMs = 10_000;
  joining.log = { end: 20, highWatermark: 10 };
  joining.fetched(2, 20);
  joining.fetched(3, 12);
  const expand = joining.expand();
  assert.deepEqual(membersOf(expand), [1, 2, 3]);
  assert.deepEqual(joining.leadership.maximalIsr, [1, 2, 3]);
  joining.nowMs += 10 * MAX_LAG_MS;
  assert.equal(joining.committed(), 12, 'the controller may have accepted the change');
  joining.leadership.refused(expand!);
  assert.equal(joining.committed(), 20);

  const leaving = new World([1, 2, 3]);
  leaving.log = { end: 20, highWatermark: 10 };
  leaving.fetched(2, 20);
  leaving.fetched(3, 12);
  leaving.nowMs = 10 * MAX_LAG_MS;
  leaving.fetched(2, 20);
  const shrink = leaving.shrink();
  assert.deepEqual(membersOf(shrink), [1, 2]);
  assert.equal(leaving.committed(), 12, 'the controller may have refused the change');
  const accepted = { isr: nodes(1, 2), leaderEpoch: asLeaderEpoch(3), partitionEpoch: 8 };
  assert.equal(leaving.leadership.accepted(shrink!, accepted), true);
  assert.equal(leaving.committed(), 20);
});

test('a leader proposes one change at a time', () => {
  const world = new World([1]);
  world.nowMs = 10_000;
  world.fetched(2, 10);
  assert.ok(world.expand() !== undefined);
  world.fetched(3, 10);
  assert.equal(world.expand(), undefined);
  assert.equal(world.shrink(), undefined);
});

test('only followers that meet all conditions are added', () => {
  type Case = [what: string, offset: number, change: (world: World) => void, joins: boolean];
  const cases: Case[] = [
    ['caught up to the high watermark and the start of the leadership', 10, () => {}, true],
    ['below the start of the leadership', 9, () => {}, false],
    ['below the high watermark', 11, world => Object.assign(world.log, { highWatermark: 12 }), false],
    ['fenced', 10, world => void world.cluster.fenced.add(2), false],
    ['shutting down', 10, world => void world.cluster.inactive.add(2), false],
    ['registered again since it fetched', 10, world => void world.cluster.epochs.set(2, 8n), false],
  ];
  for (const [what, offset, change, joins] of cases) {
    const world = new World([1], [1, 2]);
    world.fetched(2, offset);
    change(world);
    assert.deepEqual(membersOf(world.expand()), joins ? [1, 2] : undefined, what);
  }
});

test('a change has the broker epochs that the leader has seen', () => {
  const world = new World([1, 3]);
  world.cluster.epochs.set(1, 11n);
  world.fetched(2, 10);
  const epochs = world.expand()!.members.map(({ id, brokerEpoch }) => [id, brokerEpoch]);
  assert.deepEqual(epochs, [
    [1, 11n],
    [3, -1n],
    [2, 7n],
  ]);
  const withoutEpoch = new World([1], [1, 2]);
  withoutEpoch.fetched(2, 10, { epoch: -1n });
  assert.deepEqual(membersOf(withoutEpoch.expand()), [1, 2], 'a follower that sends no epoch');
});

test('followers that lag for too long are removed', () => {
  const world = new World();
  world.log = { end: 20 };
  world.fetched(2, 20);
  world.fetched(3, 15);
  assert.equal(world.shrink(), undefined, 'both still have time after the start of the leadership');
  world.nowMs = MAX_LAG_MS + 1;
  assert.deepEqual(
    membersOf(world.shrink()),
    [1, 2],
    'a follower with all records stays, however long ago it fetched',
  );
});

test('a follower counts as caught up if it has what the leader had at its previous fetch', () => {
  const world = new World();
  for (const id of [2, 3]) world.fetched(id, 10);
  for (let round = 1; round <= 10; round++) {
    world.nowMs = round * 600;
    world.log = { end: 10 + round * 5 };
    // The follower is always one fetch behind.
    world.fetched(2, 10 + (round - 1) * 5);
    world.fetched(3, 10 + round * 5);
  }
  assert.equal(world.shrink(), undefined);
});

test('the fetches of a session count for an idle follower until something changes', () => {
  const idleWorld = () => {
    const world = new World();
    world.log = { end: 10, highWatermark: 10 };
    world.fetched(2, 10);
    const follower = world.leadership.follower(asNodeId(2))!;
    assert.ok(world.leadership.isIdle(follower, world.moment().log));
    const session = { lastFetchMs: 0, fetchBeforeMs: 0, isAwake: false, wake: () => {} };
    session.wake = () => {
      session.isAwake = true;
    };
    follower.rest(session);
    Object.assign(session, { lastFetchMs: 9_000, fetchBeforeMs: 8_500 });
    world.nowMs = 9_100;
    return { world, follower, session };
  };
  type Change = (world: World) => void;
  const changes: [what: string, change: Change, isAwake: boolean][] = [
    ['nothing', () => {}, false],
    ['another follower fetches', world => world.fetched(3, 10), false],
    ['a record', world => Object.assign(world.log, { end: 11 }), true],
    ['deleted records', world => Object.assign(world.log, { start: 3 }), true],
    ['another replica leaves', world => world.leadership.update(world.state([1, 2], 8), 9_100), false],
    ['it registers again', world => world.cluster.epochs.set(2, 8n), true],
    ['it is not a replica any more', world => world.leadership.update(world.state([1], 8, [1]), 9_100), true],
    ['it fetches otherwise', world => world.fetched(2, 10), true],
  ];
  for (const [what, change, isAwake] of changes) {
    const { world, follower, session } = idleWorld();
    change(world);
    world.leadership.reviewIdle(world.moment().log);
    assert.equal(session.isAwake, isAwake, what);
    assert.equal(follower.isIdle, !isAwake, what);
    assert.ok(follower.lastFetchMs >= 9_000 && follower.lastCaughtUpMs >= 9_000, what);
    assert.ok(follower.lastHeardMs >= 8_500, what);
  }
});

for (const hasNewEpoch of [false, true]) {
  test(`a follower that missed a deletion is in sync only when it has deleted too${hasNewEpoch ? ', also in the next epoch' : ''}`, () => {
    const world = new World([1, 2]);
    world.nowMs = 10_000;
    world.fetched(3, 10);
    world.cluster.fenced.add(3);
    world.log.start = 4;
    world.fetched(2, 10, { start: 4 });
    assert.equal(world.leadership.lowWatermark(world.moment().log), 4n);
    if (hasNewEpoch) world.continueInNewEpoch([1, 2]);
    world.cluster.fenced.delete(3);
    world.fetched(3, 10);
    assert.equal(world.expand(), undefined);
    world.fetched(3, 10, { start: 4 });
    assert.deepEqual(membersOf(world.expand()), [1, 2, 3]);
  });
}

test('new metadata ends only changes that are based on older states', () => {
  const world = new World([1, 2]);
  world.nowMs = 10_000;
  world.fetched(2, 10);
  world.fetched(3, 10);
  const change = world.expand()!;
  world.leadership.update(world.state([1, 2], 7), world.nowMs);
  assert.equal(
    world.leadership.pending,
    change,
    'the metadata repeats the state that the change is based on',
  );
  world.leadership.update(world.state([1, 2, 3], 8), world.nowMs);
  assert.equal(world.leadership.pending, undefined);
  assert.deepEqual(world.leadership.isr, [1, 2, 3]);
  const late = { isr: nodes(1, 2, 3), leaderEpoch: asLeaderEpoch(3), partitionEpoch: 8 };
  assert.equal(world.leadership.accepted(change, late), false, 'the answer comes after the metadata');
});

test('a follower that the controller removed joins again only after another fetch', () => {
  const world = new World([1, 2, 3]);
  world.nowMs = 10_000;
  for (const id of [2, 3]) world.fetched(id, 10);
  world.nowMs = 10_001;
  world.leadership.update(world.state([1, 2], 8), world.nowMs);
  assert.equal(world.expand(), undefined, 'it may be dead');
  world.nowMs = 10_002;
  world.fetched(3, 10);
  assert.deepEqual(
    world.expand()?.members.map(({ id }) => id),
    [1, 2, 3],
  );
});

test('after a response with another leader epoch, the change stays pending until new metadata comes', () => {
  const world = new World([1, 2]);
  world.nowMs = 10_000;
  world.fetched(2, 10);
  world.fetched(3, 10);
  const change = world.expand()!;
  const answer = { isr: nodes(1, 2, 3), leaderEpoch: asLeaderEpoch(4), partitionEpoch: 8 };
  assert.equal(world.leadership.accepted(change, answer), false);
  assert.equal(world.leadership.pending, change);
});

test('new replicas start without progress, and removed ones are forgotten', () => {
  const world = new World([1, 2, 3]);
  world.fetched(2, 10);
  world.fetched(3, 10);
  world.leadership.update(world.state([1, 2], 8, [1, 2, 4]), world.nowMs);
  assert.deepEqual(
    world.leadership.followers.map(({ id, endOffset }) => [id, endOffset]),
    [
      [2, 10n],
      [4, -1n],
    ],
  );
});

test('a leader that continues in a new epoch keeps the progress of its followers', () => {
  const world = new World([1, 2, 3]);
  world.fetched(2, 10);
  const next = new PartitionLeadership(
    { ...world.state([1, 2], 8, [1, 2]), leaderEpoch: asLeaderEpoch(4) },
    world.moment(),
    {
      nodeId: asNodeId(1),
      cluster: world.cluster,
      maxLagMs: () => MAX_LAG_MS,
    },
    world.leadership,
  );
  assert.deepEqual(
    next.followers.map(({ id, endOffset }) => [id, endOffset]),
    [[2, 10n]],
  );
});

test('a leader that has skipped an epoch forgets the offsets of its followers, which may have truncated since', () => {
  const world = new World([1, 2, 3]);
  world.fetched(3, 10);
  world.continueInNewEpoch([1, 3], 5);
  assert.equal(world.leadership.follower(asNodeId(3))!.endOffset, -1n);
  world.nowMs += MAX_LAG_MS;
  assert.equal(world.leadership.shrink(world.moment()), undefined);
});

test('a follower that is not in sync in a new epoch joins only after another fetch, since it may have deleted its log', () => {
  const world = new World([1, 2, 3]);
  world.fetched(3, 10);
  world.continueInNewEpoch([1, 2]);
  assert.equal(world.expand(), undefined);
  world.fetched(3, 10);
  assert.deepEqual(membersOf(world.expand()), [1, 2, 3]);
});

test('the low watermark is the lowest log start of the replicas on live brokers', () => {
  const world = new World();
  world.log = { end: 20, start: 9 };
  world.fetched(2, 20, { start: 9 });
  world.fetched(3, 20, { start: 4 });
  assert.equal(world.leadership.lowWatermark(world.moment().log), 4n);
  world.cluster.fenced.add(3);
  assert.equal(world.leadership.lowWatermark(world.moment().log), 9n);
});

test('a disconnected follower does not join again, although it has all committed records', () => {
  const world = new World([1, 2, 3]);
  world.log = { end: 20, highWatermark: 15 };
  world.fetched(2, 15);
  world.fetched(3, 15);
  world.nowMs = MAX_LAG_MS + 1;
  const shrink = world.shrink();
  assert.deepEqual(membersOf(shrink), [1]);
  const accepted = { isr: nodes(1), leaderEpoch: asLeaderEpoch(3), partitionEpoch: 8 };
  assert.ok(world.leadership.accepted(shrink!, accepted));
  assert.equal(world.expand(), undefined, 'no follower has fetched since');
  world.nowMs += 1;
  world.fetched(3, 15);
  assert.deepEqual(membersOf(world.expand()), [1, 3]);
});

test('a follower that has not fetched lately does not join', () => {
  const world = new World([1, 2]);
  world.log = { end: 20, highWatermark: 20 };
  world.fetched(3, 20);
  world.nowMs = MAX_LAG_MS + 1;
  assert.equal(world.expand(), undefined);
  world.fetched(3, 20);
  assert.deepEqual(membersOf(world.expand()), [1, 2, 3]);
});

test('of a follower that fetches ahead, only durable records are committed', () => {
  const world = new World([1, 2], [1, 2]);
  world.log = { end: 30, highWatermark: 10 };
  world.fetched(2, 30, { durable: 10 });
  assert.equal(world.committed(), 10);
  world.synced(2, 20);
  assert.equal(world.committed(), 20);
  world.fetched(2, 30, { durable: 10 });
  assert.equal(world.committed(), 20, 'the report has overtaken this fetch');
});

test('a late report of an earlier connection does not count for a log that was truncated since', () => {
  const world = new World([1, 2], [1, 2]);
  world.log = { end: 30, highWatermark: 10 };
  world.fetched(2, 30, { durable: 20 });
  world.fetched(2, 30, { durable: 10, connectionId: 'second' });
  world.synced(2, 30);
  assert.equal(world.committed(), 10);
});

test('a follower joins the in-sync replicas only with durable records', () => {
  const world = new World([1], [1, 2]);
  world.log = { end: 30, highWatermark: 30 };
  world.fetched(2, 30, { durable: 20 });
  assert.equal(world.expand(), undefined);
  world.synced(2, 30);
  assert.equal(world.expand()?.kind, 'expand');
});

test('a follower that fetches ahead stays in sync while its syncs keep pace, and no longer', () => {
  const world = new World([1, 2], [1, 2]);
  const goOn = (durableOf: (end: number) => number) => {
    for (let step = 0; step < 30; step++) {
      world.nowMs += MAX_LAG_MS / 20;
      world.log = { end: world.log.end + 1 };
      world.fetched(2, world.log.end, { durable: durableOf(world.log.end) });
    }
  };
  goOn(end => end - 4);
  assert.equal(world.shrink(), undefined);
  const { end } = world.log;
  goOn(() => end);
  assert.equal(world.shrink()?.kind, 'shrink');
});
