import type { PartitionLog } from '../../log/partition_log.ts';
import { failed } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import type { SeededRandom } from '../seeded_random.ts';
import { batchesIn, remoteSegmentsOf, type StoredBatch } from '../stored_batches.ts';
import type { World } from '../world/world.ts';

/** Compares the replicas with the objects in the store, without the catalog. */
export class TierAudit {
  readonly #world: World;
  readonly #checkedStarts = new WeakMap<PartitionLog, bigint>();
  readCount = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** A log without retention starts at 0, and the store has each batch that the disk lacks. */
  checkWhole(log: PartitionLog): void {
    const name = `${log.topic}-${log.partition}`;
    if (log.logStartOffset > 0n)
      this.#world.fail(`A replica of ${name} has given up the records below ${log.logStartOffset}`);
    if (this.#checkedStarts.get(log) === log.localLogStartOffset) return;
    this.#checkedStarts.set(log, log.localLogStartOffset);
    const own = remoteSegmentsOf(this.#world.store, log).flatMap(batches =>
      batches.filter(batch => belongsTo(log, batch)),
    );
    const ends = new Map(own.map(({ baseOffset, lastOffset }) => [baseOffset, lastOffset + 1n]));
    let offset = 0n;
    while (ends.has(offset)) offset = ends.get(offset)!;
    if (offset < log.localLogStartOffset)
      this.#world.fail(`Offset ${offset} of ${name} is neither on a replica's disk nor in the store`);
  }

  /** Reads at a remote offset. The read may fail, but must not return other records. */
  async checkRead(log: PartitionLog, random: SeededRandom): Promise<void> {
    const { localLogStartOffset: upTo, logStartOffset, truncationCount } = log;
    if (upTo === logStartOffset) return;
    const offset = asOffset(logStartOffset + BigInt(random.below(Number(upTo - logStartOffset))));
    const read = await log.read(offset, { maxBytes: 4096, upTo, minOneBatch: true });
    if (failed(read) || log.truncationCount !== truncationCount || offset < log.logStartOffset) return;
    const batches = [...batchesIn(Buffer.concat(read.chunks))];
    const hasOffset = batches.some(
      ({ baseOffset, lastOffset }) => baseOffset <= offset && offset <= lastOffset,
    );
    if (!hasOffset || !batches.every(batch => belongsTo(log, batch)))
      this.#world.fail(
        `The tier returned wrong batches for offset ${offset} of ${log.topic}-${log.partition}`,
      );
    this.readCount++;
  }
}

function belongsTo(log: PartitionLog, { isIntact, lastOffset, leaderEpoch }: StoredBatch): boolean {
  return isIntact && log.leaderEpochAt(asOffset(lastOffset)) === leaderEpoch;
}
