import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { asOffset, type LeaderEpoch, type NodeId, type Offset } from '../../model/ids.ts';
import { MAX_QUORUM_BATCH_BYTES } from '../../model/limits.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { buildBatch } from '../../records/build_batch.ts';
import { buildControlBatch, type ControlRecordInput } from '../../records/control_records.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { EpochRequests } from '../election/epoch_requests.ts';
import type { QuorumCore } from '../quorum_core.ts';
import type { VoterSet } from '../voters/voter_set.ts';
import type { LeaderState } from './leader_state.ts';

const NEVER = Number.POSITIVE_INFINITY;

interface LeadershipEvents {
  /** Records were appended: waiting fetches can be answered. */
  appended(): void;
  /** The high watermark moved. */
  committed(highWatermark: Offset): void;
}

/**
 * The duties of a leader: it starts its epoch with a record of its own, appends proposed records, moves the high
 * watermark, tells the voters that it leads, and resigns when it has to.
 */
export class QuorumLeadership {
  readonly #core: QuorumCore;
  readonly #epochs: EpochRequests;
  readonly #events: LeadershipEvents;
  #resignAsked = false;

  constructor(core: QuorumCore, epochs: EpochRequests, events: LeadershipEvents) {
    this.#core = core;
    this.#epochs = epochs;
    this.#events = events;
  }

  /** The leader's view of the replicas; undefined when this node does not lead. */
  get leader(): LeaderState | undefined {
    const { state } = this.#core.quorum;
    return state.role === 'leader' ? state.leader : undefined;
  }

