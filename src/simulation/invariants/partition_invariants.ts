import type { EpochEntry } from '../../log/leader_epochs.ts';
import { asLeaderEpoch } from '../../model/ids.ts';
import type { Partition } from '../../replica/partition.ts';
import type { BrokerProcess } from '../broker_process.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { areLogFilesOnDisk } from '../simulated_log_files.ts';
import { findDamage } from '../stored_batches.ts';
import type { Coverage } from '../world/coverage.ts';
import type { WorldNode } from '../world/world_node.ts';
import { committedBefore, type Ledger, type Ledgers, type Truncation } from './ledger.ts';
import { firstDifference, lineage } from './lineage.ts';

/** A replica after the last event that changed it. */
interface Seen {
  readonly highWatermark: bigint;
  readonly endOffset: bigint;
  readonly durableOffset: bigint;
  readonly leaderEpoch: number;
  readonly isLeader: boolean;
  readonly hasEnded: boolean;
  readonly truncationCount: number;
  /** The leader epochs of a leader's log; none of a follower's. */
  readonly epochs: readonly EpochEntry[];
}

const UNSEEN: Seen = {
  highWatermark: -1n,
  endOffset: -1n,
  durableOffset: -1n,
  leaderEpoch: -1,
  isLeader: false,
  hasEnded: false,
  truncationCount: 0,
  epochs: [],
};

/** A replica of a process. `seen` and `ledger` are undefined while its log is being opened. */
interface Replica {
  readonly partition: Partition;
  seen: Seen | undefined;
  ledger: Ledger | undefined;
  /** Its log start and the end of its expired tombstones at the last visit. */
  logStartOffset: bigint;
  expiryEnd: bigint;
}

/** The replicas of a node's process, kept so that they need not be collected after every event. */
interface Watched {
  readonly process: BrokerProcess;
  replicas: Replica[];
  /** Whether replicas came or went, so that the list has to be made again. */
  isStale: boolean;
  checks: number;
  /** The number of changes of names on its disk. */
  changeCount: number;
}

interface PartitionInvariantsOptions {
  readonly fail: (text: string) => void;
  readonly ledgers: Ledgers;
  readonly coverage: Coverage;
  /** An open replica has changed, has removed records, or its node has other files or metadata. */
  readonly visited: (node: WorldNode, partition: Partition, ledger: Ledger) => void;
  /** The offsets or the role of a replica have changed. */
  readonly changed: (node: WorldNode, partition: Partition) => void;
  /** A replica was opened, or has fewer records than before. */
  readonly shrank: (node: WorldNode, partition: Partition) => void;
  /** The log or the state of a leader has changed. */
  readonly leaderChanged: (node: WorldNode, partition: Partition) => void;
}

/** After this many events of a node it is checked that the list of its replicas is complete. */
const CHECKS_PER_REVIEW = 512;

/**
 * The invariants of all replicas, checked after every event: a leader has all committed records, an epoch has one
 * leader, and committed records are on the disk of every in-sync replica.
 */
export class PartitionInvariants {
  readonly #options: PartitionInvariantsOptions;
  readonly #ledgers: Ledgers;
  /** By node: its current process. */
  readonly #watched = new Map<number, Watched>();
  /** The durable offsets on each lost disk. It still has them if it is found again. */
  readonly #lostEnds = new WeakMap<SimulatedDisk, ReadonlyMap<Ledger, bigint>>();

  constructor(options: PartitionInvariantsOptions) {
    this.#options = options;
    this.#ledgers = options.ledgers;
  }

