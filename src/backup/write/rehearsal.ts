import type { Difference, Extent, RehearsalState } from '../../messages/backup/backup_manifest.ts';
import { hasCapability } from '../../metadata/capabilities.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asUuid } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import { wait } from '../../model/wait.ts';
import { BackupStore, isDamage } from '../format/backup_store.ts';
import type { Catalog } from '../format/catalog.ts';
import { chainKey } from '../format/chain.ts';
import { loadRestorePoint, type RestorePoint } from '../read/restore_point.ts';
import { isDated } from '../read/status_problems.ts';
import { countGroups, extentsOf, type PointExtent, readExtent } from '../read/verify_point.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import { ask } from './take_cut.ts';

/** A request counts as at least this much, since stores charge for each. */
const REQUEST_BYTES = 128 * 1024;
/** The pause after a rehearsal is a multiple of its time, so that a small backup costs little. */
const PAUSE = { factor: 200, minMs: 60_000 };
/** The longest time from the start of one rehearsal to that of the next, unless it takes longer itself. */
const MAX_PERIOD_MS = 86_400_000;
const RETRY_MS = 60_000;
/** Damage counts when a second download after this time shows it too. */
const CONFIRM_MS = 10_000;
/** Single objects that fail are probably not all. The writer repairs these first, and the next rehearsal goes on. */
const MAX_FOUND_EXTENTS = 10_000;
const MAX_DIFFERENCES = 100;

const NEW: RehearsalState = { provenMs: 0, sinceMs: 0, sequence: 0, checkedExtents: 0 };

export const extentId = ({ pack, position }: Extent): string => `${pack}:${position}`;

/** The findings that the writer has not stored yet. */
export interface Findings {
  /** The first missing or damaged object. */
  damage: Failure | undefined;
  /** The extents to copy again, by {@link extentId}: damaged ones, and those that lack records of their logs. */
  readonly extents: Set<string>;
  readonly differences: Omit<Difference, 'timeMs'>[];
}

const noFindings = (): Findings => ({ damage: undefined, extents: new Set(), differences: [] });

/**
 * Reads the newest restore point back at a bounded rate, as a restore would, and has the leaders compare it with their
 * logs. It changes nothing itself: the writer takes its findings and its progress into the next manifest.
 */
export class Rehearsal {
  state: RehearsalState;
  /** The reason why the last attempt has ended early. */
  failure: Failure | undefined;
  readonly #parts: BackupParts;
  readonly #catalog: () => Catalog;
  readonly #store: BackupStore;
  #findings = noFindings();
  #isRunning = false;
  #isStopped = false;
  /** Monotonic times. */
  #dueMs = 0;
  #paidUntilMs = 0;
  /** The time that the running rehearsal's downloads take at the configured rate. */
  #costMs = 0;

  /** @param catalog the writer's newest */
  constructor(parts: BackupParts, catalog: () => Catalog) {
    this.#parts = parts;
    this.#catalog = catalog;
    this.#store = new BackupStore(parts.store.objects, parts.clock, sizeBytes => this.#pace(sizeBytes));
    this.state = catalog().header.rehearsal[0] ?? NEW;
  }

  stop(): void {
    this.#isStopped = true;
  }

  takeFindings(): Findings {
    const findings = this.#findings;
    this.#findings = noFindings();
    return findings;
  }

  /** To be called when objects were lost, whoever has found that. */
  forgetProof(): void {
    this.state = { ...this.state, provenMs: 0 };
  }

  /** Reads an extent again that a merge could not read, also while rehearsals are turned off. */
  async recheck(key: string, endOffset: bigint): Promise<void> {
    const { clock, store } = this.#parts;
    const find = () =>
      this.#catalog()
        .chains.get(key)
        ?.extents.find(each => each.endOffset === endOffset);
    await wait(clock, CONFIRM_MS);
    const extent = this.#isStopped ? undefined : find();
    const read = extent && (await readExtent(store, { extent, previousEnd: 0n }));
    if (!failed(read) || !isDamage(read) || extent !== find()) return;
    this.#findings.damage ??= read;
    this.#findings.extents.add(extentId(extent!));
  }

