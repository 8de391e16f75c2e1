import type { VoteRequest, VoteResponse } from '../../messages/52_vote.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { KraftNode } from '../../raft/kraft_node.ts';
import type { WorldNode } from '../world/world_node.ts';

type Voter = Pick<WorldNode, 'directoryId' | 'name'>;

/** The end of a log, and the epoch of its last record. */
interface LogEnd {
  readonly offset: bigint;
  readonly epoch: number;
}

/**
 * The elections of the quorum. A candidate has given its vote to itself, so it grants none in that epoch, whatever
 * happens to its process. The winner has all metadata that earlier leaders have committed: since logs match
 * (`metadata_fetch_invariants.ts`), it is enough to compare their ends.
 */
export class ElectionInvariants {
  readonly #fail: (text: string) => void;
  /** By epoch and directory id: what the voter did with its vote. */
  readonly #votes = new Map<string, 'kept' | 'granted'>();
  /** By epoch: the highest high watermark of its leader. */
  readonly #committedEnds = new Map<number, bigint>();
  /** The log with which a process stands for election. */
  readonly #candidates = new WeakMap<KraftNode, LogEnd>();

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
  }

  opened(voter: Voter, quorum: Pick<KraftNode, 'handleVote'>): void {
    const { directoryId } = voter;
    const handle = quorum.handleVote.bind(quorum);
    quorum.handleVote = (request, context) => {
      const answer = handle(request, context);
      // The caller gets the same promise, so that its steps keep their order.
      void answer.then(response => this.#answered(directoryId, request, response));
      return answer;
    };
  }

  #answered(
    directoryId: string | undefined,
    request: VoteRequest,
    response: MessageInput<typeof VoteResponse>,
  ): void {
    const asked = request.topics[0]?.partitions[0];
    const answer = response.topics?.[0]?.partitions?.[0];
    if (asked === undefined || answer === undefined || asked.preVote) return;
    this.#note(asked.replicaDirectoryId, asked.replicaEpoch, 'kept');
    if (answer.voteGranted) this.#note(directoryId, asked.replicaEpoch, 'granted');
  }

  #note(directoryId: string | undefined, epoch: number, vote: 'kept' | 'granted'): void {
    const key = `${epoch} ${directoryId}`;
    if ((this.#votes.get(key) ?? vote) !== vote) {
      this.#fail(
        `the voter with the directory ${directoryId} is a candidate in epoch ${epoch} of the quorum, and votes for another one`,
      );
    }
    this.#votes.set(key, vote);
  }

  /** Runs after each event of the node. */
  check({ name }: Voter, quorum: KraftNode): void {
    const { leaderId, epoch } = quorum.leaderAndEpoch;
    if (leaderId === undefined) {
      const { logEndOffset, logEndEpoch } = quorum.status;
      this.#candidates.set(quorum, { offset: logEndOffset, epoch: logEndEpoch });
    }
    if (leaderId !== quorum.nodeId) return;
    const end = this.#candidates.get(quorum);
    this.#candidates.delete(quorum);
    if (end !== undefined) this.#checkWinner(name, epoch, end);
    if (quorum.highWatermark !== undefined) this.#committedEnds.set(epoch, quorum.highWatermark);
  }

  #checkWinner(name: string, wonEpoch: number, end: LogEnd): void {
    for (const [epoch, offset] of this.#committedEnds) {
      // A paused candidate may learn of its victory when later leaders have come and gone.
      if (epoch >= wonEpoch || end.epoch > epoch || (end.epoch === epoch && end.offset >= offset)) continue;
      this.#fail(
        `${name} leads the quorum in epoch ${wonEpoch} with a log up to ${end.offset} of epoch ${end.epoch}; ` +
          `committed is ${offset} of epoch ${epoch}`,
      );
    }
  }
}
