import { type Extent, ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { type ByteRange, type ObjectStore, StoreFailure } from '../../model/object_store.ts';
import type { Clock } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import { crc32c } from '../../records/crc32c.ts';
import { damaged, decodeFrame, splitFrames } from './frames.ts';

export const MANIFESTS = 'manifests/';
export const PACKS = 'packs/';

/** A reader replays at most this many manifests. */
export const MANIFESTS_PER_FULL = 256;
export const MAX_DATE_MS = 8.64e15;

const DIGITS = 12;
const LAST_SEQUENCE = 10 ** DIGITS - 1;
/** The writer limits the lists in a header, so that it fits. */
const MAX_HEADER_BYTES = 16 * 1024;
const READ_BACK_BYTES = 64;
const RETRY_PAUSES_MS = [50, 200, 500, 1_000];

/** A folder has the objects of 10,000 manifests. */
function numbered(number: number): string {
  const digits = String(number).padStart(DIGITS, '0');
  return `${digits.slice(0, -4)}/${digits.slice(-4)}`;
}

/** The numbers count down, so that a list starts with the newest manifest. */
export const manifestKey = (sequence: number) => MANIFESTS + numbered(LAST_SEQUENCE - sequence);

/** The name of a pack below {@link PACKS}. The manifest `sequence` is the first that uses it, if any does. */
export const packName = (sequence: number, uniqueHex: string) => `${numbered(sequence)}-${uniqueHex}`;

/** The sequence in the key of a manifest or a pack; undefined for other objects. */
export function sequenceIn(key: string): number | undefined {
  const manifest = /^manifests\/(\d{8})\/(\d{4})$/.exec(key);
  if (manifest !== null) return LAST_SEQUENCE - Number(manifest[1]! + manifest[2]!);
  const pack = /^packs\/(\d{8})\/(\d{4})-[\da-f]+$/.exec(key);
  return pack === null ? undefined : Number(pack[1]! + pack[2]!);
}

/** Whether an object is damaged or missing. Other failures say nothing about the backup. */
export function isDamage(failure: Failure): boolean {
  return failure instanceof StoreFailure
    ? failure.kind === 'missing'
    : failure.code === Errors.CORRUPT_MESSAGE;
}

interface Manifest {
  readonly header: ManifestHeader;
  readonly metadataFrame: Buffer | undefined;
  readonly chainFrames: readonly Buffer[];
}

/** Delays the result of a download of this size. @returns a failure to end the reading */
type Pace = (sizeBytes: number) => Promise<Failure | undefined>;

/** The objects of a backup. Every download is checked, and a call whose failure can pass is repeated a few times. */
export class BackupStore {
  readonly objects: ObjectStore;
  readonly clock: Clock;
  readonly #pace: Pace | undefined;

  constructor(objects: ObjectStore, clock: Clock, pace?: Pace) {
    this.objects = objects;
    this.#pace = pace;
    this.clock = clock;
  }

  get url(): string {
    return this.objects.url;
  }

  /** The header of the newest manifest; undefined if there is no backup. */
  async head(): Promise<ManifestHeader | undefined | Failure> {
    const sequence = await this.headSequence();
    return sequence === undefined || failed(sequence) ? sequence : await this.header(sequence);
  }

  async headSequence(): Promise<number | undefined | Failure> {
    for await (const keys of this.list(MANIFESTS)) {
      if (failed(keys)) return keys;
      if (keys[0] !== undefined) return sequenceIn(keys[0]);
    }
    return undefined;
  }

  /** The keys of manifests or packs, page by page. */
  async *list(prefix: string, start?: string): AsyncGenerator<string[] | Failure> {
    let after = start;
    do {
      const page = await this.#retried(() => this.objects.list(prefix, after));
      if (failed(page)) return yield page;
      yield page.objects
        .map(({ key }) => key)
        .filter(key => key.startsWith(prefix) && sequenceIn(key) !== undefined);
      after = page.next;
    } while (after !== undefined);
  }

  header(sequence: number): Promise<ManifestHeader | Failure> {
    return this.#get(manifestKey(sequence), { position: 0, length: MAX_HEADER_BYTES }, bytes => {
      const manifest = splitManifest(sequence, bytes);
      return failed(manifest) ? manifest : manifest.header;
    });
  }

  manifest(sequence: number): Promise<Manifest | Failure> {
    const key = manifestKey(sequence);
    return this.#get(key, undefined, bytes => {
      const manifest = splitManifest(sequence, bytes);
      if (failed(manifest)) return manifest;
      const { chainFrames, header, metadataFrame } = manifest;
      const isWhole =
        chainFrames.length === header.chainFrameCount && header.hasMetadata === (metadataFrame !== undefined);
      return isWhole ? manifest : damaged(key, 'is incomplete');
    });
  }

  async extent({ crc, pack, position, sizeBytes }: Extent): Promise<Buffer | Failure> {
    const key = PACKS + pack;
    if (sequenceIn(key) === undefined) return damaged(key, 'has an invalid name');
    return await this.#get(key, { position, length: sizeBytes }, bytes =>
      bytes.length === sizeBytes && crc32c(bytes) === crc
        ? bytes
        : damaged(key, `fails its checksum at bytes ${position} to ${position + sizeBytes - 1}`),
    );
  }

  /** Writes a pack, and reads its end back: a store may confirm what it has not kept. */
  async putPack(name: string, bytes: Buffer): Promise<Failure | undefined> {
    const key = PACKS + name;
    const failure = await this.#retried(() => this.objects.put(key, bytes));
    if (failure !== undefined) return failure;
    const end = bytes.subarray(-READ_BACK_BYTES);
    return await this.#get(key, { position: bytes.length - end.length, length: end.length }, read =>
      read.equals(end) ? undefined : damaged(key, 'differs from what was just written'),
    );
  }

  /** Writes a manifest unless its sequence is taken, and reads it back. */
  async putManifest({ id, sequence }: ManifestHeader, bytes: Buffer): Promise<Failure | undefined> {
    const failure = await this.#retried(() =>
      this.objects.put(manifestKey(sequence), bytes, { ifAbsent: true }),
    );
    if (failure !== undefined && failure.kind !== 'exists') return failure;
    const stored = await this.manifest(sequence);
    if (failed(stored)) return stored;
    return stored.header.id === id
      ? undefined
      : new StoreFailure('exists', `Another broker has written manifest ${sequence} to ${this.url}`);
  }

  async delete(keys: readonly string[]): Promise<Failure | undefined> {
    return keys.length === 0 ? undefined : await this.#retried(() => this.objects.delete(keys));
  }

  #get<T>(
    key: string,
    range: ByteRange | undefined,
    check: (bytes: Buffer) => T | Failure,
  ): Promise<T | Failure> {
    return this.#retried(async () => {
      const bytes = await this.objects.get(key, range);
      if (failed(bytes)) return bytes;
      return (this.#pace && (await this.#pace(bytes.length))) ?? check(bytes);
    });
  }

  async #retried<T>(call: () => Promise<T>): Promise<T> {
    for (const pauseMs of RETRY_PAUSES_MS) {
      const result = await call();
      const canPass =
        result instanceof StoreFailure
          ? result.kind === 'unavailable'
          : failed(result) && result.code === Errors.CORRUPT_MESSAGE;
      if (!canPass) return result;
      await wait(this.clock, pauseMs);
    }
    return await call();
  }
}