  /** The services of a node's process exist, and have done nothing yet. */
  opened(node: WorldNode, process: BrokerProcess): void {
    this.#watched.set(node.id, { process, replicas: [], isStale: true, checks: 0, changeCount: -1 });
    for (const [ledger, end] of this.#lostEnds.get(node.disk) ?? []) ledger.durable.set(node.id, end);
    this.#lostEnds.delete(node.disk);
  }

  /** The node has new metadata, which alone adds and removes replicas. */
  metadataChanged(node: WorldNode): void {
    this.#watched.get(node.id)!.isStale = true;
  }

  /** Runs after each event of the node. */
  check(node: WorldNode, process: BrokerProcess): void {
    const watched = this.#watched.get(node.id);
    if (watched?.process !== process) return;
    const { changeCount } = node.disk.namespace;
    const isReviewed = ++watched.checks % CHECKS_PER_REVIEW === 0;
    const visitsAll = watched.isStale || isReviewed || changeCount !== watched.changeCount;
    watched.changeCount = changeCount;
    if (watched.isStale) this.#collect(watched);
    else if (isReviewed) this.#review(node, watched);
    for (const replica of watched.replicas) {
      const { partition } = replica;
      const { log } = partition;
      if (log === undefined) continue;
      const isChanged = hasChanged(replica);
      if (isChanged) this.#checkReplica(node, replica);
      const { expiry, logStartOffset } = log;
      const hasRemoved = logStartOffset !== replica.logStartOffset || expiry.endOffset !== replica.expiryEnd;
      if (!visitsAll && !isChanged && !hasRemoved) continue;
      replica.logStartOffset = logStartOffset;
      replica.expiryEnd = expiry.endOffset;
      this.#options.visited(node, partition, replica.ledger!);
    }
  }

  #collect(watched: Watched): void {
    const before = new Map(watched.replicas.map(replica => [replica.partition, replica]));
    const partitions = watched.process.services!.replicas.partitions();
    watched.replicas = Array.from(
      partitions,
      partition =>
        before.get(partition) ?? {
          partition,
          seen: undefined,
          ledger: undefined,
          logStartOffset: -1n,
          expiryEnd: -1n,
        },
    );
    watched.isStale = false;
  }

