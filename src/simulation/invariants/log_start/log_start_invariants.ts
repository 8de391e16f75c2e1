import { asNodeId } from '../../../model/ids.ts';
import type { Partition } from '../../../replica/partition.ts';
import { segmentFilesOf } from '../../simulated_log_files.ts';
import { remoteSegmentsOf } from '../../stored_batches.ts';
import type { World } from '../../world/world.ts';
import type { WorldNode } from '../../world/world_node.ts';
import type { Ledger } from '../ledger.ts';
import type { Rights } from './rightful_starts.ts';

/** A replica of a process, after the last event of that process. */
interface Seen {
  readonly rights: Rights;
  config: Partition['config'] | undefined;
  /** The number of changes of names on its disk. */
  changeCount: number;
  /** Its folder, and the number of changes of names in that. */
  folder: readonly [entry: unknown, changeCount: number];
  localStart: bigint;
  wasLeader: boolean;
}

/**
 * No replica starts above the highest rightful start (`rightful_starts.ts`), and no leader below an offset that
 * DeleteRecords has confirmed. What a leader has removed enters the ledger only after these checks.
 */
export class LogStartInvariants {
  readonly #world: World;
  readonly #seen = new WeakMap<Partition, Seen>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Runs after each event that may have changed the replica's start, settings, files or brokers. */
  check(node: WorldNode, partition: Partition, ledger: Ledger): void {
    const { starts } = this.#world;
    const { config, isLeader } = partition;
    const log = partition.log!;
    let seen = this.#seen.get(partition);
    if (seen === undefined) {
      seen = {
        rights: starts.of(partition),
        config: undefined,
        changeCount: -1,
        folder: [undefined, -1],
        localStart: 0n,
        wasLeader: false,
      };
      this.#seen.set(partition, seen);
    }
    const { rights } = seen;
    if (seen.config !== config) rights.noteSettings(config);
    seen.config = config;
    if (isLeader && log.highWatermark > rights.committedEnd) rights.committedEnd = log.highWatermark;
    if (!this.#hasRemovedRightfully(node, partition, rights)) return;
    if (seen.changeCount !== node.disk.namespace.changeCount) noteFiles(node, log.directory, seen);
    // A follower stores its new log start before it gets back in sync.
    if (log.logStartOffset >= rights.deleted.offset && partition.isr.includes(asNodeId(node.id)))
      rights.deleted.missedBy.delete(node.id);
    // The metadata that deposes a leader may also fence the broker that a deletion waits for.
    if (isLeader || seen.wasLeader) this.#noteFenced(node, partition, rights);
    seen.wasLeader = isLeader;
    if (!isLeader) return;
    this.#checkLeader(node, partition, rights);
    for (const end of [log.logStartOffset, log.expiry.endOffset])
      if (end > ledger.deletedEnd) ledger.deletedEnd = end;
    this.#noteTier(partition, seen, ledger);
  }

  #hasRemovedRightfully(node: WorldNode, partition: Partition, rights: Rights): boolean {
    const { logStartOffset, expiry, directory } = partition.log!;
    // Nothing below the log start has to stay.
    const expiredEnd = expiry.endOffset > logStartOffset ? expiry.endOffset : 0n;
    if (logStartOffset <= rights.start && expiredEnd <= rights.expiryEnd) return true;
    const origin = node.services!.metadata.image.configs.trash.originOf(partition.topicId);
    this.#world.starts.derive(rights, segmentFilesOf(node.disk, directory), origin?.topicId);
    const replica = `${partition.name} at ${node.name}`;
    if (logStartOffset > rights.start) {
      this.#world.fail(
        `${replica} starts at ${logStartOffset}, but requests and settings allow deletions only up to ${rights.start}`,
      );
    } else if (expiredEnd > rights.expiryEnd) {
      this.#world.fail(
        `${replica} has expired tombstones or markers up to ${expiry.endOffset}, but they are due only up to ${rights.expiryEnd}`,
      );
    } else return true;
    return false;
  }

  #noteFenced({ services }: WorldNode, { replicas }: Partition, { fencedAtMs }: Rights): void {
    const { brokers } = services!.metadata.image.cluster;
    for (const id of replicas) {
      if (brokers.get(id)?.fenced !== false) fencedAtMs.set(id, Infinity);
      else if (fencedAtMs.get(id) === Infinity) fencedAtMs.set(id, this.#world.time.nowMs);
    }
  }

  #checkLeader(node: WorldNode, { leaderEpoch, log, name }: Partition, rights: Rights): void {
    const { logStartOffset } = log!;
    const { deleted, leaderStarts } = rights;
    if (logStartOffset > (leaderStarts.get(leaderEpoch) ?? -1n))
      leaderStarts.set(leaderEpoch, logStartOffset);
    if (logStartOffset >= deleted.offset || leaderEpoch < deleted.leaderEpoch) return;
    if (deleted.missedBy.has(node.id) && this.#world.coverage.exempts('deletion without a fenced broker')) {
      deleted.offset = logStartOffset;
      return;
    }
    this.#world.fail(
      `${node.name} leads ${name} in epoch ${leaderEpoch} from offset ${logStartOffset}, but DeleteRecords has removed ` +
        `the records before ${deleted.offset} in epoch ${deleted.leaderEpoch}`,
    );
  }

  /** A leader's local log start counts if the store has the record before it. */
  #noteTier({ leaderEpoch, log }: Partition, seen: Seen, { tieredEnds }: Ledger): void {
    const { localLogStartOffset: end, logStartOffset } = log!;
    if (end === logStartOffset || (end === seen.localStart && tieredEnds.has(leaderEpoch))) return;
    seen.localStart = end;
    const isStored = remoteSegmentsOf(this.#world.store, log!).some(batches =>
      batches.some(({ baseOffset, lastOffset }) => baseOffset < end && end <= lastOffset + 1n),
    );
    tieredEnds.set(leaderEpoch, isStored ? end : (tieredEnds.get(leaderEpoch) ?? 0n));
  }
}

function noteFiles({ disk, id }: WorldNode, directory: string, seen: Seen): void {
  seen.changeCount = disk.namespace.changeCount;
  const folder = disk.namespace.find(directory);
  const count = folder?.kind === 'directory' ? folder.changeCount : 0;
  if (folder === seen.folder[0] && count === seen.folder[1]) return;
  seen.folder = [folder, count];
  seen.rights.files.set(id, segmentFilesOf(disk, directory));
}
