import { lossPath } from '../../log/damage/damage_files.ts';
import type { DamagedPlace } from '../../log/damage/log_damage.ts';
import type { HoleBatches } from '../../log/damage/log_repair.ts';
import type { Hole } from '../../log/files/holes.ts';
import { offsetsText } from '../../log/files/holes.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import type { Segment } from '../../log/segments/segment.ts';
import { sizeOf } from '../../log/size_of.ts';
import type { Failure } from '../../model/failure.ts';
import { failed } from '../../model/failure.ts';
import type { NodeId, Offset } from '../../model/ids.ts';
import type { Clock, Logger, Timer } from '../../model/ports.ts';
import type { PeerSender } from '../../peers/peer_sender.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { BrokerSettings } from '../../settings/broker_settings.ts';
import type { Partition } from '../partition.ts';
import type { ReplicaCluster } from '../replica_cluster.ts';
import { acceptLostLog, continueAfterTier, isAside } from './accept_lost_log.ts';
import { adoptCompaction } from './adopt_compaction.ts';
import { forgetCopiedEnd } from './lost_end.ts';
import {
  type BatchFetcher,
  fetchFromPeer,
  fetchFromTier,
  measureRest,
  type NoBatches,
  peerBatches,
  streamBatches,
} from './peer_batches.ts';

export interface ReplicaRepairOptions {
  readonly nodeId: NodeId;
  readonly cluster: ReplicaCluster;
  readonly peers: PeerSender;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: () => BrokerSettings;
  /** Called when a leader has found damage, so that the controller can elect another. */
  readonly leaderDamaged: () => void;
}

interface Attempt {
  readonly isAdopting?: boolean;
  /** Whether the place is given up if this attempt fails. */
  readonly isLast?: boolean;
}

/** The pause between two attempts while readers wait, and after they were let past the damage. */
const RETRY_MS = 500;
const LATE_RETRY_MS = 10_000;

/** The pause while a follower copies the end of its log again. */
const COPYING_RETRY_MS = 2_000;
/** Other replicas with damage at the same offsets get this time to repair themselves. */
const ALL_DAMAGED_MS = 5_000;
/** Bytes that are fetched before they are written into a hole. */
const STEP_BYTES = 16 * 1024 * 1024;
const TIER = 'the tier';

/**
 * Repairs the damaged replicas of this broker with the batches of any other replica, or of the tier. Readers wait at a damaged place
 * until then, because they would lose records that still exist. They skip it once all other replicas lack the records too,
 * or after `log.damage.wait.ms`; the attempts go on until the operator accepts the loss. A place that may hide the end of
 * a transaction is never skipped (`log/damage/lost_markers.ts`).
 */
export class ReplicaRepair {
  readonly #options: ReplicaRepairOptions;
  readonly #damaged = new Set<Partition>();
  #state: 'new' | 'idle' | 'repairing' | 'stopped' = 'new';
  #timer: Timer | undefined;
  /** The brokers that did not answer in this round, so that each costs one timeout. */
  readonly #unreachable = new Set<NodeId | typeof TIER>();
  /** Since when all other replicas lack the records of a place, or are damaged there too. */
  readonly #allDamagedMs = new WeakMap<DamagedPlace, number>();
  /** The places whose records another replica had at the last attempt. Readers don't skip them. */
  readonly #offered = new WeakSet<DamagedPlace>();
  /** Since when a replica gives the records of a place in a compacted log, and none the start of the log with them. */
  readonly #adoptingMs = new WeakMap<DamagedPlace, number>();
  /** The places that were reported to be repaired without that start. */
  readonly #risked = new WeakSet<DamagedPlace>();
  /** The places that were reported to need room. */
  readonly #cramped = new WeakSet<DamagedPlace>();
  readonly #givenUp = new WeakSet<DamagedPlace>();
  /** The partitions whose losses the operator accepts, with the callers that wait for the next round. */
  readonly #accepting = new Map<Partition, ((failure: Failure | undefined) => void)[]>();

  constructor(options: ReplicaRepairOptions) {
    this.#options = options;
  }

  /** To be called when the log of a partition is open. */
  watch(partition: Partition): void {
    partition.log?.damage.onDamage(() => {
      this.#damaged.add(partition);
      if (partition.isLeader) this.#options.leaderDamaged();
      this.#schedule(0);
    });
  }

