import type { ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Catalog } from '../format/catalog.ts';
import { oldestPoint, pointAt } from '../read/find_points.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import { collectGarbage } from './collect_garbage.ts';
import { findLostObjects } from './lost_objects.ts';

const MAX_REVIEW_MS = 3_600_000;
const RETRY_MS = 60_000;
/** The time by which an earlier coordinator's clock may have been ahead without an alert. */
const MAX_AHEAD_MS = 900_000;

/** The precision of `backup.retention.ms`. */
export const expiryStepMs = ({ node }: BackupParts) => node.current.backupRetentionMs / 8;

/**
 * Applies `backup.retention.ms` beside the rounds. A manifest first announces the oldest one that is kept, and only then
 * is anything deleted. Each review also looks for objects that others have deleted.
 */
export class Expiry {
  readonly #parts: BackupParts;
  /** The `oldestSequence` for the next manifest. */
  wantedSequence = 1;
  oldestPointMs: number | undefined;
  failure: Failure | undefined;
  /** Missing objects that the newest restore point needs. Reviews pause until the writer has marked them. */
  lostKeys: ReadonlySet<string> = new Set();
  #collectedSequence = 1;
  #dueMs = 0;
  /** The setting at the last review. */
  #retentionMs = 0;
  #isRunning = false;

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  async review(catalog: Catalog): Promise<void> {
    const { clock, node, store } = this.#parts;
    const head = catalog.header;
    const { backupRetentionMs } = node.current;
    const hasNews = this.failure === undefined && head.oldestSequence > this.#collectedSequence;
    if (
      this.#isRunning ||
      this.lostKeys.size > 0 ||
      head.pointSequence === 0 ||
      (!hasNews && backupRetentionMs === this.#retentionMs && clock.monotonicMs() < this.#dueMs)
    )
      return;
    this.#isRunning = true;
    this.#retentionMs = backupRetentionMs;
    const lost = hasNews ? this.lostKeys : await findLostObjects(store, catalog);
    if (!failed(lost)) this.lostKeys = lost;
    // The plan comes first: it leads past a damaged manifest, at which the deletion fails.
    const unplanned = await this.#plan(head);
    this.failure = (await this.#collect(head)) ?? unplanned ?? (failed(lost) ? lost : undefined);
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
    if (nowMs === undefined || head.earliestMs - nowMs < MAX_AHEAD_MS) return undefined;
    return obstacle(
      `Restore points are dated ${new Date(head.earliestMs).toISOString()}, in the future, so they neither expire nor are found by their time. If the clock is right now, set backup.url to a new prefix or folder`,
    );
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
