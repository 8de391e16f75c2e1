import type { ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { oldestPoint, pointAt } from '../read/find_points.ts';
import type { BackupParts } from './backup_parts.ts';
import { collectGarbage } from './collect_garbage.ts';

const MAX_REVIEW_MS = 3_600_000;
const RETRY_MS = 60_000;

/** The precision of `backup.retention.ms`. */
export const expiryStepMs = ({ node }: BackupParts) => node.current.backupRetentionMs / 8;

/**
 * Applies `backup.retention.ms` beside the rounds. A manifest first announces the oldest one that is kept, and only then
 * is anything deleted.
 */
export class Expiry {
  readonly #parts: BackupParts;
  /** The `oldestSequence` for the next manifest. */
  wantedSequence = 1;
  oldestPointMs: number | undefined;
  failure: Failure | undefined;
  #collectedSequence = 1;
  #dueMs = 0;
  #isRunning = false;

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  async review(head: ManifestHeader): Promise<void> {
    const { clock } = this.#parts;
    const hasNews = this.failure === undefined && head.oldestSequence > this.#collectedSequence;
    if (this.#isRunning || head.pointSequence === 0 || (!hasNews && clock.monotonicMs() < this.#dueMs))
      return;
    this.#isRunning = true;
    // The plan comes first: it leads past a damaged manifest, at which the deletion fails.
    const unplanned = await this.#plan(head);
    this.failure = (await this.#collect(head)) ?? unplanned;
    this.#dueMs =
      clock.monotonicMs() +
      Math.min(expiryStepMs(this.#parts), this.failure === undefined ? MAX_REVIEW_MS : RETRY_MS);
    this.#isRunning = false;
  }

  async #plan(head: ManifestHeader): Promise<Failure | undefined> {
    const { clock, node, store } = this.#parts;
    const nowMs = clock.trustedNowMs();
    const needed =
      nowMs === undefined ? undefined : await pointAt(store, head, nowMs - node.current.backupRetentionMs);
    if (failed(needed)) return needed;
    this.wantedSequence = needed?.baseSequence ?? 1;
    const oldest = await oldestPoint(store, head);
    if (failed(oldest)) return oldest;
    this.oldestPointMs = oldest?.timeMs;
    return undefined;
  }

  async #collect({ oldestSequence }: ManifestHeader): Promise<Failure | undefined> {
    if (oldestSequence <= this.#collectedSequence) return undefined;
    const { store } = this.#parts;
    // A broker that was paused for long may hold an outdated head, so the store's own decides.
    const head = await store.head();
    if (head === undefined || failed(head)) return head;
    const failure = await collectGarbage(store, head.oldestSequence);
    if (failure === undefined) this.#collectedSequence = oldestSequence;
    return failure;
  }
}
