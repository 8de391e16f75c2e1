import { assert } from '../../model/assert.ts';
import type { NodeId } from '../../model/ids.ts';
import type { VoterSet } from '../voters/voter_set.ts';

/** The answers in one round of votes or pre-votes (KIP-996). A voter's first answer counts. */
export class VoteTally {
  readonly #voters: VoterSet;
  /** Has voters only. */
  readonly #answers = new Map<NodeId, boolean>();

  constructor(voters: VoterSet) {
    this.#voters = voters;
  }

  record(voter: NodeId, granted: boolean): void {
    assert(this.#voters.has(voter), `${voter} is not a voter, so its answer can't count`);
    if (!this.#answers.has(voter)) this.#answers.set(voter, granted);
  }

  get granting(): readonly NodeId[] {
    return [...this.#answers].filter(([, granted]) => granted).map(([id]) => id);
  }

  hasAnswered(voter: NodeId): boolean {
    return this.#answers.has(voter);
  }

  /** Whether a majority granted its vote. */
  get isGranted(): boolean {
    return this.granting.length >= this.#voters.majority;
  }

  /** Whether a voter refused. */
  get hasRefusal(): boolean {
    return this.granting.length < this.#answers.size;
  }

  /** Whether so many refused that a majority is impossible. */
  get isRejected(): boolean {
    const refused = this.#answers.size - this.granting.length;
    return this.#voters.size - refused < this.#voters.majority;
  }
}
