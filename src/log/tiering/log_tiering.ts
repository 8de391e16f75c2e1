import type { Failure } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import type { LogCore } from '../log_core.ts';
import { LogTruncation } from '../log_truncation.ts';
import { loadProducers } from '../producers/producer_loader.ts';
import { encodeProducerSnapshot } from '../producers/producer_snapshot.ts';
import type { LocalStart, RemotePart } from './remote_part.ts';

/** The operations of a log that only tiered storage needs. */
export class LogTiering {
  readonly #core: LogCore;

  constructor(core: LogCore) {
    this.#core = core;
  }

  get remote(): RemotePart | undefined {
    return this.#core.remote;
  }

  set remote(remote: RemotePart | undefined) {
    this.#core.remote = remote;
  }

  /** The state at the base offset of a segment; undefined if the log no longer has such a segment. */
  stateAt(offset: Offset): Promise<LocalStart | Failure | undefined> {
    const core = this.#core;
    return core.exclusively(async () => {
      const { environment, epochs, options, segments, services, snapshots } = core;
      if (segments.floor(offset)?.baseOffset !== offset) return undefined;
      const { producers } = await loadProducers(environment, {
        clock: services.clock,
        segments: segments.all,
        snapshots,
        endOffset: offset,
        producerIdExpirationMs: options.producerIdExpirationMs(),
      });
      return {
        offset,
        epochs: epochs.entries.filter(({ startOffset }) => startOffset < offset),
        producerSnapshot: encodeProducerSnapshot(producers),
      };
    });
  }

  /** Deletes all local records. The tier has those from `logStartOffset` to `start`. Durable when the promise resolves. */
  startAfter(start: LocalStart, logStartOffset: Offset): Promise<Failure | undefined> {
    return new LogTruncation(this.#core).startAfterTier(start, logStartOffset);
  }
}
