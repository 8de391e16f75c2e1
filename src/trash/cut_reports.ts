import type { PartitionLog } from '../log/partition_log.ts';
import type { Cut } from '../messages/trash/trash_calls.ts';
import { joinCuts } from '../metadata/image/trash_supplements.ts';
import { keepsCutsOf, trashRetentionMs } from '../metadata/trash_rules.ts';
import { Errors } from '../model/error_codes.ts';
import { failed } from '../model/failure.ts';
import type { Offset } from '../model/ids.ts';
import { withTimeout } from '../model/tasks/deadline.ts';
import { wait } from '../model/wait.ts';
import type { TrashParts } from './trash_parts.ts';

/** DeleteRecords works without a controller, so it waits no longer than this for its entry. */
const LISTING_MS = 1_000;
const RETRY_MS = 1_000;
const MAX_CUTS_PER_CALL = 500;

const keyOf = ({ topicId, index }: Pick<Cut, 'topicId' | 'index'>): string => `${topicId}:${index}`;

/** Reports cut offsets to the controller until it has them, one call at a time. */
export class CutReports {
  readonly #parts: TrashParts;
  /** At most one for each partition. */
  readonly #pending = new Map<string, Cut>();
  #sending: Promise<void> | undefined;

  constructor(parts: TrashParts) {
    this.#parts = parts;
  }

  /** To be awaited before DeleteRecords raises the start of a log, so that all replicas know to keep the segments. */
  async beforeCut(log: PartitionLog, cutEnd: Offset): Promise<void> {
    const { clock, image, settings } = this.#parts;
    const { highWatermark, logStartOffset: cutStart, partition: index, topic, topicId } = log;
    if (topicId === undefined || cutEnd <= cutStart || cutEnd > highWatermark) return;
    if (!keepsCutsOf(topic) || trashRetentionMs(image(), settings()) === 0) return;
    await withTimeout(clock, LISTING_MS, this.report({ topicId, index, cutStart, cutEnd }));
  }

  isPending(partition: Pick<Cut, 'topicId' | 'index'>): boolean {
    return this.#pending.has(keyOf(partition));
  }

  /** Resolves when no report is pending. */
  report(cut: Cut): Promise<void> {
    this.#pending.set(keyOf(cut), { ...cut, ...joinCuts(this.#pending.get(keyOf(cut)) ?? cut, cut) });
    this.#sending ??= this.#send();
    return this.#sending;
  }

  async #send(): Promise<void> {
    const { askController, caughtUp, clock, isStopped } = this.#parts;
    // The other partitions of the same request join.
    await wait(clock, 0);
    while (this.#pending.size > 0 && !isStopped()) {
      const cuts = [...this.#pending.values()].slice(0, MAX_CUTS_PER_CALL);
      const answer = await askController({ operation: 'cut', cuts });
      if (failed(answer) && answer.code !== Errors.UNSUPPORTED_VERSION) {
        await wait(clock, RETRY_MS);
        continue;
      }
      await caughtUp();
      for (const cut of cuts) if (this.#pending.get(keyOf(cut)) === cut) this.#pending.delete(keyOf(cut));
    }
    this.#sending = undefined;
  }
}
