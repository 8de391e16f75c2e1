import type { CommittedBatch } from '../../raft/metadata_quorum.ts';
import type { BrokerProcess } from '../broker_process.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { logFilesOf } from '../simulated_log_files.ts';
import { SimulatedDirectory } from '../simulated_namespace.ts';
import { batchesIn } from '../stored_batches.ts';
import type { WorldNode } from '../world/world_node.ts';
import { METADATA_DIRECTORY } from './damage_invariants.ts';

/** Metadata that a node acts on before its own disk has it would survive a power failure on a majority of the voters. */
export class ReadAheadInvariant {
  readonly #fail: (text: string) => void;
  /** The disks of each controller. Lost ones count, because a commit may rest on what they had. */
  readonly #disks = new Map<WorldNode, Set<SimulatedDisk>>();

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
  }

  opened(node: WorldNode, process: BrokerProcess): void {
    const { quorum } = process.services!;
    if (process.broker.parts.node.current.roles.includes('controller'))
      this.#disks.set(node, (this.#disks.get(node) ?? new Set<SimulatedDisk>()).add(node.disk));
    quorum.register({
      readsAhead: true,
      committed: batches => {
        const batch = batches.at(-1)!;
        const { logEndOffset, voters } = quorum.status;
        const isSynced = logFilesOf(node.disk, METADATA_DIRECTORY).every(({ isOnDisk }) => isOnDisk);
        if (batch.lastOffset < logEndOffset && (isSynced || hasStored(node.disk, batch))) return;
        const holders = [...this.#disks.values()].filter(disks =>
          [...disks].some(disk => hasStored(disk, batch)),
        );
        if (2 * holders.length > voters.voters.length) return;
        this.#fail(
          `${node.name} acts on metadata up to ${batch.lastOffset}, which only ${holders.length} of ${voters.voters.length} voters have on their disks`,
        );
      },
      loadSnapshot: () => {},
      leaderChanged: () => {},
    });
  }
}

function hasStored(disk: SimulatedDisk, { baseOffset, lastOffset, epoch }: CommittedBatch): boolean {
  for (const file of logFilesOf(disk, METADATA_DIRECTORY).reverse())
    for (const batch of batchesIn(file.readStable()))
      if (batch.baseOffset === baseOffset && batch.leaderEpoch === epoch) return true;
  const directory = disk.namespace.find(METADATA_DIRECTORY);
  const names = directory instanceof SimulatedDirectory ? [...directory.entries.keys()] : [];
  return names.some(name => BigInt(/^(\d{20})-\d+\.checkpoint$/.exec(name)?.[1] ?? 0) > lastOffset);
}
