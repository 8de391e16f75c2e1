import { assert } from '../model/assert.ts';
import type { Random } from '../model/ports.ts';

/** The unit in which the system's cache writes files back. */
export const PAGE_BYTES = 4_096;
/** The unit that a disk writes completely or not at all. */
const SECTOR_BYTES = 512;

/** The unsynced bytes that a crash leaves: a random part, or none. */
export type CrashMode = { readonly random: Random } | 'drop-unsynced';

interface Page {
  /** The bytes that readers see; undefined stands for zeros. Never changed while {@link frozen}. */
  current: Uint8Array | undefined;
  /** The bytes on the disk itself; undefined stands for zeros. Never changed. */
  stable: Uint8Array | undefined;
  /** The write that `current` comes from. Writes to the file are counted. */
  version: number;
  /** The write that `stable` comes from. */
  stableVersion: number;
  /** `current` is also used as `stable` or by a running sync, so it must be copied before a write. */
  frozen: boolean;
}

/** A file when a sync starts: what this sync makes durable. */
interface SyncSnapshot {
  readonly pages: readonly {
    readonly index: number;
    readonly bytes: Uint8Array | undefined;
    readonly version: number;
  }[];
  readonly sizeBytes: number;
  readonly version: number;
}

/**
 * A file of the simulated disk: its bytes as the system's cache has them, and as they are on the disk itself. The two
 * share pages, also with running syncs, until these are written again.
 */
export class SimulatedFile {
  readonly kind = 'file';
  /** By index. Missing pages are zeros in both versions. */
  readonly #pages = new Map<number, Page>();
  /** Pages that the next sync has to write. */
  #dirty = new Set<number>();
  /** Pages whose `current` differs from `stable`: dirty ones, those of running syncs, and those of failed syncs. */
  readonly #unstable = new Set<number>();
  /** Running syncs, oldest first. */
  readonly #syncs: SyncSnapshot[] = [];
  /**
   * Truncations that are not durable. Versions and sizes both rise, because a later and smaller one includes the
   * others.
   */
  #truncations: { readonly version: number; readonly sizeBytes: number }[] = [];
  #sizeBytes = 0;
  #stableSizeBytes = 0;
  #version = 0;
  #flips: readonly { readonly position: number; readonly bit: number }[] = [];
  #stableVersion = 0;
  #allocatedPages = 0;
  /** Wall-clock time of the last write or truncation. */
  modifiedMs: number;
  /** The directory entries and open handles of the file. Without any, its space is free. */
  references = 0;

