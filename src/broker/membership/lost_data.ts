import type { PartitionLog } from '../../log/partition_log.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { findMissingCopies, isElsewhere } from '../../metadata/missing_copies.ts';
import type { Failure } from '../../model/failure.ts';
import type { NodeId, Uuid } from '../../model/ids.ts';
import type { Clock, Logger } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { RivalWatch } from './rival_watch.ts';

interface LostDataOptions {
  readonly nodeId: NodeId;
  /** Whether the broker may continue without its old data (`empty.log.dirs=accept`). */
  readonly isAccepted: boolean;
  /** The log directories that are online. */
  readonly directories: readonly Uuid[];
  readonly image: () => MetadataImage;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly rivals: Pick<RivalWatch, 'rivalOf'>;
  /** Called when the broker cannot continue. */
  readonly fatal: (failure: Failure) => void;
}

const LOOK_INTERVAL_MS = 250;
const REPORT_INTERVAL_MS = 10_000;
/** A log line names up to this number of partitions. */
const MOST_NAMED = 10;

/**
 * Delays the registration of a broker that restarts without any of its log directories, since a volume may not be mounted.
 * Without a registration the broker stays fenced, and stays in the ISR of partitions of which it was the last in-sync
 * replica. If it has its directories again after another start, it can lead these partitions with their records. The
 * broker registers without its directories once other brokers have in-sync replicas of all its partitions. Its metadata may be
 * behind, so the controller checks the same.
 */
export class LostData {
  readonly #options: LostDataOptions;
  #missing: readonly string[] = [];
  #isReplaced = false;
  #isStopped = false;

  constructor(options: LostDataOptions) {
    this.#options = options;
  }

  /** The partitions without an in-sync replica on another broker; empty when the broker does not wait. */
  get missing(): readonly string[] {
    return this.#missing;
  }

  /**
   * Whether {@link whenReplaced} has resolved. Until then the quorum keeps the old directory id of this voter: several
   * voters may lack their volumes, and form the quorum again when the volumes are back.
   */
  get isReplaced(): boolean {
    return this.#isReplaced;
  }

  /** Resolves when no partition depends on the missing log directories. It never does after a stop: the broker would register. */
  async whenReplaced(): Promise<void> {
    const { nodeId, directories, isAccepted, image, clock, logger, rivals, fatal } = this.#options;
    let reportAtMs = clock.monotonicMs();
    while (!this.#isStopped) {
      this.#missing = isAccepted ? [] : findMissingCopies(image(), nodeId, directories);
      if (this.#missing.length === 0) {
        this.#isReplaced = true;
        return;
      }
      if (clock.monotonicMs() >= reportAtMs) {
        reportAtMs += REPORT_INTERVAL_MS;
        // The real reason may be a copied node.id, if the other broker with this id is running.
        const rival = await rivals.rivalOf(image().cluster.brokers.get(nodeId));
        if (rival !== undefined) {
          this.stop();
          fatal(rival);
          break;
        }
        logger.error(
          'This broker restarted without its log directories, and no other broker has an in-sync replica of these ' +
            'partitions: it does not join the cluster. Mount the missing volumes and restart it; or, to lose their ' +
            'records, start it once with empty.log.dirs=accept',
          { partitions: this.#missing.slice(0, MOST_NAMED), count: this.#missing.length },
        );
      }
      await wait(clock, LOOK_INTERVAL_MS);
    }
    await new Promise(() => {});
  }

  stop(): void {
    this.#isStopped = true;
  }
}

/** Whether a log stays eligible to lead at a start. A damaged one does only if no other broker can lead. */
export function mayLead(log: PartitionLog, image: MetadataImage, id: NodeId): boolean {
  if (!log.damage.isWaiting) return true;
  const partition = image.topics.byName(log.topic)?.partitions[log.partition];
  return partition !== undefined && !isElsewhere(partition, image, id);
}
