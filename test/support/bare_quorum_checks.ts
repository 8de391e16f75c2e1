import assert from 'node:assert/strict';
import type { PeerSender } from '../../src/peers/peer_sender.ts';
import type { KraftNode } from '../../src/raft/kraft_node.ts';
import type { BrokerProcess } from '../../src/simulation/broker_process.ts';
import { DeliveryInvariant } from '../../src/simulation/invariants/delivery_invariant.ts';
import { ElectionInvariants } from '../../src/simulation/invariants/election_invariants.ts';
import { MetadataFetchInvariants } from '../../src/simulation/invariants/metadata_fetch_invariants.ts';
import { QuorumInvariants } from '../../src/simulation/invariants/quorum_invariants.ts';
import { VoteInvariants } from '../../src/simulation/invariants/vote_invariants.ts';
import type { WorldNode } from '../../src/simulation/world/world_node.ts';
import type { QuorumMember } from './bare_quorum_member.ts';
import type { QuorumRecorder } from './quorum_parts.ts';

/** The parts of a machine that the invariants read. */
type Machine = Pick<WorldNode, 'directoryId' | 'disk' | 'diskCount' | 'id' | 'name'>;

interface Watched {
  /** A stand-in for a whole node, with the parts that the invariants read. */
  readonly process: BrokerProcess;
  /** The end of the member's state at the last check. */
  end: bigint;
}

/** The simulator's invariants of the quorum, applied to the members of a bare one. */
export class QuorumChecks {
  /** All values that were committed, in order. */
  readonly values: string[] = [];
  /** The first violation. */
  #error: Error | undefined;
  readonly fail = (text: string): void => {
    this.#error ??= new Error(text);
  };
  readonly #delivery = new DeliveryInvariant(this.fail);
  readonly #quorum = new QuorumInvariants(this.fail);
  readonly #votes = new VoteInvariants(this.fail);
  readonly #elections = new ElectionInvariants(this.fail);
  readonly #fetches = new MetadataFetchInvariants(this.fail);
  readonly #watched = new WeakMap<KraftNode, Watched>();
  /** By end offset: the number of values before it. */
  readonly #valueCounts = new Map<bigint, number>();

  /** The quorum node of a new process exists, and has done nothing yet. */
  opened(machine: Machine, quorum: KraftNode, peers: PeerSender): void {
    // Any member may become a voter.
    const parts = { node: { current: { roles: ['controller'] } } };
    const process = { services: { quorum }, broker: { parts } } as unknown as BrokerProcess;
    this.#watched.set(quorum, { process, end: 0n });
    this.#delivery.opened(machine.name, quorum);
    this.#quorum.opened(machine as WorldNode, process);
    this.#votes.opened(machine as WorldNode, process);
    this.#elections.opened(machine, quorum);
    this.#fetches.opened(machine, peers);
  }

  /** Runs after every event, with the members on which it ran. @throws the first violation */
  check(members: readonly QuorumMember[]): void {
    for (const member of members) {
      const watched = this.#watched.get(member.node)!;
      this.#quorum.check(member as Machine as WorldNode, watched.process);
      this.#elections.check(member, member.node);
      if (member.listener.end !== watched.end) this.#checkState(member.name, member.listener);
      watched.end = member.listener.end;
    }
    if (this.#error !== undefined) throw this.#error;
  }

  /** A state has exactly the values that were committed before its end, also if it comes from a snapshot. */
  #checkState(name: string, { end, values }: QuorumRecorder): void {
    this.values.push(...values.slice(this.values.length));
    const count = this.#valueCounts.get(end) ?? values.length;
    this.#valueCounts.set(end, count);
    assert.deepEqual(
      values,
      this.values.slice(0, count),
      `${name} has other values up to ${end} than others`,
    );
  }
}
