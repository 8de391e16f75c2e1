import type { Failure } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { type ReplayedLog, replayFrom } from '../damage/replay.ts';
import { isMissingFile } from '../files/open_files.ts';
import type { LogCore } from '../log_core.ts';
import type { LogTruncation } from '../log_truncation.ts';
import { encodeProducerSnapshot } from '../producers/producer_snapshot.ts';
import type { ProducerState } from '../producers/producer_state.ts';
import { type AgingLog, confirmAge, confirmedLatestMs, latestMsOf } from '../retention/segment_age.ts';
import { lastOffsetAt } from '../segments/batch_headers.ts';
import { scanHeadersNow } from '../segments/batch_scan.ts';
import type { LocalStart, RemotePart } from './remote_part.ts';

/** The parts of a log that {@link LogTiering} needs. It changes none of the offsets. */
type TieredLog = AgingLog &
  ReplayedLog &
  Pick<
    LogCore,
    | 'epochs'
    | 'failure'
    | 'hasRemoteRecords'
    | 'localLogStartOffset'
    | 'logStartOffset'
    | 'remote'
    | 'tieredMark'
    | 'useRemote'
  >;

type Truncation = Pick<LogTruncation, 'startAfterTier'>;

export interface LocalSegment {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** The largest timestamp; the time of the last write if no record has one. */
  readonly latestMs: number;
}

/** The operations of a log that only tiered storage needs. */
export class LogTiering {
  readonly #core: TieredLog;
  readonly #truncation: Truncation;

  constructor(core: TieredLog, truncation: Truncation) {
    this.#core = core;
    this.#truncation = truncation;
  }

  get remote(): RemotePart | undefined {
    return this.#core.remote;
  }

  useRemote(remote: RemotePart): void {
    this.#core.useRemote(remote);
  }

  get isMarked(): boolean {
    return this.#core.tieredMark.isSet;
  }

  /** Stores the log start offset in the mark, if the log still has one. A disk error fails the log. */
  async updateMark(): Promise<void> {
    const core = this.#core;
    await core.exclusively(() => core.tieredMark.store(core.tieredMark.isSet));
  }

  /** The segments that have records from the log start offset on. */
  localSegments(): Promise<LocalSegment[] | Failure> {
    const core = this.#core;
    return core.exclusively(async () => {
      const found: LocalSegment[] = [];
      for (const segment of [...core.segments.all]) {
        const { baseOffset, endOffset, sizeBytes } = segment;
        if (sizeBytes === 0 || endOffset <= core.logStartOffset) continue;
        const timestamp = segment.confirmedTimestamp ?? (await segment.largestTimestamp()).timestamp;
        found.push({ baseOffset, endOffset, sizeBytes, latestMs: latestMsOf(core, segment, timestamp) });
      }
      return found;
    });
  }

  /** The time of the latest record in the segment that contains `offset`, by its batches. Undefined if that is not known now. */
  async confirmedLatestMs(offset: Offset): Promise<number | Failure | undefined> {
    const core = this.#core;
    const segment = core.segments.floor(offset) ?? core.segments.first;
    try {
      await confirmAge(core, segment);
      return confirmedLatestMs(core, segment);
    } catch (error) {
      return isMissingFile(error) ? undefined : core.fail(error);
    }
  }

  /** The bytes from the batch that contains `offset` to the end of its segment. */
  restOfSegment(offset: Offset): Promise<number | Failure> {
    const { segments } = this.#core;
    return this.#core.exclusively(async () => {
      const segment = segments.floor(offset) ?? segments.first;
      const { baseOffset: minOffset, endOffset, file, sizeBytes: to } = segment;
      if (offset <= minOffset) return to;
      const range = { from: (await segment.offsetIndex()).lookup(offset), to, minOffset, endOffset };
      return to - scanHeadersNow(file, range, (chunk, at) => lastOffsetAt(chunk, at) < offset).endPosition;
    });
  }

  /** Searches the segment that contains `offset` for damage, which starts its repair. */
  async inspect(offset: Offset): Promise<Failure | undefined> {
    const { damage, segments } = this.#core;
    try {
      await damage.inspect(segments.floor(offset) ?? segments.first);
      return undefined;
    } catch (error) {
      return isMissingFile(error) ? undefined : this.#core.fail(error);
    }
  }

  /** The state at the base offset of a segment; undefined if the log no longer has such a segment. */
  stateAt(offset: Offset): Promise<LocalStart | Failure | undefined> {
    const core = this.#core;
    return core.exclusively(async () => {
      const { epochs, segments } = core;
      if (segments.floor(offset)?.baseOffset !== offset) return undefined;
      const { producers } = await core.loadProducers(segments.all, { endOffset: offset });
      return {
        offset,
        epochs: epochs.entries.filter(({ startOffset }) => startOffset < offset),
        producerSnapshot: encodeProducerSnapshot(producers),
      };
    });
  }

  /** Whether the snapshot at the first segment is gone. The local indexes may then lack transactions that began in the tier. */
  get lacksProducers(): boolean {
    const { hasRemoteRecords, localLogStartOffset, snapshots } = this.#core;
    return hasRemoteRecords && !snapshots.includes(localLogStartOffset);
  }

  /** Rebuilds the local indexes from the state at the first segment. Its snapshot comes last, so a crash repeats the work. */
  loadProducers(state: ProducerState, truncationCount: number): Promise<Failure | undefined> {
    const core = this.#core;
    return core.exclusively(async () => {
      const { endOffset, producers } = state;
      if (core.truncationCount !== truncationCount || endOffset !== core.segments.first.baseOffset)
        return undefined;
      const snapshot = encodeProducerSnapshot(producers);
      await replayFrom(core, endOffset, { known: state });
      if (core.failure === undefined) await core.persistence.storeStart(endOffset, snapshot);
      return core.failure;
    });
  }

  /** Deletes all local records. The tier has those from `logStartOffset` to `start`. Durable when the promise resolves. */
  startAfter(start: LocalStart, logStartOffset: Offset): Promise<Failure | undefined> {
    return this.#truncation.startAfterTier(start, logStartOffset);
  }
}
