import { assert } from '../model/assert.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asOffset, type NodeId, type Offset, offsetAfter } from '../model/ids.ts';
import { MAX_METADATA_TRANSACTION_RECORDS } from '../model/limits.ts';
import type { Clock, Logger } from '../model/ports.ts';
import { RecentHistogram } from '../model/recent_histogram.ts';
import type {
  CommittedBatch,
  LeaderAndEpoch,
  MetadataQuorum,
  QuorumListener,
  SnapshotId,
} from '../raft/metadata_quorum.ts';
import { ClusterImage } from './image/cluster_image.ts';
import { deltaBetween } from './image/delta_between.ts';
import { MetadataDelta } from './image/metadata_delta.ts';
import { MetadataImage } from './image/metadata_image.ts';
import { decodeMetadataRecord, encodeMetadataRecord, type MetadataRecord } from './metadata_record.ts';

/** Applies changes of the metadata. Calls are synchronous and come in the order of the log. */
export interface MetadataSubscriber {
  /**
   * Batches were committed, or a snapshot was loaded. `delta` has the changes, and may be empty. `image` is the new
   * state. It belongs to the publisher: subscribers must not change it, and get another object after a snapshot.
   */
  metadataChanged(delta: MetadataDelta, image: MetadataImage): void;
  /** The quorum has a new leader or a new epoch. */
  leaderChanged?(leader: LeaderAndEpoch): void;
}

/** Subscribers are notified in the order of these phases, whenever they subscribed. */
const PHASES = [
  // Checks see a change before the node acts on it.
  'check',
  // The broker applies it to its settings, replicas and coordinators.
  'broker',
  // The controller answers the requests that made it.
  'controller',
  // Requests and stages of the start that wait for a change continue only when this node has applied it.
  'waiters',
  'monitor',
] as const;
type Phase = (typeof PHASES)[number];

interface MetadataPublisherOptions {
  readonly quorum: MetadataQuorum;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: SnapshotSettings;
  /** Without it, every registered controller counts as a voter. */
  readonly isVoter?: (id: NodeId) => boolean;
  /** Called at most once, when this node can't decode a record of the log. The node has to stop. */
  readonly stop: (failure: Failure) => void;
}

/** Limits for the growth of the log between two snapshots. */
export interface SnapshotSettings {
  /** `metadata.log.max.record.bytes.between.snapshots` */
  readonly maxBytesBetweenSnapshots: number;
  /** `metadata.log.max.snapshot.interval.ms`; 0 means that only the size counts. */
  readonly maxSnapshotIntervalMs: number;
}

interface PendingRecord {
  readonly record: MetadataRecord;
  readonly offset: Offset;
}

/**
 * Builds the metadata image from the committed records, on every node, and notifies subscribers of changes. The records
 * of a metadata transaction are held back until it ends (KIP-868).
 *
 * A node that starts replays the whole log. Subscribers are notified only once the image has caught up. If they acted
 * on old states, this broker could lead partitions in past epochs, beside the current leaders.
 */
export class MetadataPublisher implements QuorumListener {
  /** A crash may take such records from the local log. That is safe, since the next process catches up before it acts. */
  readonly readsAhead = true;
  readonly #options: MetadataPublisherOptions;
  /** Sorted by phase. */
  #subscribers: readonly { readonly phase: Phase; readonly subscriber: MetadataSubscriber }[] = [];
  #image = this.#emptyImage();
  #leader: LeaderAndEpoch;
  /** Subscribers are notified once this is set. */
  #isCaughtUp = false;
  /** The offset after the last batch or snapshot that the quorum delivered. */
  #deliveredEnd = asOffset(0n);
  /** The records of the open transaction; undefined while none is open. */
  #transaction: PendingRecord[] | undefined;
  /** Set when a record can't be decoded: nothing is applied any more. */
  #stopped = false;
  #bytesSinceSnapshot = 0;
  #lastSnapshotMs: number;
  #takingSnapshot = false;
  /** The time from the append to the commit of batches that this node appended as leader, in milliseconds. */
  readonly commitLatencyMs: RecentHistogram;

