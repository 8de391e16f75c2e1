import { failed } from '../../model/failure.ts';
import { DiskError } from '../../model/ports.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import { BATCH_OVERHEAD_BYTES, type RecordBatch } from '../../records/record_batch.ts';
import { segmentBatches } from '../compaction/segment_batches.ts';
import { SegmentWriter } from '../compaction/segment_writer.ts';
import { writeFileDurably } from '../files/durable_file.ts';
import { fillersOf, type Hole, MAX_REFRAMED_BYTES, reframed } from '../files/holes.ts';
import { isMissingFile } from '../files/open_files.ts';
import type { LeaderEpochs } from '../leader_epochs.ts';
import type { LogCore } from '../log_core.ts';
import type { Segment } from '../segments/segment.ts';
import {
  type ReplacementOptions,
  type RewrittenLog,
  SegmentReplacement,
} from '../segments/segment_replacement.ts';
import { sizeOf } from '../size_of.ts';
import { isOutOfSpace } from '../space/reserve_file.ts';
import { AdoptedCopy, type Adoption, COPY_BYTES } from './adopted_copy.ts';
import { keepLostBytes, type Loss, lossPath, writeDamagedSegments } from './damage_files.ts';
import type { DamagedPlace, Substitutes } from './log_damage.ts';
import { correctedMarker, substitutesFor } from './lost_markers.ts';
import { type ReplayedLog, replayFrom } from './replay.ts';

/** The parts of a log that {@link LogRepair} needs. It changes none of the offsets. */
type RepairedLog = ReplayedLog &
  RewrittenLog &
  Pick<LogCore, 'config' | 'journalMember' | 'options' | 'roll'>;

/** The batches of a hole. Those of a large one arrive while they are written. */
export type HoleBatches = readonly RecordBatch[] | AsyncIterable<RecordBatch | 'interrupted'>;

interface Replacement extends ReplacementOptions {
  /** The places that get batches, and those of them whose records are back. */
  readonly filled: readonly DamagedPlace[];
  readonly repaired: readonly DamagedPlace[];
}

/** The changes to a log's files that repair damage or accept it. One runs at a time. A disk error fails the log. */
export class LogRepair {
  readonly #core: RepairedLog;

  constructor(core: RepairedLog) {
    this.#core = core;
  }

  /** The room that {@link adopt} is expected to need. */
  get adoptionBytes(): number {
    return this.#core.damage.adoptionBytes;
  }

  /** Whether the operator has removed the file of a loss that reaches past the end of the log. */
  get isLostEndAccepted(): boolean {
    const { damage, directory, endOffset, environment } = this.#core;
    return damage.losses.some(
      loss => loss.endOffset > endOffset && !environment.disk.exists(lossPath(directory, loss)),
    );
  }

