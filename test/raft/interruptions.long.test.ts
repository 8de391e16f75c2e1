import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AddRaftVoter } from '../../src/messages/80_add_raft_voter.ts';
import { RemoveRaftVoter } from '../../src/messages/81_remove_raft_voter.ts';
import { BareQuorum, type BareQuorumOptions } from '../support/bare_quorum.ts';
import type { QuorumMember } from '../support/bare_quorum_member.ts';

/*
 * Changes of a quorum that the simulator's clusters never make while they have faults. One fault interrupts each
 * change: every kind, at two members, and at moments from its beginning to its end.
 */

const CLUSTER = 'MDEyMzQ1Njc4OWFiY2RlZg';
const MOMENTS = 5;
/** Longer than the fetch timeout. */
const FAULT_MS = 300;
const TICK_MS = 25;

interface Change {
  readonly options: BareQuorumOptions;
  /** Begins the change after all members have started; returns the two that faults may hit. */
  readonly begin: (world: BareQuorum) => Promise<readonly [QuorumMember, QuorumMember]>;
  /** The operator's next step, which is asked for again and again. */
  readonly operate?: (world: BareQuorum, leader: QuorumMember) => void;
  readonly isDone: (world: BareQuorum, leader: QuorumMember) => boolean;
}

const voterIds = ({ node }: QuorumMember): number[] => node.status.voters.voters.map(({ key }) => key.id);

const CHANGES: Record<string, Change> = {
  'three voters create their cluster': {
    options: { voters: 3, observers: 1 },
    begin: async world => [world.member(1), world.member(2)],
    isDone: (world, { clusterId }) =>
      clusterId !== undefined && world.all.every(member => member.clusterId === clusterId),
  },
  'two controllers join a single voter by themselves': {
    options: { voters: 1, observers: 2, autoJoin: true },
    begin: async world => [world.member(1), world.member(101)],
    isDone: (_, leader) => voterIds(leader).length === 3,
  },
  'an operator moves the only vote to another node, by way of three voters': {
    options: { voters: 1, observers: 2 },
    async begin(world) {
      await world.commit('before');
      return [world.member(1), world.member(102)];
    },
    operate(world, leader) {
      const ids = voterIds(leader);
      const missing = ids.includes(1) ? [101, 102].find(id => !ids.includes(id)) : undefined;
      const { id: voterId, directoryId, endpoint } = world.member(missing ?? (ids.includes(1) ? 1 : 101));
      const voter = { clusterId: null, voterId, voterDirectoryId: directoryId };
      const listeners = [{ name: 'CONTROLLER', ...endpoint }];
      const addition = { ...voter, listeners, timeoutMs: 1_000, ackWhenCommitted: true };
      if (missing === undefined) void leader.handle(RemoveRaftVoter, voter as never, 0);
      else void leader.handle(AddRaftVoter, addition as never, 1);
    },
    isDone: (_, leader) => leader.id === 102 && voterIds(leader).length === 1,
  },
  'five static voters replace their leader': {
    options: { voters: 5, formattedAs: CLUSTER },
    async begin(world) {
      await world.commit('before');
      const old = world.leader!;
      old.node.resign(old.node.leaderAndEpoch.epoch);
      return [old, world.all.find(member => member !== old)!];
    },
    isDone: (_, leader) => leader.node.leaderAndEpoch.epoch > 1,
  },
  'a static voter that lost its disk catches up from a snapshot, and gets its vote back': {
    options: { voters: 3, formattedAs: CLUSTER },
    async begin(world) {
      await world.commit('before');
      const leader = world.leader!;
      await leader.takeSnapshot();
      const lost = world.all.find(member => member !== leader)!;
      lost.wipe();
      await lost.start();
      return [leader, lost];
    },
    isDone: world => world.all.every(({ clusterId, node }) => clusterId === CLUSTER && node.status.isVoter),
  },
};

const FAULTS: Record<string, (world: BareQuorum, victim: QuorumMember) => void> = {
  'a kill': (_, victim) => victim.kill(),
  'a power cut': (_, victim) => victim.crash(),
  'a pause': (_, victim) => victim.process!.clock.pause(),
  'the loss of all that a member sends': (world, victim) => {
    for (const { id } of world.all) world.blocked.add(`${victim.id}>${id}`);
  },
};

/** Begins the change. From then on, whoever leads gets records and the operator's requests. */
async function begin(change: Change) {
  const world = new BareQuorum({ ...change.options, syncMs: 3 });
  await world.startAll();
  const victims = await change.begin(world);
  const tick = () => {
    for (const leader of world.all) {
      if (!leader.leads || leader.process!.clock.state !== 'running') continue;
      leader.node.propose(leader.node.leaderAndEpoch.epoch, [Buffer.from(`at ${world.time.nowMs}`)]);
      change.operate?.(world, leader);
    }
    world.time.schedule(TICK_MS, tick);
  };
  world.time.schedule(TICK_MS, tick);
  const untilDone = () => world.until(() => world.leader !== undefined && change.isDone(world, world.leader));
  return { world, victims, untilDone };
}

/** Returns the numbers of events after which the change is interrupted. */
async function momentsOf(change: Change): Promise<number[]> {
  const { world, untilDone } = await begin(change);
  const first = world.time.executedCount;
  await untilDone();
  const count = world.time.executedCount - first;
  assert(count > 2 * MOMENTS, `the change takes only ${count} events`);
  return Array.from({ length: MOMENTS }, (_, at) => first + Math.round((count * (at + 0.5)) / MOMENTS));
}

async function interrupt(change: Change, fault: (typeof FAULTS)[string], victim: 0 | 1, moment: number) {
  const { world, victims, untilDone } = await begin(change);
  await world.until(() => world.time.executedCount >= moment);
  fault(world, victims[victim]);
  await world.advance(FAULT_MS);
  world.heal();
  victims[victim].process?.clock.resume();
  await world.startAll();
  await untilDone();
  // The invariants compare what the members receive.
  const count = world.values.length;
  await world.until(() => world.all.every(({ listener }) => listener.values.length > count));
}

for (const [what, change] of Object.entries(CHANGES)) {
  test(`${what}, whichever fault interrupts that`, async () => {
    const moments = await momentsOf(change);
    for (const [name, fault] of Object.entries(FAULTS)) {
      for (const victim of [0, 1] as const) {
        for (const moment of moments) {
          await interrupt(change, fault, victim, moment).catch((error: Error) => {
            throw new Error(`${name}, victim ${victim}, event ${moment}: ${error.message}`, { cause: error });
          });
        }
      }
    }
  });
}
