import type { MetadataQuorum, QuorumListener } from '../../raft/metadata_quorum.ts';

/**
 * A listener of the quorum gets the log in order: each batch begins where its state ends, and a snapshot is newer
 * than that state and ends where a batch does.
 */
export class DeliveryInvariant {
  readonly #fail: (text: string) => void;
  /** The offsets of committed records that are not the first of their batch. */
  readonly #insideBatches = new Set<bigint>();

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
  }

  /** Watches the listeners that are registered from now on. One of its own would read the log, and so change the run. */
  opened(name: string, quorum: Pick<MetadataQuorum, 'register'>): void {
    const register = quorum.register.bind(quorum);
    quorum.register = listener => {
      this.#watch(name, listener);
      register(listener);
    };
  }

  #watch(name: string, listener: QuorumListener): void {
    const committed = listener.committed.bind(listener);
    const loadSnapshot = listener.loadSnapshot.bind(listener);
    let end = 0n;
    listener.committed = batches => {
      for (const { baseOffset, lastOffset } of batches) {
        if (baseOffset !== end)
          this.#fail(`${name} has metadata up to ${end}, and gets a batch at ${baseOffset}`);
        for (let offset = baseOffset + 1n; offset <= lastOffset; offset++) this.#insideBatches.add(offset);
        end = lastOffset + 1n;
      }
      committed(batches);
    };
    listener.loadSnapshot = (id, values) => {
      if (id.endOffset <= end)
        this.#fail(`${name} has metadata up to ${end}, and gets a snapshot up to ${id.endOffset}`);
      if (this.#insideBatches.has(id.endOffset))
        this.#fail(`${name} gets a snapshot up to ${id.endOffset}, which is inside of a batch`);
      end = id.endOffset;
      loadSnapshot(id, values);
    };
  }
}
