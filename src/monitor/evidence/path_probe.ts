import type { BrokerParts } from '../../broker/broker_parts.ts';
import type { Clock } from '../../model/ports.ts';
import type { Partition } from '../../replica/partition.ts';
import type { ClusterEvidence } from './cluster_evidence.ts';
import { DirectoryProbe } from './directory_probe.ts';

/** Partitions of one log directory that this broker leads, at least in turns, and that commit nothing. */
interface StalledWrites {
  /** Undefined for partitions whose logs are not open. */
  readonly directory: string | undefined;
  readonly partitions: readonly string[];
}

export interface ProbeView {
  readonly nodeId: number;
  readonly stalled: readonly StalledWrites[];
  readonly failures: readonly { readonly directory: string; readonly problem: string }[];
}

/** A log with work to do, which has stood at this offset since that time. */
interface Standstill {
  readonly offset: bigint;
  readonly sinceMs: number;
}

interface Waiting extends Standstill {
  /** When this broker last led the partition in this state. */
  readonly ledMs: number;
  /** Whether another broker has led since then. */
  readonly isReplaced: boolean;
  /** How often this broker has found the same standstill after another leader. */
  readonly returnCount: number;
}

const WRITES_STALLED_MS = 3_000;
/** A standstill goes on if this broker leads again within this time. Leaders that take turns would never notice it. */
const LEADS_AGAIN_MS = 10_000;
/** After so many returns to a standstill, a broker reports it between its turns too. An alert needs a report without gaps. */
const RETURNS_OF_TURNS = 2;
const METADATA_STALLED_MS = 5_000;
/** Idle followers fetch once in `replica.fetch.wait.max.ms`. This much later they count as silent. */
const FOLLOWER_SILENT_MS = 10_000;

/**
 * Checks the path of a record on this node, without a topic and almost without writes of its own:
 *
 * - The active controller appends to the metadata log twice a second, even when idle. Every node must replicate, fsync,
 *   read and apply these records.
 * - Each other log directory gets a {@link DirectoryProbe}.
 * - The high watermark of each led partition must move while records wait, and its in-sync followers must keep fetching.
 */
export class PathProbe {
  readonly #clock: Clock;
  readonly #directories = new Map<string, DirectoryProbe>();
  #waiting: ReadonlyMap<Partition, Waiting> = new Map();
  #metadata: Standstill | undefined;
  #view: ProbeView;

  constructor(nodeId: number, clock: Clock) {
    this.#clock = clock;
    this.#view = { nodeId, stalled: [], failures: [] };
  }

  /** The result of the last {@link check}. */
  get view(): ProbeView {
    return this.#view;
  }

  check(parts: BrokerParts, evidence: ClusterEvidence): void {
    const failures = [...this.#metadataFailures(parts, evidence), ...this.#directoryFailures(parts)];
    this.#view = { nodeId: parts.nodeId, stalled: this.#stalledWrites(parts), failures };
  }

  #stalledWrites({ disk, metadata, node, nodeId, replicas }: BrokerParts): StalledWrites[] {
    const nowMs = this.#clock.monotonicMs();
    const silenceMs = node.current.replicaFetchWaitMaxMs + FOLLOWER_SILENT_MS;
    const waiting = new Map<Partition, Waiting>();
    const stalled = new Map<string | undefined, string[]>();
    for (const partition of replicas.partitions()) {
      // An offline replica no longer follows the metadata.
      const { leader } = partition.isOffline
        ? (metadata.image.topics.byId(partition.topicId)?.partitions[partition.index] ?? partition)
        : partition;
      const before = this.#waiting.get(partition);
      const { log, name } = partition;
      const offset = log?.highWatermark ?? -1n;
      const leads = leader === nodeId;
      // UnderMinIsr reports those with too few in-sync replicas.
      const isDue = leads && isWaiting(partition, nowMs, silenceMs) && partition.underMinIsr() === undefined;
      const after = isDue ? goesOn(before, offset, nowMs) : remembered(before, leads, nowMs);
      if (after === undefined || offset > after.offset) continue;
      waiting.set(partition, after);
      if ((!isDue && after.returnCount < RETURNS_OF_TURNS) || nowMs - after.sinceMs < WRITES_STALLED_MS)
        continue;
      const directory = log?.directory.slice(0, log.directory.lastIndexOf('/'));
      if (!stalled.has(directory)) stalled.set(directory, []);
      stalled.get(directory)!.push(name);
    }
    this.#waiting = waiting;
    return Array.from(stalled, ([path, partitions]) => ({
      directory: path && disk.absolutePath(path),
      partitions,
    }));
  }

  #metadataFailures(
    { directories, disk, metadata, quorum }: BrokerParts,
    evidence: ClusterEvidence,
  ): ProbeView['failures'] {
    const nowMs = this.#clock.monotonicMs();
    const applied = metadata.image.lastOffset + 1n;
    // Without a controller nothing can be committed, which NoActiveController reports.
    const isDue = evidence.controllerId !== undefined;
    const isBehind = isDue && (evidence.isMetadataStale || applied < quorum.status.logEndOffset);
    this.#metadata = isBehind ? standingAt(applied, this.#metadata, nowMs) : undefined;
    const isStalled = nowMs - (this.#metadata?.sinceMs ?? nowMs) >= METADATA_STALLED_MS;
    if (!isStalled) return [];
    const problem = 'the node takes too long to replicate, fsync and apply new records of the metadata log';
    return [{ directory: disk.absolutePath(directories.metadataDirectory), problem }];
  }

  #directoryFailures({ directories, disk }: BrokerParts): ProbeView['failures'] {
    return directories.onlinePaths.flatMap(path => {
      if (path === directories.metadataDirectory) return [];
      const probe = this.#directories.get(path) ?? new DirectoryProbe(path, { clock: this.#clock, disk });
      this.#directories.set(path, probe);
      const problem = probe.check();
      return problem === undefined ? [] : [{ directory: disk.absolutePath(path), problem }];
    });
  }
}

/** Whether a record waits in the partition, or the next one would. */
function isWaiting(partition: Partition, nowMs: number, silenceMs: number): boolean {
  const { leadership, log } = partition;
  if (log === undefined || leadership === undefined || log.highWatermark < log.endOffset) return true;
  return (
    leadership.silentReplica(silenceMs, { log, nowMs, minIsr: partition.config.minInsyncReplicas }) !==
      undefined || partition.isolationFailure() !== undefined
  );
}

function goesOn(before: Waiting | undefined, offset: bigint, nowMs: number): Waiting {
  const returnCount = before?.offset === offset ? before.returnCount + Number(before.isReplaced) : 0;
  return { ...standingAt(offset, before, nowMs), ledMs: nowMs, isReplaced: false, returnCount };
}

/** A replaced leader keeps its standstill for a while, also if it leads again before a producer has tried again. */
function remembered(before: Waiting | undefined, leads: boolean, nowMs: number): Waiting | undefined {
  if (before === undefined || (leads && !before.isReplaced) || nowMs - before.ledMs >= LEADS_AGAIN_MS)
    return undefined;
  return { ...before, isReplaced: true };
}

function standingAt(offset: bigint, before: Standstill | undefined, nowMs: number): Standstill {
  return before?.offset === offset ? before : { offset, sinceMs: nowMs };
}