  constructor(modifiedMs: number) {
    this.modifiedMs = modifiedMs;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Whether everything that a reader sees is on the disk itself, so that a power failure would leave it. */
  get isOnDisk(): boolean {
    return this.bytesOnDisk === this.#sizeBytes;
  }

  /** The size of the start of the file of which that is true. */
  get bytesOnDisk(): number {
    let end = Math.min(this.#stableSizeBytes, this.#sizeBytes);
    for (const index of this.#unstable) {
      const { current, stable } = this.#pages.get(index)!;
      const start = index * PAGE_BYTES;
      const length = Math.min(PAGE_BYTES, end - start);
      if (length <= 0 || hasSameBytes(current, stable, length)) continue;
      let at = 0;
      while ((current?.[at] ?? 0) === (stable?.[at] ?? 0)) at++;
      end = start + at;
    }
    return end;
  }

  /** Whole pages as they are on the disk itself; fewer bytes at its end of the file. */
  readStablePages(position: number, length: number): Buffer {
    const result = Buffer.alloc(Math.max(0, Math.min(length, this.#stableSizeBytes - position)));
    for (let at = 0; at < result.length; at += PAGE_BYTES) {
      const stable = this.#pages.get((position + at) / PAGE_BYTES)?.stable;
      if (stable !== undefined) result.set(stable.subarray(0, result.length - at), at);
    }
    return result;
  }

  /** The pages that the file takes in the cache. Holes take none. */
  get allocatedPages(): number {
    return this.#allocatedPages;
  }

  /** Pages that writing `length` bytes at `position` would add to {@link allocatedPages}. */
  pagesToAllocate(position: number, length: number): number {
    if (length === 0) return 0;
    let count = 0;
    const last = Math.floor((position + length - 1) / PAGE_BYTES);
    for (let index = Math.floor(position / PAGE_BYTES); index <= last; index++) {
      if (this.#pages.get(index)?.current === undefined) count++;
    }
    return count;
  }

  /**
   * A file with the bytes that this one has in the cache, all of them on the disk. Pages are shared until they are
   * written.
   */
  copy(): SimulatedFile {
    const copy = new SimulatedFile(this.modifiedMs);
    for (const [index, page] of this.#pages) {
      const bytes = page.current;
      if (bytes === undefined) continue;
      page.frozen = true;
      copy.#pages.set(index, { current: bytes, stable: bytes, version: 0, stableVersion: 0, frozen: true });
      copy.#allocatedPages++;
    }
    copy.#sizeBytes = this.#sizeBytes;
    copy.#stableSizeBytes = this.#sizeBytes;
    return copy;
  }

  write(position: number, bytes: Uint8Array): void {
    this.#version++;
    this.#forgetFlips(position, position + bytes.length);
    let offset = 0;
    while (offset < bytes.length) {
      const at = position + offset;
      const start = at % PAGE_BYTES;
      const count = Math.min(PAGE_BYTES - start, bytes.length - offset);
      this.#writablePage(Math.floor(at / PAGE_BYTES)).set(bytes.subarray(offset, offset + count), start);
      offset += count;
    }
    this.#sizeBytes = Math.max(this.#sizeBytes, position + bytes.length);
  }

  read(position: number, length: number): Buffer {
    const count = Math.max(0, Math.min(length, this.#sizeBytes - position));
    const result = Buffer.alloc(count);
    for (let offset = 0; offset < count; ) {
      const at = position + offset;
      const start = at % PAGE_BYTES;
      const step = Math.min(PAGE_BYTES - start, count - offset);
      const page = this.#pages.get(Math.floor(at / PAGE_BYTES))?.current;
      if (page !== undefined) result.set(page.subarray(start, start + step), offset);
      offset += step;
    }
    return result;
  }

  /** The bytes on the disk itself, without the bits that have flipped since they were written. */
  readStable(): Buffer {
    const result = Buffer.alloc(this.#stableSizeBytes);
    for (const [index, { stable }] of this.#pages) {
      const at = index * PAGE_BYTES;
      if (stable !== undefined && at < result.length) result.set(stable.subarray(0, result.length - at), at);
    }
    for (const { bit, position } of this.#flips) {
      // A flip in a page that is being written reaches the disk with that page.
      if (result[position] === this.read(position, 1)[0]) result[position]! ^= 1 << bit;
    }
    return result;
  }

  truncate(sizeBytes: number): void {
    this.#version++;
    this.#forgetFlips(sizeBytes, Infinity);
    if (sizeBytes < this.#sizeBytes) {
      while ((this.#truncations.at(-1)?.sizeBytes ?? -1) >= sizeBytes) this.#truncations.pop();
      this.#truncations.push({ version: this.#version, sizeBytes });
      this.#zeroFrom(sizeBytes);
    }
    this.#sizeBytes = sizeBytes;
  }

  /** Starts a sync of the dirty pages. They are clean from now on, however the sync ends. */
  beginSync(): SyncSnapshot {
    const pages = [...this.#dirty].map(index => {
      const page = this.#pages.get(index)!;
      page.frozen = true;
      return { index, bytes: page.current, version: page.version };
    });
    this.#dirty = new Set();
    const snapshot = { pages, sizeBytes: this.#sizeBytes, version: this.#version };
    this.#syncs.push(snapshot);
    return snapshot;
  }

  /** The sync succeeded: its pages are on the disk. */
  completeSync(snapshot: SyncSnapshot): void {
    this.#forgetSync(snapshot);
    this.#makeStable(snapshot);
  }

  /** The sync failed: each of its pages may be on the disk or not, but none is dirty any more. */
  failSync(snapshot: SyncSnapshot, random: Random): void {
    this.#forgetSync(snapshot);
    for (const { index, bytes, version } of snapshot.pages) {
      if (random.fraction() < 0.5) this.#makePageStable(index, bytes, version);
    }
    if (random.fraction() < 0.5) this.#makeSizeStable(snapshot);
  }

  /** Leaves the file as a power failure does. Everything that is left is on the disk. */
  crash(mode: CrashMode): void {
    const random = mode === 'drop-unsynced' ? undefined : mode.random;
    for (const snapshot of this.#syncs.splice(0)) {
      if (random !== undefined && random.fraction() < 0.5) this.#makeStable(snapshot);
    }
    const truncatedBytes = this.#truncations[0]?.sizeBytes ?? Infinity;
    const isTruncated = random !== undefined && truncatedBytes < Infinity && random.fraction() < 0.5;
    if (isTruncated) this.#truncateStable(truncatedBytes);
    // Without the truncation nothing that was written after it can be on the disk.
    const limitBytes = isTruncated ? Infinity : truncatedBytes;
    const finalBytes = isTruncated || truncatedBytes === Infinity ? this.#sizeBytes : this.#stableSizeBytes;
    const sizeBytes = sizeAfterCrash(this.#stableSizeBytes, finalBytes, random);
    for (const index of [...this.#unstable].sort((left, right) => left - right)) {
      const page = this.#pages.get(index)!;
      const sectorLimit = Math.ceil((limitBytes - index * PAGE_BYTES) / SECTOR_BYTES);
      page.stable = random === undefined ? page.stable : pageAfterCrash(page, sectorLimit, random);
    }
    this.#adoptStable(sizeBytes);
  }

  /** Flips a stored bit, on the disk and in the cache. */
  flipBit(bytePosition: number, bit: number): void {
    assert(bytePosition < this.#sizeBytes && bit >= 0 && bit < 8, `bit ${bit} of byte ${bytePosition}`);
    const page = this.#pages.get(Math.floor(bytePosition / PAGE_BYTES));
    if (page?.current === undefined) return;
    const isStable = page.current === page.stable;
    const flipped = page.current.slice();
    flipped[bytePosition % PAGE_BYTES]! ^= 1 << bit;
    page.current = flipped;
    if (isStable) page.stable = flipped;
    else page.frozen = false;
    this.#flips = [...this.#flips, { position: bytePosition, bit }];
  }

  /** The first bytes of the file, without the bits that have flipped since they were written. */
  readAsWritten(length: number): Buffer {
    const bytes = this.read(0, length);
    for (const { bit, position } of this.#flips) if (position < bytes.length) bytes[position]! ^= 1 << bit;
    return bytes;
  }

  #forgetFlips(from: number, to: number): void {
    if (this.#flips.length > 0)
      this.#flips = this.#flips.filter(({ position }) => position < from || position >= to);
  }

  #writablePage(index: number): Uint8Array {
    let page = this.#pages.get(index);
    if (page === undefined) {
      const stableVersion = this.#stableVersion;
      page = { current: undefined, stable: undefined, version: stableVersion, stableVersion, frozen: false };
      this.#pages.set(index, page);
    }
    if (page.current === undefined) {
      page.current = new Uint8Array(PAGE_BYTES);
      this.#allocatedPages++;
    } else if (page.frozen) {
      page.current = page.current.slice();
    }
    page.frozen = false;
    this.#markDirty(index, page);
    return page.current;
  }

  #markDirty(index: number, page: Page): void {
    page.version = this.#version;
    this.#dirty.add(index);
    this.#unstable.add(index);
  }

  #zeroFrom(sizeBytes: number): void {
    const keptPages = Math.ceil(sizeBytes / PAGE_BYTES);
    const tail = sizeBytes % PAGE_BYTES;
    if (tail > 0 && this.#pages.get(keptPages - 1)?.current !== undefined) {
      this.#writablePage(keptPages - 1).fill(0, tail);
    }
    for (const [index, page] of this.#pages) {
      if (index < keptPages || page.current === undefined) continue;
      page.current = undefined;
      page.frozen = false;
      this.#allocatedPages--;
      this.#markDirty(index, page);
    }
  }

  #forgetSync(snapshot: SyncSnapshot): void {
    const index = this.#syncs.indexOf(snapshot);
    assert(index >= 0, 'a sync ended twice');
    this.#syncs.splice(index, 1);
  }

  #makeStable(snapshot: SyncSnapshot): void {
    for (const { index, bytes, version } of snapshot.pages) this.#makePageStable(index, bytes, version);
    this.#makeSizeStable(snapshot);
  }

  #makePageStable(index: number, bytes: Uint8Array | undefined, version: number): void {
    const page = this.#pages.get(index);
    // Syncs may end in another order than they started: the later one counts.
    if (page === undefined || version <= page.stableVersion) return;
    page.stable = bytes;
    page.stableVersion = version;
    if (page.version !== version) return;
    this.#unstable.delete(index);
    if (bytes === undefined) this.#pages.delete(index);
  }

  #makeSizeStable(snapshot: SyncSnapshot): void {
    if (snapshot.version <= this.#stableVersion) return;
    this.#stableVersion = snapshot.version;
    this.#stableSizeBytes = snapshot.sizeBytes;
    this.#truncations = this.#truncations.filter(({ version }) => version > snapshot.version);
  }

  #truncateStable(sizeBytes: number): void {
    this.#stableSizeBytes = Math.min(this.#stableSizeBytes, sizeBytes);
    for (const [index, page] of this.#pages) {
      if (page.stable !== undefined) page.stable = truncatePage(page.stable, sizeBytes - index * PAGE_BYTES);
    }
  }

  /** Makes the content of the disk, truncated to `sizeBytes`, the whole file. */
  #adoptStable(sizeBytes: number): void {
    this.#dirty.clear();
    this.#unstable.clear();
    this.#truncations = [];
    this.#allocatedPages = 0;
    for (const [index, page] of this.#pages) {
      const stable =
        page.stable === undefined ? undefined : truncatePage(page.stable, sizeBytes - index * PAGE_BYTES);
      if (stable === undefined) {
        this.#pages.delete(index);
        continue;
      }
      this.#allocatedPages++;
      this.#pages.set(index, {
        current: stable,
        stable,
        version: this.#version,
        stableVersion: this.#version,
        frozen: true,
      });
    }
    this.#sizeBytes = sizeBytes;
    this.#stableSizeBytes = sizeBytes;
    this.#stableVersion = this.#version;
  }
}

const ZEROS: Uint8Array = new Uint8Array(PAGE_BYTES);

/** Undefined stands for zeros. */
function hasSameBytes(left = ZEROS, right = ZEROS, length: number): boolean {
  return left === right || Buffer.compare(left.subarray(0, length), right.subarray(0, length)) === 0;
}

/** The page with zeros from `length` on: itself, a copy, or undefined when nothing is left. */
function truncatePage(bytes: Uint8Array, length: number): Uint8Array | undefined {
  if (length >= PAGE_BYTES) return bytes;
  return length <= 0 ? undefined : bytes.slice().fill(0, length);
}

/** The page is kept, dropped, or torn between sectors. Sectors from `sectorLimit` on are dropped in any case. */
function pageAfterCrash(page: Page, sectorLimit: number, random: Random): Uint8Array | undefined {
  const choice = random.fraction();
  if (sectorLimit <= 0 || choice < 1 / 3) return page.stable;
  const sectors = PAGE_BYTES / SECTOR_BYTES;
  const keepsAll = choice < 2 / 3;
  if (keepsAll && sectorLimit >= sectors) return page.current;
  const result = page.stable?.slice() ?? new Uint8Array(PAGE_BYTES);
  for (let sector = 0; sector < Math.min(sectors, sectorLimit); sector++) {
    if (!keepsAll && random.fraction() < 0.5) continue;
    const start = sector * SECTOR_BYTES;
    const end = start + SECTOR_BYTES;
    if (page.current === undefined) result.fill(0, start, end);
    else result.set(page.current.subarray(start, end), start);
  }
  return result;
}

/** A growth is kept, lost, or kept in part. */
function sizeAfterCrash(stableBytes: number, finalBytes: number, random: Random | undefined): number {
  if (random === undefined || finalBytes === stableBytes) return stableBytes;
  const choice = random.fraction();
  if (choice < 1 / 3) return stableBytes;
  if (choice < 2 / 3) return finalBytes;
  const between = stableBytes + Math.floor(random.fraction() * (finalBytes - stableBytes));
  return Math.max(stableBytes, between - (between % SECTOR_BYTES));
}
