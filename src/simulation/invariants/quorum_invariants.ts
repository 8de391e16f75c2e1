import type { LeaderEpoch, Offset } from '../../model/ids.ts';
import type {
  CommittedBatch,
  LeaderAndEpoch,
  QuorumListener,
  SnapshotId,
} from '../../raft/metadata_quorum.ts';
import { crc32c } from '../../records/crc32c.ts';
import type { BrokerProcess } from '../broker_process.ts';
import { logFilesOf } from '../simulated_log_files.ts';
import type { WorldNode } from '../world/world_node.ts';
import { METADATA_DIRECTORY } from './damage_invariants.ts';
import { ReadAheadInvariant } from './read_ahead_invariant.ts';

interface Committed {
  readonly lastOffset: Offset;
  readonly epoch: LeaderEpoch;
  readonly checksum: number;
}

interface Seen {
  readonly process: BrokerProcess;
  epoch: number;
  highWatermark: bigint;
}

/**
 * The invariants of the quorum, checked without its own code: all nodes receive the same batch at an offset, an epoch
 * has one leader, the epoch and the high watermark of a node never go back, and what a node receives is on its disk
 * or, if it reads ahead, on those of a majority.
 */
export class QuorumInvariants {
  readonly #fail: (text: string) => void;
  /** By base offset: the committed batch. */
  readonly #committed = new Map<bigint, Committed>();
  /** By epoch. */
  readonly #leaders = new Map<number, number>();
  /** By node: its current process. */
  readonly #seen = new Map<number, Seen>();
  /** By end offset: a checksum of the snapshot. */
  readonly #snapshots = new Map<bigint, number>();
  readonly #readAhead: ReadAheadInvariant;
  #committedEnd = 0n;

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
    this.#readAhead = new ReadAheadInvariant(fail);
  }

  /** The offset after the last metadata batch that any node received. */
  get committedEnd(): bigint {
    return this.#committedEnd;
  }

  opened(node: WorldNode, process: BrokerProcess): void {
    this.#seen.set(node.id, { process, epoch: -1, highWatermark: -1n });
    process.services!.quorum.register(this.#listener(node, process));
    this.#readAhead.opened(node, process);
    // The node's own publisher reads ahead of a slow disk. It must still get committed batches only.
    process.services!.quorum.register({
      ...this.#listener(node, process),
      readsAhead: true,
      committed: batches => {
        for (const batch of batches) this.#received(node, batch);
      },
    });
  }

  #listener(node: WorldNode, process: BrokerProcess): QuorumListener {
    return {
      committed: batches => {
        for (const batch of batches) this.#received(node, batch);
        this.#checkOnDisk(node, process, batches.at(-1)!);
      },
      loadSnapshot: (id, values) => this.#loaded(node, id, values),
      leaderChanged: leader => this.#led(node, leader),
    };
  }

  #received(node: WorldNode, { baseOffset, lastOffset, epoch, values }: CommittedBatch): void {
    let checksum = 0;
    for (const value of values) checksum = crc32c(value, checksum);
    const known = this.#committed.get(baseOffset);
    if (known === undefined) {
      if (baseOffset < this.#committedEnd) {
        this.#fail(`${node.name} received a metadata batch at ${baseOffset}, where others received none`);
      }
      this.#committed.set(baseOffset, { lastOffset, epoch, checksum });
      this.#committedEnd = lastOffset + 1n;
    } else if (known.lastOffset !== lastOffset || known.epoch !== epoch || known.checksum !== checksum) {
      this.#fail(
        `${node.name} received other metadata at ${baseOffset} (epoch ${epoch}) than others (epoch ${known.epoch})`,
      );
    }
  }

  /** If a node has received its whole log, a power failure must leave all of it. */
  #checkOnDisk({ name, disk }: WorldNode, process: BrokerProcess, { lastOffset }: CommittedBatch): void {
    if (lastOffset + 1n < process.services!.quorum.status.logEndOffset) return;
    if (logFilesOf(disk, METADATA_DIRECTORY).every(({ isOnDisk }) => isOnDisk)) return;
    this.#fail(`${name} received metadata up to ${lastOffset}, but its disk does not have all of that`);
  }

  #loaded(node: WorldNode, { endOffset }: SnapshotId, values: readonly Buffer[]): void {
    if (endOffset > this.#committedEnd && endOffset > 0n && this.#committedEnd > 0n) {
      this.#fail(`${node.name} loads a snapshot up to ${endOffset}; committed is ${this.#committedEnd}`);
    }
    // Nodes may write the same state in another order.
    let sum = 0;
    for (const value of values) sum = (sum + crc32c(value)) | 0;
    const known = this.#snapshots.get(endOffset);
    if (known === undefined) this.#snapshots.set(endOffset, sum);
    else if (known !== sum)
      this.#fail(`${node.name} loads a snapshot up to ${endOffset} that differs from that of others`);
  }

  #led(node: WorldNode, { leaderId, epoch }: LeaderAndEpoch): void {
    const seen = this.#seen.get(node.id)!;
    if (epoch < seen.epoch) this.#fail(`the epoch of ${node.name} goes back from ${seen.epoch} to ${epoch}`);
    seen.epoch = epoch;
    if (leaderId === undefined) return;
    const known = this.#leaders.get(epoch);
    this.#leaders.set(epoch, leaderId);
    if (known !== undefined && known !== leaderId) {
      this.#fail(`nodes ${known} and ${leaderId} both lead the quorum in epoch ${epoch}`);
    }
  }

  /** Runs after each event of the node. */
  check(node: WorldNode, process: BrokerProcess): void {
    const seen = this.#seen.get(node.id);
    if (seen?.process !== process) return;
    const highWatermark = process.services!.quorum.highWatermark ?? -1n;
    if (highWatermark < seen.highWatermark && highWatermark >= 0n) {
      this.#fail(
        `the high watermark of the quorum goes back at ${node.name}, from ${seen.highWatermark} to ${highWatermark}`,
      );
    }
    if (highWatermark >= 0n) seen.highWatermark = highWatermark;
  }
}
