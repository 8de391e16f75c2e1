import { MAX_ALERTS_OF_RULE } from '../../../model/limits.ts';
import type { Clock } from '../../../model/ports.ts';
import type { SharePartitions } from '../../../share/partitions/share_partitions.ts';
import type { ShareTable } from '../../../share/partitions/share_table.ts';

/** Records of a topic that a share group gave up, because none of their deliveries succeeded. */
export interface ArchivedInTopic {
  readonly group: string;
  readonly topic: string;
  readonly count: number;
}

/** Records archived longer ago are not reported any more. */
export const ARCHIVED_WINDOW_MS = 600_000;

/** Watches the share partitions of this node for records whose deliveries are used up. */
export class ArchivedRecords {
  readonly #clock: Clock;
  /** The counts at the last look. A table is forgotten with its partition. */
  readonly #seen = new WeakMap<ShareTable, number>();
  /** By group and topic, with the monotonic time of the last archived record. */
  readonly #recent = new Map<string, ArchivedInTopic & { readonly lastMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  look(partitions: Pick<SharePartitions, 'all' | 'takeExhausted'> | undefined): readonly ArchivedInTopic[] {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { lastMs }] of this.#recent) {
      if (nowMs - lastMs > ARCHIVED_WINDOW_MS) this.#recent.delete(key);
    }
    // A partition is closed when the last member has left: it may be the one that fails.
    const present = partitions === undefined ? [] : [...partitions.all(), ...partitions.takeExhausted()];
    for (const { groupId: group, partition, table } of present) {
      if (table === undefined) continue;
      const more = table.exhaustedCount - (this.#seen.get(table) ?? 0);
      this.#seen.set(table, table.exhaustedCount);
      if (more === 0) continue;
      const { topic } = partition;
      const key = `${topic} ${group}`;
      const known = this.#recent.get(key);
      if (known === undefined && this.#recent.size >= MAX_ALERTS_OF_RULE) continue;
      this.#recent.set(key, { group, topic, count: (known?.count ?? 0) + more, lastMs: nowMs });
    }
    return [...this.#recent.values()];
  }
}
