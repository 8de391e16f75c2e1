import {
  ChainFrame,
  type Difference,
  type Extent,
  type Gap,
  ManifestHeader,
} from '../../messages/backup/backup_manifest.ts';
import { assert } from '../../model/assert.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { Pacer } from '../../model/pacer.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { checkStore } from '../../store/check_store.ts';
import { MANIFESTS_PER_FULL, PACKS } from '../format/backup_store.ts';
import { type Catalog, loadCatalog } from '../format/catalog.ts';
import { type Chains, framesBetween, totalBytes } from '../format/chain.ts';
import { encodeFrame } from '../format/frames.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';
import { withMarks } from './damaged_extents.ts';
import { Expiry, expiryStepMs } from './expiry.ts';
import { metadataFrame } from './metadata_frame.ts';
import { checkOwner, identity } from './ownership.ts';
import { extentId, type Findings, Rehearsal } from './rehearsal.ts';

const MAX_GAPS = 16;
const MAX_DIFFERENCES = 8;
const MAX_NAMED_BEHIND = 4;
/** An idle cluster writes a restore point this often, so that the backup shows by itself that it is current. */
const IDLE_POINT_MS = 900_000;
const IDLE_CHECK_MS = 60_000;

interface Content {
  readonly chains: Chains;
  readonly metadataFrame: Buffer;
  readonly topicCount: number;
  readonly isPoint: boolean;
  /** The partitions that are behind, if this is a partial restore point. */
  readonly partial?: Pick<ManifestHeader, 'behind' | 'behindCount'> | undefined;
  readonly differences: readonly Omit<Difference, 'timeMs'>[];
  /** Whether earlier objects are lost, so that this manifest must be a full one. */
  readonly isRepair?: boolean;
  /** The time of the cut; undefined while the clock is in doubt. */
  readonly timeMs: number | undefined;
  readonly gaps: readonly Omit<Gap, 'timeMs'>[];
}

/** Appends manifests to a backup. The conditional write of the next sequence fences every other writer. */
export class ManifestWriter {
  readonly expiry: Expiry;
  readonly rehearsal: Rehearsal;
  /** The reason why this cluster must not continue the backup, once a round has shown it. */
  refusal: Failure | undefined;
  readonly #parts: BackupParts;
  #catalog: Catalog;
  /** The time of the last full manifest of this writer. Its first manifest is a full one. */
  #fullMs = -Infinity;
  /** Monotonic times. */
  #writtenMs: number;
  #checkedMs = -Infinity;

