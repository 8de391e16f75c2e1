/* The answers that clients of the sweep were given. This is plain data, so that each trial can have its own copy. */

export interface WrittenRecord {
  readonly offset: bigint;
  readonly timestamp: bigint;
  readonly key: string;
  readonly value: string | null;
  /** `optional` records may be served or not: they have expired, or their commit is not acknowledged. */
  state: 'committed' | 'aborted' | 'optional';
}

export interface PromisedLog {
  /** The acknowledged records, by offset. */
  records: WrittenRecord[];
  /** The offset that DeleteRecords has confirmed. */
  startOffset: bigint;
  /** The keys and values that were sent, but are not acknowledged. */
  readonly unanswered: Set<string>;
  /** An offset that was acknowledged for two records. */
  reusedOffset?: bigint;
  /** The records that the last reader has got. */
  readonly served: Set<WrittenRecord>;
  /** The records before this offset were only in the tier when the trial began. */
  tieredEnd: bigint;
}

export function emptyLog(): PromisedLog {
  return { records: [], startOffset: 0n, unanswered: new Set(), served: new Set(), tieredEnd: 0n };
}

/** An offset that a group has sent for a topic. Later ones are higher. */
interface Commit {
  readonly group: (typeof GROUPS)[number];
  readonly topic: string;
  readonly offset: bigint;
  isAcknowledged: boolean;
}

export interface Promises {
  /** By name, for the topics that clients write. */
  readonly logs: Map<string, PromisedLog>;
  readonly commits: Commit[];
  /** By topic, also the internal ones: the high watermark before the damage. */
  readonly committedEnds: Map<string, bigint>;
  /** The number of rounds of writes. */
  rounds: number;
}

/** The first group commits once for each topic, so that the first segment of the offsets stays needed. */
export const GROUPS = ['early', 'late'] as const;

export const textOf = ({ key, value }: Pick<WrittenRecord, 'key' | 'value'>) => `${key}=${value}`;