  /** Completes earlier repairs, stores which segments are damaged, and forgets the losses whose files the operator has removed. */
  async updateFiles(): Promise<void> {
    const { damage, directory, environment } = this.#core;
    if (damage.places.length === 0) damage.setAdoptionBytes(0);
    await this.#exclusively(async () => {
      damage.forgetLosses(loss => !environment.disk.exists(lossPath(directory, loss)));
      await this.#replay();
      await this.#markSegments();
    });
  }

  async #markSegments(): Promise<void> {
    const { damage, directory, environment } = this.#core;
    const bases = [...new Set(damage.places.map(({ segment }) => segment.baseOffset))];
    // A start replays the log from the first marked segment that has no holes.
    if (damage.awaitsReplay !== undefined) {
      const marked = new Set(damage.markedSegments);
      if (bases.every(base => marked.has(base))) return;
      bases.unshift(damage.awaitsReplay.segment.baseOffset);
    }
    if (bases.join() === damage.markedSegments.join()) return;
    await writeDamagedSegments(environment.disk, directory, bases);
    damage.segmentsMarked(bases);
  }

  /** The batches of a hole without another replica: from memory, or from the disk if their checksum confirms a correction. */
  async ownBatches({ segment, hole }: DamagedPlace): Promise<readonly RecordBatch[]> {
    const maxBytes = hole.endPosition - hole.position;
    const cached = this.#core.tail.read(hole.offset, { maxBytes, upTo: hole.endOffset, minOneBatch: true });
    const batches = intactBatches(cached?.chunks.map(chunk => Buffer.from(chunk)) ?? []);
    if (!failed(batches) && batches.at(-1)?.nextOffset === hole.endOffset) return batches;
    if (maxBytes > MAX_REFRAMED_BYTES) return [];
    const bytes = await this.#attempt(() => segment.file.readStored(hole.position, maxBytes));
    const batch = bytes && (reframed(bytes, hole) ?? correctedMarker(bytes, hole));
    return batch === undefined ? [] : [batch];
  }

  /** Whether the disk can take the records of a place. The hole of a missing file has no blocks yet. */
  hasRoomFor({ hole }: DamagedPlace): boolean {
    return this.#core.options.owner.makeRoom?.(hole.endPosition - hole.position) !== false;
  }

  /**
   * Writes batches over the start of a hole, or over all of it.
   * @returns false if they don't fit, or the hole is gone
   */
  async overwrite(place: DamagedPlace, batches: readonly RecordBatch[]): Promise<boolean> {
    const { segment, hole } = place;
    const offset = batches.at(-1)?.nextOffset;
    const position = hole.position + sizeOf(batches);
    const isWhole = position === hole.endPosition;
    if (offset === undefined) return false;
    if (!isWhole && (position + BATCH_OVERHEAD_BYTES > hole.endPosition || offset >= hole.endOffset))
      return false;
    const isDone = await this.#exclusively(async () => {
      if (!this.#core.damage.places.includes(place)) return false;
      await this.#markSegments();
      await this.#core.journalMember.leave();
      const { file } = segment;
      try {
        file.write(hole.position, [Buffer.concat(batches.map(({ buffer }) => buffer))]);
      } catch (error) {
        if (!isOutOfSpace(error)) throw error;
        await file.sync();
        return false;
      }
      if (hole.position === 0) segment.firstChecksum = batches[0]!.crc;
      await file.sync();
      segment.confirmedTimestamp = undefined;
      this.#core.listing.changed();
      if (!isWhole) {
        const leaderEpoch = this.#core.epochs.epochAt(offset) ?? hole.leaderEpoch;
        place.hole = { ...hole, position, offset, leaderEpoch };
        place.substitutes = undefined;
        this.#core.damage.repaired(place);
      }
      file.holes = file.holes.flatMap(each => (each !== hole ? [each] : isWhole ? [] : [place.hole]));
      if (isWhole) await whileRepairing([place], () => this.#reindex(place));
      this.#forgetLosses(loss => isWhole && loss.endOffset === hole.endOffset);
      return true;
    });
    return isDone === true;
  }

  /** The indexes and the producer state may have been rebuilt without the records of a hole. */
  async #reindex(place: DamagedPlace): Promise<void> {
    const { damage } = this.#core;
    const { hole, segment, wasSkippedByReplay } = place;
    damage.repaired(place);
    const isNext = (each: DamagedPlace) => each.wasSkippedByReplay && each.state === 'waiting';
    if (wasSkippedByReplay && !damage.places.some(isNext)) await this.#replay();
    else if (wasSkippedByReplay || segment.hasPartialIndexes)
      await replayFrom(this.#core, hole.offset, { isAlone: true });
  }

  /** Adds the records of all repairs so far to the producer state. To be run exclusively. */
  async #replay(): Promise<void> {
    const { damage } = this.#core;
    if (damage.awaitsReplay === undefined) return;
    await replayFrom(this.#core, damage.awaitsReplay.hole.offset);
    damage.replayed();
  }

  /**
   * Replaces a segment with a copy that has other batches in place of its holes: for batches of another size than their
   * hole, as after a compaction. A hole without batches becomes a filler.
   * @returns whether that was possible now
   */
  async rewrite(segment: Segment, repairs: ReadonlyMap<Hole, HoleBatches>): Promise<boolean> {
    const core = this.#core;
    const { truncationCount: truncations, damage } = core;
    const { holes } = segment.file;
    const places = damage.places.filter(place => place.segment === segment);
    const repaired = places.filter(
      ({ hole, substitutes }) => repairs.has(hole) && repairs.get(hole) !== substitutes,
    );
    if (damage.isCompacting || !(await this.#close(segment))) return false;
    const isDone = await this.#attempt(async () => {
      if (core.options.owner.makeRoom?.(segment.sizeBytes) === false) return false;
      const copy = new SegmentReplacement(core).createSegment(segment.baseOffset);
      const isCopied = await this.#attempt(() => copySegment(segment, copy, repairs, core.epochs));
      if (isCopied !== true || segment.file.holes !== holes) {
        copy.remove();
        if (isCopied === false) await damage.inspect(segment);
        return false;
      }
      const filled = places.filter(({ hole }) => repairs.has(hole));
      return whileRepairing(places, () =>
        this.#replace([segment], [copy], { truncations, filled, repaired }),
      );
    });
    return isDone === true;
  }

  /**
   * Replaces the start of a compacted log, with all its holes, by what another replica has of it: in one step, since a mix
   * of the two may have a value without its tombstone.
   */
  async adopt(adoption: Adoption): Promise<'repaired' | 'no room' | 'interrupted'> {
    const { damage, endOffset, options, segments } = this.#core;
    const old = segments.all.filter(({ baseOffset }) => baseOffset < adoption.endOffset);
    if (old.length === 0 || adoption.endOffset > endOffset || damage.isCompacting) return 'interrupted';
    damage.setAdoptionBytes(Math.max(damage.adoptionBytes, sizeOf(old)));
    if (options.owner.makeRoom?.(damage.adoptionBytes) === false) return 'no room';
    damage.setAdopting(true);
    try {
      return (await this.#attempt(() => this.#adopt(old, adoption))) ?? 'interrupted';
    } finally {
      damage.setAdopting(false);
    }
  }

  async #adopt(old: readonly Segment[], adoption: Adoption): Promise<'repaired' | 'no room' | 'interrupted'> {
    const { truncationCount: truncations, damage, options } = this.#core;
    if (!(await this.#close(old.at(-1)!))) return 'interrupted';
    const copy = new AdoptedCopy(this.#core, old);
    const result = await this.#attempt(() => copy.write(adoption));
    if (result !== 'written') {
      // The next attempt should not fill the disk just as far.
      if (result === 'no room')
        damage.setAdoptionBytes(2 * Math.max(damage.adoptionBytes, sizeOf(copy.segments)));
      for (const segment of copy.segments) segment.remove();
      if (result === 'damaged') await damage.inspect(old.at(-1)!);
      return result === 'no room' ? result : 'interrupted';
    }
    // The other replica may have compacted less.
    options.owner.forgetCompaction?.();
    const places = damage.places.filter(({ segment }) => old.includes(segment));
    const replacement = { truncations, expiredEnd: adoption.expiredEnd, filled: places, repaired: places };
    const isDone = await whileRepairing(places, () => this.#replace(old, copy.segments, replacement));
    return isDone ? 'repaired' : 'interrupted';
  }

  async #replace(
    old: readonly Segment[],
    copies: readonly Segment[],
    { filled, repaired, ...options }: Replacement,
  ): Promise<boolean> {
    const core = this.#core;
    if (failed(await new SegmentReplacement(core).replace(old, copies, options))) return false;
    const skipped = filled.find(({ wasSkippedByReplay }) => wasSkippedByReplay);
    if (skipped !== undefined) await core.exclusively(() => this.#reindex(skipped));
    this.#forgetLosses(loss => repaired.some(({ hole }) => hole.endOffset === loss.endOffset));
    return true;
  }

  /** The batches to {@link rewrite} a place with if its records are lost. Only one with `no markers` may be skipped. */
  async substitutes(place: DamagedPlace): Promise<Substitutes> {
    await this.#exclusively(async () => {
      await this.#replay();
      if (this.#core.damage.places.includes(place))
        place.substitutes ??= await substitutesFor(this.#core, place);
    });
    return place.substitutes ?? 'undecidable';
  }

  /** Closes the segment if it is the active one. @returns whether it is closed and stored */
  async #close(segment: Segment): Promise<boolean> {
    const core = this.#core;
    const isClosed = await this.#exclusively(async () => {
      if (segment === core.segments.active && !core.persistence.isNewestUnnamed) core.roll(core.endOffset);
      await core.persistence.storeClosed();
      await this.#markSegments();
      return segment !== core.segments.active && !segment.isDeleted;
    });
    return isClosed === true;
  }

  /** Lets readers skip a place, once its bytes are kept in a file. @returns whether they do */
  async skip(place: DamagedPlace): Promise<boolean> {
    if ((await this.substitutes(place)) === 'no markers' && (await this.keepLoss(place))) {
      place.state = 'skipped';
      // The cache may have some of its records, which the indexes no longer know to be aborted.
      this.#core.tail.dropBefore(place.hole.endOffset);
    }
    return place.state === 'skipped';
  }

  /** Copies the bytes of a place to a file, and reports them as lost. @returns whether that was possible now */
  async keepLoss(place: DamagedPlace): Promise<boolean> {
    const { damage, environment } = this.#core;
    const { offset, endOffset } = place.hole;
    const isKept = await this.#exclusively(async () => {
      if (!damage.places.includes(place)) return false;
      await keepLostBytes(environment, place.segment.file, place.hole);
      damage.addLoss({ offset, endOffset });
      return true;
    });
    return isKept === true;
  }

  /** Reports records that the log lacks without any damage of its own, until the operator accepts that. */
  async report(loss: Loss): Promise<void> {
    const { damage, directory, environment } = this.#core;
    await this.#exclusively(async () => {
      const path = lossPath(directory, loss);
      if (!environment.disk.exists(path)) await writeFileDurably(environment.disk, path, '');
      damage.addLoss(loss);
    });
    damage.announce();
  }

  /** Removes the files of all losses and forks, because the operator has accepted them. */
  async accept(): Promise<void> {
    const { damage, directory, environment } = this.#core;
    await this.#exclusively(async () => {
      for (const loss of [...damage.losses, ...damage.forks])
        environment.disk.remove(lossPath(directory, loss));
      await environment.disk.syncDirectory(directory);
      damage.forgetLosses(() => true);
    });
  }

  /** Removes the file of a loss whose records are back in the log. */
  async forget(loss: Loss): Promise<void> {
    await this.#exclusively(async () => this.#forgetLosses(each => each === loss));
    this.#core.damage.stopExpecting(loss);
  }

  #forgetLosses(isRepaired: (loss: Loss) => boolean): void {
    const { damage, directory, environment } = this.#core;
    const repaired = damage.losses.filter(isRepaired);
    for (const loss of repaired) environment.disk.remove(lossPath(directory, loss));
    damage.forgetLosses(loss => repaired.includes(loss));
  }

  async #exclusively<T>(task: () => Promise<T>): Promise<T | undefined> {
    const result = await this.#core.exclusively(() => this.#attempt(task));
    return failed(result) ? undefined : result;
  }

  /** @returns undefined after a disk error. A full disk or a deleted segment only ends this attempt. */
  async #attempt<T>(task: () => Promise<T>): Promise<T | undefined> {
    try {
      return await task();
    } catch (error) {
      const isFull = error instanceof DiskError && error.code === 'ENOSPC' && !error.path.endsWith('.log');
      if (!isFull && !isMissingFile(error)) this.#core.fail(error);
      return undefined;
    }
  }
}