  /** Starts or continues a rehearsal, if one is due. */
  async review(): Promise<void> {
    const { clock } = this.#parts;
    const startedMs = clock.monotonicMs();
    const { header } = this.#catalog();
    const isResumed = this.state.sequence >= header.oldestSequence;
    if (this.#isRunning || this.#rate === 0 || startedMs < this.#dueMs) return;
    // After a loss, the last restore point is known to be damaged until the next one is made.
    if (!isResumed && header.pointSequence !== header.sequence) return;
    if (!isResumed)
      this.state = {
        ...this.state,
        sinceMs: isDated(this.state.sinceMs) ? this.state.sinceMs : header.earliestMs,
        sequence: header.sequence,
        checkedExtents: 0,
      };
    [this.#isRunning, this.#costMs] = [true, 0];
    const isProven = await this.#rehearse();
    this.#isRunning = false;
    this.failure = failed(isProven) ? isProven : undefined;
    if (!failed(isProven)) this.state = { ...this.state, sequence: 0, checkedExtents: 0 };
    const pauseMs = isProven === true ? Math.max(PAUSE.minMs, PAUSE.factor * this.#costMs) : RETRY_MS;
    this.#dueMs = Math.min(clock.monotonicMs() + pauseMs, startedMs + MAX_PERIOD_MS);
  }

  get #rate(): number {
    return this.#parts.node.current.backupRehearsalBytesPerSecond;
  }

  async #pace(sizeBytes: number): Promise<Failure | undefined> {
    const { clock } = this.#parts;
    if (this.#isStopped || this.#rate === 0) return obstacle('The rehearsal was stopped');
    const costMs = (1_000 * Math.max(sizeBytes, REQUEST_BYTES)) / this.#rate;
    this.#costMs += costMs;
    this.#paidUntilMs = Math.max(this.#paidUntilMs, clock.monotonicMs()) + costMs;
    await wait(clock, this.#paidUntilMs - clock.monotonicMs());
    return undefined;
  }

  /** @returns whether the restore point is whole; a failure if a later attempt has to go on with it */
  async #rehearse(): Promise<boolean | Failure> {
    const { checkedExtents, sequence } = this.state;
    const point = await this.#confirmed(() => loadRestorePoint(this.#store, { sequence }));
    if (failed(point)) return this.#ended(point);
    if (this.#catalog().header.lostMs > point.header.timeMs) return false;
    const pacer = new Pacer(this.#parts.clock);
    let [count, damagedCount] = [0, 0];
    let wasDamaged = false;
    for (const place of extentsOf(point)) {
      if (pacer.step()) await pacer.rest();
      if (++count <= checkedExtents) continue;
      const read = () => readExtent(this.#store, place);
      // The extents of a lost pack need not wait one by one.
      const batches: Awaited<ReturnType<typeof read>> = await (wasDamaged ? read() : this.#confirmed(read));
      wasDamaged = failed(batches);
      if (failed(batches)) {
        const ended = this.#ended(batches);
        if (failed(ended) || this.#hasExpired) return ended;
        this.#findings.extents.add(extentId(place.extent));
        if (++damagedCount === MAX_FOUND_EXTENTS) break;
      } else await this.#compare(place, point);
      // A successor must meet the damage again, or it would count the restore point as proven.
      if (damagedCount === 0) this.state = { ...this.state, checkedExtents: count };
    }
    if (damagedCount > 0) return false;
    const groupCount = await this.#confirmed(() => countGroups(this.#store, point));
    // The next rehearsal begins with these extents, and marks the damaged one.
    if (failed(groupCount)) return this.#ended(groupCount);
    const { earliestMs, timeMs } = point.header;
    if (this.#catalog().header.lostMs <= timeMs)
      this.state = { ...this.state, provenMs: timeMs, sinceMs: earliestMs };
    return true;
  }

  get #hasExpired(): boolean {
    return this.state.sequence < this.#catalog().header.oldestSequence;
  }

  /** Notes damage. @returns the failure, if it says nothing about the backup */
  #ended(failure: Failure): false | Failure {
    if (this.#hasExpired) return false;
    if (!isDamage(failure)) return failure;
    this.#findings.damage ??= failure;
    return false;
  }

  async #confirmed<Result>(read: () => Promise<Result | Failure>): Promise<Result | Failure> {
    const first = await read();
    if (!failed(first) || !isDamage(first)) return first;
    await wait(this.#parts.clock, CONFIRM_MS);
    return await read();
  }

  /** A leader that can't compare now is asked again in the next rehearsal. */
  async #compare({ extent, partition, topic }: PointExtent, { header }: RestorePoint): Promise<void> {
    const { cleanedOffset, index, topicId } = partition;
    const { cluster, topics } = this.#parts.image();
    const leaderId = topics.byId(asUuid(topicId))?.partitions[index]?.leader;
    const leader = leaderId === undefined ? undefined : cluster.brokers.get(leaderId);
    const isSameHistory = () =>
      (this.#catalog().chains.get(chainKey(partition))?.state.restartSequence ?? Infinity) <= header.sequence;
    if (leader === undefined || !hasCapability(leader, 'backup.repairs') || !isSameHistory()) return;
    const compared = [{ topicId, index, cleanedOffset, extent }];
    const answer = await ask(this.#parts, leader.id, { operation: 'compare', compared });
    const mismatch = failed(answer) ? undefined : answer.mismatch[0];
    if (mismatch === undefined || !isSameHistory()) return;
    const { differences, extents } = this.#findings;
    const { endOffset, kind, startOffset } = mismatch;
    if (kind === 'uncopied') extents.add(extentId(extent));
    else if (differences.length < MAX_DIFFERENCES)
      differences.push({
        topic,
        partition: index,
        startOffset,
        endOffset,
        isRewritten: kind === 'rewritten',
        pointSequence: header.sequence,
      });
  }
}