function splitManifest(sequence: number, bytes: Buffer): Manifest | Failure {
  const key = manifestKey(sequence);
  const frames = splitFrames(key, bytes);
  if (failed(frames)) return frames;
  const first = frames.shift();
  const header = first === undefined ? damaged(key, 'is incomplete') : decodeFrame(ManifestHeader, first);
  if (failed(header)) return header;
  if (header.sequence !== sequence) return damaged(key, `has the content of manifest ${header.sequence}`);
  if (!isPossible(header)) return damaged(key, 'has impossible sequences or times');
  // A copy, because a view would keep the whole object in memory.
  const metadata = header.hasMetadata ? frames.shift() : undefined;
  return { header, metadataFrame: metadata && Buffer.from(metadata), chainFrames: frames };
}

function isPossible({
  baseSequence,
  earliestMs,
  lostMs,
  oldestSequence,
  pointSequence,
  sequence,
  timeMs,
}: ManifestHeader): boolean {
  const ascend = (...numbers: number[]) =>
    numbers.every((number, at) => Number.isInteger(number) && number >= (numbers[at - 1] ?? 0));
  return (
    ascend(1, oldestSequence, baseSequence, sequence, baseSequence + MANIFESTS_PER_FULL) &&
    ascend(lostMs, MAX_DATE_MS) &&
    ascend(pointSequence, sequence) &&
    ascend(earliestMs, timeMs, MAX_DATE_MS)
  );
}