  /** Takes over the leadership, after a majority voted for this node. */
  begin(): void {
    const { log } = this.#core;
    this.#resignAsked = false;
    let leader: LeaderState | undefined;
    this.#core.transition((quorum, nowMs) => {
      leader = quorum.toLeader(log.endOffset, nowMs);
    });
    assert(leader !== undefined, 'the transition makes a leader');
    leader.updateLocal(log.durableEnd);
    // Nothing of earlier epochs is committed before a record of this one, so write one at once.
    this.appendControl([this.#leaderChange(leader), ...this.#firstVoters()]);
  }

  #leaderChange(leader: LeaderState): ControlRecordInput {
    const named = (voterId: NodeId) => ({ voterId, voterDirectoryId: ZERO_UUID });
    const voters = this.#core.voters.voters.map(voter => named(voter.key.id));
    const grantingVoters = leader.grantingVoters.map(named);
    const value = { version: 0, leaderId: this.#core.local.id, voters, grantingVoters };
    return { type: 'LEADER_CHANGE', value };
  }

  /** The voters, if the log does not have them yet or has other endpoints for this node (KIP-853). */
  #firstVoters(): ControlRecordInput[] {
    const { history } = this.#core.log;
    if (history.kraftVersion === 0) return [];
    const isUnwritten = history.votersOffset === undefined || history.votersOffset < 0n;
    if (!isUnwritten && !history.voters.needsUpdate(this.#core.localVoter)) return [];
    const voters = history.voters.updating(this.#core.localVoter) ?? history.voters;
    return [
      { type: 'KRAFT_VERSION', value: { version: 0, kRaftVersion: history.kraftVersion } },
      { type: 'KRAFT_VOTERS', value: voters.toRecord() },
    ];
  }

  /**
   * Appends records as one batch.
   * @returns the offset of the last one; NOT_CONTROLLER when this node does not lead in `epoch`; MESSAGE_TOO_LARGE
   */
  propose(epoch: LeaderEpoch, values: readonly Buffer[]): Offset | Failure {
    assert(values.length > 0, 'there are records to propose');
    const { quorum, log, clock } = this.#core;
    if (quorum.role !== 'leader' || quorum.epoch !== epoch) {
      return new Failure(
        Errors.NOT_CONTROLLER,
        `Node ${quorum.local.id} does not lead the quorum in epoch ${epoch}: it is ${quorum.role} in ${quorum.epoch}`,
      );
    }
    const timestamp = BigInt(clock.nowMs());
    const batch = buildBatch(
      values.map(value => ({ timestamp, key: null, value })),
      { baseOffset: log.endOffset, leaderEpoch: epoch },
    );
    if (batch.sizeBytes > MAX_QUORUM_BATCH_BYTES) {
      return new Failure(
        Errors.MESSAGE_TOO_LARGE,
        `The ${values.length} records make a batch of ${batch.sizeBytes} bytes, more than the ${MAX_QUORUM_BATCH_BYTES} ` +
          'that the metadata log accepts: propose them in several batches',
      );
    }
    return this.#append(batch) ?? batch.lastOffset;
  }

  /** Appends control records as one batch; returns the offset of the last. */
  appendControl(records: readonly ControlRecordInput[]): Offset | Failure {
    const { log, quorum, clock } = this.#core;
    const timestamp = BigInt(clock.nowMs());
    const batch = buildControlBatch(records, {
      timestamp,
      baseOffset: log.endOffset,
      leaderEpoch: quorum.epoch,
    });
    return this.#append(batch) ?? batch.lastOffset;
  }

  appendVoters(voters: VoterSet): Offset | Failure {
    return this.appendControl([{ type: 'KRAFT_VOTERS', value: voters.toRecord() }]);
  }

  #append(batch: RecordBatch): Failure | undefined {
    const { log } = this.#core;
    const { votersOffset } = log.history;
    const failure = log.append([batch]);
    if (failure !== undefined) return failure;
    if (log.history.votersOffset !== votersOffset)
      this.leader?.updateVoters(log.history.voters, this.#core.now());
    this.#events.appended();
    this.#core.wake();
    return undefined;
  }

  /** More of the local log is durable. */
  durable(): void {
    if (this.leader?.updateLocal(this.#core.log.durableEnd) === true) this.highWatermarkMoved();
  }

  /** Called when the local log or a follower's fetch has moved the high watermark. */
  highWatermarkMoved(): void {
    const highWatermark = this.leader?.highWatermark;
    if (highWatermark === undefined) return;
    this.#events.committed(highWatermark);
    const { log, quorum, local } = this.#core;
    const votersOffset = log.history.votersOffset ?? asOffset(-1n);
    if (!quorum.isVoter && votersOffset < highWatermark && !this.#resignAsked) {
      this.#core.logger.info('the leader resigns because it is no longer a voter', {
        id: local.id,
        epoch: quorum.epoch,
      });
      this.#resignAsked = true;
    }
  }

  /** Resigns soon, if this node still leads in `epoch`. */
  resign(epoch: LeaderEpoch): void {
    const { quorum } = this.#core;
    if (quorum.role !== 'leader' || quorum.epoch !== epoch) return;
    this.#resignAsked = true;
    this.#core.wake();
  }

  /** Does what is due now; returns when it next has something to do. */
  advance(nowMs: number): number {
    const { leader } = this;
    if (leader === undefined) return NEVER;
    const deadlineMs = leader.checkQuorumDeadlineMs;
    if (nowMs >= deadlineMs) {
      this.#core.logger.warn('the leader resigns because a majority of the voters has stopped fetching', {
        epoch: leader.epoch,
        voters: leader.voterProgress.map(({ key, lastFetchMs }) => ({
          id: key.id,
          fetchedMsAgo: nowMs - lastFetchMs,
        })),
      });
    }
    if (this.#resignAsked || nowMs >= deadlineMs) {
      const successors = this.#core.olderVoters.orderSuccessors(leader.successors);
      this.#core.transition((quorum, now) => quorum.toResigned(successors, now));
      this.#core.wake();
      return nowMs;
    }
    return Math.min(deadlineMs, this.#remindAll(leader, nowMs));
  }

  /** Tells the voters that do not fetch that this node leads; returns when the next one is due. */
  #remindAll(leader: LeaderState, nowMs: number): number {
    if (!this.#core.store.isDurable) return NEVER;
    let next = NEVER;
    for (const voter of this.#core.voters.others(this.#core.local)) {
      const id = voter.key.id;
      const readyAtMs = this.#core.requests.readyAtMs(this.#epochs.beginLane(voter));
      const dueAtMs = Math.max(leader.remindAtMs(id), readyAtMs);
      if (nowMs < dueAtMs) next = Math.min(next, dueAtMs);
      else this.#epochs.sendBegin(voter, () => this.leader?.noteAcknowledged(id, this.#core.now()));
    }
    return next;
  }
}
