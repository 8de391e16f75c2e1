/*
 * Functions of Linux that Node.js does not offer. They are loaded when one of them is first needed. Each may be missing
 * or fail: the caller then takes Node's own way, which also reports the errors of disks and sockets.
 */
import fs from 'node:fs';
import type { Logger } from '../model/ports.ts';
import { bindFunctions, callInThread, type ForeignFunction, loadKoffi } from './foreign_functions.ts';

const COPIES = 'records are copied to consumers, which takes more CPU time';

const DECLARATIONS = {
  // Linux on x64 and arm64 passes a variadic integer like a fixed one.
  fcntl: { prototype: 'int fcntl(int descriptor, int command, int64_t argument)', without: COPIES },
  posix_fadvise: {
    prototype: 'int posix_fadvise(int descriptor, int64_t position, int64_t length, int advice)',
    without: 'replica.page.cache.bytes has no effect',
  },
  preadv2: {
    prototype: 'int64_t preadv2(int descriptor, const void *target, int count, int64_t position, int flags)',
    without: 'reads from the page cache wait for a thread, as those from the disk do',
  },
  send: {
    prototype: 'int64_t send(int socket, const void *bytes, size_t length, int flags)',
    without: 'fetch responses take more packets',
  },
  sendfile: {
    prototype: 'int64_t sendfile(int to, int from, int64_t *position, size_t length)',
    without: COPIES,
  },
};

type SystemCalls = Partial<Record<keyof typeof DECLARATIONS, ForeignFunction>>;

/** Duplicates a descriptor. After `dup`, a child process would inherit it and keep the connection open. */
const F_DUPFD_CLOEXEC = 1_030;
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
export const MAX_CACHED_READ_BYTES = 32 * 1024;
/** {@link readCached} loads the functions after so many calls. For fewer, threads cost less than that. */
const FEW_READS = 1_000;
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
/** The address of {@link CACHED}, and the length that preadv2 reads into it. */
const TARGET = new BigUint64Array(new ArrayBuffer(16));

let calls: SystemCalls | undefined;
let earlyReads = 0;
let logger: Logger | undefined;

/** Sets the logger that is told which calls are in use when they are loaded. */
export function logSystemCallsTo(target: Logger): void {
  logger = target;
}

function load(): SystemCalls {
  if (calls !== undefined) return calls;
  try {
    const koffi = loadKoffi();
    TARGET[0] = koffi.address(CACHED);
    calls = bindFunctions(koffi, DECLARATIONS, logger);
    logger?.info('System calls are in use', { calls: Object.keys(calls) });
  } catch (error) {
    calls = {};
    const [reason] = (error as Error).message.split('\n');
    logger?.info('System calls such as sendfile are not available', { effect: COPIES, reason });
  }
  return calls;
}

/** Whether the system can send files by itself, and there is a binary that lets it. */
export function canSendFiles(): boolean {
  const { fcntl, sendfile } = load();
  return fcntl !== undefined && sendfile !== undefined;
}

/** Reads into {@link CACHED}. @returns the number of bytes; -1 if the first ones are not in the system's cache */
function readNoWait(descriptor: number, position: number, length: number): number {
  TARGET[1] = BigInt(Math.max(0, Math.min(length, CACHED.length)));
  return calls?.preadv2?.(descriptor, TARGET, 1, position, RWF_NOWAIT) ?? -1;
}

/**
 * Reads up to {@link MAX_CACHED_READ_BYTES} without a wait for the disk. Undefined if the system's cache does not have
 * them all, or the functions are not loaded yet.
 */
export function readCached(descriptor: number, position: number, length: number): Buffer | undefined {
  if (calls === undefined && ++earlyReads > FEW_READS) load();
  if (readNoWait(descriptor, position, length) < length) return undefined;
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
  return load().sendfile?.(socket, file, POSITION, length) ?? -1;
}

/** As {@link sendFileNow}, but on a thread, which the caller holds. The file must stay open until the end. */
export async function sendFile(
  socket: number,
  file: number,
  position: number,
  length: number,
): Promise<number> {
  const { fcntl, posix_fadvise, sendfile } = load();
  // Node closes its own descriptor at any time, and the system may give that number to another connection or a file.
  const duplicate = fcntl?.(socket, F_DUPFD_CLOEXEC, 0) ?? -1;
  if (duplicate < 0) return -1;
  posix_fadvise?.(file, 0, 0, POSIX_FADV_SEQUENTIAL);
  const sent = await callInThread(sendfile, [duplicate, file, [position], length]);
  fs.closeSync(duplicate);
  return sent;
}

/**
 * Sends bytes on a socket without a wait.
 * @param hasMore whether more bytes follow at once, so that the system need not make a packet of these
 * @returns the number of bytes that the socket took; -1 if it takes none now, or after an error
 */
export function sendNow(socket: number, bytes: Uint8Array, hasMore: boolean): number {
  return (
    load().send?.(socket, bytes, bytes.length, MSG_DONTWAIT | MSG_NOSIGNAL | (hasMore ? MSG_MORE : 0)) ?? -1
  );
}

/** Drops a part of a file from the page cache, on a thread that the caller holds. The file must stay open until the end. */
export async function dropCached(descriptor: number, position: number, length: number): Promise<void> {
  // A length of 0 would mean the rest of the file.
  if (length > 0)
    await callInThread(load().posix_fadvise, [descriptor, position, length, POSIX_FADV_DONTNEED]);
}