  #review(node: WorldNode, watched: Watched): void {
    const known = new Set(watched.replicas.map(({ partition }) => partition));
    this.#collect(watched);
    const isSame =
      watched.replicas.length === known.size &&
      watched.replicas.every(({ partition }) => known.has(partition));
    if (!isSame) this.#options.fail(`replicas of ${node.name} changed without new metadata`);
  }

  #checkReplica(node: WorldNode, replica: Replica): void {
    const { partition } = replica;
    const { highWatermark, endOffset, durableOffset, truncationCount } = partition.log!;
    const { isLeader, leaderEpoch } = partition;
    replica.ledger ??= this.#ledgers.of(partition.topicId, partition.index, partition.name);
    const { ledger } = replica;
    const before = replica.seen ?? UNSEEN;
    if (replica.seen === undefined) this.#checkReopened(node, partition, ledger);
    ledger.everCommittedEnd = maximum(ledger.everCommittedEnd, highWatermark);
    const hasEnded = partition.log!.failure !== undefined;
    replica.seen = {
      highWatermark,
      endOffset,
      durableOffset,
      leaderEpoch,
      isLeader,
      hasEnded,
      truncationCount,
      epochs: isLeader ? [...partition.log!.leaderEpochs] : [],
    };
    const known = ledger.durable.get(node.id) ?? 0n;
    // The log reports what is being truncated as durable until the truncation is done.
    const durable = minimum(endOffset, maximum(durableOffset, known));
    ledger.durable.set(node.id, durable);
    if (before === UNSEEN || durable < known) this.#options.shrank(node, partition);
    // A log that has failed is truncated no further: what its last truncation left undone stays so.
    if (truncationCount !== before.truncationCount && !before.hasEnded)
      noteTruncation(node, partition, ledger);
    this.#checkOffsets(node, partition, before);
    // Repaired bytes are overwritten in place, and are on the disk a little later.
    const isDamaged = ledger.damaged.has(node.id);
    if (durableOffset > before.durableOffset && !isDamaged) this.#checkOnDisk(node, partition);
    this.#options.changed(node, partition);
    // One event may commit records and then close the partition, as when its directory fails.
    const wasLeader = before.isLeader && leaderEpoch === before.leaderEpoch;
    if (isLeader && !wasLeader) this.#checkNewLeader(node, partition, ledger);
    if ((isLeader || wasLeader) && highWatermark > before.highWatermark)
      this.#checkCommitted(node, partition, { before, ledger });
    if (isLeader) this.#options.leaderChanged(node, partition);
  }

  /** A node learned of a leader epoch. A leader of an earlier one need not have what is committed from now on. */
  epochLearned(
    topicId: string,
    index: number,
    { name, leaderEpoch }: { name: string; leaderEpoch: number },
  ): void {
    const { epochsLearned, committedEnd } = this.#ledgers.of(topicId, index, name);
    if (leaderEpoch > (epochsLearned.at(-1)?.leaderEpoch ?? -1))
      epochsLearned.push({ leaderEpoch, committedEnd });
  }

  /**
   * Records that were synced before the process ended must be there when the next one opens the log, except for those
   * that were being truncated.
   */
  #checkReopened(node: WorldNode, partition: Partition, ledger: Ledger): void {
    const { name, log, config } = partition;
    const known = ledger.durable.get(node.id);
    const truncation = ledger.truncations.get(node.id);
    const durable =
      known === undefined || truncation === undefined ? known : synced(known, truncation, ledger);
    ledger.truncations.delete(node.id);
    if (ledger.damaged.has(node.id)) this.#checkEpochExists(node, partition, ledger);
    else this.#checkWhole(node, partition, ledger);
    if (known !== undefined && durable === undefined) {
      this.#options.coverage.reach('a follower dies while it deletes all its records');
      if (log!.endOffset < known) this.#options.coverage.exempts('emptied follower');
    }
    if (durable === undefined || log!.endOffset >= durable) return;
    if (config.writeCaching && this.#options.coverage.exempts('write caching')) return;
    this.#options.fail(`${name} at ${node.name} ends at ${log!.endOffset}, but was synced up to ${durable}`);
  }

  /** A flipped bit must not become a leader epoch of the log. */
  #checkEpochExists(node: WorldNode, { name, log, leaderEpoch }: Partition, { epochsLearned }: Ledger): void {
    const highest = Math.max(leaderEpoch, epochsLearned.at(-1)?.leaderEpoch ?? Infinity);
    const latest = log!.latestLeaderEpoch ?? -1;
    if (latest > highest)
      this.#options.fail(`${name} at ${node.name} has the leader epoch ${latest}, which never existed`);
  }

  /**
   * A log that was opened has complete batches only: what a crash has torn, and everything after it, must be gone.
   */
  #checkWhole(node: WorldNode, { name, log, config }: Partition, ledger: Ledger): void {
    if (log!.failure !== undefined) return;
    const { loss } = log!.recoveryReport;
    if (loss === undefined && log!.damage.losses.length === 0) node.lostCaches.delete(name);
    const isCacheLost = () =>
      node.lostCaches.has(name) &&
      loss!.endOffset <= ledger.everCommittedEnd &&
      this.#options.coverage.exempts(config.writeCaching ? 'write caching' : 'forgotten write caching');
    if (log!.damage.foundCount > 0 || (loss !== undefined && !isCacheLost()))
      this.#options.fail(`${name} at ${node.name} takes a torn write for damage`);
    // An imported log has the gaps of its source, whatever its own policy is.
    const isImported = (config.importStatus ?? config.lastImportedEpoch) !== undefined;
    const mayHaveGaps = config.cleanupPolicy.compact || isImported;
    const damage = findDamage(node.disk, log!.directory, { mayHaveGaps });
    if (damage !== undefined)
      this.#options.fail(`${name} at ${node.name} is damaged after its recovery: ${damage}`);
  }

  #checkOffsets(node: WorldNode, { log, name, isLeader, leaderEpoch }: Partition, before: Seen): void {
    const { logStartOffset, highWatermark, endOffset, durableOffset } = log!;
    // A follower whose log is being truncated still reports its earlier durable offset.
    const isDurableBehind = isLeader && durableOffset > endOffset;
    if (highWatermark > endOffset || isDurableBehind || logStartOffset > endOffset) {
      this.#options.fail(
        `${name} at ${node.name} starts at ${logStartOffset} and ends at ${endOffset}, but has the high watermark ` +
          `${highWatermark} and is durable up to ${durableOffset}`,
      );
    }
    if (leaderEpoch < before.leaderEpoch) {
      this.#options.fail(
        `${name} at ${node.name} goes back from leader epoch ${before.leaderEpoch} to ${leaderEpoch}`,
      );
    }
    if (isLeader && before.isLeader && leaderEpoch === before.leaderEpoch) {
      if (highWatermark < before.highWatermark) {
        this.#options.fail(
          `the high watermark of ${name} goes back at its leader ${node.name}, from ${before.highWatermark} to ${highWatermark}`,
        );
      }
      if (endOffset < before.endOffset) {
        this.#options.fail(
          `the log of ${name} is truncated at its leader ${node.name}, from ${before.endOffset} to ${endOffset}`,
        );
      }
    }
  }

  /** If the whole log counts as durable, a power failure must leave all of it. */
  #checkOnDisk(node: WorldNode, { log, name }: Partition): void {
    const { durableOffset, endOffset, failure, config, directory } = log!;
    if (durableOffset < endOffset || failure !== undefined || config.writeCaching) return;
    if (areLogFilesOnDisk(node.disk, directory)) return;
    this.#options.fail(
      `${name} at ${node.name} counts as durable up to ${durableOffset}, but its disk does not have all of that`,
    );
  }

  #checkNewLeader(node: WorldNode, partition: Partition, ledger: Ledger): void {
    const { name, leaderEpoch } = partition;
    const log = partition.log!;
    const other = ledger.leaders.get(leaderEpoch);
    if (other !== undefined && other !== node.id) {
      this.#options.fail(`nodes ${other} and ${node.id} both lead ${name} in epoch ${leaderEpoch}`);
    }
    ledger.leaders.set(leaderEpoch, node.id);
    // A follower whose last record has an epoch that this log does not know would ask again and again until the next
    // append.
    if (leaderEpoch > 0 && log.endOffsetForEpoch(asLeaderEpoch(leaderEpoch - 1)).endOffset < 0n) {
      this.#options.fail(
        `${node.name} leads ${name} in epoch ${leaderEpoch} but does not know where the epochs before it end`,
      );
    }
    // The node may have been suspended or cut off since its election, and not know of later leaders.
    const end = committedBefore(ledger, leaderEpoch);
    if (log.endOffset < end) {
      this.#options.fail(
        `${node.name} leads ${name} in epoch ${leaderEpoch} but ends at ${log.endOffset}; committed is ${end}`,
      );
      return;
    }
    this.#checkLineage(`${node.name} leads ${name} in epoch ${leaderEpoch}`, partition, {
      ledger,
      end,
    });
  }

  /** Up to `end` the log has the committed records, and no others in their place. */
  #checkLineage(
    text: string,
    { log }: Partition,
    { ledger, end }: { readonly ledger: Ledger; readonly end: bigint },
  ): void {
    const from = log!.logStartOffset;
    const own = lineage(log!.leaderEpochs, from, end);
    const committed = lineage(ledger.epochs, from, end);
    const difference = firstDifference(own, committed);
    if (difference === undefined) return;
    this.#options.fail(
      `${text} and has other records at ${difference} than were committed there: epochs ${shown(own)}, committed ${shown(committed)}`,
    );
  }

  /** The leader has raised its high watermark. */
  #checkCommitted(
    node: WorldNode,
    partition: Partition,
    { before, ledger }: { readonly before: Seen; readonly ledger: Ledger },
  ): void {
    if (partition.leaderEpoch < ledger.firstEpoch) return;
    const log = partition.log!;
    const { highWatermark } = log;
    // A leader that was replaced, but does not know it, may still commit what was committed before its replacement.
    this.#checkLineage(`${node.name}, which leads ${partition.name}`, partition, {
      ledger,
      end: minimum(highWatermark, ledger.committedEnd),
    });
    if (highWatermark > ledger.committedEnd) {
      // An import may commit records and delete them, with their epochs, in one event. Followers still have them.
      const deleted = before.epochs.filter(({ startOffset }) => startOffset < log.logStartOffset);
      const added = lineage([...deleted, ...log.leaderEpochs], ledger.committedEnd, highWatermark);
      for (const piece of added) {
        if (ledger.epochs.at(-1)?.leaderEpoch !== piece.leaderEpoch) ledger.epochs.push(piece);
      }
      ledger.committedEnd = highWatermark;
    }
    if (!partition.config.writeCaching) this.#checkDurable(node, partition, ledger);
  }

  #checkDurable(node: WorldNode, partition: Partition, ledger: Ledger): void {
    const { highWatermark } = partition.log!;
    for (const id of partition.isr) {
      const durable = ledger.durable.get(id) ?? 0n;
      if (durable >= highWatermark || partition.leaderEpoch <= (ledger.lost.get(id) ?? -1)) continue;
      this.#options.fail(
        `${node.name} shows ${partition.name} as committed up to ${highWatermark}; node ${id}, which is in sync, ` +
          `has it on disk up to ${durable}`,
      );
    }
  }

  /**
   * A client was told that all in-sync replicas have the record.
   * @param topicId the topic's id when the record was written
   */
  acknowledged(topicId: string, index: number, offset: bigint): void {
    const ledger = this.#ledgers.find(topicId, index);
    if (ledger !== undefined && offset < ledger.committedEnd) return;
    this.#options.fail(
      `offset ${offset} of ${ledger?.name ?? topicId} is acknowledged; committed is ${ledger?.committedEnd ?? 'nothing'}`,
    );
  }

  /** The node deletes its replica. */
  removed(node: WorldNode, topicId: string, index: number): void {
    const ledger = this.#ledgers.find(topicId, index);
    if (ledger === undefined) return;
    ledger.durable.delete(node.id);
    // An earlier leader may find out only now that all replicas had some record.
    noteLoss(ledger, node);
  }

  /** The node's disk is gone, and nothing on it counts any more. */
  diskLost(node: WorldNode): void {
    const ends = new Map<Ledger, bigint>();
    this.#lostEnds.set(node.disk, ends);
    for (const ledger of this.#ledgers.all()) {
      const end = ledger.durable.get(node.id);
      if (end !== undefined) ends.set(ledger, end);
      ledger.durable.delete(node.id);
      noteLoss(ledger, node);
    }
  }

  /** Bits of the node's replica were flipped on its disk. */
  diskDamaged(node: WorldNode, topicId: string, index: number): void {
    this.#ledgers.find(topicId, index)?.damaged.add(node.id);
  }
}