  constructor(options: MetadataPublisherOptions) {
    this.#options = options;
    this.#leader = options.quorum.leaderAndEpoch;
    this.#lastSnapshotMs = options.clock.monotonicMs();
    this.commitLatencyMs = new RecentHistogram(this.#lastSnapshotMs);
  }

  #emptyImage(): MetadataImage {
    return new MetadataImage({ cluster: new ClusterImage(id => this.#options.isVoter?.(id) ?? true) });
  }

  /** The committed state. Callers must not change it. */
  get image(): MetadataImage {
    return this.#image;
  }

  /** Whether the image has everything that was committed when the node started. */
  get isCaughtUp(): boolean {
    return this.#isCaughtUp;
  }

  get leader(): LeaderAndEpoch {
    return this.#leader;
  }

  /** Whether a metadata transaction is open. Its writer may still finish it, or may have failed. */
  get hasOpenTransaction(): boolean {
    return this.#transaction !== undefined;
  }

  /** Registers with the quorum. Subscribers that need every notification have to subscribe before. */
  start(): void {
    this.#options.quorum.register(this);
  }

  /** Adds a subscriber as the last of its phase. A late subscriber first gets the whole state as one delta. */
  subscribe(phase: Phase, subscriber: MetadataSubscriber): void {
    this.#subscribers = [...this.#subscribers, { phase, subscriber }].sort(
      (one, other) => PHASES.indexOf(one.phase) - PHASES.indexOf(other.phase),
    );
    if (this.#image.lastOffset >= 0n && this.#isCaughtUp) {
      subscriber.metadataChanged(deltaBetween(new MetadataImage(), this.#image), this.#image);
    }
    if (this.#leader.leaderId !== undefined) subscriber.leaderChanged?.(this.#leader);
  }

  committed(batches: readonly CommittedBatch[]): void {
    const delta = new MetadataDelta();
    for (const batch of batches) {
      if (this.#stopped) return;
      this.#apply(batch, delta);
      this.#deliveredEnd = offsetAfter(batch.lastOffset, 1);
      this.#noteLatency(batch);
    }
    if (this.#stopped) return;
    this.#publish(delta);
    this.#takeSnapshotIfDue();
  }

  #noteLatency({ epoch, appendedMs }: CommittedBatch): void {
    const { clock, quorum } = this.#options;
    if (this.#leader.leaderId !== quorum.nodeId || this.#leader.epoch !== epoch) return;
    this.commitLatencyMs.record(clock.nowMs() - Number(appendedMs), clock.monotonicMs());
  }

  loadSnapshot(id: SnapshotId, values: readonly Buffer[]): void {
    if (this.#stopped) return;
    const image = this.#emptyImage();
    const lastOffset = asOffset(id.endOffset - 1n);
    for (const value of values) {
      const record = decodeMetadataRecord(value);
      if (failed(record)) {
        this.#stop(record, lastOffset);
        return;
      }
      image.replay(record, lastOffset);
    }
    image.lastOffset = lastOffset;
    image.lastEpoch = id.epoch;
    const delta = deltaBetween(this.#image, image);
    this.#image = image;
    this.#transaction = undefined;
    this.#snapshotDone();
    this.#deliveredEnd = id.endOffset;
    this.#publish(delta);
  }

  #publish(delta: MetadataDelta): void {
    if (this.#isCaughtUp) {
      for (const { subscriber } of this.#subscribers) subscriber.metadataChanged(delta, this.#image);
      return;
    }
    const { highWatermark, isHighWatermarkReported } = this.#options.quorum;
    if (!isHighWatermarkReported || highWatermark === undefined) return;
    if (this.#deliveredEnd >= highWatermark) this.#publishFirst();
  }

  highWatermarkReported(): void {
    if (!this.#isCaughtUp && !this.#stopped) this.#publish(new MetadataDelta());
  }

  #publishFirst(): void {
    this.#isCaughtUp = true;
    this.#publish(deltaBetween(new MetadataImage(), this.#image));
  }

  leaderChanged(leader: LeaderAndEpoch): void {
    this.#leader = leader;
    if (this.#stopped) return;
    // A new leader has received everything that was committed before.
    if (leader.leaderId === this.#options.quorum.nodeId && !this.#isCaughtUp) this.#publishFirst();
    for (const { subscriber } of this.#subscribers) subscriber.leaderChanged?.(leader);
  }

  #apply(batch: CommittedBatch, delta: MetadataDelta): void {
    for (const [index, value] of batch.values.entries()) {
      const offset = offsetAfter(batch.baseOffset, index);
      const record = decodeMetadataRecord(value);
      if (failed(record)) {
        this.#stop(record, offset);
        return;
      }
      this.#applyRecord(record, offset, delta);
    }
    this.#bytesSinceSnapshot += batch.sizeBytes;
    if (this.#transaction !== undefined) return;
    this.#image.lastOffset = batch.lastOffset;
    this.#image.lastEpoch = batch.epoch;
  }

  #applyRecord(record: MetadataRecord, offset: Offset, delta: MetadataDelta): void {
    switch (record.type) {
      case 'BeginTransactionRecord':
        assert(
          this.#transaction === undefined,
          `a transaction begins at offset ${offset} inside another one`,
        );
        this.#transaction = [];
        return;
      case 'EndTransactionRecord':
      case 'AbortTransactionRecord': {
        const records = this.#transaction;
        assert(records !== undefined, `a transaction ends at offset ${offset}, but none is open`);
        this.#transaction = undefined;
        if (record.type === 'AbortTransactionRecord') return;
        for (const pending of records) this.#image.replay(pending.record, pending.offset, delta);
        return;
      }
      default:
        if (this.#transaction === undefined) this.#image.replay(record, offset, delta);
        else this.#holdBack({ record, offset }, this.#transaction);
    }
  }

  #holdBack(pending: PendingRecord, transaction: PendingRecord[]): void {
    if (transaction.length < MAX_METADATA_TRANSACTION_RECORDS) transaction.push(pending);
    else {
      const text = `A metadata transaction has more than ${MAX_METADATA_TRANSACTION_RECORDS} records`;
      this.#stop(new Failure(Errors.RECORD_LIST_TOO_LARGE, text), pending.offset);
    }
  }

  #stop(failure: Failure, offset: Offset): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#options.logger.error('cannot read the metadata log', { offset, error: failure.message });
    this.#options.stop(failure);
  }

  #takeSnapshotIfDue(): void {
    const { clock, quorum, settings, logger } = this.#options;
    if (this.#takingSnapshot || this.hasOpenTransaction || this.#image.metadataVersion === undefined) return;
    if (this.#bytesSinceSnapshot === 0) return;
    const { maxBytesBetweenSnapshots, maxSnapshotIntervalMs } = settings;
    const elapsedMs = clock.monotonicMs() - this.#lastSnapshotMs;
    const isTime = maxSnapshotIntervalMs > 0 && elapsedMs >= maxSnapshotIntervalMs;
    if (this.#bytesSinceSnapshot < maxBytesBetweenSnapshots && !isTime) return;
    this.#snapshotDone();
    this.#takingSnapshot = true;
    // The image changes while the quorum writes the snapshot.
    const image = this.#image.clone();
    const endOffset = offsetAfter(image.lastOffset, 1);
    quorum.takeSnapshot(endOffset, encodedRecords(image)).then(result => {
      this.#takingSnapshot = false;
      if (failed(result))
        logger.warn('cannot write a metadata snapshot', { endOffset, error: result.message });
      else logger.info('wrote a metadata snapshot', { endOffset, epoch: result.epoch });
    });
  }

  #snapshotDone(): void {
    this.#bytesSinceSnapshot = 0;
    this.#lastSnapshotMs = this.#options.clock.monotonicMs();
  }
}

function* encodedRecords(image: MetadataImage): Iterable<Buffer> {
  for (const record of image.records()) yield encodeMetadataRecord(record);
}