  private constructor(parts: BackupParts, catalog: Catalog) {
    this.#parts = parts;
    this.#catalog = catalog;
    this.#writtenMs = parts.clock.monotonicMs();
    this.expiry = new Expiry(parts);
    this.rehearsal = new Rehearsal(parts, () => this.#catalog);
  }

  /** Checks the store, and continues or begins the backup. The `earlier` writer is returned if it is still current. */
  static async open(
    parts: BackupParts,
    { earlier, hadPoints }: { readonly earlier: ManifestWriter | undefined; readonly hadPoints: boolean },
  ): Promise<ManifestWriter | Failure> {
    const { random, store } = parts;
    const head = await store.head();
    if (failed(head)) return head;
    const refusal =
      (head && (await checkOwner(parts, head))) ??
      (await checkStore(store.objects, random, { conditionalPut: true }));
    if (refusal !== undefined) return refusal;
    if (earlier !== undefined && earlier.catalog.header.id === head?.id) {
      earlier.#fullMs = -Infinity;
      return earlier;
    }
    const catalog = head === undefined ? await begin(parts, hadPoints) : await loadCatalog(store, head);
    return failed(catalog) ? catalog : new ManifestWriter(parts, catalog);
  }

  get catalog(): Catalog {
    return this.#catalog;
  }

  /** Makes this the newest content of the backup. Nothing is written if it is that already. */
  async commit(content: Content): Promise<Failure | undefined> {
    const { clock, store } = this.#parts;
    const before = this.#catalog;
    const isSameMetadata = content.metadataFrame.equals(before.metadataFrame);
    const isIdle = isSameMetadata && content.isRepair !== true && this.#isIdle(content);
    if (isIdle && content.isPoint && clock.monotonicMs() - this.#checkedMs < IDLE_CHECK_MS) return undefined;
    const lost = await this.#checkHead();
    if (lost !== undefined || isIdle) return lost;
    const next = this.#nextHeader(content);
    const isFull = next.baseSequence === next.sequence;
    const pacer = new Pacer(clock);
    const frames: Buffer[] = [];
    for (const frame of framesBetween(isFull ? new Map() : before.chains, content.chains)) {
      frames.push(encodeFrame(ChainFrame, frame));
      await pacer.turn();
    }
    const header = { hasMetadata: isFull || !isSameMetadata, chainFrameCount: frames.length, ...next };
    if (header.hasMetadata) frames.unshift(content.metadataFrame);
    assert(
      this.#catalog === before && header.previousId === before.header.id,
      'two manifests are written at once',
    );
    assert(
      content.isRepair !== true || (isFull && !content.isPoint),
      'a repair depends on lost objects, or counts as a restore point',
    );
    const failure = await store.putManifest(
      header,
      Buffer.concat([encodeFrame(ManifestHeader, header), ...frames]),
    );
    if (failure !== undefined) return failure;
    this.#catalog = { header, chains: content.chains, metadataFrame: content.metadataFrame };
    this.#writtenMs = clock.monotonicMs();
    if (isFull) this.#fullMs = header.earliestMs;
    return undefined;
  }

  /**
   * Stores findings in a manifest that is no restore point. The next rounds copy the damaged extents again.
   * @param isLoss whether objects are missing or damaged, so that the manifest must need no earlier one
   */
  async repair(
    { differences, extents }: Findings,
    { isLoss }: { readonly isLoss: boolean },
  ): Promise<Failure | undefined> {
    const { clock } = this.#parts;
    const { chains, header, metadataFrame } = this.#catalog;
    const { lostKeys } = this.expiry;
    const isDamaged = (extent: Extent) => lostKeys.has(PACKS + extent.pack) || extents.has(extentId(extent));
    if (isLoss) this.rehearsal.forgetProof();
    const failure = await this.commit({
      chains: await withMarks(chains, isDamaged, new Pacer(clock)),
      metadataFrame,
      topicCount: header.topicCount,
      isPoint: false,
      partial: header,
      isRepair: isLoss,
      timeMs: clock.trustedNowMs(),
      gaps: [],
      differences,
    });
    if (failure === undefined) this.expiry.lostKeys = new Set();
    return failure;
  }

  #isIdle({ chains, differences, isPoint }: Content): boolean {
    const { chains: before, header } = this.#catalog;
    const idleMs = this.#parts.clock.monotonicMs() - this.#writtenMs;
    const isPointDue =
      header.pointSequence < header.sequence || idleMs >= Math.min(IDLE_POINT_MS, expiryStepMs(this.#parts));
    return (
      // A full store takes no packs until a manifest has let old ones expire.
      !(isPoint ? isPointDue : this.expiry.wantedSequence > header.oldestSequence) &&
      differences.length === 0 &&
      chains.size === before.size &&
      [...chains].every(([key, chain]) => before.get(key) === chain)
    );
  }

  /** Notices a bucket that was emptied. Changes on top of nothing would look like restore points. */
  async #checkHead(): Promise<Failure | undefined> {
    const { clock, store } = this.#parts;
    const { id, sequence } = this.#catalog.header;
    const stored = await store.header(sequence);
    if (failed(stored)) return stored;
    if (stored.id !== id) return obstacle(`The backup at ${store.url} was replaced with another`);
    this.#checkedMs = clock.monotonicMs();
    return undefined;
  }

  #nextHeader(content: Content): Omit<ManifestHeader, 'hasMetadata' | 'chainFrameCount'> {
    const { clock, node } = this.#parts;
    const last = this.#catalog.header;
    const sequence = last.sequence + 1;
    const earliestMs = Math.max(
      last.earliestMs,
      Math.floor(content.timeMs ?? last.earliestMs + clock.monotonicMs() - this.#writtenMs),
    );
    const timeMs = Math.max(earliestMs, Math.floor(content.timeMs ?? clock.nowMs()));
    const isFull =
      content.isRepair === true ||
      sequence - last.baseSequence >= MANIFESTS_PER_FULL ||
      earliestMs - this.#fullMs >= expiryStepMs(this.#parts);
    // A clock in doubt may have dated a loss in the future, and its alert would last until then.
    const corrected = (atMs: number) => (content.timeMs === undefined ? atMs : Math.min(atMs, timeMs));
    const lostMs = content.isRepair === true ? timeMs : corrected(last.lostMs);
    const gaps = [
      ...last.gaps.map(gap => ({ ...gap, timeMs: corrected(gap.timeMs) })),
      ...content.gaps.map(gap => ({ timeMs, ...gap })),
    ];
    const differences = joined(
      last.differences.map(each => ({ ...each, timeMs: corrected(each.timeMs) })),
      content.differences.map(each => ({ timeMs, ...each })),
    );
    const isKept = (each: { readonly timeMs: number }) =>
      earliestMs - each.timeMs < node.current.backupRetentionMs;
    return {
      behindCount: content.partial?.behindCount ?? -1,
      behind: content.partial?.behind.slice(0, MAX_NAMED_BEHIND) ?? [],
      differences: differences.filter(isKept).slice(-MAX_DIFFERENCES),
      rehearsal: [this.rehearsal.state],
      sequence,
      previousId: last.id,
      baseSequence: isFull ? sequence : last.baseSequence,
      pointSequence: content.isPoint ? sequence : last.pointSequence,
      oldestSequence: Math.max(last.oldestSequence, this.expiry.wantedSequence),
      timeMs,
      earliestMs,
      topicCount: content.topicCount,
      sizeBytes: totalBytes([...content.chains.values()].filter(({ state }) => !state.isReplacement)),
      gaps: gaps.filter(isKept).slice(-MAX_GAPS),
      lostMs: earliestMs - lostMs < node.current.backupRetentionMs ? lostMs : 0,
      ...identity(this.#parts),
    };
  }
}

/** Keeps one difference for each partition, the newest last. Those of one restore point become one range. */
function joined(earlier: readonly Difference[], later: readonly Difference[]): Difference[] {
  const byPartition = new Map<string, Difference>();
  for (const each of [...earlier, ...later]) {
    const key = `${each.topic}-${each.partition}`;
    const known = byPartition.get(key);
    byPartition.delete(key);
    const isSamePoint = known?.pointSequence === each.pointSequence && known.startOffset < each.startOffset;
    byPartition.set(key, isSamePoint ? { ...each, startOffset: known.startOffset } : each);
  }
  return [...byPartition.values()];
}

/** Claims an empty location with a first manifest. */
async function begin(parts: BackupParts, hadPoints: boolean): Promise<Catalog | Failure> {
  if (hadPoints)
    parts.logger.error('All restore points are lost, and a new backup begins', { url: parts.store.url });
  const timeMs = Math.floor(parts.clock.trustedNowMs() ?? 0);
  const header: ManifestHeader = {
    sequence: 1,
    previousId: ZERO_UUID,
    baseSequence: 1,
    pointSequence: 0,
    oldestSequence: 1,
    timeMs,
    earliestMs: timeMs,
    topicCount: 0,
    sizeBytes: 0,
    gaps: [],
    behindCount: -1,
    behind: [],
    differences: [],
    rehearsal: [],
    lostMs: hadPoints ? Math.floor(parts.clock.nowMs()) : 0,
    hasMetadata: true,
    chainFrameCount: 0,
    ...identity(parts),
  };
  const frame = metadataFrame(parts, []);
  const failure = await parts.store.putManifest(
    header,
    Buffer.concat([encodeFrame(ManifestHeader, header), frame]),
  );
  return failure ?? { header, metadataFrame: frame, chains: new Map() };
}