/** The first leader of an undeleted topic counts the replicas' records from its election on, before it opens its log. */
function noteLoss({ epochsLearned, lost, leaders }: Ledger, { id }: WorldNode): void {
  const firstEpoch = epochsLearned[0]?.leaderEpoch ?? -1;
  lost.set(id, Math.max(firstEpoch > 0 ? firstEpoch : -1, ...leaders.keys()));
}

/**
 * A truncation has started, is done, or ended because its log failed. Until it is done the log shows its earlier
 * state.
 */
function noteTruncation({ id }: WorldNode, { log, leaderEpoch }: Partition, ledger: Ledger): void {
  const { truncationCount, failure, leaderEpochs, logStartOffset, endOffset } = log!;
  const { tieredEnds, truncations } = ledger;
  // The count rises when a truncation starts and when it ends. If it fails, the files may be truncated or not.
  const isUnderWay = truncationCount % 2 === 1;
  if (isUnderWay || (failure !== undefined && !truncations.has(id))) {
    const isBehindTier = endOffset < (tieredEnds.get(leaderEpoch) ?? 0n);
    truncations.set(id, { epochs: [...leaderEpochs], logStartOffset, leaderEpoch, isBehindTier });
  } else if (failure === undefined) {
    truncations.delete(id);
  }
}

