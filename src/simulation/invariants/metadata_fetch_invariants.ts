import { Fetch, type FetchRequest, type FetchResponse } from '../../messages/01_fetch.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { PeerSender } from '../../peers/peer_sender.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { areLogFilesOnDisk, segmentFilesOf } from '../simulated_log_files.ts';
import { batchesIn } from '../stored_batches.ts';
import type { WorldNode } from '../world/world_node.ts';
import { METADATA_DIRECTORY } from './damage_invariants.ts';

/**
 * The fetches of the quorum. A fetch acknowledges the log before its offset, so that part is on the node's disk. And
 * logs match, committed or not: batches with the same offset and epoch are equal, and follow a batch of the same epoch.
 */
export class MetadataFetchInvariants {
  readonly #fail: (text: string) => void;
  /** By cluster, base offset and epoch. */
  readonly #batches = new Map<string, { readonly crc: number; readonly epochBefore: number }>();

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
  }

  /** @param peers sends the fetches of the node's quorum */
  opened({ disk, name }: Pick<WorldNode, 'disk' | 'name'>, peers: Pick<PeerSender, 'send'>): void {
    const send = peers.send.bind(peers);
    peers.send = (endpoint, api, request, options) => {
      const answer = send(endpoint, api, request, options);
      if (api.key !== Fetch.key) return answer;
      const asked = request as unknown as FetchRequest;
      this.#sent(name, disk, asked);
      // The caller gets the same promise, so that its steps keep their order.
      void answer.then(response => this.#answered(name, asked, response as FetchResponse | Failure));
      return answer;
    };
  }

  #sent(name: string, disk: SimulatedDisk, { replicaState, topics }: FetchRequest): void {
    // A fetch without a node id acknowledges nothing.
    if (replicaState.replicaId < 0 || areLogFilesOnDisk(disk, METADATA_DIRECTORY)) return;
    const { fetchOffset } = topics[0]!.partitions[0]!;
    const end = syncedMetadataEnd(disk);
    if (end < fetchOffset)
      this.#fail(`${name} fetches metadata at ${fetchOffset}, but its disk has the log only up to ${end}`);
  }

  #answered(name: string, { clusterId, topics }: FetchRequest, response: FetchResponse | Failure): void {
    const records = failed(response) ? undefined : response.responses[0]?.partitions[0]?.records;
    if (!records?.length) return;
    let epochBefore = topics[0]!.partitions[0]!.lastFetchedEpoch;
    for (const { baseOffset, crc, leaderEpoch } of batchesIn(Buffer.concat(records))) {
      const key = `${clusterId} ${baseOffset} ${leaderEpoch}`;
      const known = this.#batches.get(key);
      const fetched = `${name} fetches metadata at ${baseOffset} of epoch ${leaderEpoch}`;
      if (known === undefined) this.#batches.set(key, { crc, epochBefore });
      else if (known.crc !== crc) this.#fail(`${fetched} that differs from that of others`);
      else if (known.epochBefore !== epochBefore)
        this.#fail(`${fetched} after epoch ${epochBefore}, and others after epoch ${known.epochBefore}`);
      epochBefore = leaderEpoch;
    }
  }
}

/** The end of the metadata log that a power failure would leave. */
export function syncedMetadataEnd(disk: SimulatedDisk): bigint {
  let end: bigint | undefined;
  for (const { baseOffset, file } of segmentFilesOf(disk, METADATA_DIRECTORY)) {
    if (end !== undefined && baseOffset > end) break;
    end = baseOffset;
    for (const { lastOffset } of batchesIn(file.readStable())) end = lastOffset + 1n;
  }
  return end ?? 0n;
}
