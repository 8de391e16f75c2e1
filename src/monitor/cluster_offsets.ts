/** Offsets of a partition, as last reported by its leader. */
export interface PartitionOffsets {
  /** The log start offset. */
  readonly oldest: bigint;
  /** The high watermark: the offset after the last record that consumers can read. */
  readonly end: bigint;
  /** The leader epoch in which the offsets were read. */
  readonly leaderEpoch?: number;
  /** Where the log ended after an unclean election since the last report, if it lost records. It may have grown again. */
  readonly truncatedTo?: bigint | undefined;
}

/** A member that has yet to give up partitions or tasks which the group wants others to have. */
export interface SlowMember {
  readonly memberId: string;
  readonly clientId: string;
  readonly clientHost: string;
  /** Number of these partitions or tasks. */
  readonly holds: number;
}

/** A group, as last reported by its coordinator. */
export interface GroupView {
  readonly id: string;
  /** `classic`, `consumer`, `share` or `streams`. */
  readonly type: string;
  readonly state: string;
  readonly members: number;
  /** Empty for classic and share groups, which do not know such members. */
  readonly slowMembers: readonly SlowMember[];
  /** Committed offsets, or the start offsets of a share group, by topic, then partition. */
  readonly offsets: ReadonlyMap<string, ReadonlyMap<number, bigint>>;
  /** The partitions with a negative offset, which kafkajs commits when it resets itself. */
  readonly resets?: readonly { readonly topic: string; readonly partition: number }[];
  /** Records that a share group has yet to finish, as far as its coordinator knows. */
  readonly lags?: ReadonlyMap<string, ReadonlyMap<number, bigint>>;
  /** Whether the group has had members since it is watched. */
  readonly wasLive?: boolean;
  /** The coordinator did not answer in the last round, so everything may have changed. */
  readonly isStale?: boolean;
}

interface GroupPartitionLag {
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;
  /** Records after the committed offset; undefined while that offset or the partition's end is stale or unknown. */
  readonly lag: bigint | undefined;
}

/** The offsets of partitions and groups, collected from their brokers by the active controller. */
export class ClusterOffsets {
  /** By topic, then partition; partitions that no leader has reported yet are missing. */
  readonly #partitions = new Map<string, Map<number, PartitionOffsets>>();
  #groups: ReadonlyMap<string, GroupView> = new Map();
  /** The number of groups that {@link groups} leaves out, because there are too many. */
  unwatchedGroups = 0;
  /** Offsets that the leader did not confirm in the last round. */
  readonly #stale = new WeakSet<PartitionOffsets>();

  /** Undefined if the offsets are stale. */
  of(topic: string, partition: number): PartitionOffsets | undefined {
    const known = this.lastKnown(topic, partition);
    return known === undefined || this.#stale.has(known) ? undefined : known;
  }

  markStale(topic: string, partition: number): void {
    const known = this.lastKnown(topic, partition);
    if (known !== undefined) this.#stale.add(known);
  }

  /** Includes stale offsets, for alerts: these must not resolve because a broker is silent. */
  lastKnown(topic: string, partition: number): PartitionOffsets | undefined {
    return this.#partitions.get(topic)?.get(partition);
  }

  get groups(): ReadonlyMap<string, GroupView> {
    return this.#groups;
  }

  set(topic: string, partition: number, offsets: PartitionOffsets): void {
    let partitions = this.#partitions.get(topic);
    if (partitions === undefined) {
      partitions = new Map();
      this.#partitions.set(topic, partitions);
    }
    partitions.set(partition, offsets);
  }

  /** Replaces all groups. */
  setGroups(groups: ReadonlyMap<string, GroupView>): void {
    this.#groups = groups;
  }

  retainTopics(isThere: (topic: string) => boolean): void {
    for (const topic of this.#partitions.keys()) if (!isThere(topic)) this.#partitions.delete(topic);
  }

  /** The lag of a group in each of its partitions. */
  *lagOf(
    { isStale = false, lags, offsets }: GroupView,
    { acceptsStale = false } = {},
  ): Iterable<GroupPartitionLag> {
    for (const [topic, partitions] of offsets) {
      for (const [partition, offset] of partitions) {
        const end = (acceptsStale ? this.lastKnown(topic, partition) : this.of(topic, partition))?.end;
        // A commit may be newer than the last known end of the partition: then the lag is 0, not negative.
        const behind = end === undefined ? undefined : end > offset ? end - offset : 0n;
        // A share group may have finished records after its start offset.
        const lag = lags?.get(topic)?.get(partition) ?? behind;
        yield { topic, partition, offset, lag: isStale && !acceptsStale ? undefined : lag };
      }
    }
  }

  clear(): void {
    this.#partitions.clear();
    this.#groups = new Map();
    this.unwatchedGroups = 0;
  }
}
