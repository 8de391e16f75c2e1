import type { BackupStatus } from '../../messages/backup/backup_calls.ts';
import type { ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { UNKNOWN_STATUS } from '../read/status_problems.ts';
import type { BackupParts } from './backup_parts.ts';
import { coordinatorIn } from './layout.ts';

const SHOWN_POINTS = 10;
/** A coordinator whose report is this much late counts as silent. */
const SILENT_MS = 45_000;

/** One broker's knowledge of the backup. It ages by the monotonic clock, also when no report arrives. */
export class StatusKeeper {
  readonly #parts: BackupParts;
  /** The start of this process, or the moment when the restore points were found to be lost. */
  #startedMs: number;
  #status: BackupStatus;
  #reportedMs: number;
  #hasForgotten = false;
  /** The last moment at which the newest restore point matched the cluster. */
  #matchedMs: number | undefined;

  constructor(parts: BackupParts) {
    this.#parts = parts;
    this.#startedMs = parts.clock.monotonicMs();
    this.#reportedMs = this.#startedMs;
    this.#status = { ...UNKNOWN_STATUS, url: parts.store.url };
  }

  get current(): BackupStatus {
    const { clock, image } = this.#parts;
    const coordinatorId = coordinatorIn(image())?.id ?? -1;
    const silence = `Broker ${coordinatorId}, which coordinates the backup, finishes no round: the store does not answer, or that broker has no backup.url`;
    return {
      ...this.#status,
      coordinatorId,
      ageMs: this.#matchedMs === undefined ? -1 : Math.ceil(clock.monotonicMs() - this.#matchedMs),
      problem: this.#status.problem || (this.isCoordinatorSilent ? silence : ''),
    };
  }

  get isCoordinatorSilent(): boolean {
    const { clock, node } = this.#parts;
    return clock.monotonicMs() - this.#reportedMs > node.current.backupIntervalMs + SILENT_MS;
  }

  /** The age of the newest restore point; without one, the time since this process started or lost them. */
  get unprotectedMs(): number {
    return this.#parts.clock.monotonicMs() - (this.#matchedMs ?? this.#startedMs);
  }

  /** The time for which this process has seen the next restore point overdue. Negative until it is due. */
  get overdueMs(): number {
    const { clock, node } = this.#parts;
    return (
      Math.min(this.unprotectedMs, clock.monotonicMs() - this.#startedMs) - node.current.backupIntervalMs
    );
  }

  adopt(status: BackupStatus): void {
    this.#status = {
      ...status,
      points: status.points.filter(({ timeMs }, at) => at === 0 || timeMs >= status.oldestPointMs),
    };
    this.#reportedMs = this.#parts.clock.monotonicMs();
    if (status.ageMs < 0) this.forgetPoints();
    else this.#matchedMs = this.#reportedMs - status.ageMs;
  }

  notePoint({ sequence, sizeBytes, timeMs, topicCount }: ManifestHeader, ageMs: number): void {
    const { oldestPointMs, points } = this.#status;
    this.#status = {
      ...this.#status,
      points: [
        { sequence, timeMs, topicCount, sizeBytes },
        ...points.filter(point => point.sequence < sequence),
      ].slice(0, SHOWN_POINTS),
      oldestPointMs: oldestPointMs < 0 ? timeMs : oldestPointMs,
    };
    this.#matchedMs = Math.max(this.#matchedMs ?? -Infinity, this.#parts.clock.monotonicMs() - ageMs);
  }

  /** Whether this process has ever known a restore point at its own `backup.url`. */
  get hadPoints(): boolean {
    const isOwn = this.#status.url === this.#parts.store.url;
    return this.#hasForgotten || (isOwn && this.#matchedMs !== undefined);
  }

  forgetPoints(): void {
    this.#hasForgotten = this.hadPoints;
    this.#status = { ...this.#status, points: [], oldestPointMs: -1 };
    if (this.#matchedMs !== undefined) this.#startedMs = this.#parts.clock.monotonicMs();
    this.#matchedMs = undefined;
  }
}
