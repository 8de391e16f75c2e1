import type { BrokerProcess } from '../broker_process.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { findDamage } from '../stored_batches.ts';
import type { Coverage } from '../world/coverage.ts';
import type { WorldNode } from '../world/world_node.ts';

export const METADATA_DIRECTORY = '/data/__cluster_metadata-0';

/**
 * A node joins the quorum only with an intact metadata log that has all records which it has received on that disk. And no
 * crash leaves files that the inventory takes for damaged.
 */
export class DamageInvariants {
  readonly #fail: (text: string) => void;
  readonly #coverage: Coverage;
  readonly #receivedEnd = new WeakMap<SimulatedDisk, bigint>();
  readonly #flipped = new Set<WorldNode>();

  constructor(fail: (text: string) => void, coverage: Coverage) {
    this.#fail = fail;
    this.#coverage = coverage;
  }

  bitFlipped(node: WorldNode): void {
    this.#coverage.exempts('flipped bits');
    this.#flipped.add(node);
  }

  check(node: WorldNode, { services }: BrokerProcess): void {
    const [file] = this.#flipped.has(node) ? [] : services!.directories.damagedFiles;
    if (file !== undefined) this.#fail(`${node.name} takes ${file.path} for damaged: ${file.problem}`);
  }

  opened({ disk, name }: WorldNode, process: BrokerProcess): void {
    const { quorum } = process.services!;
    const { logEndOffset } = quorum.status;
    const receivedEnd = this.#receivedEnd.get(disk) ?? 0n;
    if (logEndOffset < receivedEnd)
      this.#fail(
        `the metadata log of ${name} ends at ${logEndOffset}, but it had received it up to ${receivedEnd}`,
      );
    const damage = findDamage(disk, METADATA_DIRECTORY, { mayHaveGaps: false });
    if (damage !== undefined) this.#fail(`${name} joins the quorum with a damaged metadata log: ${damage}`);
    const received = (end: bigint) => {
      if (end > receivedEnd) this.#receivedEnd.set(disk, end);
    };
    // The node's metadata image may be ahead of a slow disk. This listener gets only what is stored there.
    quorum.register({
      committed: batches => received(batches.at(-1)!.lastOffset + 1n),
      loadSnapshot: ({ endOffset }) => received(endOffset),
      leaderChanged: () => {},
    });
  }
}
