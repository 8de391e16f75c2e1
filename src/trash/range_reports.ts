import type { PartitionLog } from '../log/partition_log.ts';
import type { DeletedRange } from '../messages/trash/trash_calls.ts';
import { joinRanges } from '../metadata/image/trash_supplements.ts';
import { keepsRangesOf, trashRetentionMs } from '../metadata/trash_rules.ts';
import { Errors } from '../model/error_codes.ts';
import { failed } from '../model/failure.ts';
import type { Offset } from '../model/ids.ts';
import { withTimeout } from '../model/tasks/deadline.ts';
import { wait } from '../model/wait.ts';
import type { TrashParts } from './trash_parts.ts';

/** DeleteRecords works without a controller, so it waits no longer than this for its entry. */
const LISTING_MS = 1_000;
const RETRY_MS = 1_000;
const MAX_RANGES_PER_CALL = 500;

const keyOf = ({ topicId, index }: Pick<DeletedRange, 'topicId' | 'index'>): string => `${topicId}:${index}`;

/** Reports deleted ranges to the controller until it has them, one call at a time. */
export class RangeReports {
  readonly #parts: TrashParts;
  /** At most one for each partition. */
  readonly #pending = new Map<string, DeletedRange>();
  #sending: Promise<void> | undefined;

  constructor(parts: TrashParts) {
    this.#parts = parts;
  }

  /** To be awaited before DeleteRecords raises the start of a log, so that all replicas know to keep the segments. */
  async beforeDeletion(log: PartitionLog, rangeEnd: Offset): Promise<void> {
    const { clock, image, settings } = this.#parts;
    const { highWatermark, logStartOffset: rangeStart, partition: index, topic, topicId } = log;
    if (topicId === undefined || rangeEnd <= rangeStart || rangeEnd > highWatermark) return;
    if (!keepsRangesOf(topic) || trashRetentionMs(image(), settings()) === 0) return;
    await withTimeout(clock, LISTING_MS, this.report({ topicId, index, rangeStart, rangeEnd }));
  }

  isPending(partition: Pick<DeletedRange, 'topicId' | 'index'>): boolean {
    return this.#pending.has(keyOf(partition));
  }

  /** Resolves when no report is pending. */
  report(range: DeletedRange): Promise<void> {
    this.#pending.set(keyOf(range), {
      ...range,
      ...joinRanges(this.#pending.get(keyOf(range)) ?? range, range),
    });
    this.#sending ??= this.#send();
    return this.#sending;
  }

  async #send(): Promise<void> {
    const { askController, caughtUp, clock, isStopped } = this.#parts;
    // The other partitions of the same request join.
    await wait(clock, 0);
    while (this.#pending.size > 0 && !isStopped()) {
      const ranges = [...this.#pending.values()].slice(0, MAX_RANGES_PER_CALL);
      const answer = await askController({ operation: 'cut', ranges });
      if (failed(answer) && answer.code !== Errors.UNSUPPORTED_VERSION) {
        await wait(clock, RETRY_MS);
        continue;
      }
      await caughtUp();
      for (const range of ranges)
        if (this.#pending.get(keyOf(range)) === range) this.#pending.delete(keyOf(range));
    }
    this.#sending = undefined;
  }
}
