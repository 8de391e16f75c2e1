import process from 'node:process';
import { loadKoffi, type NativeFunction } from '../records/load_native.ts';

/*
 * Functions of Linux that Node.js does not offer. The binary that calls them takes 10 ms to load, so it is loaded when
 * one of them is first needed.
 */

interface SystemCalls {
  readonly dup: NativeFunction;
  readonly fadvise: NativeFunction;
  readonly preadv2: NativeFunction;
  readonly send: NativeFunction;
  readonly sendfile: NativeFunction;
  /** The address and the length of {@link CACHED}, into which preadv2 reads. */
  readonly target: BigUint64Array;
}

const MSG_DONTWAIT = 0x40;
const MSG_NOSIGNAL = 0x4000;
const MSG_MORE = 0x8000;
/** Reads only what needs no disk. */
const RWF_NOWAIT = 0x8;
/** The system reads twice as far ahead. */
const POSIX_FADV_SEQUENTIAL = 2;
/** The system drops the pages from its cache. */
const POSIX_FADV_DONTNEED = 4;

/** The most bytes that {@link readCached} reads. More are better copied by another thread. */
export const MAX_CACHED_READ_BYTES = 16 * 1024;
/**
 * The distance between two bytes that {@link isCached} tries. The system reads and drops files in order, so its cache
 * nearly always has the bytes between them, too. If not, the event loop waits for the disk to read less than this.
 */
const PROBE_EVERY_BYTES = 1024 * 1024;

/** Reads up to this size share the memory of Buffer's pool. Memory of their own would cost more than the read. */
const HEADER_BYTES = 64;

const CACHED = Buffer.allocUnsafeSlow(MAX_CACHED_READ_BYTES);
/** Koffi passes this as it is, and would copy an array. */
const POSITION = new BigInt64Array(new ArrayBuffer(8));

let calls: SystemCalls | undefined;
let isLoaded = false;

function load(): SystemCalls | undefined {
  // The functions of other systems have other parameters.
  if (isLoaded || process.platform !== 'linux') return calls;
  isLoaded = true;
  const koffi = loadKoffi();
  if (koffi === undefined) return undefined;
  try {
    const library = koffi.load(null);
    calls = {
      dup: library.func('int dup(int descriptor)'),
      fadvise: library.func(
        'int posix_fadvise(int descriptor, int64_t position, int64_t length, int advice)',
      ),
      preadv2: library.func(
        'int64_t preadv2(int descriptor, const void *target, int count, int64_t position, int flags)',
      ),
      send: library.func('int64_t send(int socket, const void *bytes, size_t length, int flags)'),
      sendfile: library.func('int64_t sendfile64(int to, int from, int64_t *position, size_t length)'),
      target: new BigUint64Array([koffi.address(CACHED), 0n]),
    };
  } catch {}
  return calls;
}

/** Whether the system can send files by itself, and there is a binary that lets it. */
export function canSendFiles(): boolean {
  return load() !== undefined;
}

/** Reads into {@link CACHED}. @returns the number of bytes; -1 if the first ones are not in the system's cache */
function readNoWait(descriptor: number, position: number, length: number): number {
  const { preadv2, target } = calls!;
  target[1] = BigInt(length);
  return preadv2(descriptor, target, 1, position, RWF_NOWAIT);
}

/**
 * Reads up to {@link MAX_CACHED_READ_BYTES} without a wait for the disk. Undefined if the system's cache does not have
 * them all, or nothing was sent from a file yet.
 */
export function readCached(descriptor: number, position: number, length: number): Buffer | undefined {
  if (calls === undefined || readNoWait(descriptor, position, length) < length) return undefined;
  const bytes = length <= HEADER_BYTES ? Buffer.allocUnsafe(length) : Buffer.allocUnsafeSlow(length);
  CACHED.copy(bytes, 0, 0, length);
  return bytes;
}

/** Whether the system's cache has a part of a file. */
export function isCached(descriptor: number, position: number, length: number): boolean {
  const last = position + length - 1;
  for (let at = position; at < last; at += PROBE_EVERY_BYTES) {
    if (readNoWait(descriptor, at, 1) < 1) return false;
  }
  return readNoWait(descriptor, last, 1) === 1;
}

/**
 * Lets the system send a part of a file on a socket. It waits for the disk unless its cache has the part.
 * @returns the number of bytes that the socket took: 0 at the end of the file, and -1 if it takes none now, or after an
 *   error
 */
export function sendFileNow(socket: number, file: number, position: number, length: number): number {
  POSITION[0] = BigInt(position);
  return calls!.sendfile(socket, file, POSITION, length);
}

/** As {@link sendFileNow}, but on the thread pool. Both descriptors must stay open until the end. */
export function sendFile(socket: number, file: number, position: number, length: number): Promise<number> {
  const { sendfile, fadvise } = calls!;
  fadvise(file, 0, 0, POSIX_FADV_SEQUENTIAL);
  return new Promise((resolve, reject) => {
    sendfile.async(socket, file, [position], length, (error, sent) => {
      if (error === null) resolve(sent);
      else reject(error);
    });
  });
}

/**
 * Sends bytes on a socket without a wait.
 * @param hasMore whether more bytes follow at once, so that the system need not make a packet of these
 * @returns the number of bytes that the socket took; -1 if it takes none now, or after an error
 */
export function sendNow(socket: number, bytes: Uint8Array, hasMore: boolean): number {
  return calls!.send(socket, bytes, bytes.length, MSG_DONTWAIT | MSG_NOSIGNAL | (hasMore ? MSG_MORE : 0));
}

/** Has the system drop a part of a file from its cache, on the thread pool. The descriptor must stay open until `done`. */
export function dropCached(descriptor: number, position: number, length: number, done: () => void): void {
  const fadvise = load()?.fadvise;
  if (fadvise === undefined) done();
  else fadvise.async(descriptor, position, length, POSIX_FADV_DONTNEED, done);
}

/** A second descriptor for the same socket; -1 after an error. */
export function duplicate(descriptor: number): number {
  return calls!.dup(descriptor);
}