/** Keeps readers from the places during a task, even when their holes are gone. */
async function whileRepairing<T>(places: readonly DamagedPlace[], task: () => Promise<T>): Promise<T> {
  const states = places.map(({ state }) => state);
  for (const place of places) place.state = 'repairing';
  try {
    return await task();
  } finally {
    for (const [index, place] of places.entries()) place.state = states[index]!;
  }
}

/** @returns false if the segment has damage besides its known holes @throws {DiskError} */
async function copySegment(
  segment: Segment,
  copy: Segment,
  repairs: ReadonlyMap<Hole, HoleBatches>,
  epochs: LeaderEpochs,
): Promise<boolean | 'interrupted'> {
  const writer = new SegmentWriter(copy, COPY_BYTES);
  let from = 0;
  for (const hole of [...segment.file.holes, undefined]) {
    for await (const batches of segmentBatches(segment, COPY_BYTES, {
      from,
      to: hole?.position ?? segment.sizeBytes,
    })) {
      if (failed(batches)) return false;
      for (const batch of batches) writer.add(batch);
    }
    if (hole === undefined) break;
    for await (const batch of repairs.get(hole) ?? fillersOf(hole, epochs)) {
      if (batch === 'interrupted') return batch;
      writer.add(batch);
    }
    from = hole.endPosition;
  }
  for (const aborted of segment.transactionIndex().transactions) writer.keepAborted(aborted);
  writer.flush();
  copy.endOffset = segment.endOffset;
  return true;
}