  /** The partitions whose readers wait for a repair, those that this broker leads first. */
  get waiting(): Partition[] {
    return [...this.#damaged]
      .filter(({ isOffline, log }) => !isOffline && log!.damage.isWaiting)
      .sort((one, other) => Number(other.isLeader) - Number(one.isLeader));
  }

  /** The partitions with damage, losses or forks. */
  get damaged(): Partition[] {
    return [...this.#damaged].filter(({ isOffline }) => !isOffline);
  }

  /** Goes on without the records of a partition that no running replica gives now. Resolves when that is done. */
  accept(partition: Partition): Promise<Failure | undefined> {
    return new Promise(resolve => {
      this.#accepting.set(partition, [...(this.#accepting.get(partition) ?? []), resolve]);
      this.#damaged.add(partition);
      this.#schedule(0);
    });
  }

  /** To be called when the broker knows the current replicas of its partitions. */
  start(): void {
    if (this.#state === 'new') this.#state = 'idle';
    this.#schedule(0);
  }

  stop(): void {
    this.#state = 'stopped';
    this.#timer?.cancel();
  }

  #schedule(delayMs: number): void {
    if (this.#state !== 'idle' || this.#damaged.size === 0) return;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.startTimer(delayMs, () => void this.#round());
  }

  async #round(): Promise<void> {
    this.#state = 'repairing';
    this.#unreachable.clear();
    for (const partition of this.#damaged) {
      const accepting = this.#accepting.get(partition);
      this.#accepting.delete(partition);
      const isAccepted = !partition.isOffline && accepting !== undefined;
      const failure = isAccepted ? await this.#accept(partition, partition.log!) : undefined;
      if (!partition.isOffline) await this.#repairLog(partition, partition.log!);
      for (const resolve of accepting ?? []) resolve(failure);
      if (this.#state !== 'repairing') return;
      if (partition.isOffline || !partition.log!.damage.needsCare) this.#damaged.delete(partition);
    }
    this.#state = 'idle';
    this.#schedule(this.#pauseMs);
  }

  get #pauseMs(): number {
    const damages = [...this.#damaged].map(({ log }) => log!.damage);
    if (this.#accepting.size > 0) return 0;
    if (damages.some(({ isWaiting }) => isWaiting)) return RETRY_MS;
    return damages.some(({ endLosses }) => endLosses.size > 0) ? COPYING_RETRY_MS : LATE_RETRY_MS;
  }

  async #accept(partition: Partition, log: PartitionLog): Promise<Failure | undefined> {
    const { damage, repair } = log;
    for (const segment of new Set(damage.places.map(({ segment }) => segment)))
      await this.#repairSegment(partition, segment, { isLast: true });
    const offsets = [...damage.losses, ...damage.forks].map(offsetsText);
    const failure = await this.#acceptLostLog(partition, log);
    if (failure !== undefined) return failure;
    await repair.accept();
    this.#options.logger.warn('The operator has accepted the loss of records', {
      partition: partition.name,
      offsets,
    });
    return undefined;
  }

  #acceptLostLog(partition: Partition, log: PartitionLog): Promise<Failure | undefined> {
    const areAllRunning = partition.replicas.every(id => this.#options.cluster.isAlive(id));
    return acceptLostLog(partition, log, { areAllRunning });
  }

  async #repairLog(partition: Partition, log: PartitionLog): Promise<void> {
    const { damage, repair } = log;
    if (repair.isLostEndAccepted && failed(await this.#acceptLostLog(partition, log))) return;
    const asksTier = damage.tierEnd === 'wanted' && isAside(partition) && log.tiering.remote !== undefined;
    if (asksTier && !failed(await continueAfterTier(partition, log))) damage.tookTierEnd();
    await repair.updateFiles();
    const { leader } = partition;
    const asksLeader = this.#options.cluster.isAlive(leader) && leader !== this.#options.nodeId;
    for (const segment of new Set(damage.places.map(({ segment }) => segment))) {
      await this.#repairSegment(partition, segment);
    }
    // A leader that can't give the records is no better than this replica, and may need it to commit anything.
    if (!damage.isWaiting || (asksLeader && !this.#unreachable.has(leader))) damage.endFirstRepair();
    const isCopied = asksLeader && partition.isr.includes(this.#options.nodeId);
    // The leader of a mirrored topic gets them from the source.
    const { isMirrored } = partition.config;
    for (const loss of damage.endLosses) {
      const isFinal = partition.isLeader && !isMirrored;
      if (isFinal || !damage.losses.includes(loss)) damage.stopExpecting(loss);
      else if (isCopied || (partition.isLeader && log.highWatermark >= loss.endOffset))
        await forgetCopiedEnd(partition, log, loss);
    }
    await repair.updateFiles();
    // A replica that has lost its log may lead once the operator has accepted that.
    partition.reviewRole();
  }

  /** @param isLast whether places are given up if this attempt fails */
  async #repairSegment(partition: Partition, segment: Segment, { isLast = false } = {}): Promise<void> {
    const { damage, repair } = partition.log!;
    const places = () => damage.places.filter(place => place.segment === segment);
    const misfits = new Map<Hole, HoleBatches>();
    for (const place of places()) {
      // The repair of a compacted log may take several places at once.
      if (!damage.places.includes(place)) continue;
      const batches = await this.#repairPlace(partition, place, isLast);
      if (batches !== undefined) misfits.set(place.hole, batches);
    }
    const isAccepted = ({ hole }: DamagedPlace) =>
      damage.losses.every(loss => loss.endOffset !== hole.endOffset);
    const rest = places().filter(({ hole }) => !misfits.has(hole));
    const isDue = misfits.size > 0 || (rest.length > 0 && rest.every(isAccepted));
    if (isDue && rest.every(({ state }) => state === 'skipped') && (await repair.rewrite(segment, misfits))) {
      const fields = { partition: partition.name, replaced: misfits.size, lost: rest.length };
      this.#options.logger.warn('Replaced a damaged segment with an intact copy', fields);
    }
    for (const place of places()) {
      const waitedMs = this.#options.clock.monotonicMs() - place.foundMs;
      if (waitedMs >= this.#options.settings().logDamageWaitMs && !this.#offered.has(place))
        await this.#skip(partition, place);
    }
  }

  /** @returns the batches of the place if they have another size than its hole */
  async #repairPlace(
    partition: Partition,
    place: DamagedPlace,
    isLast: boolean,
  ): Promise<HoleBatches | undefined> {
    const { nodeId, logger } = this.#options;
    const { repair } = partition.log!;
    const fields = fieldsOf(partition, place);
    const answers = new Set<NoBatches>();
    let holeOnly: HoleBatches | undefined;
    this.#offered.delete(place);
    const tier = partition.config.remoteStorageEnable ? ([TIER] as const) : [];
    for (const source of new Set([...partition.isr, ...partition.replicas, ...tier])) {
      if (source === nodeId) continue;
      const copied = await this.#copyFrom(source, partition, place, isLast);
      if (typeof copied !== 'string' || copied === 'no room') this.#offered.add(place);
      const result = typeof copied === 'string' ? copied : await this.#adopt(source, partition, place);
      if (typeof copied !== 'string') holeOnly = copied;
      if (result === 'unneeded') return holeOnly;
      if (result === 'repaired') {
        const took = result === copied ? 'the damaged batches' : 'the start of the log';
        logger.warn('Repaired damaged records with those of another replica', { ...fields, source, took });
        return undefined;
      }
      if (result === 'no room') {
        const { position, endPosition } = place.hole;
        this.#reportCramped(partition, place, holeOnly ? repair.adoptionBytes : endPosition - position);
        if (holeOnly === undefined) return undefined;
        answers.add('behind');
        break;
      }
      if (result === 'unreachable') this.#unreachable.add(source);
      answers.add(result);
    }
    if (holeOnly !== undefined)
      return this.#givesUpAdoption(partition, place, { answers, isLast }) ? holeOnly : undefined;
    this.#adoptingMs.delete(place);
    if (place.state !== 'waiting') return undefined;
    if (await repair.overwrite(place, await repair.ownBatches(place)))
      logger.warn('Repaired damaged records without another replica', fields);
    else if (isLast || this.#isHopeless(place, answers)) return await this.#giveUp(partition, place);
    return undefined;
  }

  /** @returns the batches that replace the place, if it may have had transaction markers */
  async #giveUp(partition: Partition, place: DamagedPlace): Promise<readonly RecordBatch[] | undefined> {
    const { repair, directory } = partition.log!;
    const substitutes = await repair.substitutes(place);
    if (typeof substitutes === 'string') {
      await this.#skip(partition, place);
      return undefined;
    }
    if (this.#givenUp.has(place)) return substitutes;
    if (!(await repair.keepLoss(place))) return undefined;
    this.#givenUp.add(place);
    this.#options.logger.error(
      'Cannot repair damaged records that may include transaction markers: transactions without a known result are aborted',
      {
        ...fieldsOf(partition, place),
        abortedProducers: substitutes.flatMap(batch => (batch.isControl ? batch.producerId : [])).join(),
        keptIn: lossPath(directory, place.hole),
      },
    );
    return substitutes;
  }

  async #adopt(id: NodeId | typeof TIER, partition: Partition, { hole }: DamagedPlace) {
    if (!partition.log!.config.cleanupPolicy.compact) return 'unneeded';
    const fetcher = this.#fetcherOf(id, partition, { hole, isAdopting: true });
    return typeof fetcher === 'string' ? fetcher : await adoptCompaction(partition.log!, fetcher, hole);
  }

  /** Whether a place of a compacted log gets only its own batches, although deleted keys may return with them. */
  #givesUpAdoption(
    partition: Partition,
    place: DamagedPlace,
    { answers, isLast }: { readonly answers: ReadonlySet<NoBatches>; readonly isLast: boolean },
  ): boolean {
    const { clock, logger, settings } = this.#options;
    const sinceMs = this.#adoptingMs.get(place) ?? clock.monotonicMs();
    this.#adoptingMs.set(place, sinceMs);
    const isOverdue = clock.monotonicMs() - sinceMs >= settings().logDamageWaitMs;
    if (!isLast && !isOverdue && !this.#isHopeless(place, answers)) return false;
    if (!this.#risked.has(place))
      logger.warn(
        'No replica gives the whole compacted log, so only the damaged records are replaced: deleted keys may return',
        { ...fieldsOf(partition, place), answers: [...answers].join() },
      );
    this.#risked.add(place);
    return true;
  }

  #reportCramped(partition: Partition, place: DamagedPlace, bytes: number): void {
    if (this.#cramped.has(place)) return;
    this.#cramped.add(place);
    this.#options.logger.error(
      'Cannot repair damaged records, because they do not fit on the disk: make room, and the repair follows',
      { ...fieldsOf(partition, place), bytes },
    );
  }

  #isHopeless(place: DamagedPlace, answers: ReadonlySet<NoBatches>): boolean {
    if (answers.has('unreachable') || answers.has('behind')) {
      this.#allDamagedMs.delete(place);
      return false;
    }
    const nowMs = this.#options.clock.monotonicMs();
    const sinceMs = this.#allDamagedMs.get(place) ?? nowMs;
    this.#allDamagedMs.set(place, sinceMs);
    return !answers.has('damaged') || nowMs - sinceMs >= ALL_DAMAGED_MS;
  }

  #fetcherOf(
    id: NodeId | typeof TIER,
    partition: Partition,
    { hole, isAdopting = false, isLast = false }: Attempt & { readonly hole: Hole },
  ): BatchFetcher | NoBatches {
    const { cluster, peers } = this.#options;
    if (this.#unreachable.has(id)) return 'unreachable';
    if (id === TIER) return offset => fetchFromTier(partition.log!, offset);
    const endpoint = cluster.endpoint(id);
    if (endpoint === undefined || !cluster.isAlive(id)) return 'unreachable';
    const followerEnd = followerEndOf(partition, id);
    if (followerEnd !== undefined && followerEnd <= hole.offset) return 'lacks';
    // A follower that has fetched agrees with this log. Another replica may not. It would end the wait too early, and in a
    // compacted log its other records would pass for a gap.
    const readsWholeLog = followerEnd !== undefined || (isLast && !partition.config.cleanupPolicy.compact);
    const peer = { peers, endpoint, isLeader: id === partition.leader, partition, isAdopting, readsWholeLog };
    return async (offset, dropsAborted) =>
      this.#state === 'repairing' ? await fetchFromPeer({ ...peer, dropsAborted }, offset) : 'behind';
  }

  async #copyFrom(
    id: NodeId | typeof TIER,
    partition: Partition,
    place: DamagedPlace,
    isLast: boolean,
  ): Promise<'repaired' | 'no room' | NoBatches | HoleBatches> {
    const { config, repair } = partition.log!;
    const { compact } = config.cleanupPolicy;
    const fetcher = this.#fetcherOf(id, partition, { hole: place.hole, isLast });
    if (typeof fetcher === 'string') return fetcher;
    const source = { fetcher, partition, maxBytes: STEP_BYTES, dropsAborted: false };
    // A log has gaps without compaction too: if it was compacted once, or is a copy of one that was. There a gap may also
    // be a loss of the other replica, unless its batches fill the hole exactly.
    for (let isExact = false; this.#state === 'repairing'; ) {
      const { hole } = place;
      const hasRoom = repair.hasRoomFor(place);
      const found = await peerBatches(hasRoom ? source : { ...source, maxBytes: 1 }, hole);
      if (typeof found === 'string') return found;
      if (!hasRoom) return 'no room';
      const end = hole.position + sizeOf(found.batches);
      const isComplete = found.nextOffset === undefined;
      if ((isComplete || isExact) && end === hole.endPosition)
        return (await repair.overwrite(place, found.batches)) ? 'repaired' : 'behind';
      // A part may open a transaction, and the rest of a place that is skipped already gets no abort marker.
      const takesPart =
        !isComplete &&
        place.state === 'waiting' &&
        (!compact || takesCompactedPart(partition, id, place, found.batches));
      if ((takesPart || (!compact && (isComplete || isExact))) && (isExact || !found.hasGap)) {
        if (!isComplete && (await repair.overwrite(place, found.batches))) continue;
        if (isExact) return 'behind';
        if (isComplete) return found.batches;
      }
      // The segment is written again, which is worth it only if this replica has the rest too.
      const rest = await measureRest(source, hole, found.nextOffset);
      if (typeof rest === 'string') return rest;
      if (compact || !(found.hasGap || rest.hasGap))
        return streamBatches({ ...source, dropsAborted: compact }, hole);
      isExact = end + rest.sizeBytes === hole.endPosition;
      if (!isExact) return 'lacks';
    }
    return 'behind';
  }

  async #skip(partition: Partition, place: DamagedPlace): Promise<void> {
    const { repair, directory } = partition.log!;
    if (place.state !== 'waiting' || !(await repair.skip(place))) return;
    this.#options.logger.error(
      'Cannot repair damaged records, because no other replica gives them: readers skip them from now on',
      { ...fieldsOf(partition, place), keptIn: lossPath(directory, place.hole) },
    );
  }
}

/** Undefined unless the broker has fetched from this leader. */
function followerEndOf({ leadership }: Partition, id: NodeId | typeof TIER): Offset | undefined {
  const endOffset = id === TIER ? undefined : leadership?.follower(id)?.endOffset;
  return endOffset !== undefined && endOffset >= 0n ? endOffset : undefined;
}

/**
 * Whether a compacted log takes the start of a place from a follower that ends inside it. The follower must have removed no
 * record there. This log may have: the follower's values need their tombstones, and its aborted records need a replay.
 */
function takesCompactedPart(
  partition: Partition,
  id: NodeId | typeof TIER,
  place: DamagedPlace,
  batches: readonly RecordBatch[],
): boolean {
  const { endOffset, offset } = place.hole;
  const endsInside = (followerEndOf(partition, id) ?? endOffset) < endOffset;
  const isWhole = batches.every(each => BigInt(each.recordCount) === each.nextOffset - each.baseOffset);
  return (
    endsInside && isWhole && place.wasSkippedByReplay && partition.log!.expiry.above(offset) === undefined
  );
}

function fieldsOf({ name }: Partition, { segment, hole: { position, offset, endOffset } }: DamagedPlace) {
  return { partition: name, path: segment.file.path, position, offset, endOffset };
}
