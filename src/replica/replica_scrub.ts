import type { PartitionLog } from '../log/partition_log.ts';
import { type Damage, repairDamage, scrubLog } from '../log/recovery/log_scrub.ts';
import { Fetch } from '../messages/01_fetch.ts';
import { Errors } from '../model/error_codes.ts';
import { failed } from '../model/failure.ts';
import type { NodeId, Offset } from '../model/ids.ts';
import { type Clock, DiskError, type Logger, type Timer } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import type { PeerSender } from '../peers/peer_sender.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import { splitBatches } from '../records/split_batches.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import type { Partition } from './partition.ts';
import type { ReplicaCluster } from './replica_cluster.ts';

interface ReplicaScrubOptions {
  readonly nodeId: NodeId;
  readonly partitions: () => Iterable<Partition>;
  readonly cluster: ReplicaCluster;
  readonly peers: PeerSender;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: () => BrokerSettings;
}

/** The longest and the shortest time between two checks for a replica that is due. */
const MAX_CHECK_MS = 60_000;
const MIN_CHECK_MS = 1_000;
const REQUEST_TIMEOUT_MS = 10_000;
const FETCH_BYTES = 1024 * 1024;
/** The first version with topic ids that followers answer too. */
const MIN_FETCH_VERSION = 13;
const CONSUMER = -1;

/**
 * Reads all replicas of this broker from disk, one after another and slowly, to find records that the disk has
 * corrupted without an error. Damaged records are replaced with those of another replica, after the usual checks. Until
 * then they can't be read from here, because followers and consumers refuse them.
 *
 *     waiting → scrubbing    a replica is due
 *     scrubbing → repairing  a batch is damaged
 *     repairing → waiting
 */
export class ReplicaScrub {
  readonly #options: ReplicaScrubOptions;
  /**
   * The monotonic time of each replica's last complete read. Those without one count as read when this process started.
   */
  readonly #lastMs = new WeakMap<Partition, number>();
  readonly #startedMs: number;
  /** The partitions that are being read. */
  readonly #reading = new Set<Partition>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: ReplicaScrubOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
  }

  start(): void {
    this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#isStopped) return;
    const { logScrubIntervalMs } = this.#options.settings();
    const checkMs = Math.min(MAX_CHECK_MS, Math.max(MIN_CHECK_MS, logScrubIntervalMs / 10));
    this.#timer = this.#options.clock.startTimer(
      checkMs,
      () => void this.#scrubDue().then(() => this.#schedule()),
    );
  }

  async #scrubDue(): Promise<void> {
    for (const partition of [...this.#options.partitions()]) {
      const { logScrubIntervalMs } = this.#options.settings();
      if (this.#isStopped || logScrubIntervalMs === 0) return;
      const nowMs = this.#options.clock.monotonicMs();
      const lastMs = this.#lastMs.get(partition) ?? this.#startedMs;
      if (partition.log === undefined || nowMs - lastMs < logScrubIntervalMs) continue;
      this.#lastMs.set(partition, nowMs);
      await this.scrub(partition);
    }
  }

  /** Reads one replica completely, unless that is running already, and repairs what it can. */
  async scrub(partition: Partition): Promise<void> {
    const { log } = partition;
    if (log === undefined || log.failure !== undefined || this.#reading.has(partition)) return;
    this.#reading.add(partition);
    try {
      for (const damage of await scrubLog(log, { wait: bytes => this.#wait(bytes) })) {
        await this.#repair(partition, log, damage);
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      log.diskFailed(error);
    } finally {
      this.#reading.delete(partition);
    }
  }

  #wait(bytes: number): Promise<void> {
    const { clock, settings } = this.#options;
    return wait(clock, (1_000 * bytes) / settings().logScrubMaxBytesPerSecond);
  }

  async #repair(partition: Partition, log: PartitionLog, found: Damage): Promise<void> {
    const { logger } = this.#options;
    const { segment, position, offset, problem } = found;
    const place = { partition: partition.name, path: segment.file.path, position, offset };
    logger.error('Found damaged records on the disk', { ...place, problem });
    let damage: Damage | undefined = found;
    for (const source of this.#sources(partition)) {
      while (damage !== undefined && !this.#isStopped) {
        const batches = await this.#fetch(partition, source, damage.offset);
        if (batches.length === 0) break;
        const left: Damage | 'not ours' | undefined = await repairDamage(log, damage, batches);
        if (left === 'not ours') break;
        damage = left;
      }
      if (damage !== undefined) continue;
      logger.warn('Repaired damaged records with those of another replica', {
        ...place,
        source,
      });
      return;
    }
    logger.error(
      'Cannot repair damaged records, because no other replica has them: trying again with the next scrub',
      place,
    );
  }

  /** Replicas that may have intact records, in-sync ones first. */
  #sources({ isr, replicas }: Partition): NodeId[] {
    const { nodeId, cluster } = this.#options;
    const others = [...new Set([...isr, ...replicas])];
    return others.filter(id => id !== nodeId && cluster.isAlive(id));
  }

  /** Fetches intact batches from another replica, starting at `offset`; none if it can't return them. */
  async #fetch(partition: Partition, source: NodeId, offset: Offset): Promise<RecordBatch[]> {
    const { cluster, peers } = this.#options;
    const endpoint = cluster.endpoint(source);
    if (endpoint === undefined) return [];
    const request = {
      replicaState: { replicaId: CONSUMER, replicaEpoch: -1n },
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: FETCH_BYTES,
      isolationLevel: 0,
      sessionId: 0,
      sessionEpoch: -1,
      topics: [
        {
          topicId: partition.topicId,
          partitions: [
            {
              partition: partition.index,
              currentLeaderEpoch: partition.leaderEpoch,
              fetchOffset: offset,
              lastFetchedEpoch: -1,
              logStartOffset: -1n,
              partitionMaxBytes: FETCH_BYTES,
            },
          ],
        },
      ],
      forgottenTopicsData: [],
      rackId: '',
    };
    const response = await peers.send(endpoint, Fetch, request, {
      timeoutMs: REQUEST_TIMEOUT_MS,
      minVersion: MIN_FETCH_VERSION,
    });
    if (failed(response) || response.errorCode !== Errors.NONE) return [];
    const answer = response.responses[0]?.partitions[0];
    const bytes = answer?.records?.[0];
    if (answer?.errorCode !== Errors.NONE || bytes === undefined) return [];
    return intact(splitBatches(bytes).batches);
  }
}

/** The batches before the first damaged one. */
function intact(batches: readonly RecordBatch[]): RecordBatch[] {
  const damaged = batches.findIndex(batch => !batch.isCrcValid());
  return damaged < 0 ? [...batches] : batches.slice(0, damaged);
}
