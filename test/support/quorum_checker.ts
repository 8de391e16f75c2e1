import assert from 'node:assert/strict';
import type { Offset } from '../../src/model/ids.ts';
import type { CommittedBatch, SnapshotId } from '../../src/raft/metadata_quorum.ts';
import type { RecordBatch } from '../../src/records/record_batch.ts';

interface Committed {
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
  readonly epoch: number;
  readonly crc: number;
}

/** A member's log, as far as the checker needs it. */
interface CheckedLog {
  readonly startOffset: Offset;
  readonly batches: readonly RecordBatch[];
}

/**
 * The invariants of a quorum, which must hold whatever happens to its nodes. It shares no code with them: each call
 * checks one more observation against all earlier ones.
 */
export class QuorumChecker {
  readonly #leaders = new Map<number, string>();
  readonly #votes = new Map<string, string>();
  /** By base offset and epoch: the checksum, and the epoch of the batch before. */
  readonly #entries = new Map<string, { crc: number; epochBefore: number | undefined }>();
  readonly #committed: Committed[] = [];
  readonly #values: string[] = [];
  /** Number of values before each offset at which a batch ends. */
  readonly #valueCounts = new Map<bigint, number>([[0n, 0]]);

  get committedEnd(): bigint {
    return (this.#committed.at(-1)?.lastOffset ?? -1n) + 1n;
  }

  get values(): readonly string[] {
    return this.#values;
  }

  get leaderCount(): number {
    return this.#leaders.size;
  }

  /**
   * Election safety: an epoch has one leader at most. Leader completeness: the leader has everything that is
   * committed.
   */
  leads(member: string, epoch: number, log: CheckedLog): void {
    const other = this.#leaders.get(epoch);
    assert(other === undefined || other === member, `${other} and ${member} both lead in epoch ${epoch}`);
    this.#leaders.set(epoch, member);
    const own = new Map(log.batches.map(batch => [batch.baseOffset, batch]));
    for (const committed of this.#committed) {
      if (committed.baseOffset < log.startOffset) continue;
      const batch = own.get(committed.baseOffset);
      assert(
        batch !== undefined && batch.crc === committed.crc && batch.partitionLeaderEpoch === committed.epoch,
        `${member} leads in epoch ${epoch} but lacks the committed batch at ${committed.baseOffset}`,
      );
    }
  }

  /** A replica votes once in an epoch, even if it crashes. */
  votes(replica: string, epoch: number, candidate: string): void {
    const key = `${replica} ${epoch}`;
    const before = this.#votes.get(key);
    assert(
      before === undefined || before === candidate,
      `${replica} votes for ${before} and for ${candidate} in epoch ${epoch}`,
    );
    this.#votes.set(key, candidate);
  }

  /** Log matching: batches with the same offset and epoch are equal, and so is everything before them. */
  appended(batch: RecordBatch, before: RecordBatch | undefined): void {
    const key = `${batch.baseOffset} ${batch.partitionLeaderEpoch}`;
    const epochBefore = before?.partitionLeaderEpoch;
    const known = this.#entries.get(key);
    if (known === undefined) {
      this.#entries.set(key, { crc: batch.crc, epochBefore });
      return;
    }
    assert.equal(known.crc, batch.crc, `there are two batches at ${key}`);
    if (known.epochBefore === undefined) known.epochBefore = epochBefore;
    assert(
      epochBefore === undefined || known.epochBefore === epochBefore,
      `the batch before ${key} has epoch ${known.epochBefore} in one log and ${epochBefore} in another`,
    );
  }

  /** State machine safety: all nodes receive the same batch at the same offset. */
  delivered(member: string, batch: CommittedBatch, crc: number | undefined): void {
    if (batch.baseOffset < this.committedEnd) {
      const known = this.#committed.find(each => each.baseOffset === batch.baseOffset);
      assert(
        known !== undefined,
        `${member} received a batch at ${batch.baseOffset}, where others received none`,
      );
      assert.equal(batch.epoch, known.epoch, `${member} received another epoch at ${batch.baseOffset}`);
      assert.equal(batch.lastOffset, known.lastOffset);
      assert(
        crc === undefined || crc === known.crc,
        `${member} received another batch at ${batch.baseOffset}`,
      );
      return;
    }
    assert.equal(batch.baseOffset, this.committedEnd, `${member} received a batch after a gap`);
    assert(crc !== undefined, `${member} received a batch that is not in its log, at ${batch.baseOffset}`);
    const { baseOffset, lastOffset, epoch } = batch;
    this.#committed.push({ baseOffset, lastOffset, epoch, crc });
    for (const value of batch.values) this.#values.push(value.toString());
    this.#valueCounts.set(lastOffset + 1n, this.#values.length);
  }

  /** A snapshot has everything that was committed before its end. */
  loaded(member: string, id: SnapshotId, values: readonly Buffer[]): void {
    const count = this.#valueCounts.get(id.endOffset);
    assert(
      count !== undefined,
      `${member} loaded a snapshot that ends at ${id.endOffset}, where no batch ends`,
    );
    assert.deepEqual(values.map(String), this.#values.slice(0, count), `${member} loaded a wrong snapshot`);
  }
}
