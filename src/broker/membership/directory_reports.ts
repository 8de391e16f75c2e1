import type { ControllerChannel } from '../../handlers/controller_channel.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import { AssignReplicasToDirs } from '../../messages/73_assign_replicas_to_dirs.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { hasDirectories } from '../../metadata/metadata_version.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { BrokerEpoch, NodeId, Uuid } from '../../model/ids.ts';
import { MAX_REPORTED_REPLICAS } from '../../model/limits.ts';
import type { Clock, Logger, Timer } from '../../model/ports.ts';
import type { Partition } from '../../replica/partition.ts';

interface DirectoryReportsOptions {
  readonly nodeId: NodeId;
  /** The epoch of the present registration; -1 without one. */
  readonly brokerEpoch: () => BrokerEpoch;
  readonly image: () => MetadataImage;
  readonly directoryIdOf: (log: PartitionLog) => Uuid | undefined;
  readonly controller: ControllerChannel;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Misplaced {
  readonly partition: Partition;
  readonly directoryId: Uuid;
}

const REQUEST_TIMEOUT_MS = 4_500;
/** A report is repeated if the metadata does not have it after this time. */
const REVIEW_MS = 200;

/**
 * Reports the log directories of this broker's replicas to the controller if the metadata has others (KIP-858): for new
 * replicas, after a disk was replaced, and after a move between directories. Until then the controller treats the
 * replica's directory as offline and does not make the replica leader.
 */
export class DirectoryReports {
  readonly #options: DirectoryReportsOptions;
  /** Replicas whose log directory may differ from the one in the metadata. */
  readonly #unconfirmed = new Set<Partition>();
  #isReporting = false;
  #isStopped = false;
  #timer: Timer | undefined;

  constructor(options: DirectoryReportsOptions) {
    this.#options = options;
  }

  /** Called when the log of a replica is open. */
  opened(partition: Partition): void {
    this.#unconfirmed.add(partition);
    this.#reportSoon();
  }

  /** Called when the broker is registered, which reports require. */
  registered(): void {
    if (this.#unconfirmed.size > 0) this.#reportSoon();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #reportSoon(): void {
    if (this.#isStopped || this.#isReporting || this.#timer !== undefined) return;
    this.#timer = this.#options.clock.startTimer(REVIEW_MS, () => {
      this.#timer = undefined;
      void this.#report();
    });
  }

  async #report(): Promise<void> {
    const { controller, nodeId, brokerEpoch, image, logger } = this.#options;
    const { metadataVersion } = image();
    // Without a registration, `registered` repeats this later.
    if (brokerEpoch() < 0n || metadataVersion === undefined || !hasDirectories(metadataVersion)) return;
    const misplaced = this.#misplaced();
    if (misplaced.length === 0) return;
    this.#isReporting = true;
    const request = { brokerId: nodeId, brokerEpoch: brokerEpoch(), directories: byDirectory(misplaced) };
    const response = await controller.send(AssignReplicasToDirs, request, REQUEST_TIMEOUT_MS);
    this.#isReporting = false;
    if (this.#isStopped) return;
    const code = failed(response) ? response.code : (response.errorCode as ErrorCode);
    if (code !== Errors.NONE) {
      const error = failed(response) ? response.message : errorText(code);
      logger.warn('Cannot report the log directories of replicas to the controller: trying again', { error });
    }
    this.#reportSoon();
  }

  /** Finds replicas with another log directory in the metadata, and confirms the others. */
  #misplaced(): Misplaced[] {
    const { nodeId, image, directoryIdOf } = this.#options;
    const { topics } = image();
    const found: Misplaced[] = [];
    for (const partition of this.#unconfirmed) {
      const { topicId, index, log } = partition;
      const registered = topics.byId(topicId)?.partitions[index]?.directoryOf(nodeId);
      const directoryId = log === undefined ? undefined : directoryIdOf(log);
      if (registered === undefined || directoryId === undefined || registered === directoryId) {
        this.#unconfirmed.delete(partition);
      } else if (found.length < MAX_REPORTED_REPLICAS) {
        found.push({ partition, directoryId });
      }
    }
    return found;
  }
}

function byDirectory(misplaced: readonly Misplaced[]) {
  const directories = new Map<Uuid, Map<Uuid, { partitionIndex: number }[]>>();
  for (const { partition, directoryId } of misplaced) {
    const topics = directories.get(directoryId) ?? new Map<Uuid, { partitionIndex: number }[]>();
    directories.set(directoryId, topics);
    const partitions = topics.get(partition.topicId) ?? [];
    topics.set(partition.topicId, partitions);
    partitions.push({ partitionIndex: partition.index });
  }
  return [...directories].map(([id, topics]) => ({
    id,
    topics: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
  }));
}