/** Up to where a log that was being truncated must be there; undefined when nothing has to be. */
function synced(known: bigint, truncation: Truncation, ledger: Ledger): bigint | undefined {
  // A follower deletes all its records if the log of its leader has none of them, or if later tombstones have expired.
  if (known <= ledger.deletedEnd) return undefined;
  // It does the same to continue after the tier.
  if (truncation.isBehindTier) return undefined;
  // An empty log may start again before its start offset, inside of the first batch that its leader has.
  return known <= truncation.logStartOffset ? undefined : minimum(known, keptEnd(truncation, ledger));
}

/**
 * Up to where a truncation leaves the log in any case: the leader, whose log the follower adopts, has everything that
 * was committed before the next leader, and what is equal in both logs stays.
 */
function keptEnd({ epochs, logStartOffset, leaderEpoch }: Truncation, ledger: Ledger): bigint {
  const end = committedBefore(ledger, leaderEpoch);
  const own = lineage(epochs, logStartOffset, end);
  return firstDifference(own, lineage(ledger.epochs, logStartOffset, end)) ?? end;
}

/** Whether the replica has changed since the last check. */
function hasChanged({ partition, seen }: Replica): boolean {
  const log = partition.log!;
  return (
    seen === undefined ||
    seen.highWatermark !== log.highWatermark ||
    seen.endOffset !== log.endOffset ||
    seen.durableOffset !== log.durableOffset ||
    seen.leaderEpoch !== partition.leaderEpoch ||
    seen.isLeader !== partition.isLeader ||
    seen.hasEnded !== (log.failure !== undefined) ||
    seen.truncationCount !== log.truncationCount
  );
}

const maximum = (left: bigint, right: bigint) => (left > right ? left : right);
const minimum = (left: bigint, right: bigint) => (left < right ? left : right);

function shown(epochs: readonly EpochEntry[]): string {
  return epochs.map(({ leaderEpoch, startOffset }) => `${leaderEpoch}@${startOffset}`).join(' ') || 'none';
}
