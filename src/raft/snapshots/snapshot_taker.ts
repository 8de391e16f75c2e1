import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import { splitBatches } from '../../records/split_batches.ts';
import type { SnapshotId } from '../metadata_quorum.ts';
import type { QuorumCore } from '../quorum_core.ts';
import { snapshotBatches } from './snapshot_format.ts';
import { snapshotName } from './snapshot_store.ts';

/** After writing this much, other events get a turn. */
const SLICE_BYTES = 1024 * 1024;

/** Writes snapshots of the committed state (KIP-630), and deletes what they replace. */
export class SnapshotTaker {
  readonly #core: QuorumCore;
  #isBusy = false;

  constructor(core: QuorumCore) {
    this.#core = core;
  }

  /** @returns INVALID_REQUEST when no snapshot can end there; KAFKA_STORAGE_ERROR */
  async take(endOffset: Offset, values: Iterable<Buffer>): Promise<SnapshotId | Failure> {
    const { log } = this.#core;
    // The state may change while the snapshot is written, so copy it first.
    const taken = [...values];
    const refusal = this.#refusal(endOffset);
    if (refusal !== undefined) return new Failure(Errors.INVALID_REQUEST, refusal);
    const epoch = log.epochBefore(endOffset);
    if (epoch === undefined)
      return new Failure(Errors.INVALID_REQUEST, `The epoch before ${endOffset} is not known`);
    this.#isBusy = true;
    const lastOffset = asOffset(endOffset - 1n);
    const kraftVersion = log.history.kraftVersionAt(lastOffset);
    const voters = log.history.votersAt(lastOffset);
    const lastContainedLogTimestamp = await this.#appendedMs(lastOffset);
    const content = { id: { offset: endOffset, epoch }, kraftVersion, voters, values: taken };
    const timestamp = BigInt(this.#core.clock.nowMs());
    const failure = await this.#write({ ...content, timestamp, lastContainedLogTimestamp });
    this.#isBusy = false;
    if (failure !== undefined) {
      this.#core.fatal(failure);
      return failure;
    }
    this.clean();
    return { endOffset, epoch };
  }

  #refusal(endOffset: Offset): string | undefined {
    const { log, committedEnd } = this.#core;
    if (this.#isBusy) return 'Another snapshot is being written';
    if (committedEnd === undefined || endOffset > committedEnd) {
      return `A snapshot can't end at ${endOffset}: only what is before ${committedEnd ?? 0} is committed`;
    }
    const latest = log.latestSnapshot;
    if (
      endOffset <= 0n ||
      endOffset < log.startOffset ||
      (latest !== undefined && endOffset <= latest.offset)
    ) {
      return `A snapshot that ends at ${endOffset} is not newer than ${latest === undefined ? 'the log' : snapshotName(latest)}`;
    }
    return undefined;
  }

  /** When the record at `offset` was appended; 0 when that is unknown. */
  async #appendedMs(offset: Offset): Promise<bigint> {
    const { log } = this.#core;
    if (offset < log.startOffset) return 0n;
    const buffers = await log.read(offset, 1);
    if (failed(buffers) || buffers[0] === undefined) return 0n;
    return splitBatches(buffers[0]).batches[0]?.maxTimestamp ?? 0n;
  }

  async #write(content: Parameters<typeof snapshotBatches>[0]): Promise<Failure | undefined> {
    const { log, clock, logger } = this.#core;
    const partial = log.snapshots.create(content.id);
    if (failed(partial)) return partial;
    let sliceBytes = 0;
    for (const batch of snapshotBatches(content)) {
      const failure = partial.append([batch]);
      if (failure !== undefined) return failure;
      sliceBytes += batch.length;
      if (sliceBytes < SLICE_BYTES) continue;
      sliceBytes = 0;
      await wait(clock, 0);
    }
    const { sizeBytes } = partial;
    const failure = await partial.finish();
    if (failure === undefined)
      logger.info('snapshot written', { snapshot: snapshotName(content.id), sizeBytes });
    return failure;
  }

  /** Deletes snapshots and log according to the retention. */
  clean(): void {
    const { log, settings, clock } = this.#core;
    const failure = log.clean(settings.retention, clock.trustedNowMs() ?? -Infinity);
    if (failure !== undefined) this.#core.fatal(failure);
  }
}
